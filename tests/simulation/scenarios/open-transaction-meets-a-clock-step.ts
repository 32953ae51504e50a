import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L4, T6: a producer leaves its transaction open, and the clocks are set back. As in Kafka, the ' +
    'transaction times out that much later. Its partition then comes to rest.',
  script: quietScript(415),
  async play(harness) {
    const options = { id: 'gone', protocol: 'raising', timeoutMs: 1_000 } as const
    const transactor = await startTransactor(harness, options)
    await harness.within(10_000, 'a record is written', transactor.write(0, 'open'))
    for (const node of [1, 2, 3]) harness.act({ do: 'clockStep', node, byMs: -20_000 })
    await harness.pass(5_000)
    const hasMarker = harness
      .entries(harness.node('leader of first-0'))
      .some(({ marker }) => marker)
    harness.require(!hasMarker, 'the transaction is still open')
  },
}
