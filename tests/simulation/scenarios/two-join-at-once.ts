import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'P8, KIP-497, KIP-966: two replicas have caught up. The leader asks the controller to add the ' +
    'first one to the ISR, and the answer is delayed. The high watermark must wait for both, so ' +
    'that a replica that is about to join the ISR misses no committed record.',
  script: quietScript(33, { controllers: 3, config: { 'min.insync.replicas': '1' } }),
  async play(harness) {
    await harness.within(5_000, 'the record is answered', harness.send(['before']))
    const leader = harness.node('leader of first-0')
    const replica = [...leader.parts!.broker!.host.replicas.loaded()].find(
      ({ topic }) => topic === 'first',
    )!
    const others = [1, 2, 3].filter((id) => id !== leader.id)
    for (const id of others) harness.act({ do: 'kill', node: id, forMs: 15_000 })
    const isAlone = () => replica.context.isr.length === 1
    await harness.waitFor(14_000, 'the followers leave the ISR', isAlone)
    let held: (() => void)[] | undefined = []
    let silent: number | undefined
    harness.intercept(({ from, to, what, deliver }) => {
      const isIt = from === silent && to === leader.id && what === 'Fetch'
      if (held === undefined || (what !== 'AlterPartition' && !isIt)) return false
      held.push(deliver)
      return true
    })
    const end = () => replica.log!.endOffset()
    const areBack = () =>
      replica.followers.every(({ logEndOffset }) => logEndOffset === end()) &&
      replica.context.proposedIsr !== replica.context.isr
    await harness.waitFor(20_000, 'both have caught up, and one is proposed for the ISR', areBack)
    silent = others.find((id) => !replica.context.proposedIsr.includes(id))
    harness.require(silent !== undefined, 'the other follower is not proposed', {
      context: replica.context,
    })
    const before = replica.highWatermark
    const sent = harness.send(['between'])
    const has = (id: number) =>
      replica.followers.find((follower) => follower.id === id)!.logEndOffset === end()
    const isFetched = () => end() > before && others.some((id) => id !== silent && has(id))
    await harness.waitFor(5_000, 'the first follower has the next record', isFetched)
    await harness.pass(1_000)
    harness.require(!has(silent!), 'the second follower does not have the next record', { silent })
    harness.require(replica.highWatermark === before, 'the record is not committed', { before })
    const late = held
    held = undefined
    for (const deliver of late) deliver()
    const { acked } = await harness.within(20_000, 'the record is answered', sent)
    harness.require(acked, 'the record is acknowledged', {})
  },
}
