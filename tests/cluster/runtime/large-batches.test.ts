/** Small requests that decompress to 120 MB must not take a node beyond the memory that the manual gives it. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { Produce } from '../../../transport/messages/00-produce.ts'
import { producedBatch } from '../../support/bytes.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { startSamsa } from '../../support/launch/samsa.ts'
import { openClient } from '../../support/patient/client.ts'
import { endScenario } from '../../support/processes.ts'

const NODE_MB = 512
const fourCores = join(temporaryFolder(), 'four-cores.cjs')
writeFileSync(
  fourCores,
  "require('node:os').availableParallelism = () => 4; require('node:module').syncBuiltinESMExports()",
)

test.after.each(endScenario)

if (existsSync('/proc/self/status')) {
  for (const compression of ['gzip', 'lz4', 'zstd'] as const) {
    test(`eight connections write such batches with ${compression}`, async () => {
      const words = 'start --brokers 1 --port 0 --ephemeral --no-console --json --topic big:1'
      const node = startSamsa(words.split(' '), { env: { NODE_OPTIONS: `-r ${fourCores}` } })
      const [bootstrapServers = ''] = /127\.0\.0\.1:\d+/.exec(await node.line(/"ready"/)) ?? []
      const record = { key: null, value: Buffer.alloc(1_000_000), timestamp: Date.now() }
      const records = producedBatch({ compression, records: Array(120).fill(record) })

      async function write(): Promise<number | undefined> {
        const client = openClient({ bootstrapServers })
        const { topicId } = (await client.metadata(['big'])).topics[0]!
        const topicData = [{ name: 'big', topicId, partitionData: [{ index: 0, records }] }]
        const body = { transactionalId: null, acks: 1, timeoutMs: 30_000, topicData }
        const { responses } = await client.request(Produce, body).finally(client.close)
        return responses[0]?.partitionResponses[0]?.errorCode
      }

      assert.equal(await Promise.all(Array.from({ length: 8 }, write)), Array(8).fill(0))
      const status = readFileSync(`/proc/${node.child.pid}/status`, 'utf8')
      const peakMb = Number(/VmHWM:\s+(\d+)/.exec(status)?.[1]) / 1024
      assert.ok(peakMb < NODE_MB, `the node took ${peakMb} MB`)
      await node.stop()
    })
  }
} else console.log('ELSEWHERE only Linux reports the peak memory of a process')

test.run()
