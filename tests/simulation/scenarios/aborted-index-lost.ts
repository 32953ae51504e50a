import { startLateConsumer } from '../clients/late-consumer.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'T2: all brokers are killed. The newest entries of their indexes of aborted transactions were only in memory. ' +
    'The brokers rebuild them from the logs, so that consumers with read_committed still skip the aborted records.',
  script: quietScript(58),
  async play(harness) {
    const { cluster } = harness
    const transactor = await startTransactor(harness, { id: 'teller', protocol: 'raising' })
    for (const value of ['a', 'b', 'c', 'd']) {
      await harness.within(10_000, 'a record is written', transactor.write(0, value))
      await harness.within(10_000, 'the transaction ends', transactor.end(value === 'b'))
    }
    await harness.within(10_000, 'a plain record is written', harness.send(['e']))
    await harness.pass(1_000)
    for (const node of cluster.nodes) cluster.kill(node)
    for (const node of cluster.nodes) harness.start(node)
    await harness.until('L2', 'all brokers are back', 60_000, () =>
      cluster.nodes.every(harness.isUnfenced),
    )
    const { read, stop } = startLateConsumer(harness)
    await harness.until('O11', 'the plain record is read', 30_000, () => read.includes('e'))
    stop()
    harness.require(read.join() === 'b,e', 'T2: only committed and plain records are read', {
      read,
    })
  },
}
