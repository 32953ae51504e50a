/** The three jobs of `samsa copy`, with Apache Kafka as the source. */
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { startCluster } from '../../packages/npm/index.ts'
import { readSetup } from '../../testkit/setup-file/setup.ts'
import { committed, samsa, textsIn, transactionalProducer } from '../cluster/cli/support/copies.ts'
import { temporaryFolder } from '../support/folders.ts'
import { eventually } from '../support/hang.ts'
import { startKafka } from '../support/launch/kafka.ts'
import { skipUnless } from '../support/peers.ts'
import { realSuite } from '../support/real-suite.ts'

const test = realSuite('samsa copy from Apache Kafka')
const numbers = Array.from({ length: 300 }, (_, at) => `${at}`)
const all = [...numbers, 'a', 'b']

if (skipUnless('java', 'kafka-jars')) {
  let kafka: Awaited<ReturnType<typeof startKafka>> | undefined
  const source = { bootstrapServers: '' }

  test.before(async () => {
    kafka = await startKafka({
      'offsets.topic.replication.factor': 1,
      'offsets.topic.num.partitions': 1,
      'transaction.state.log.replication.factor': 1,
      'transaction.state.log.min.isr': 1,
      'transaction.state.log.num.partitions': 1,
    })
    source.bootstrapServers = `127.0.0.1:${kafka.port}`
    await samsa(source, 'topics create dlq -p 1 --config max.message.bytes=2000000')
    await using producer = await transactionalProducer({ brokers: [source.bootstrapServers] })
    for (const values of [numbers, ['a'], ['aborted'], ['b']]) {
      const transaction = await producer.transaction()
      await transaction.send({ topic: 'dlq', messages: values.map((value) => ({ value })) })
      await (values[0] === 'aborted' ? transaction.abort() : transaction.commit())
    }
    const read = () => samsa(source, 'consume dlq --isolation-level read_committed')
    await eventually('the last marker', read, (lines) => lines.includes('b'))
  })
  test.after(() => kafka?.stop())

  test('a sample has the last committed records, and the configuration', async () => {
    await using laptop = await startCluster({ brokers: 1 })
    await samsa(laptop, `copy dlq --source ${source.bootstrapServers} --from -3`)
    assert.equal(await textsIn(laptop, 'dlq'), all.slice(-3))
    assert.match((await samsa(laptop, 'configs topic dlq')).join(), /max.message.bytes +2000000/)
  })

  test('dead letters go back once', async () => {
    for (const _ of ['first run', 'second run'])
      await samsa(source, 'copy dlq --into orders --group replay')
    assert.equal(await samsa(source, 'consume orders'), all)
  })

  test('a group resumes at the same record in a cluster from a directory', async () => {
    await samsa(source, 'groups reset billing --topic dlq --to -1')
    const directory = temporaryFolder()
    await samsa(source, `copy dlq --into ${directory}`)
    const setup = await readSetup(join(directory, 'setup.yaml'))
    await using colleague = await startCluster({ brokers: 1, ...setup })
    assert.equal(await textsIn(colleague, 'dlq'), all)
    assert.equal(await committed(colleague, 'billing', 'dlq'), { 0: all.indexOf('b') })
  })
}

test.run()
