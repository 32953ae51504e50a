import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'P13, KIP-320: a broker is elected while its own metadata still shows leader epoch 0, the ' +
    'first one. No epoch is older, so the stale reader waits until the broker knows its new ' +
    'epoch. A request with an older epoch must be refused then.',
  script: quietScript(94, { controllers: 3, replicas: [1, 2, 3] }),
  async play(harness) {
    const [first, second, last] = [1, 2, 3].map((id) => harness.cluster.node(id))
    const leads = (id: number) => () => harness.partition().leader === id
    let isHeld = true
    harness.intercept(
      ({ to, what }) => isHeld && what === 'Fetch.metadata answer' && to === last!.id,
    )
    harness.act({ do: 'kill', node: first!.id, forMs: 30_000 })
    await harness.waitFor(15_000, 'the second broker leads', leads(second!.id))
    const knows = () =>
      harness.replica(second!).context.leaderEpoch === harness.partition().leaderEpoch
    await harness.waitFor(1_000, 'the second broker knows its leader epoch', knows)

    harness.act({ do: 'staleReader', topic: 'first', partition: 0, forMs: 30_000 })
    harness.act({ do: 'kill', node: second!.id, forMs: 30_000 })
    await harness.waitFor(15_000, 'the last broker leads', leads(last!.id))
    await harness.pass(1_000)
    const { leaderEpoch } = harness.replica(last!).context
    harness.require(leaderEpoch === 0, 'the last broker does not know its leader epoch yet', {
      leaderEpoch,
    })
    isHeld = false
    await harness.pass(5_000)
  },
}
