/** Defines the options of `samsa check`, its ports to the operating system, and its report. */

export const expectations = ['at-least-once', 'exactly-once'] as const
export type Expectation = (typeof expectations)[number]

export type RecordPlace = { topic: string; partition: number; offset: number }

export type Finding = {
  kind: 'lost' | 'duplicated' | 'reordered' | 'stuck'
  /** A name for the probable mistake, such as `early-commit`. */
  cause: string
  /** Such as `the record with the key o2 in invoices`. */
  subject: string
  /** Lists the events that led to the finding, in order. */
  steps: string[]
  advice: string
  /** The value of the option `replay` that plays it again. */
  replay: string
  /** The input of a lost record, the copies of a doubled one, or the two that changed places. */
  records: RecordPlace[]
}

export type CheckResult = {
  /** `none` is never a pass. `reason` tells why. */
  verdict: 'passed' | 'failed' | 'none'
  reason?: string | undefined
  findings: Finding[]
  /** Describes the application's run without faults. */
  withoutFaults?: string
  /** The faults that the application has met. */
  tried: string[]
  notTried: { fault: string; why: string }[]
  /** The faults that caused duplicates which were allowed. */
  duplicating: string[]
  /** Names further limits of the verdict. */
  notes: string[]
  seconds: number
}

export type CheckProgress =
  | { doing: 'learning' }
  | { doing: 'learned'; withoutFaults: string }
  | { doing: 'trying' | 'repeating'; fault: string; done: number; total: number }
  | { doing: 'found'; finding: Finding }

/** One run of the user's command, with all processes that it starts. */
export type Instance = {
  /** Resolves when all of them have ended: with nothing for the exit code 0, else with how it ended. */
  ended: Promise<string | undefined>
  signal(name: 'SIGTERM' | 'SIGKILL' | 'SIGSTOP' | 'SIGCONT'): void
  /** The end of what it has printed. */
  lastOutput(): string
}

export type Programs = {
  /** The application's name, unless its group has a better one. */
  name: string
  start(): Instance
  /** False on Windows, where a process can only be killed. */
  hasSignals: boolean
  /** Resets what the application keeps outside Kafka. */
  before?: (() => Promise<unknown>) | undefined
  /** Lines that describe what the application has done outside Kafka. */
  result?: (() => Promise<string>) | undefined
}

export type Settings = {
  expect: Expectation
  identity: readonly string[]
  ignore: readonly string[]
  timeMs: number
  quietMs: number | undefined
  replay: string | undefined
  signal: AbortSignal | undefined
  onProgress(progress: CheckProgress): void
}

/** The result of a check that has not begun. */
export const withoutVerdict = (reason: string): CheckResult => ({
  verdict: 'none',
  reason,
  findings: [],
  tried: [],
  notTried: [],
  duplicating: [],
  notes: [],
  seconds: 0,
})
