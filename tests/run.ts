/**
 * Runs the tests: types and lint first, then every `tests/**\/*.test.ts` in a process of its own, two at
 * a time. The suites in `tests/real/` start whole clusters and come last. Those that measure, or that kill
 * nodes under load, run one at a time. Clusters often wait, and the simulation uses that time.
 *
 *   npm test                      everything
 *   npm test -- quorum config/    files whose path contains one of these
 *   npm test -- --sources         without bundling: slower, but stack traces name the source files
 *   npm test -- --table           how long each took
 *   npm test -- --node24          what meets sockets, files and packers also on Node 24, where it is installed; so with CI=true
 *
 * Walks through charts (`-- charts/`) show in one table what they covered, and name what they did not.
 * A suite that passed shows only its lines that begin with SKIP or TOLD.
 * Ends with `N passed, N failed`, and `, N skipped` where something was.
 */

import { spawn } from 'node:child_process'
import { existsSync, readdirSync } from 'node:fs'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parseArgs } from 'node:util'
import Table from 'cli-table3'
import pc from 'picocolors'
import { chartsTable, toldOfCharts } from './runner/charts.ts'
import { type Outcome, outcomeOf } from './runner/outcome.ts'
import { lowerPriority } from './runner/priority.ts'
import { bundleAll } from './support/bundles.ts'
import { node24 } from './support/peers.ts'
import { samsaFile } from './support/samsa.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const bin = (name: string) => join(root, 'node_modules/.bin', name)

/**
 * The first three follow each other. No result of the simulation depends on real time, so it runs beside
 * `clusters` and `alone` with a low priority.
 */
type Phase = 'quick' | 'clusters' | 'alone' | 'simulation'

/** A suite that takes longer counts as hanging. */
const limitsSeconds = { quick: 300, clusters: 900, alone: 900, simulation: 3_600 }

type Job = {
  name: string
  command: string[]
  timeoutMs: number
  phase: Phase
  /** Not a suite: it passes or fails as a whole. */
  whole?: boolean
}

type Result = Outcome & { job: Job; ms: number; output: string }

const { values: options, positionals: patterns } = parseArgs({
  allowPositionals: true,
  options: {
    table: { type: 'boolean', default: false },
    sources: { type: 'boolean', default: false },
    node24: { type: 'boolean', default: false },
    jobs: { type: 'string', default: '2' },
    timeout: { type: 'string' },
  },
})

const strict = process.env['CI'] === 'true'

const isReal = (name: string): boolean => name.startsWith('tests/real/')
const needsTheMachine = (name: string): boolean =>
  /^tests\/real\/(bench|embedded|foreman|hostile\.|kill|transfers)/.test(name)
const isMutants = (name: string): boolean => name.includes('/mutants')
/** Takes minutes on any machine, so it starts first. */
const isFresh = (name: string): boolean => name.includes('/fresh-seeds.')
/**
 * These suites play the same history on every Node version. Use the newer one if it is installed,
 * because it plays faster.
 */
const isOncePlayed = (name: string): boolean =>
  isMutants(name) || isFresh(name) || name.includes('/scenarios-')
/**
 * Suites whose result can depend on the Node version: sockets, files, processes, package installs.
 */
const meetsNode = (name: string): boolean =>
  /^tests\/unit\/(transport|actors\/(connection|quorum)|runtime\/(cli|config|node|storage|embedded\/cluster))\//.test(
    name,
  )

/** These suites import all files of a folder while they run. */
const needsSources = (name: string): boolean => /^tests\/charts\/(every-chart|silence)\./.test(name)

function phaseOf(name: string): Phase {
  if (isOncePlayed(name)) return 'simulation'
  if (needsTheMachine(name)) return 'alone'
  return isReal(name) ? 'clusters' : 'quick'
}

type Suite = { name: string; file: string; node: string }

async function jobsOf(suites: Suite[]): Promise<Job[]> {
  const isBundled = (file: string) => !options.sources && !needsSources(file)
  const bundleOf = await bundleAll([...new Set(suites.map(({ file }) => file))].filter(isBundled))
  return suites.map(({ name, file, node }) => {
    const phase = phaseOf(file)
    return {
      name,
      command: isBundled(file) ? [node, bundleOf(file)] : [node, '--import', 'tsx/esm', file],
      timeoutMs: Number(options.timeout ?? limitsSeconds[phase]) * 1_000,
      phase,
    }
  })
}

