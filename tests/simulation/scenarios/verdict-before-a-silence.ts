import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N7: all controllers consider a broker dead that was only unreachable. The broker returns, ' +
    'but the standby controllers get neither its messages nor a "no responders" for it. When one ' +
    'of them becomes active, it must give the broker a full session.',
  script: quietScript(66, { controllers: 3 }),
  async play(stage) {
    const { cluster, scheduler } = stage
    const broker = cluster.node(1)
    const active = stage.node('controller')
    const standbys = cluster.nodes.filter((node) => node.isController && node !== active)
    await stage.pass(5_000)
    cluster.network.revoke(broker.id)
    await stage.until('scenario', 'the broker is fenced', 15_000, () => !stage.isUnfenced(broker))
    await stage.pass(2_000)
    stage.intercept(({ from, to }) =>
      standbys.some(({ id }) => (from === id ? to : from) === broker.id && [from, to].includes(id)),
    )
    cluster.network.grant(broker.id)
    await stage.until('N7', 'the broker is unfenced', 15_000, () => stage.isUnfenced(broker))
    const backAt = scheduler.now()
    await stage.pass(40_000)
    const former = stage.ledEpoch()
    stage.act({ do: 'kill', node: active.id, forMs: 10_000 })
    await stage.until('L1', 'the next controller leads', 10_000, () => stage.ledEpoch() > former)
    await stage.pass(1_000)
    stage.intercept(() => false)
    await stage.pass(12_000)
    const fenced = stage.fencings().filter(({ ms }) => ms >= backAt)
    stage.require(fenced.length === 0, 'no broker is fenced', { fenced })
  },
}
