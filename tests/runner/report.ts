/** Shows a run while it goes on, and its result: as text for people, or as JSON lines for scripts. */

import pc from 'picocolors'
import { table } from '../../cli/output/table.ts'
import { chartsTable, toldOfCharts } from './charts.ts'
import type { Exit } from './child.ts'
import type { Outcome } from './outcome.ts'
import type { Job } from './plan.ts'

export type Result = Outcome & Pick<Exit, 'output' | 'seconds' | 'cpuSeconds'> & { job: Job }

export type Report = {
  note(text: string): void
  started(job: Job): void
  ended(result: Result): void
  summary(results: Result[]): void
}

/** After this time without a line, the report names the jobs that are running. */
const SILENCE_MS = 15_000

type Count = 'passed' | 'failed' | 'skipped' | 'seconds' | 'cpuSeconds'
const sum = (results: Result[], of: Count) => results.reduce((total, one) => total + one[of], 0)
const rounded = (seconds: number) => Number(seconds.toFixed(1))

function clock(seconds: number): string {
  const whole = Math.floor(seconds)
  return `${Math.floor(whole / 60)}:${String(whole % 60).padStart(2, '0')}`
}

export function textReport(total: number, options: { table: boolean; lastNote?: string }): Report {
  const running = new Set<string>()
  let done = 0
  const progress = () =>
    pc.dim(`${clock(process.uptime())} ${String(done).padStart(String(total).length)}/${total}`)
  const silence = setInterval(() => {
    console.log(`${progress()}  ${pc.dim(`running: ${[...running].join(', ')}`)}`)
  }, SILENCE_MS).unref()
  return {
    note: (text) => console.log(text),
    started: ({ name }) => running.add(name),
    ended({ job, passed, failed, skipped, why, seconds, output }) {
      running.delete(job.name)
      done++
      silence.refresh()
      const verdict = failed > 0 ? pc.red('FAIL') : pc.green('  ok')
      const skips = skipped > 0 ? pc.yellow(`, ${skipped} skipped`) : ''
      const counts = `${passed} passed${failed > 0 ? `, ${failed} failed` : ''}${skips}  ${seconds.toFixed(1)} s`
      console.log(`${progress()} ${verdict}  ${job.name}  ${counts}${why ? ` (${why})` : ''}`)
      const advice =
        job.kind === 'suite'
          ? `To run it alone, with source lines in stack traces: npm test -- --sources ${job.file}`
          : ''
      if (failed > 0) console.log(`${output}${advice}`.replace(/^/gm, '      '))
      else
        for (const [line] of output.matchAll(/^(?:SKIP|ELSEWHERE|TOLD) .+$/gm))
          console.log(`      ${line}`)
    },
    summary(results) {
      clearInterval(silence)
      if (options.table) console.log(`${suitesTable(results)}\n${kindsTable(results)}`)
      const told = [...new Set(results.flatMap(({ output }) => toldOfCharts(output)))]
      if (told.length > 0) console.log(`\nWalks through the charts:\n${chartsTable(told)}\n`)
      const cpu = clock(sum(results, 'cpuSeconds'))
      console.log(`This took ${clock(process.uptime())} minutes, and ${cpu} of CPU time.`)
      if (options.lastNote !== undefined) console.log(options.lastNote)
      // Often only the end of a long log is kept, so it repeats each failure.
      for (const { job, why, output } of results.filter(({ failed }) => failed > 0))
        console.log(`failed: ${job.name}${why ? `: ${why}` : ''}${firstFailureIn(output)}`)
      const skips = sum(results, 'skipped') > 0 ? `, ${sum(results, 'skipped')} skipped` : ''
      console.log(`${sum(results, 'passed')} passed, ${sum(results, 'failed')} failed${skips}`)
    },
  }
}

/** The first lines of uvu's report of a failed test, each after a line break. */
const firstFailureIn = (output: string): string =>
  (/ FAIL (?:.*\n){1,12}/.exec(output)?.[0] ?? '')
    .split('\n')
    .flatMap((line) => (line.trim() ? `\n  ${line.trim().slice(0, 300)}` : []))
    .join('')

export function jsonReport(): Report {
  const print = (event: string, fields: object) => console.log(JSON.stringify({ event, ...fields }))
  const countsOf = (results: Result[], seconds: number) => ({
    passed: sum(results, 'passed'),
    failed: sum(results, 'failed'),
    skipped: sum(results, 'skipped'),
    seconds: rounded(seconds),
    cpuSeconds: rounded(sum(results, 'cpuSeconds')),
  })
  return {
    note: (text) => console.error(text),
    started: () => {},
    ended(result) {
      const { job, why, failed, seconds } = result
      const output = failed > 0 ? result.output : undefined
      print('suite', { name: job.name, ...countsOf([result], seconds), why, output })
    },
    summary: (results) => print('summary', countsOf(results, process.uptime())),
  }
}

const timesOf = (results: Result[]) =>
  [sum(results, 'seconds'), sum(results, 'cpuSeconds')].map((seconds) => seconds.toFixed(1))

function suitesTable(results: Result[]): string {
  const rows = [...results]
    .sort((a, b) => b.seconds - a.seconds)
    .map((one) => [one.job.name, one.job.needs, one.passed, one.failed, ...timesOf([one])])
  return table(['suite', 'needs', 'passed', 'failed', 'wall s', 'CPU s'], rows)
}

function kindsTable(results: Result[]): string {
  const kindOf = ({ job: { name } }: Result) => name.split('/').slice(0, 2).join('/')
  const rows = [...new Set(results.map(kindOf))].sort().map((kind) => {
    const members = results.filter((one) => kindOf(one) === kind)
    return [kind, members.length, sum(members, 'passed'), ...timesOf(members)]
  })
  return table(['kind', 'suites', 'passed', 'wall s', 'CPU s'], rows)
}
