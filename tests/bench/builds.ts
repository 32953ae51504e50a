/**
 * Compares this build of Samsa with another one, to see what a change costs. Both clusters run side by
 * side and get short loads in turn, so that a machine whose speed drifts treats them alike. Run
 * `npm run build` in both folders first.
 *
 *   npx tsx tests/bench/builds.ts <folder of the other build> [embedded | console | processes] [starts]
 *
 * With `console`, this build is embedded and has its console on, as `samsa start` has, but no page is open.
 */
import { existsSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, resolve } from 'node:path'
import { root } from '../real/support/processes.ts'
import { cpuSeconds } from './gauge.ts'
import { buildLoad, buildNatsServer } from './go-programs.ts'
import { load } from './load.ts'
import { median } from './statistics.ts'
import { cliOf } from './systems/samsa-command.ts'
import { embeddedOf } from './systems/samsa-embedded.ts'
import { processesOf } from './systems/samsa-processes.ts'
import type { Cluster } from './systems/system.ts'

const [other, form = 'embedded', starts = '3'] = process.argv.slice(2)
if (other === undefined || !existsSync(join(other, 'dist'))) {
  console.error('usage: builds.ts <folder with a dist/> [embedded | console | processes] [starts]')
  process.exit(1)
}

const warmUps = 3
const pairsPerStart = 8
const loads = [
  { title: 'records a second', command: 'produce', of: 'perSecond', flags: { n: 600_000, s: 100 } },
  {
    title: 'records read a second',
    command: 'consume',
    of: 'perSecond',
    flags: { n: 100_000, s: 1_000 },
  },
  {
    title: 'end-to-end median',
    command: 'echo',
    of: 'p50',
    flags: { n: 1_500, s: 100, linger: 0 },
  },
  {
    // A transaction becomes visible with its markers.
    title: 'median until a commit is read',
    command: 'transact',
    of: 'p50',
    flags: { n: 10_000, s: 100, producers: 1 },
  },
].map((each) => ({ ...each, ratios: [] as number[], cpuRatios: [] as number[] }))
type Load = (typeof loads)[number]

let topics = 0
async function measure({ bootstrap, pids }: Cluster, { command, of, flags }: Load) {
  const t = `load-${topics++}`
  await load(bootstrap, 'create', { t, p: command === 'echo' ? 1 : 6 })
  if (command === 'consume') await load(bootstrap, 'produce', { ...(flags as object), t })
  const before = cpuSeconds(pids())
  const answer = await load(bootstrap, command, { ...(flags as object), t })
  const cpu = cpuSeconds(pids()) - before
  await load(bootstrap, 'delete', { t })
  return { value: answer[of] ?? Number.NaN, cpu }
}

async function compare(ours: Cluster, theirs: Cluster) {
  await Promise.all([ours, theirs].map(({ bootstrap }) => load(bootstrap, 'first', { t: 'first' })))
  for (let pair = -warmUps; pair < pairsPerStart; pair++) {
    for (const each of loads) {
      const early = pair % 2 === 0 ? await measure(theirs, each) : undefined
      const own = await measure(ours, each)
      const base = early ?? (await measure(theirs, each))
      if (pair < 0) continue
      each.ratios.push(own.value / base.value)
      each.cpuRatios.push(own.cpu / base.cpu)
    }
  }
}

await Promise.all([buildLoad(), form === 'processes' && buildNatsServer()])
const systemOf = form === 'processes' ? (build: string) => processesOf(cliOf(build)) : embeddedOf
const ownSystem = form === 'console' ? embeddedOf(root, { console: true }) : systemOf(root)
// V8 optimizes each process a little differently, so one start is not enough.
for (let start = 1; start <= Number(starts); start++) {
  console.error(`start ${start} of ${starts}`)
  const folder = mkdtempSync(join(tmpdir(), 'samsa-builds-'))
  const config = { 'log.segment.delete.delay.ms': '0' }
  const ours = await ownSystem.create(join(folder, 'ours'), config)
  const theirs = await systemOf(resolve(other)).create(join(folder, 'theirs'), config)
  await compare(ours, theirs).finally(async () => {
    await Promise.all([ours.close(), theirs.close()])
    rmSync(folder, { recursive: true })
  })
}

function summary(ratios: number[]): string {
  const sorted = ratios.toSorted((a, b) => a - b)
  const [low, high] = [1, 3].map((quarter) => sorted[(sorted.length * quarter) >> 2]?.toFixed(2))
  return `${median(ratios).toFixed(2)} (quartiles ${low} and ${high})`
}
for (const { title, ratios, cpuRatios } of loads) {
  console.log(`${title}, this build / the other: ${summary(ratios)}; CPU ${summary(cpuRatios)}`)
}
