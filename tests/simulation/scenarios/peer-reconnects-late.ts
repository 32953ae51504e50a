import { quietScript, type Scenario } from '../world/harness.ts'

const lateMs = 5_000

export const scenario: Scenario = {
  lesson:
    'N7: after a restart of the NATS server, one broker reconnects seconds later than the others. ' +
    'Meanwhile its subject has no responders. The broker must not be fenced, since its session ' +
    'has not expired.',
  script: quietScript(14, { controllers: 3 }),
  async play(stage) {
    const { network } = stage.cluster
    const { reconnectMs } = network
    const sending = stage.keepSending(50)
    for (const late of [1, 2, 3]) {
      network.reconnectMs = (id) => (id === late ? lateMs : reconnectMs(id))
      stage.act({ do: 'serverRestart', forMs: 200 })
      await stage.pass(lateMs + 10_000)
      stage.require(stage.fencings().length === 0, 'no broker is fenced', {
        fenced: stage.fencings(),
      })
    }
    network.reconnectMs = reconnectMs
    sending.stop()
  },
}
