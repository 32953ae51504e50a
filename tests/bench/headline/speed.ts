/** Writes the README's section "Speed": some rows of the benchmark's page, with the same digits. */

import { CONTENDERS } from '../schedule.ts'
import { figure, GENERATED, table } from './page.ts'
import { pairsOf, type Results } from './results.ts'
import { footnoteOf, kafkaRows, leadOf, mockRows, type Row, titleOf } from './rows.ts'

type Other = 'kafka' | 'syncingKafka' | 'kfake'

/** A row whose figures are missing is left out. */
const shown = (results: Results, rows: Row[], other: Other): Row[] =>
  rows
    .filter(({ isInReadme, source }) => isInReadme && pairsOf(results, source, 'samsa', other))
    .filter(({ yieldsTo }) => !(yieldsTo && pairsOf(results, yieldsTo, 'samsa', other)))

function tableOf(results: Results): string {
  const besideKafka = shown(results, kafkaRows(results.sizes), 'kafka')
  const besideMock = shown(results, mockRows(results.sizes), 'kfake')
  const has = (other: Other) => (row: Row) => pairsOf(results, row.source, 'samsa', other)
  const heads = new Map<Other, string>([
    ['kafka', `Kafka ${results.versions['Apache Kafka']}`],
    ['syncingKafka', 'Kafka with `flush.messages=1`'],
    ['kfake', 'kfake, a mock'],
  ])
  if (!besideKafka.some(has('syncingKafka'))) heads.delete('syncingKafka')
  const lineOf = (other: Other) => (row: Row) => {
    const unlessBehind = leadOf(results, row, other, 'samsa') ? CONTENDERS.samsa : 'neither'
    return [
      titleOf(results, row),
      figure(results, row, 'samsa'),
      ...[...heads.keys()].map((each) => (has(each)(row) ? figure(results, row, each) : '')),
      leadOf(results, row, 'samsa', other) ? CONTENDERS[other] : unlessBehind,
    ]
  }
  const lines = [...besideKafka.map(lineOf('kafka')), ...besideMock.map(lineOf('kfake'))]
  return table(['', 'Samsa', ...heads.values(), 'ahead'], lines) + footnoteOf(results, besideKafka)
}

const speedOf = (results: Results): string => `## Speed

${GENERATED}

${tableOf(results)}

In this table, Samsa runs three nodes in one process. By default, Samsa [syncs a record to disk](docs/operate/guarantees.md#power-cuts) before it acknowledges the write, and Kafka does not.
For the comparison with the mock, Samsa uses a temporary directory (\`--ephemeral\`), which it never syncs. A mock keeps one copy of each record, while Samsa has three replicas and elections.
The [benchmark](docs/benchmark/README.md) has the method and the figures with one process for each node. It also shows [where a mock is ahead](docs/benchmark/README.md#where-a-mock-is-ahead). The machine: ${results.machine}.

`

const SECTION = /^## Speed\n[\s\S]*?(?=^## )/m

export function withSpeed(readme: string, results: Results): string {
  if (!SECTION.test(readme)) throw new Error('the README has no section "Speed"')
  return readme.replace(SECTION, () => speedOf(results))
}
