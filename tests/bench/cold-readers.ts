/**
 * The latency of writes beside six consumers that read from disks of 10 MB/s, over NATS and TCP.
 *
 *     npx tsx tests/bench/cold-readers.ts [SECONDS] [FOLDER_OF_A_BUILD]
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { root } from '../real/support/processes.ts'
import { buildLoad, buildNatsServer } from './go-programs.ts'
import { load } from './load.ts'
import { processesOf } from './systems/samsa-processes.ts'

const [seconds = '10', build = root] = process.argv.slice(2)
const topics = [1, 2, 3, 4, 5, 6].map((reader) => `cold${reader}`)
/** The three disks need the given time for all topics. */
const records = 5_000 * Number(seconds)

async function measure(bootstrap: string, slowDown: () => void) {
  await load(bootstrap, 'first', { t: 'first' })
  for (const t of [...topics, 'live']) {
    await load(bootstrap, 'create', { t, p: 3 })
    await load(bootstrap, 'produce', { t, n: records, s: 1_000 })
  }
  const write = () =>
    load(bootstrap, 'produce', {
      t: 'live',
      n: 200 * Number(seconds),
      s: 100,
      rate: 200,
      linger: 0,
    })
  const alone = await write()
  slowDown()
  const reading = topics.map((t) => load(bootstrap, 'consume', { t, n: records, consumers: 1 }))
  const [beside, ...readers] = await Promise.all([write(), ...reading])
  const readSeconds = Math.max(...readers.map((reader) => reader['seconds']!))
  return { p99AloneMs: alone['p99'], p50Ms: beside['p50'], p99Ms: beside['p99'], readSeconds }
}

await buildLoad()
await buildNatsServer()
process.env['NODE_OPTIONS'] = `--require "${join(root, 'tests/bench/slow-disk.cjs')}"`
for (const form of ['processes', 'tcp'] as const) {
  const folder = mkdtempSync(join(tmpdir(), 'samsa-bench-'))
  const slow = join(folder, 'slow')
  process.env['SLOW_DISK_SWITCH'] = slow
  const cluster = await processesOf(build, form).create(folder)
  try {
    const figures = await measure(cluster.bootstrap, () => writeFileSync(slow, ''))
    console.log(form === 'tcp' ? 'TCP' : 'NATS', figures)
  } finally {
    await cluster.close()
    rmSync(folder, { recursive: true })
  }
}
