import { errorCodes } from '../../../transport/protocol/errors.ts'
import {
  CUT_OFF,
  dependOnOneBroker,
  loyalScript,
  WITHOUT_CONTROLLER,
} from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: the only controller is down. The brokers still list each other. ' +
    'So none of them is cut off, and all clients must be served as before.',
  script: loyalScript(1045, { controllers: 1, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const clients = await dependOnOneBroker(harness)
    harness.act({ do: 'kill', node: 4, forMs: 60_000 })
    await harness.pass(18_000)
    await clients.requireServed()
    clients.stop()
    const errors = [...clients.memberErrors]
    harness.require(errors.join() === `${errorCodes.NONE}`, 'L10: the group notices nothing', {
      errors,
    })
    clients.requireLogged({ [CUT_OFF]: 0, [WITHOUT_CONTROLLER]: 3 })
  },
}
