/**
 * Starts the built package's cluster in a plain Node process and obeys its parent:
 * `{ id, what: 'kill' | 'stop' | 'start', node }` is answered `{ id, error? }`. Plain JavaScript, so
 * that nothing but the package is in the process that is measured.
 *
 * With the option `watchesStalls`, `{ id, what: 'stall' }` is answered with the longest stall of the
 * event loop since the previous question. `{ id, what: 'close' }` stops all nodes, but not the process.
 */
import { monitorEventLoopDelay } from 'node:perf_hooks'
import { setTimeout as sleep } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'

const [entry, given] = process.argv.slice(2)
const { watchesStalls, ...options } = JSON.parse(given)
const { startCluster } = await import(pathToFileURL(entry).href)

const resolution = 10
const delays = monitorEventLoopDelay({ resolution })
/** The monitor records nothing before its second tick, and a stall only at the tick after it. */
const ticks = () => sleep(2 * resolution)
if (watchesStalls) {
  delays.enable()
  await ticks()
}
const starting = startCluster(options)

async function longestStall() {
  await ticks()
  const stallMs = delays.max / 1e6
  delays.reset()
  await ticks()
  return stallMs
}

process.on('message', async ({ id, what, node }) => {
  try {
    const cluster = await starting
    if (what === 'stall') return void process.send({ id, stallMs: await longestStall() })
    await (what === 'close' ? cluster.close() : cluster.node(node)[what]())
    process.send({ id })
  } catch (why) {
    process.send({ id, error: String(why) })
  }
})
process.on('disconnect', () => process.exit())
const cluster = await starting
process.on('SIGTERM', async () => {
  await cluster.close()
  process.exit()
})
