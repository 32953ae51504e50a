/** The figures that most readers want first, as one table with a column for each system. */
import { type Row, short } from '../table.ts'
import { FORM_NAMES, formsIn, table } from './markdown.ts'

const headlines: readonly [label: string, workload: string, figure: string, unit: string][] = [
  ['start of three nodes, until the first write', 'start-fresh', 'time', 's'],
  ['writes, records of 100 B', 'produce-100', 'throughput', 'thousand/s'],
  ['reads, records of 100 B', 'consume-1', 'throughput', 'thousand/s'],
  ['latency from producer to consumer, median', 'end-to-end', 'p50', 'ms'],
  ['pause in writes after a leader is killed', 'kill-leader', 'gap', 's'],
  ['memory at rest', 'rest', 'memory', 'MB'],
  ['memory under the load of 40 clients', 'mixed-memory', 'memory', 'MB'],
  ['duration of that load', 'mixed-memory', 'minutes', 'min'],
]

/** @returns an empty text if none of the figures was measured */
export function headlineTable(rows: readonly Row[]): string {
  const forms = formsIn(rows)
  const lines = headlines.flatMap(([label, workload, figure, unit]) => {
    const found = rows.filter(
      (row) => row.workload === workload && row.figure === figure && row.heat !== 'cold',
    )
    const ofForms = forms.map((form) => found.find((row) => row.form === form))
    const any = ofForms.find((row) => row !== undefined)
    if (any === undefined) return []
    const cells = [any.theirs, ...ofForms.map((row) => row?.ours)].map((value) =>
      value === undefined ? '' : `${short(value)} ${unit}`,
    )
    return [[label, ...cells]]
  })
  if (lines.length === 0) return ''
  return table(['', 'Kafka', ...forms.map((form) => `Samsa ${FORM_NAMES[form]}`)], lines)
}
