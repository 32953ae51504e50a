import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N7: the two NATS servers of a cluster with five nodes are restarted in turn, as for ' +
    'maintenance. Writes must continue, and no broker may be fenced.',
  script: quietScript(71, { brokers: 5, nats: { maxPayload: 1024 * 1024 } }),
  async play(stage) {
    const sending = stage.keepSending(50)
    await stage.pass(5_000)
    for (const server of [0, 1, 0, 1]) {
      stage.act({ do: 'serverLoss', server, forMs: 4_000 })
      await stage.pass(1_500)
      const before = sending.acked()
      await stage.pass(2_000)
      stage.require(sending.acked() > before + 20, 'writes continue while a server is down', {
        server,
        acked: sending.acked() - before,
      })
      await stage.pass(5_000)
    }
    sending.stop()
    stage.require(stage.fencings().length === 0, 'no broker is fenced', {
      fenced: stage.fencings(),
    })
  },
}
