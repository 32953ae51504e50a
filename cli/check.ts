/** `samsa check -- COMMAND`. It exits with 0 for no finding, 1 for a finding, and 2 for no verdict. */
import { constants } from 'node:os'
import { type PreparedCheck, prepareCheck, runCheck } from '../check/check.ts'
import type { CheckProgress, CheckResult, Expectation, Finding } from '../check/model/types.ts'
import { withoutVerdict } from '../check/model/types.ts'
import { signals } from '../runtime/system/signals.ts'
import { failureLine } from '../runtime/system/system-errors.ts'
import { parseDuration } from '../util/duration.ts'
import { errorMessage } from '../util/error-message.ts'
import { printable } from '../util/printable.ts'
import { UserError } from '../util/user-error.ts'
import { shellWord } from './admin/names.ts'
import { pairsOf } from './arguments/pairs.ts'
import { findingText, indentReason, planText, summaryText } from './check-report.ts'
import { type ClusterArguments, clusterOptions } from './cluster-arguments.ts'
import { printConsole } from './console-line.ts'
import { reportFailure } from './failure.ts'
import { launcherEnded } from './launchers.ts'
import { statusLine } from './output/progress.ts'

export type CheckArguments = ClusterArguments & {
  setup?: string
  expect?: Expectation
  drive?: string
  ready?: string
  proxy?: string[]
  ignoreAddress?: string[]
  program?: string[]
  brokersEnv?: string[]
  bail?: boolean
  startTime?: string
  identity?: string[]
  ignore?: string[]
  before?: string
  result?: string
  time?: string
  quiet?: string
  replay?: string
}

const exitCodes = { passed: 0, failed: 1, none: 2 }

/** A line break would be printed as \n, which a shell reads back only within $'...'. */
const inOneLine = (word: string): string =>
  printable(word) === word ? shellWord(word) : `$'${printable(word.replace(/['\\]/g, '\\$&'))}'`

/** The shell may have expanded a password into a word. Print the variable's name instead. */
function withoutPassword(word: string, { addresses, hide }: PreparedCheck): string {
  // Without a proxy, keep a password that the user typed, so that the printed command works.
  const quoted = (part: string) => inOneLine(addresses.size > 0 ? hide(part) : part)
  const [name, value] =
    Object.entries(process.env).find(
      ([each, text = '']) => /^\w+$/.test(each) && word.includes(text) && hide(text) !== text,
    ) ?? []
  if (value === undefined) return quoted(word)
  return word
    .split(value)
    .map((part) => part && quoted(part))
    .join(`"$${name}"`)
}

/** The user's command line, with this one fault instead of the whole search. */
function lineToReplay(command: readonly string[], fault: string, prepared: PreparedCheck): string {
  const before = process.argv
    .slice(3, process.argv.length - command.length)
    .filter((word) => !['--', '--json', '--bail'].includes(word))
  const isOfSearch = (word = '') => /^--(time|replay)$/.test(word)
  const kept = before.filter(
    (word, at) => !isOfSearch(word.split('=')[0]) && !isOfSearch(before[at - 1]),
  )
  const words = [...kept, '--replay', fault, ...(command.length > 0 ? ['--', ...command] : [])]
  const line = words.map((word) => withoutPassword(word, prepared)).join(' ')
  const { npm_lifecycle_event: event, npm_lifecycle_script: script = '' } = process.env
  const isByNpx = event === 'npx' && /^"?samsa\b/.test(script)
  return `${isByNpx ? 'npx ' : ''}samsa check ${line}${line.includes('***') ? '  # put the password in place of ***' : ''}`
}

function millisecondsIn(option: string, text: string | undefined): number | undefined {
  const ms = text === undefined ? undefined : parseDuration(text)
  if (text === undefined || ms) return ms
  throw new UserError(`${option} ${text}: give a duration above 0 with its unit, such as 30s or 5m`)
}

function addressOfRecords(consoleUrl: string, { kind, records }: Finding): string {
  const [first] = records
  if (first === undefined) return consoleUrl
  const marks = records.map(({ partition, offset }) => `${partition}:${offset}`)
  return `${consoleUrl}/#/topics/${first.topic}/records?${kind}=${marks}`
}

