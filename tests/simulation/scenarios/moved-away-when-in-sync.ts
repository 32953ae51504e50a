import { quietScript, type Scenario } from '../world/harness.ts'
import type { Message } from '../world/network.ts'

const [leader, newcomer] = [5, 4]
const replicas = [leader, 2, 3]

export const scenario: Scenario = {
  lesson:
    'Seed 1015000124, P10: a reassignment is reverted when the new replica has caught up. The new ' +
    'replica removes its log. The leader learns of the change last, and asks until then to add ' +
    'the new replica to the ISR. The partition must continue to work.',
  script: quietScript(96, { brokers: 5, controllers: 3, replicas }),
  async play(harness) {
    await harness.within(5_000, 'the record is answered', harness.send(['before']))
    const replica = harness.replica(harness.node(leader))
    const fetches: Message[] = []
    let isHeld = false
    harness.intercept((message) => {
      const { from, to, what } = message
      if (what === 'Fetch' && from === newcomer && to === leader) return fetches.push(message) > 0
      return isHeld && what === 'Fetch.metadata answer' && to === leader
    })
    harness.act({ do: 'reassign', topic: 'first', partition: 0, replicas: [...replicas, newcomer] })
    const isAsked = () => replica.replicas.includes(newcomer) && fetches.length > 0
    await harness.waitFor(5_000, 'the new replica fetches', isAsked)
    fetches.pop()!.deliver()
    const hasAll = () => harness.replica(harness.node(newcomer)).log?.endOffset() === 1
    await harness.waitFor(
      5_000,
      'the new replica has all records',
      () => hasAll() && fetches.length > 0,
    )
    isHeld = true
    harness.act({ do: 'reassign', topic: 'first', partition: 0, replicas })
    const isGone = () => harness.entries(harness.node(newcomer)).length === 0
    await harness.waitFor(5_000, 'the new replica removes its log', isGone)
    for (const { deliver } of fetches) deliver()
    const isWanted = () => replica.context.proposedIsr.includes(newcomer)
    await harness.waitFor(1_000, 'the leader asks to add it to the ISR', isWanted)
    isHeld = false
    const isOver = () => replica.context.proposedIsr.join() === replica.context.isr.join()
    await harness.waitFor(15_000, 'the leader learns of the change', isOver)
    await harness.within(5_000, 'the partition accepts records', harness.send(['after']))
  },
}
