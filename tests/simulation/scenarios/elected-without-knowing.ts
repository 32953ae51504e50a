import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'P13, KIP-320: a broker is elected while its own metadata still shows leader epoch 0, the ' +
    'first one. No epoch is older, so the stale reader waits until the broker knows its new ' +
    'epoch. A request with an older epoch must be refused then.',
  script: quietScript(94, { controllers: 3, replicas: [1, 2, 3] }),
  async play(stage) {
    const [first, second, last] = [1, 2, 3].map((id) => stage.cluster.node(id))
    const leads = (id: number) => () => stage.partition().leader === id
    let isHeld = true
    stage.intercept(({ to, what }) => isHeld && what === 'Fetch.metadata answer' && to === last!.id)
    stage.act({ do: 'kill', node: first!.id, forMs: 30_000 })
    await stage.until('scenario', 'the second broker leads', 15_000, leads(second!.id))
    const knows = () => stage.row(second!).context.leaderEpoch === stage.partition().leaderEpoch
    await stage.until('scenario', 'the second broker knows its leader epoch', 1_000, knows)

    stage.act({ do: 'staleReader', topic: 'first', partition: 0, forMs: 30_000 })
    stage.act({ do: 'kill', node: second!.id, forMs: 30_000 })
    await stage.until('scenario', 'the last broker leads', 15_000, leads(last!.id))
    await stage.pass(1_000)
    const { leaderEpoch } = stage.row(last!).context
    stage.require(leaderEpoch === 0, 'the last broker does not know its leader epoch yet', {
      leaderEpoch,
    })
    isHeld = false
    await stage.pass(5_000)
  },
}
