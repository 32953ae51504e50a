/** The report of `samsa migrate check` for people. Each line of a property file can be pasted as it is. */
import pc from 'picocolors'
import { printable } from '../../../util/printable.ts'
import { plainCounted, table } from '../../output/table.ts'
import type { CheckReport, Edit, PropertyLine } from './report.ts'
import { BRIDGE_RELEASE } from './upgrade.ts'

/** Java reads property files as Latin-1. */
const escaped = (text: string): string =>
  text
    .replaceAll('\\', '\\\\')
    .replace(/^ |[^ -~]/g, (char) => `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`)

const lineText = (line: PropertyLine): string =>
  line.value === null
    ? `# Fill in ${printable(line.name)}: ${printable(line.hint)}`
    : `${escaped(line.name)}=${escaped(line.value)}`

const editLines = ({ add, remove }: Edit): string[] => [
  ...(remove.length > 0 ? [`# Remove ${printable(remove.join(', '))}`] : []),
  ...add.map(lineText),
]

/** Nodes whose lines differ only in the id share a block. */
function blocks(edits: Edit[], kind: string): string[] {
  const isShared = (line: string) => !/^(broker|node)\.id=/.test(line)
  const groups = Map.groupBy(edits, (edit) => editLines(edit).filter(isShared).join('\n'))
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (first === undefined) return []
    const ids = others.map(({ id }) => id).join(', ')
    const same = others.length > 0 ? `; the same for ${ids}, each with its own id` : ''
    return [pc.dim(`# ${kind} ${first.id}${same}`), ...editLines(first)].join('\n')
  })
}

function controllerBlocks([first, ...others]: Edit[]): string[] {
  if (first === undefined) return []
  const common = new Set(editLines(first))
  const differences = others.map((edit) =>
    [
      pc.dim(`# Controller ${edit.id}: the same, but with`),
      ...editLines(edit).filter((line) => !common.has(line)),
    ].join('\n'),
  )
  return [...blocks([first], 'Controller'), ...differences]
}

const list = (title: string, texts: string[]): string[] =>
  texts.length === 0 ? [] : [[title, ...texts.map((text) => `- ${printable(text)}`)].join('\n')]

export function reportText(report: CheckReport): string {
  const { counts, obstacles, notes, plan, runningBrokers } = report
  const moving = table(
    ['WILL MOVE', 'COUNT'],
    [
      ['topics', counts.topics],
      ['partitions', counts.partitions],
      ['topic configurations', counts.topicConfigs],
      ['broker configurations', counts.brokerConfigs],
      ['ACLs', counts.acls],
      ['SCRAM users', counts.scramUsers],
      ['quotas', counts.quotas],
      ['delegation tokens', counts.tokens],
      ['producer ids', counts.nextProducerId ?? 0],
    ],
  )
  const verdict =
    obstacles.length === 0
      ? pc.green(
          `Nothing stands in the way${report.releasesAreKnown ? '' : `, if all brokers run Kafka ${BRIDGE_RELEASE}`}.`,
        )
      : pc.red('The migration cannot begin yet. Remove the obstacles above, and check again.')
  return [
    printable(
      `Cluster ${report.clusterId} at ${report.zookeeper} has ${plainCounted(runningBrokers.length, 'running broker')} in ZooKeeper mode.`,
    ),
    moving,
    pc.bold('1. Write controller.properties for each controller'),
    ...controllerBlocks(plan.controllers),
    pc.bold('2. Format and start each controller'),
    `${printable(plan.format)}\nsamsa node controller.properties`,
    pc.bold("3. Add to the end of each broker's file, and restart the brokers one by one"),
    ...blocks(plan.migratingBrokers, 'Broker'),
    pc.bold('4. When samsa migrate status shows dual-write, restart each broker in KRaft mode'),
    ...blocks(plan.kraftBrokers, 'Broker'),
    ...list(pc.bold('Notes'), notes),
    ...list(pc.bold(pc.red('Obstacles')), obstacles),
    verdict,
  ].join('\n\n')
}
