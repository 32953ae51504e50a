import { startTransactor } from '../clients/scripted-transactor.ts'
import { clockScript, DAY_MS, stepClocks } from '../world/clock-setup.ts'
import type { Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'T7, S31: a producer leaves its transaction open, and the clocks jump a day ahead and then two days ' +
    'back. Kafka aborts it too early after the first jump, and would do so a day late after the second. ' +
    'It must time out when its time is over.',
  script: clockScript(415),
  async play(harness) {
    const options = { id: 'gone', protocol: 'raising', timeoutMs: 10_000 } as const
    const transactor = await startTransactor(harness, options)
    const hasMarker = () =>
      harness.entries(harness.node('leader of first-0')).some(({ marker }) => marker)
    await harness.within(10_000, 'a record is written', transactor.write(0, 'open'))
    stepClocks(harness, [1, 2, 3], DAY_MS)
    await harness.pass(5_000)
    harness.require(!hasMarker(), 'S31: the transaction is still open')
    stepClocks(harness, [1, 2, 3], -2 * DAY_MS)
    await harness.waitFor(8_000, 'T7: the transaction is aborted', hasMarker)
    stepClocks(harness, [1, 2, 3], DAY_MS)
  },
}