async function jobs(): Promise<Job[]> {
  const checks: Job[] = [
    { name: 'types', command: [bin('tsc'), '-p', '.'] },
    { name: 'lint', command: [bin('biome'), 'check', '.'] },
  ].map((check) => ({ ...check, timeoutMs: 300_000, phase: 'quick' as const, whole: true }))
  const files = readdirSync(join(root, 'tests'), { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.test.ts'))
    .map((file) => join('tests', file).split(sep).join('/'))
    .sort((a, b) => Number(isFresh(b)) - Number(isFresh(a)) || (a < b ? -1 : 1))
  const isNewerThere = existsSync(node24)
  const nodeOf = (file: string) => (isOncePlayed(file) && isNewerThere ? node24 : process.execPath)
  const suites = files.map((file) => ({ name: file, file, node: nodeOf(file) }))
  const again = (options.node24 || strict) && isNewerThere ? files.filter(meetsNode) : []
  const newer = again.map((file) => ({ name: `${file} (node 24)`, file, node: node24 }))
  const wanted = ({ name }: { name: string }) =>
    patterns.length === 0 || patterns.some((pattern) => name.includes(pattern))
  return [...checks.filter(wanted), ...(await jobsOf([...suites, ...newer].filter(wanted)))]
}

function run(job: Job): Promise<Result> {
  const startedAt = performance.now()
  const [program, ...args] = job.command
  return new Promise((resolve) => {
    const child = spawn(program!, args, {
      cwd: root,
      detached: true, // a group of its own, so that what it started ends with it
      stdio: ['ignore', 'pipe', 'pipe'],
      env: { ...process.env, NO_COLOR: '1', FORCE_COLOR: '0', SAMSA_BUNDLE: samsaFile },
    })
    if (job.phase === 'simulation' && child.pid !== undefined) lowerPriority(child.pid)
    let output = ''
    let timedOut = false
    const collect = (chunk: Buffer) => {
      output += chunk
    }
    child.stdout.on('data', collect)
    child.stderr.on('data', collect)
    const endGroup = () => {
      try {
        process.kill(-child.pid!, 'SIGKILL')
      } catch {
        // Everything in the group has ended already.
      }
    }
    const timer = setTimeout(() => {
      timedOut = true
      endGroup()
    }, job.timeoutMs)
    child.on('error', (error) => {
      output += error.message
    })
    child.on('close', (code) => {
      clearTimeout(timer)
      endGroup()
      const whole: Outcome = {
        passed: code === 0 ? 1 : 0,
        failed: code === 0 ? 0 : 1,
        skipped: 0,
        why: timedOut ? 'ran out of time' : undefined,
      }
      const outcome = job.whole ? whole : outcomeOf({ output, code, timedOut, strict })
      resolve({ ...outcome, job, output, ms: performance.now() - startedAt })
    })
  })
}

function report({ job, passed, failed, skipped, why, ms, output }: Result): void {
  const verdict = failed > 0 ? pc.red('FAIL') : pc.green('  ok')
  const skips = skipped > 0 ? pc.yellow(`, ${skipped} skipped`) : ''
  const reason = why === undefined ? '' : ` (${why})`
  const seconds = (ms / 1_000).toFixed(1)
  console.log(`${verdict}  ${job.name}  ${passed} passed${skips}  ${seconds} s${reason}`)
  if (failed > 0) console.log(output.replace(/^/gm, '      '))
  else for (const [line] of output.matchAll(/^(?:SKIP|TOLD) .+$/gm)) console.log(`      ${line}`)
}

async function runAll(queue: Job[], atOnce: number): Promise<Result[]> {
  const results: Result[] = []
  const worker = async () => {
    for (let job = queue.shift(); job !== undefined; job = queue.shift()) {
      const result = await run(job)
      report(result)
      results.push(result)
    }
  }
  await Promise.all(Array.from({ length: atOnce }, worker))
  return results
}

function printTable(results: Result[]): void {
  const table = new Table({
    head: ['suite', 'passed', 'failed', 'skipped', 's'],
    style: { head: [], border: [] },
    chars: { mid: '', 'left-mid': '', 'mid-mid': '', 'right-mid': '' },
  })
  const slowestFirst = [...results].sort((a, b) => b.ms - a.ms)
  for (const { job, passed, failed, skipped, ms } of slowestFirst) {
    table.push([job.name, passed, failed, skipped, (ms / 1_000).toFixed(1)])
  }
  console.log(table.toString())
}

const all = await jobs()
if (all.length === 0) console.log(`nothing matches ${patterns.join(' ')}`)
const runPhase = (phase: Phase): Promise<Result[]> =>
  runAll(
    all.filter((job) => job.phase === phase),
    phase === 'alone' ? 1 : Math.max(1, Number(options.jobs)),
  )
const results = await runPhase('quick')
const simulated = runPhase('simulation')
results.push(...(await runPhase('clusters')), ...(await runPhase('alone')), ...(await simulated))
if (options.table) printTable(results)
const told = [...new Set(results.flatMap(({ output }) => toldOfCharts(output)))]
if (told.length > 0) console.log(`\nWalks through the charts:\n${chartsTable(told)}\n`)
const failures = results.filter(({ failed }) => failed > 0)
if (failures.length > 0) console.log(`failed: ${failures.map(({ job }) => job.name).join(', ')}`)

const sum = (of: 'passed' | 'failed' | 'skipped') =>
  results.reduce((total, result) => total + result[of], 0)
const skips = sum('skipped') > 0 ? `, ${sum('skipped')} skipped` : ''
process.exitCode = failures.length > 0 || all.length === 0 ? 1 : 0
console.log(`${sum('passed')} passed, ${sum('failed')} failed${skips}`)
