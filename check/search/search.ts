/** Hosts the chart `search`, and collects the result. */

import { type ChartPorts, hostChart } from '../../actors/hosting/host-chart.ts'
import { search } from '../../machines/search.ts'
import { invariant, present } from '../../util/invariant.ts'
import type { CheckResult, CheckSettings, Finding } from '../model/types.ts'
import type { TrialOutcome } from './judge.ts'
import { notMet, type TrialAttempt } from './trial.ts'

export type Learned<Fault> = Pick<CheckResult, 'notTried'> & {
  withoutFaults: string
  /** Why no pass is possible, as far as the runs without faults show it. */
  gap?: string | undefined
  /** The required faults come first. */
  faults: Fault[]
  /** The estimated duration of one fault. */
  trialMs: number
}

type Ports<Fault> = ChartPorts & {
  learn(): Promise<Learned<Fault>>
  tryFault(fault: Fault, how: TrialAttempt): Promise<TrialOutcome>
}

/** Without `--time`, optional faults get the rest of this time, so a small check ends within a minute. */
const DEFAULT_TIME_MS = 40_000

type Report = Omit<CheckResult, 'verdict' | 'seconds'>

const addOnce = (list: string[], text: string) => void (list.includes(text) || list.push(text))

function noteOutcome(report: Report, fault: string, outcome: TrialOutcome): void {
  if (outcome.type === 'notTried') {
    const isListed =
      report.tried.includes(fault) || report.notTried.some((each) => each.fault === fault)
    if (!isListed) report.notTried.push({ fault, why: outcome.why })
    return
  }
  addOnce(report.tried, fault)
  report.notTried = report.notTried.filter((each) => each.fault !== fault)
  if (outcome.type === 'right' && outcome.hasDuplicates) addOnce(report.duplicating, fault)
  if (outcome.type === 'right') for (const note of outcome.notes ?? []) addOnce(report.notes, note)
  if (outcome.type === 'unclear')
    report.reason ??= `the output after ${fault} cannot be compared: ${outcome.why}. If a field identifies each record, name it with --identity`
}

/** A slow machine can look like an application that is stuck, but it cannot lose a record. */
function noteUnrepeated(report: Report, { kind, subject, replay }: Finding): void {
  const text = `${replay} had a finding that did not come again: ${kind}, ${subject}`
  if (kind === 'stuck') report.notes.push(text)
  else report.reason ??= text
}

/** @returns the actor and its result, which includes the error that ended the search, if any */
export function startSearch<Fault extends { id: string; isRequired: boolean }>(
  { learn, tryFault, ...ports }: Ports<Fault>,
  {
    timeMs,
    replay,
    bail,
    onProgress,
  }: Pick<CheckSettings, 'timeMs' | 'replay' | 'bail' | 'onProgress'>,
) {
  const report: Report = { findings: [], tried: [], notTried: [], duplicating: [], notes: [] }
  const { promise: ended, resolve } = Promise.withResolvers<{
    report: Report
    untried: Fault[]
    error: unknown
  }>()
  let faults: Fault[] = []
  let [taken, required] = [0, 0]
  let suspected: Finding | undefined
  /** The latest finding of this fault, unless a loss was seen before the application got stuck. */
  let worst: Finding | undefined
  let error: unknown

  function inBackground(work: () => Promise<void>): void {
    work().catch((why: unknown) => {
      error = why
      actor.send({ type: 'failed' })
    })
  }

  async function learnAll(): Promise<void> {
    onProgress({ doing: 'learning' })
    const { withoutFaults, gap, notTried, faults: planned, trialMs } = await learn()
    faults = planned
    Object.assign(report, { withoutFaults, notTried })
    required = faults.filter(({ isRequired }) => isRequired).length
    const seconds = Math.ceil((required * trialMs) / 1_000)
    onProgress({ doing: 'learned', withoutFaults, gap, faults: required, seconds })
    actor.send({ type: 'learned', faults: faults.length, optional: faults.length - required })
  }

  async function tryCurrent(doing: 'trying' | 'repeating', known: string[]): Promise<void> {
    const fault = present(faults[taken - 1], 'the chart has taken a fault')
    const total = timeMs === undefined ? Math.max(required, taken) : faults.length
    onProgress({ doing, fault: fault.id, done: taken - 1, total })
    const isLate = (): boolean =>
      doing === 'trying' &&
      actor.getSnapshot().context.isLate &&
      (timeMs !== undefined || !fault.isRequired || known.length > 0)
    const isRepetition = doing === 'repeating'
    const doubtsStall = isRepetition && (suspected?.kind === 'stuck' || replay !== undefined)
    const outcome = await tryFault(fault, { isRepetition, doubtsStall, known, isLate })
    if (outcome.playedAs !== undefined) noteOutcome(report, fault.id, notMet)
    noteOutcome(report, outcome.playedAs ?? fault.id, outcome)
    if (outcome.type !== 'wrong') return actor.send({ type: 'cleared' })
    suspected = outcome.finding
    if (doing === 'trying' || suspected.kind !== 'stuck') worst = suspected
    actor.send({ type: 'suspected', cause: suspected.cause })
  }

  const actor = hostChart(ports, search, {
    actions: {
      learn: (): void => inBackground(learnAll),
      takeNextFault: () => void taken++,
      tryFault: ({ context }): void => inBackground(() => tryCurrent('trying', context.causes)),
      repeatFault: ({ context: { causes, suspect } }): void =>
        // Only a timeout shows that an application is stuck, so the repetition must wait just as
        // long.
        inBackground(() =>
          tryCurrent('repeating', suspect && suspect !== 'stuck' ? [...causes, suspect] : causes),
        ),
      reportFinding() {
        const finding = present(suspected, 'a finding was suspected first')
        report.findings.push(finding)
        onProgress({ doing: 'found', finding })
      },
      reportUnrepeated: () =>
        noteUnrepeated(report, present(worst ?? suspected, 'it was suspected first')),
      unexpected: ({ event }) =>
        invariant(false, 'X1: the chart of a search handles each event', event),
    },
  }).create({
    id: 'search',
    entity: {},
    input: {
      timeMs: timeMs ?? DEFAULT_TIME_MS,
      isTimeFixed: timeMs !== undefined,
      isReplay: replay !== undefined,
      bails: bail,
    },
    onEnd() {
      const isOpen = ({ id }: Fault) =>
        !report.tried.includes(id) && !report.notTried.some(({ fault }) => fault === id)
      resolve({ report, untried: faults.filter(isOpen), error })
    },
  })
  return { actor: actor.start(), ended }
}
