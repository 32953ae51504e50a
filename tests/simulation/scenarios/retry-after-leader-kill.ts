import { quietScript, type Scenario } from '../world/harness.ts'

const name = 'first-0'

export const scenario: Scenario = {
  lesson:
    'redpanda #3039: five batches of an idempotent producer are stored when the leader dies ' +
    'before it answers. The retries must get the original offsets, and each batch must be stored ' +
    'once.',
  script: quietScript(24, { controllers: 3 }),
  async play(stage) {
    const { checker, cluster } = stage
    await stage.within(5_000, 'the record is answered', stage.send(['before']))
    const leader = stage.node('leader of first-0')
    const followers = [1, 2, 3].filter((id) => id !== leader.id)
    const entries = (id: number) => checker.logs.view(id, name)?.entries ?? []
    const held: (() => void)[] = []
    let isHeld = true
    stage.intercept(({ to, what, deliver }) => {
      if (!isHeld || to !== leader.id || what !== 'Fetch') return false
      held.push(deliver)
      return true
    })
    await stage.pass(1_000)
    const sent = Array.from({ length: 5 }, (_, index) => stage.send([`batch-${index}`]))
    await stage.until(
      'scenario',
      'the leader stores five batches',
      5_000,
      () => entries(leader.id).length === 6,
    )
    cluster.sockets.unreachable.add(leader.id)
    isHeld = false
    for (const deliver of held) deliver()
    const areEverywhere = () => followers.every((id) => entries(id).length === 6)
    await stage.until('scenario', 'all replicas store five batches', 5_000, areEverywhere)
    stage.act({ do: 'kill', node: leader.id, forMs: 15_000 })
    cluster.sockets.unreachable.delete(leader.id)
    const outcomes = await stage.within(28_000, 'the retries are answered', Promise.all(sent))
    const offsets = outcomes.map((outcome) => (outcome.acked ? outcome.baseOffset : outcome.why))
    stage.require(offsets.join() === '1,2,3,4,5', 'the retries get the original offsets', {
      offsets,
    })
    await stage.pass(20_000)
    for (const id of [1, 2, 3]) {
      const bases = entries(id).map(({ base }) => base)
      stage.require(bases.join() === '0,1,2,3,4,5', 'each batch is stored once', { id, bases })
    }
  },
}
