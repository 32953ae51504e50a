/**
 * Measures what the console costs a cluster with 10,000 replicas under load: the CPU time of each open
 * page, and how long a scrape keeps a client waiting. Run `npm run build` first.
 *
 *   npx tsx tests/bench/console.ts [seconds for each page] [only pages with this word]
 */
import { setTimeout as pause } from 'node:timers/promises'
import { ApiVersions } from '../../transport/messages/18-api-versions.ts'
import { openBrowser } from '../support/browser.ts'
import { start } from '../support/processes.ts'
import { dialRaw } from '../support/raw.ts'
import { cpuSeconds } from './gauge.ts'
import { buildLoad, loadGenerator } from './go-programs.ts'
import { load } from './load.ts'
import { median } from './statistics.ts'

const [seconds = '10', word = ''] = process.argv.slice(2)
const pages = [
  ...['cluster', 'charts/quorum', 'charts/replica', 'timeline', 'topics', 'topics/busy'],
  ...['follow', 'groups', 'requests', 'faults'],
].filter((page) => page.includes(word))

await buildLoad()
const samsa = start(process.execPath, [
  'dist/runtime/cli/samsa.cjs',
  'start',
  '--port',
  '0',
  '--ephemeral',
])
const ready = await samsa.line(/^ready/)
const [, bootstrap = '', url = ''] = /servers=(\S+) +console=(\S+)/.exec(ready) ?? []
console.error('creating 10,000 replicas')
for (let topic = 0; topic < 11; topic++)
  await load(bootstrap, 'create', { t: `idle-${topic}`, p: 300 })
await load(bootstrap, 'create', { t: 'busy', p: 34 })
// With many more requests, the load's own CPU time varies by more than a page takes.
const flags = '-t busy -rate 5000 -linger 50 -producers 2 -consumers 4 -groups 2 -seconds 3600'
const clients = start(loadGenerator, ['mixed', '-b', bootstrap, ...flags.split(' ')])
const browser = await openBrowser()

/** In percent of a core. */
async function usage(): Promise<number> {
  const before = cpuSeconds([samsa.child.pid!])
  await pause(Number(seconds) * 1_000)
  return (100 * (cpuSeconds([samsa.child.pid!]) - before)) / Number(seconds)
}

/** The longest wait of a client that asks without a break while `work` runs, in ms. */
async function longestWait(work: Promise<unknown>): Promise<number> {
  const client = await dialRaw(bootstrap.split(',')[0]!)
  const request = { clientSoftwareName: '', clientSoftwareVersion: '', clusterId: null, nodeId: -1 }
  let [longest, isDone] = [0, false]
  void work.then(() => {
    isDone = true
  })
  while (!isDone) {
    const begunAt = performance.now()
    await client.send(ApiVersions, 0, request)
    longest = Math.max(longest, performance.now() - begunAt)
  }
  client.socket.destroy()
  return longest
}

try {
  await pause(20_000)
  const waits = { scrape: [] as number[], none: [] as number[] }
  for (let round = 0; round < 15; round++) {
    const begunAt = performance.now()
    const scrape = fetch(`${url}/metrics`).then(({ body }) => body?.pipeTo(new WritableStream()))
    waits.scrape.push(await longestWait(scrape))
    waits.none.push(await longestWait(pause(performance.now() - begunAt)))
  }
  for (const [during, all] of Object.entries(waits)) {
    console.log(
      `longest wait, ${during}: median ${median(all).toFixed(1)} ms, worst ${Math.max(...all).toFixed(1)} ms`,
    )
  }

  const before = await usage()
  const open = new Map<string, number>()
  for (const page of pages) {
    console.error(page)
    await browser.open(`${url}/#/${page}`)
    await pause(3_000)
    open.set(page, await usage())
    await browser.closePages()
  }
  // Nodes record for ten more seconds after the last page has gone.
  await pause(11_000)
  const after = await usage()
  console.log(`no page: ${before.toFixed(1)} % of a core before, ${after.toFixed(1)} % after`)
  for (const [page, used] of open) {
    console.log(`${page}: ${(used - (before + after) / 2).toFixed(1)} % more`)
  }
} finally {
  clients.child.kill()
  await Promise.all([browser.close(), samsa.stop()])
}
