/** Hosts the chart `search`, which belongs to no node, and collects the result. */
import { invariant, present } from '../../../actors/common/invariant.ts'
import { type ChartPorts, hostChart } from '../../../actors/hosting/host-chart.ts'
import { search } from '../../../machines/search.ts'
import { deferred } from '../../../testkit/common/deferred.ts'
import type { CheckResult, Finding, Settings } from '../common/types.ts'
import type { Outcome } from './judge.ts'

type Ports<Fault> = ChartPorts & {
  learn(): Promise<{ withoutFaults: string; faults: Fault[]; notTried: CheckResult['notTried'] }>
  tryFault(
    fault: Fault,
    how: { isRepetition: boolean; known: string[]; isLate(): boolean },
  ): Promise<Outcome>
}

type Report = Omit<CheckResult, 'verdict' | 'seconds'>

const addOnce = (list: string[], text: string) => void (list.includes(text) || list.push(text))

function noteOutcome(report: Report, fault: string, outcome: Outcome): void {
  if (outcome.type === 'notTried') {
    const isListed =
      report.tried.includes(fault) || report.notTried.some((each) => each.fault === fault)
    if (!isListed) report.notTried.push({ fault, why: outcome.why })
    return
  }
  addOnce(report.tried, fault)
  report.notTried = report.notTried.filter((each) => each.fault !== fault)
  if (outcome.type === 'right' && outcome.hasDuplicates) addOnce(report.duplicating, fault)
  if (outcome.type === 'right' && outcome.note !== undefined) addOnce(report.notes, outcome.note)
  if (outcome.type === 'unclear')
    report.reason ??= `the output after ${fault} cannot be compared: ${outcome.why}. If a field identifies each record, name it with --identity`
}

/** A slow machine can look like an application that is stuck, but it cannot lose a record. */
function noteUnrepeated(report: Report, { kind, subject, replay }: Finding): void {
  const text = `${replay} had a finding that did not come again: ${kind}, ${subject}`
  if (kind === 'stuck') report.notes.push(text)
  else report.reason ??= text
}

/** @returns the actor, and its result. That has the error that has ended the search, if any */
export function startSearch<Fault extends { id: string }>(
  { learn, tryFault, ...ports }: Ports<Fault>,
  { timeMs, replay, onProgress }: Pick<Settings, 'timeMs' | 'replay' | 'onProgress'>,
) {
  const report: Report = { findings: [], tried: [], notTried: [], duplicating: [], notes: [] }
  const { promise: ended, resolve } = deferred<{
    report: Report
    untried: Fault[]
    error: unknown
  }>()
  let faults: Fault[] = []
  let taken = 0
  let suspected: Finding | undefined
  /** The latest suspicion of this fault, unless a loss was seen before the application got stuck. */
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
    const { withoutFaults, notTried, faults: planned } = await learn()
    faults = planned
    Object.assign(report, { withoutFaults, notTried })
    onProgress({ doing: 'learned', withoutFaults })
    actor.send({ type: 'learned', faults: faults.length })
  }

  async function tryCurrent(doing: 'trying' | 'repeating', known: string[]): Promise<void> {
    const fault = present(faults[taken - 1], 'the chart has taken a fault')
    onProgress({ doing, fault: fault.id, done: taken - 1, total: faults.length })
    const isLate = (): boolean => actor.getSnapshot().context.isLate
    const outcome = await tryFault(fault, { isRepetition: doing === 'repeating', known, isLate })
    noteOutcome(report, fault.id, outcome)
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
      repeatFault: ({ context }): void =>
        inBackground(() => tryCurrent('repeating', context.causes)),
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
    input: { timeMs, isReplay: replay !== undefined },
    onEnd() {
      const isOpen = ({ id }: Fault) =>
        !report.tried.includes(id) && !report.notTried.some(({ fault }) => fault === id)
      resolve({ report, untried: faults.filter(isOpen), error })
    },
  })
  return { actor: actor.start(), ended }
}