function printer(command: string[], { json }: CheckArguments, prepared: PreparedCheck) {
  const { expect, replay, timeMs } = prepared.settings
  let [hasFinding, hasOffered] = [false, false]
  const line = statusLine(process.stderr)
  function say(text: string): void {
    line.end()
    if (json) console.error(text)
    else console.log(text)
  }
  return {
    onProgress(progress: CheckProgress): void {
      if (progress.doing === 'learning') {
        const { waitingFor } = progress
        line.show(
          waitingFor
            ? printable(`waiting for ${waitingFor}`)
            : 'learning what it does without faults',
        )
      } else if ('fault' in progress) {
        if (hasFinding && !hasOffered)
          say('\nThe search goes on. Ctrl-C stops it, and --bail would have stopped here.')
        hasOffered = hasFinding
        line.show(
          printable(`${progress.doing} ${progress.fault}`),
          replay ? undefined : progress.done / progress.total,
        )
      } else if (progress.doing === 'learned') {
        say(printable(`without faults: ${progress.withoutFaults}`))
        if (progress.gap)
          say(
            `it cannot pass, because ${indentReason(progress.gap)}\nthe search still looks for findings`,
          )
        else if (replay === undefined) say(planText(progress, timeMs))
      } else {
        const { finding } = progress
        say(`\n${findingText(finding, lineToReplay(command, finding.replay, prepared))}`)
        hasFinding = true
      }
    },
    print(result: CheckResult): void {
      line.end()
      if (json) console.log(printable(JSON.stringify(result)))
      else console.log(`${result.findings.length > 0 ? '\n' : ''}${summaryText(result, expect)}`)
    },
  }
}

function prepare(
  command: string[],
  given: CheckArguments,
  signal: AbortSignal,
): Promise<PreparedCheck> {
  const { setup, expect, identity, ignore, before, result, replay } = given
  const { drive, ready, proxy, ignoreAddress, program, brokersEnv, bail } = given
  const usage = { option: '--program', form: "name=command, such as api='node api.js'" }
  return prepareCheck({
    ...{ setup, expect, identity, ignore, before, result, replay },
    ...{ drive, ready, proxy, ignoreAddress, brokersEnv, bail, signal },
    command: command.length > 0 ? command : undefined,
    programs: program && Object.fromEntries(pairsOf(program, usage)),
    time: millisecondsIn('--time', given.time),
    quiet: millisecondsIn('--quiet', given.quiet),
    startTime: millisecondsIn('--start-time', given.startTime),
  })
}

async function search(command: string[], given: CheckArguments): Promise<number> {
  const aborter = new AbortController()
  const { promise: interrupted, resolve } = Promise.withResolvers<void>()
  function interrupt(signal: NodeJS.Signals): void {
    aborter.abort(signal)
    resolve()
  }
  for (const signal of signals) process.on(signal, interrupt)
  void launcherEnded().then(() => interrupt('SIGTERM'))
  const prepared = await prepare(command, given, aborter.signal)
  const { onProgress, print } = printer(command, given, prepared)
  let code = exitCodes.none
  await runCheck(
    { ...prepared, settings: { ...prepared.settings, onProgress } },
    await clusterOptions({ ...given, setup: prepared.setup, json: false }),
    {
      onStarted: printConsole,
      async onResult(found, { consoleUrl }) {
        print(found)
        const signal: NodeJS.Signals | undefined = aborter.signal.reason
        code = signal === undefined ? exitCodes[found.verdict] : 128 + constants.signals[signal]
        const [finding] = found.findings
        if (given.replay === undefined || finding === undefined || consoleUrl === undefined) return
        console.error(
          `\nThe console stays open until Ctrl-C: ${addressOfRecords(consoleUrl, finding)}`,
        )
        await interrupted
      },
    },
  )
  return code
}

export async function checkCommand(command: string[], given: CheckArguments): Promise<void> {
  process.exitCode = await search(command, given).catch((error: unknown) => {
    const reason = failureLine(error) ?? errorMessage(error)
    if (given.json) console.log(printable(JSON.stringify(withoutVerdict(reason))))
    else reportFailure(error)
    return exitCodes.none
  })
}
