/** Draws the report on a migration for a terminal of 80 columns. */
import pc from 'picocolors'
import {
  type MigratingBroker,
  type MigrationReport,
  PHASES,
  passOf,
  STEPS,
} from '../../runtime/observe/model/migration.ts'
import { printable } from '../../util/printable.ts'
import { plainCounted } from '../output/table.ts'

type Progress = NonNullable<MigrationReport['progress']>

const LABEL_WIDTH = 13
const BAR_WIDTH = 16
const STEP_WIDTH = Math.max(...Array.from(STEPS.keys(), ({ length }) => length))

/** The steps are sequential. The arrows skip the copy if the log already has it. */
const SHORT_CUTS = ['╭─', '│ ', '├▶', '│ ', '╰▶', '  ', '  ']

/** Breaks lines itself, since `--watch` must know how many rows it has drawn. */
export function wrapped(text: string, columns = 100, indent = 0): string {
  const width = Math.max(20, Math.min(columns || 100, 100) - indent - 1)
  const lines = printable(text).match(new RegExp(`\\S.{0,${width - 1}}(?= |$)|\\S{${width}}`, 'gu'))
  return (lines ?? []).join(`\n${' '.repeat(indent)}`)
}

export const shareOf = ({ topics, topicsTotal }: Progress): number =>
  Math.min(1, topics / Math.max(1, topicsTotal))

export const progressText = (step: string | null, progress: Progress): string =>
  `${passOf(step)} ${progress.topics} of ${plainCounted(progress.topicsTotal, 'topic')}, ${plainCounted(progress.partitions, 'partition')}`

function phaseLine({ phase }: MigrationReport): string {
  const now = phase === 'none' ? -1 : PHASES.indexOf(phase)
  const drawn = PHASES.map((name, index) => {
    if (index === now) return pc.bold(pc.cyan(`● ${name}`))
    return index < now ? pc.green(`✓ ${name}`) : pc.dim(`○ ${name}`)
  })
  return drawn.join(pc.dim(' → '))
}

function chartLines({ step, problem }: MigrationReport): string[] {
  const colour = problem === null ? pc.cyan : pc.red
  return Array.from(STEPS, ([name, does], index) => {
    const text = `${name.padEnd(STEP_WIDTH)}  ${does}`
    const state = name === step ? pc.bold(colour(`● ${text}`)) : pc.dim(`○ ${text}`)
    return `  ${pc.dim(SHORT_CUTS[index])} ${state}`
  })
}

function groupOf({ mode, state }: MigratingBroker): string {
  if (state === 'missing') return 'missing'
  return `${mode === 'kraft' ? 'KRaft' : 'ZooKeeper'} mode${state === 'fenced' ? ', fenced' : ''}`
}

/** @example ['missing: 3', 'ZooKeeper mode: 1, 2'] */
function brokerLines({ brokers }: MigrationReport): string[] {
  const idsOf = (some: typeof brokers) => some.map(({ id }) => id).join(', ')
  const lines = Array.from(
    Map.groupBy(brokers, groupOf),
    ([group, some]) => `${group}: ${idsOf(some)}`,
  )
  return lines.length > 0 ? lines.sort() : ['none has registered']
}

function controllersText({ controllers, activeController, phase }: MigrationReport): string {
  const texts = controllers.map(({ id, migrates }) => {
    if (id === activeController) return `${id} (active)`
    if (migrates || phase === 'finalized') return id
    return `${id} (${phase === 'waiting' ? 'not ready' : 'does not migrate'})`
  })
  return texts.join(', ')
}

function lagText({ behindRecords, behindMs }: NonNullable<MigrationReport['zooKeeper']>): string {
  if (behindRecords === 0) return 'up to date'
  return `${plainCounted(behindRecords, 'record')} behind, for ${(behindMs / 1_000).toFixed(1)} s`
}

const bar = (progress: Progress): string =>
  `[${'#'.repeat(Math.floor(BAR_WIDTH * shareOf(progress))).padEnd(BAR_WIDTH, '-')}]`

export function statusText(report: MigrationReport, columns?: number): string {
  const { phase, step, progress, zooKeeper, problem, summary, next } = report
  if (phase === 'none' && problem === null) return summary
  const row = (label: string, text: string | null, colour = (plain: string) => plain) =>
    text === null ? [] : [label.padEnd(LABEL_WIDTH) + colour(wrapped(text, columns, LABEL_WIDTH))]
  const parts = [
    phase === 'none' ? [] : [phaseLine(report)],
    step === null ? [] : chartLines(report),
    [
      ...row('Controllers', controllersText(report)),
      ...brokerLines(report).flatMap((line, index) => row(index === 0 ? 'Brokers' : '', line)),
      ...row('Progress', progress && `${bar(progress)} ${progressText(step, progress)}`),
      ...row('ZooKeeper', zooKeeper && lagText(zooKeeper)),
    ],
    [...row('Now', summary), ...row('Problem', problem, pc.red), ...row('Next', next, pc.bold)],
  ]
  return parts.flatMap((lines) => (lines.length > 0 ? lines.join('\n') : [])).join('\n\n')
}
