/** An embedded cluster with more than 1,000 partitions stops without a hand-over, and resumes. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Cluster } from '../../../../../runtime/index.ts'
import { startCluster } from '../../../../../runtime/index.ts'
import { describe } from './support/clients.ts'

const dataDir = mkdtempSync(join(tmpdir(), 'samsa-test-'))
const options = { dataDir, config: { 'replica.unused.loaded.max': 10 } }
test.after(() => rmSync(dataDir, { recursive: true, force: true }))

const valuesIn = async (cluster: Cluster) =>
  (await cluster.records('kept')).map(({ value }) => String(value))

test('leaders and ISRs stay through a restart, and a deleted folder loses no record', async () => {
  const topics = { wide: { partitions: 1_050 }, kept: { partitions: 1 } }
  const first = await startCluster({ ...options, topics })
  await first.produce('kept', [{ value: 'one' }])
  const before = await describe(first.bootstrapServers, 'wide')
  await first.close()

  const second = await startCluster(options)
  assert.equal(await describe(second.bootstrapServers, 'wide'), before)
  await second.produce('kept', [{ value: 'two' }])
  const leader = await second.until.leader('kept', 0)
  await second.close()

  rmSync(join(dataDir, `node-${leader}`, 'kept-0'), { recursive: true })
  await using third = await startCluster(options)
  await third.until.inSync('kept')
  await third.produce('kept', [{ value: 'three' }])
  assert.equal(await valuesIn(third), ['one', 'two', 'three'])
})

test.run()
