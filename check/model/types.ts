export const expectations = ['at-least-once', 'exactly-once'] as const
export type Expectation = (typeof expectations)[number]

export type RecordPlace = { topic: string; partition: number; offset: number }

export type Finding = {
  kind: 'lost' | 'duplicated' | 'reordered' | 'stuck'
  /** A name for the probable mistake, such as `early-commit`, or `unknown`. */
  cause: string
  /** Such as `the record with the key o2 in invoices`. */
  subject: string
  /** Lists the events that led to the finding, in order. */
  steps: string[]
  /** It is empty if the requests do not show the cause. */
  advice: string
  /** The value of the option `replay` that repeats this fault. */
  replay: string
  /** The input of a lost record, the copies of a duplicated record, or two reordered records. */
  records: RecordPlace[]
}

/** Client behaviour that can lose or duplicate records, as `samsa run --check` reports it. */
export type Risk = { title: string; cases: string[]; advice: string }

export type CheckResult = {
  /** `none` is never a pass. `reason` says why. */
  verdict: 'passed' | 'failed' | 'none'
  reason?: string | undefined
  findings: Finding[]
  /** Describes the application's run without faults. */
  withoutFaults?: string
  /** The faults that were injected. */
  tried: string[]
  notTried: { fault: string; why: string }[]
  /** The faults that caused duplicates which were allowed. */
  duplicating: string[]
  /** Names further limits of the verdict. */
  notes: string[]
  /** Says in one line what a pass has covered, and what it has not. */
  coverage?: string
  /** The risks in the requests of a run without faults. They do not change the verdict. */
  risks?: Risk[]
  seconds: number
}

export type CheckProgress =
  | { doing: 'learning'; waitingFor?: string }
  /** A pass needs this many faults, which take about this many seconds. With a `gap`, the search can only fail or give no verdict. */
  | {
      doing: 'learned'
      withoutFaults: string
      gap?: string | undefined
      faults: number
      seconds: number
    }
  | { doing: 'trying' | 'repeating'; fault: string; done: number; total: number }
  | { doing: 'found'; finding: Finding }

export type CheckSettings = {
  expect: Expectation
  identity: readonly string[]
  ignore: readonly string[]
  ignoredAddresses: readonly string[]
  timeMs: number | undefined
  startMs: number
  quietMs: number
  bail: boolean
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
