import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N7: all controllers consider a broker dead. It restarts and serves again. When another ' +
    'controller becomes active much later, it must not apply its old decision to the new ' +
    'incarnation of the broker.',
  script: quietScript(34, { controllers: 3 }),
  async play(stage) {
    const { cluster, scheduler } = stage
    const broker = cluster.node(1)
    stage.act({ do: 'kill', node: broker.id, forMs: 8_000 })
    await stage.pass(8_001)
    await stage.until('scenario', 'the broker is unfenced', 15_000, () => stage.isUnfenced(broker))
    const backAt = scheduler.now()
    for (let turn = 0; turn < 2; turn++) {
      const former = stage.ledEpoch()
      stage.act({ do: 'kill', node: 'controller', forMs: 10_000 })
      await stage.until('L1', 'the next controller leads', 10_000, () => stage.ledEpoch() > former)
      await stage.pass(12_000)
    }
    const fenced = stage.fencings().filter(({ ms }) => ms >= backAt)
    stage.require(fenced.length === 0, 'no broker is fenced', { fenced })
  },
}
