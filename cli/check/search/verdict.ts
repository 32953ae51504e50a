/** Searches for faults after which an application loses, doubles or reorders records, or stands still. */
import { UserError } from '../../../runtime/system/user-error.ts'
import { kitOfCluster } from '../../../testkit/cluster/running.ts'
import type { Cluster } from '../../../testkit/cluster/type.ts'
import { deferred } from '../../../testkit/common/deferred.ts'
import { holdingProcess } from '../../../testkit/common/process.ts'
import type { CheckResult, Programs, Settings } from '../common/types.ts'
import { type Baseline, learn } from '../learn/learn.ts'
import type { Check } from '../run/run.ts'
import { faultKinds } from './faults.ts'
import { type Planned, plan, replayed } from './plan.ts'
import { startSearch } from './search.ts'
import { TIME_WAS_OVER, tryFault } from './trial.ts'

type Fault = Planned & { baseline: Baseline }

async function learnAndPlan(check: Check) {
  const baseline = await learn(check)
  const { replay } = check.settings
  const all = replay === undefined ? plan(baseline.places) : [replayed(replay, baseline.places)]
  const faults: Fault[] = []
  const notTried: CheckResult['notTried'] = []
  for (const each of all) {
    const why = faultKinds[each.name].whyNot?.(check, baseline)
    if (why === undefined) faults.push({ ...each, baseline })
    else notTried.push({ fault: each.id, why })
  }
  return { withoutFaults: baseline.summary, faults, notTried }
}

/** Leaves the cluster as it was after the last run. */
export async function findVerdict(
  cluster: Cluster,
  programs: Programs,
  settings: Settings,
): Promise<CheckResult> {
  const kit = kitOfCluster(cluster)
  const check = { cluster, kit, programs, settings }
  const { clock } = kit.world
  const startedAtMs = clock.monotonic()
  const { promise: halted, resolve: halt } = deferred<unknown>()
  const { actor, ended } = startSearch<Fault>(
    {
      clock,
      halt,
      learn: () => learnAndPlan(check),
      tryFault: (fault, how) => tryFault(check, { ...how, fault, baseline: fault.baseline }),
    },
    settings,
  )
  const over = Promise.race([ended, halted.then((why) => Promise.reject(why))])
  const { report, untried, error } = await holdingProcess(over).finally(() => actor.stop())
  const isAborted = error !== undefined && settings.signal?.aborted === true
  if (error !== undefined && !isAborted && !(error instanceof UserError)) throw error
  const ending = isAborted
    ? 'the search was interrupted'
    : error instanceof UserError
      ? error.message
      : undefined
  const why = ending === undefined ? TIME_WAS_OVER : 'the search ended early'
  const notTried = [...report.notTried, ...untried.map(({ id }) => ({ fault: id, why }))]
  const nothing =
    report.tried.length === 0
      ? `no fault was tried: ${notTried[0]?.why ?? 'the application has no requests for one'}`
      : undefined
  const reason = ending ?? (report.findings.length > 0 ? undefined : (report.reason ?? nothing))
  const verdict = report.findings.length > 0 ? 'failed' : reason === undefined ? 'passed' : 'none'
  const seconds = Math.round((clock.monotonic() - startedAtMs) / 100) / 10
  return { verdict, ...report, reason, notTried, seconds }
}
