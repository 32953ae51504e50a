/** Searches for faults after which an application loses, duplicates or reorders records, or is stuck. */

import { kitOfCluster } from '../../testkit/cluster/running.ts'
import type { Cluster } from '../../testkit/cluster/type.ts'
import { holdingProcess } from '../../testkit/controls/process.ts'
import { listed } from '../../util/format.ts'
import { present } from '../../util/invariant.ts'
import { UserError } from '../../util/user-error.ts'
import { type Baseline, baselineSummary, learnBaseline } from '../learn/learn.ts'
import type { Check } from '../model/check.ts'
import type { Programs } from '../model/ports.ts'
import type { CheckResult, CheckSettings } from '../model/types.ts'
import { coverageOf, gapOf, whyNoPass } from './coverage.ts'
import type { TrialOutcome } from './judge.ts'
import { type PlannedFault, planFaults, replayed } from './plan.ts'
import { type Learned, startSearch } from './search.ts'
import { late, tryFault } from './trial.ts'

/** Every second fault starts the application twice. The rest is for the hold and the recovery. */
const trialMsOf = ({ durationMs }: Baseline) => 1.5 * durationMs + 1_500

function possibleIn(
  check: Check,
  baseline: Baseline,
  outcomes: Map<PlannedFault, TrialOutcome>,
): Learned<PlannedFault> {
  const faults: PlannedFault[] = []
  const notTried: CheckResult['notTried'] = []
  const { replay } = check.settings
  for (const each of replay ? [replayed(replay, check, baseline)] : planFaults(check, baseline)) {
    const why = each.kind.whyNot?.(check, baseline)
    outcomes.set(each, why === undefined ? late : { type: 'notTried', why })
    if (why === undefined) faults.push(each)
    else notTried.push({ fault: each.id, why })
  }
  const { emptyTopics } = baseline
  const empty = emptyTopics.length > 0 ? `, but nothing to ${listed(emptyTopics)}` : ''
  return {
    withoutFaults: baselineSummary(baseline) + empty,
    gap: gapOf(check, baseline),
    faults,
    notTried,
    trialMs: trialMsOf(baseline),
  }
}

/** @throws the error, unless the user has caused it */
function endingBy(error: unknown, { signal }: CheckSettings): string | undefined {
  if (error === undefined) return undefined
  if (signal?.aborted) return 'the search was interrupted'
  if (error instanceof UserError) return error.message
  throw error
}

/** Leaves the cluster as it was after the last run. */
export async function findResult(
  cluster: Cluster,
  programs: Programs,
  settings: CheckSettings,
): Promise<CheckResult> {
  const check = {
    cluster,
    kit: kitOfCluster(cluster),
    programs,
    settings,
    uncovered: new Set<string>(),
  }
  const { clock } = check.kit.world
  const startedAtMs = clock.monotonic()
  const { promise: halted, resolve: halt } = Promise.withResolvers<unknown>()
  let learned: Baseline | undefined
  const outcomes = new Map<PlannedFault, TrialOutcome>()
  const baseline = () => present(learned, 'the search learns first')
  const { actor, ended } = startSearch<PlannedFault>(
    {
      clock,
      halt,
      async learn() {
        learned = await learnBaseline(check)
        return possibleIn(check, learned, outcomes)
      },
      async tryFault(fault, how) {
        const outcome = await tryFault({ ...how, check, fault, baseline: baseline() })
        if (outcomes.get(fault)?.type === 'notTried') outcomes.set(fault, outcome)
        return outcome
      },
    },
    settings,
  )
  const over = Promise.race([ended, halted.then((why) => Promise.reject(why))])
  const { report, untried, error } = await holdingProcess(over).finally(() => actor.stop())
  const ending = endingBy(error, settings)
  const hasFindings = report.findings.length > 0
  report.notTried.push(...untried.map(({ id }) => ({ fault: id, why: late.why })))
  const hasEndedEarly = ending !== undefined || (hasFindings && settings.bail)
  for (const each of report.notTried.filter(({ why }) => why === late.why)) {
    if (hasEndedEarly) each.why = 'the search ended early'
    else if (settings.timeMs === undefined)
      each.why = 'the verdict does not need them (--time 10m goes on)'
  }
  const reason =
    ending ??
    (hasFindings
      ? undefined
      : (gapOf(check, baseline()) ?? report.reason ?? whyNoPass(baseline(), outcomes)))
  const verdict = hasFindings ? 'failed' : reason === undefined ? 'passed' : 'none'
  return {
    verdict,
    ...report,
    reason,
    ...(verdict === 'passed' && { coverage: coverageOf(check, baseline(), outcomes) }),
    risks: learned?.risks ?? [],
    seconds: Math.round((clock.monotonic() - startedAtMs) / 100) / 10,
  }
}
