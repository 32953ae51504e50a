import pc from 'picocolors'
import type { CheckResult, Finding } from '../check/model/types.ts'
import { riskText } from '../check/run/risks.ts'
import { printable } from '../util/printable.ts'
import { plainCounted } from './output/table.ts'

const FAULTS_SHOWN = 3

/** A reason may end with the last lines of the application. */
export const indentReason = (text: string): string => text.split('\n').map(printable).join('\n    ')

export function findingText({ kind, subject, steps, advice }: Finding, again: string): string {
  const lines = [...steps.map((step, index) => `${index + 1}. ${step}`), advice, `again: ${again}`]
  const title = `${pc.bold(pc.red(kind.toUpperCase()))}  ${printable(subject)}`
  return [title, ...lines.filter(Boolean).map((line) => `  ${printable(line)}`)].join('\n')
}

export function planText(
  { faults, seconds }: { faults: number; seconds: number },
  timeMs: number | undefined,
): string {
  const time =
    seconds < 120 ? `${10 * Math.ceil(seconds / 10)} s` : `${Math.round(seconds / 60)} min`
  const warning =
    timeMs !== undefined && timeMs < 1_000 * seconds ? '; --time may be too short' : ''
  return `a pass needs ${plainCounted(faults, 'fault')}, which take about ${time}${warning}`
}

function some(faults: readonly string[]): string {
  const more = faults.length - FAULTS_SHOWN
  return `${faults.slice(0, FAULTS_SHOWN).join(', ')}${more > 0 ? ` and ${more} more` : ''}`
}

function verdictText({ verdict, reason, findings, coverage }: CheckResult, expect: string): string {
  const why = indentReason(reason ?? '')
  if (verdict === 'none') return `${pc.yellow('no verdict:')} ${why}`
  if (verdict === 'passed')
    return `${pc.green('passed:')} these faults did not break ${expect}. ${printable(coverage ?? '')}`
  return `${why && `note: ${why}\n`}${pc.red('failed:')} ${plainCounted(findings.length, 'finding')}`
}

export function summaryText(result: CheckResult, expect: string): string {
  const { tried, notTried, duplicating, notes, seconds } = result
  const skipped = [...Map.groupBy(notTried, ({ why }) => why)].map(
    ([why, all]) => `not tried, because ${why}: ${some(all.map(({ fault }) => fault))}`,
  )
  const allowed = expect === 'at-least-once' ? ', which fail only with --expect exactly-once' : ''
  const lines = [
    tried.length > 0 &&
      `tried ${tried.length} of ${plainCounted(tried.length + notTried.length, 'possible fault')} in ${Math.round(seconds)} s`,
    duplicating.length > 0 && `${duplicating.length} of them caused duplicates${allowed}`,
    ...skipped,
    ...notes.map((note) => `note: ${note}`),
  ]
  const risks = result.verdict === 'passed' ? (result.risks ?? []) : []
  return [
    ...risks.map((risk, index) => `${index === 0 ? '\n' : ''}${riskText(risk)}`),
    ...lines.flatMap((line) => (line ? printable(line) : [])),
    verdictText(result, expect),
  ].join('\n')
}
