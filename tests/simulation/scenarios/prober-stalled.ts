import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'M6: the active controller, which probes the brokers, pauses, once while the NATS server ' +
    'restarts as well. When it continues, it must fence no live broker.',
  script: quietScript(13),
  async play(stage) {
    for (const forMs of [150, 400, 1_000, 3_000]) {
      stage.act({ do: 'pause', node: 'controller', forMs })
      await stage.pass(forMs + 5_000)
    }
    stage.act({ do: 'pause', node: 'controller', forMs: 1_500 })
    await stage.pass(100)
    stage.act({ do: 'serverRestart', forMs: 1_000 })
    await stage.pass(12_000)
    stage.require(stage.fencings().length === 0, 'no broker is fenced', {
      fenced: stage.fencings(),
    })
  },
}
