import { errorCodes } from '../../../transport/protocol/errors.ts'
import { dependOnOneBroker, loyalScript } from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: two of three nodes are killed. Their machines refuse connections, so the third knows that ' +
    'nobody has taken over. It must reject no client.',
  script: loyalScript(1050, { nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const clients = await dependOnOneBroker(harness)
    for (const node of clients.others) harness.act({ do: 'kill', node, forMs: 60_000 })
    await harness.pass(18_000)
    const read = await harness.within(2_000, 'the broker responds', clients.readAtEnd('reader'))
    harness.require(read === 'NONE', 'L10: a reader finds the end of the log', { read })
    clients.stop()
    const errors = [...clients.memberErrors]
    harness.require(`${errors}` === `${errorCodes.NONE}`, 'L10: the group notices nothing', {
      errors,
    })
  },
}
