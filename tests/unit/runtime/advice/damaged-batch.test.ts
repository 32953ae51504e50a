/** Bytes inside a segment have changed, and the operator follows docs/operate/data-folders.md (S1). */
import { readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../cli/package/index.ts'
import { realSuite } from '../../../real/support/real-suite.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { type LogLine, loggedTo } from '../../../support/logger.ts'
import { samsaOn } from '../../cli/support/daily.ts'

const test = realSuite('a damaged batch')

const VALUES = ['a', 'b', 'damaged', 'd', 'e']
const TOPICS = { replicated: [1, 2], single: [1] }

test('its broker reports it, and both repairs of the manual work', async () => {
  const dataDir = temporaryFolder()
  const lines: LogLine[] = []
  const log = loggedTo(lines)
  await using cluster = await startCluster({ dataDir, brokers: 2, controllers: 1, log })
  const inFolder = (name: string) => join(dataDir, 'node-1', name)
  const topics = Object.keys(TOPICS)
  for (const [topic, replicas] of Object.entries(TOPICS)) {
    await cluster.createTopic(topic, { replicas: [replicas] })
    for (const value of VALUES) await cluster.produce(topic, [{ value }])
  }
  for (const id of [2, 1]) await cluster.node(id).stop()
  for (const topic of topics) {
    const file = inFolder(`${topic}-0/${'0'.repeat(20)}.log`)
    writeFileSync(file, readFileSync(file, 'latin1').replace('damaged', 'changed'), 'latin1')
  }
  for (const id of [1, 2]) await cluster.node(id).start()
  await cluster.until.inSync()

  // The command retries for 20 s, so both topics are read at once.
  const consuming = topics.map(async (topic) => {
    const { code, errors } = await samsaOn(cluster.bootstrapServers)(['consume', topic])
    assert.is(code, 1)
    assert.match(errors.join(), `${topic}-0 at offset 2: CORRUPT_MESSAGE`)
  })
  await Promise.all(consuming)
  const reports = lines
    .filter(({ message }) => message.startsWith('a stored batch is damaged'))
    .map(({ level, fields }) => `${level} ${fields['log']} ${fields['offset']}`)
  assert.equal([...new Set(reports)].sort(), ['error replicated-0 2', 'error single-0 2'])

  async function valuesAfter(topic: string, repair: () => void) {
    await cluster.node(1).stop()
    repair()
    await cluster.node(1).start()
    await cluster.until.inSync()
    return (await cluster.records(topic)).map((record) => String(record.value))
  }
  const moveAway = () => renameSync(inFolder('replicated-0'), join(temporaryFolder(), 'kept'))
  assert.equal(await valuesAfter('replicated', moveAway), VALUES)
  const checkAll = () => {
    for (const name of ['.kafka_cleanshutdown', 'recovery-point-offset-checkpoint'])
      rmSync(inFolder(name))
  }
  assert.equal(await valuesAfter('single', checkAll), ['a', 'b'])
})

test.run()
