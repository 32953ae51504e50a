import { errorCodes } from '../../../transport/protocol/errors.ts'
import { CUT_OFF, dependOnOneBroker, loyalScript } from '../world/cut-off-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L10: all NATS servers are down. The brokers still reach each other at their listeners, and see that none ' +
    'gets metadata. So they must reject no client, and go on where they were when NATS is back.',
  script: loyalScript(1046, { nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const clients = await dependOnOneBroker(harness)
    const { leaderEpoch } = clients.shared()
    harness.act({ do: 'serverRestart', forMs: 25_000 })
    await harness.pass(15_000)
    await clients.requireServed(['local', 'member'])
    const read = await harness.within(2_000, 'the broker responds', clients.readAtEnd('reader'))
    harness.require(read === 'NONE', 'L10: a reader finds the end of the log', { read })
    await harness.waitFor(
      20_000,
      'the brokers are back',
      () => clients.logged('this broker reaches the controller') === 3,
    )
    await clients.requireServed()
    clients.stop()
    clients.requireLogged({ [CUT_OFF]: 0 })
    harness.requireNoFencing()
    harness.require(clients.shared().leaderEpoch === leaderEpoch, 'the leader stays')
    const errors = [...clients.memberErrors]
    harness.require(`${errors}` === `${errorCodes.NONE}`, 'L10: the group notices nothing', {
      errors,
    })
  },
}
