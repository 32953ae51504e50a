/** Decides whether a search has tried enough faults for a pass, and lists what it left out. */
import { counted, listed } from '../../util/format.ts'
import type { Baseline } from '../learn/learn.ts'
import type { Check } from '../model/check.ts'
import type { TrialOutcome } from './judge.ts'
import type { PlannedFault } from './plan.ts'
import { REJECTABLE } from './plays.ts'
import { late, notMet } from './trial.ts'

/** An outcome is `late` until its fault has been tried. */
export type FaultOutcomes = ReadonlyMap<PlannedFault, TrialOutcome>

const distinct = (texts: string[]) => [...new Set(texts)]
const faultsWith = (
  outcomes: FaultOutcomes,
  fits: (outcome: TrialOutcome) => boolean,
): PlannedFault[] => [...outcomes].flatMap(([fault, outcome]) => (fits(outcome) ? fault : []))
const triedIn = (outcomes: FaultOutcomes) => faultsWith(outcomes, ({ type }) => type !== 'notTried')

/** The required faults for which no request of their series arrived. */
const unmetIn = (outcomes: FaultOutcomes): PlannedFault[] =>
  faultsWith(outcomes, (each) => each === notMet).filter(
    ({ isRequired, name, series }) =>
      isRequired && !triedIn(outcomes).some((each) => each.name === name && each.series === series),
  )

const proxiesWithoutWork = ({ proxies }: Check['programs'], { series }: Baseline): string[] =>
  proxies.flatMap(({ name }) =>
    series.some((each) => each.name.startsWith(`${name}/`)) ? [] : name,
  )

/** Says where the application may work without getting faults. It can lose records there, so it cannot pass. */
export function gapOf({ programs, uncovered }: Check, baseline: Baseline): string | undefined {
  if (uncovered.size > 0) return [...uncovered].join('\n')
  const [idle] = programs.result ? proxiesWithoutWork(programs, baseline) : []
  return (
    idle &&
    `its result changes, but the proxy of ${idle} gets no requests meanwhile, or only polls. Its driver may bypass the proxy: let it stay at that address. If it stores nothing there, give --ignore-address ${programs.proxies.find(({ name }) => name === idle)?.port} in place of --proxy ${idle}`
  )
}

export function whyNoPass(baseline: Baseline, outcomes: FaultOutcomes): string | undefined {
  const tried = triedIn(outcomes)
  const [first] = outcomes.values()
  if (tried.length === 0)
    return `no fault was tried: ${first?.type === 'notTried' ? first.why : 'the application has no requests for one'}`
  const unfinished = faultsWith(outcomes, (each) => each === late).filter(
    ({ isRequired }) => isRequired,
  )
  if (unfinished.length > 0)
    return `the time was over, and a pass needs ${counted(unfinished.length, 'more fault', String)}, such as ${unfinished[0]?.id}. Leave --time out, or give more`
  const kills = tried.filter(({ kind }) => kind.harm === 'kill')
  if (kills.length > 1 && kills.every((each) => outcomes.get(each)?.lacksIds))
    return 'after each kill, --drive failed without printing an id, so nothing had to arrive. Let it send one input after the other, print each id at once, and go on after an error'
  // A request such as the login of a further connection may have come in both runs by chance. The pass then mentions it.
  const mayBeByChance = ({ api, name, target, series }: PlannedFault) =>
    api === 'Proxy' &&
    !baseline.series.some((each) => each.name === series && each.hasInput) &&
    tried.some((each) => each.name === name && each.target === target)
  const unmet = unmetIn(outcomes).find((fault) => !mayBeByChance(fault))
  return (
    unmet &&
    `${unmet.id} could not be tried, because that request did not come. Let --before reset all that the application keeps`
  )
}

export function coverageOf(
  { programs, settings }: Check,
  baseline: Baseline,
  outcomes: FaultOutcomes,
): string {
  const { emptyTopics, offlinePrograms, links, expected } = baseline
  const tried = triedIn(outcomes)
  const kindsOf = (faults: PlannedFault[]) => distinct(faults.map(({ name }) => name))
  const unlinked = links ? [...expected.keys()].filter((topic) => !links.has(topic)) : []
  const idleProxies = proxiesWithoutWork(programs, baseline)
  const withoutErrors = programs.proxies.flatMap(({ name }) =>
    idleProxies.includes(name) ||
    tried.some(({ kind, target }) => kind.rejectsAtProxy && target === name)
      ? []
      : name,
  )
  const left = [
    ...kindsOf([...outcomes.keys()]).filter((name) => !kindsOf(tried).includes(name)),
    ...unmetIn(outcomes).map(({ id }) => id),
    settings.replay !== undefined && 'all other faults',
    baseline.irregularSorts > 0 && 'proxied requests that came in only one run without faults',
    baseline.progress.size > 0 &&
      !baseline.series.some(({ api }) => api === 'Fetch') &&
      'a new group that starts at the latest offset (it reads no record of the setup)',
    emptyTopics.length > 0 && `${listed(emptyTopics)} (empty without faults)`,
    offlinePrograms.length > 0 && `${listed(offlinePrograms)} (never connected)`,
    idleProxies.length > 0 && `${listed(idleProxies)} (no request during the work)`,
    withoutErrors.length > 0 &&
      settings.replay === undefined &&
      `error responses of ${listed(withoutErrors)} (tried only for ${REJECTABLE})`,
    ...settings.ignoredAddresses.map((address) => `${address} (--ignore-address)`),
    programs.proxies.length === 0 && 'requests to databases and services (--proxy)',
    programs.proxies.length > 0 &&
      programs.result === undefined &&
      'what databases store (--result)',
    links && 'input that was not acknowledged, the order of records',
    unlinked.length > 0 && `${listed(unlinked)} after failed input (no acknowledged ids there)`,
    'two faults at once',
  ]
  const covered = [...Map.groupBy(tried, ({ target }) => target)].map(([target, faults], at) => {
    const { length } = kindsOf(faults)
    return `${at === 0 ? `${counted(length, 'kind', String)} of fault` : length} at ${target}`
  })
  return `Covered: ${listed(covered)}. Not covered: ${left.filter(Boolean).join(', ')}.`
}
