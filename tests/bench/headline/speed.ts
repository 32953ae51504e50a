/** Writes the README's section "Speed": some rows of the benchmark's page, with the same digits. */

import { CONTENDERS } from '../schedule.ts'
import { figure, GENERATED, table } from './page.ts'
import { pairsOf, type Results } from './results.ts'
import { kafkaRows, leadOf, mockRows, type Row } from './rows.ts'

const OTHERS = ['kafka', 'kfake'] as const

/** A row whose figures are missing is left out. */
const linesOf = (results: Results, rows: Row[], other: (typeof OTHERS)[number]): string[][] =>
  rows
    .filter(({ isInReadme, source }) => isInReadme && pairsOf(results, source, 'samsa', other))
    .filter(({ yieldsTo }) => !(yieldsTo && pairsOf(results, yieldsTo, 'samsa', other)))
    .map((row) => {
      const unlessBehind = leadOf(results, row, other, 'samsa') ? CONTENDERS.samsa : 'neither'
      return [
        row.title,
        figure(results, row, 'samsa'),
        ...OTHERS.map((each) => (each === other ? figure(results, row, other) : '')),
        leadOf(results, row, 'samsa', other) ? CONTENDERS[other] : unlessBehind,
      ]
    })

const tableOf = (results: Results): string =>
  table(
    ['', 'Samsa', `Kafka ${results.versions['Apache Kafka']}`, 'kfake, a mock', 'ahead'],
    [
      ...linesOf(results, kafkaRows(results.sizes), 'kafka'),
      ...linesOf(results, mockRows(results.sizes), 'kfake'),
    ],
  )

const speedOf = (results: Results): string => `## Speed

${GENERATED}

${tableOf(results)}

Samsa runs three nodes in one process here. Like Kafka, it does not sync in these figures. Its [default](docs/operate/guarantees.md#power-cuts) does, and is slower with many partitions.
For the comparison with the mock, it uses a temporary directory (\`--ephemeral\`). A mock keeps one copy of each record, while Samsa has three replicas and elections.
The [benchmark](docs/benchmark/README.md) has the method, a process for each node, and all figures [where a mock is ahead](docs/benchmark/README.md#where-a-mock-is-ahead) (${results.machine}).

`

const SECTION = /^## Speed\n[\s\S]*?(?=^## )/m

export function withSpeed(readme: string, results: Results): string {
  if (!SECTION.test(readme)) throw new Error('the README has no section "Speed"')
  return readme.replace(SECTION, () => speedOf(results))
}
