import { startLateReader } from '../clients/late-consumer.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'T2: all brokers are killed. The newest entries of their indexes of aborted transactions were only in memory. ' +
    'The brokers rebuild them from the logs, so that consumers with read_committed still skip the aborted records.',
  script: quietScript(58),
  async play(stage) {
    const { cluster } = stage
    const transactor = await startTransactor(stage, { id: 'teller', protocol: 'raising' })
    for (const value of ['a', 'b', 'c', 'd']) {
      await stage.within(10_000, 'a record is written', transactor.write(0, value))
      await stage.within(10_000, 'the transaction ends', transactor.end(value === 'b'))
    }
    await stage.within(10_000, 'a plain record is written', stage.send(['e']))
    await stage.pass(1_000)
    for (const node of cluster.nodes) cluster.kill(node)
    for (const node of cluster.nodes) stage.start(node)
    await stage.until('L2', 'all brokers are back', 60_000, () =>
      cluster.nodes.every(stage.isUnfenced),
    )
    const { read, stop } = startLateReader(stage)
    await stage.until('O11', 'the plain record is read', 30_000, () => read.includes('e'))
    stop()
    stage.require(read.join() === 'b,e', 'only committed and plain records are read', { read })
  },
}
