/** Names the probable cause of a wrong output, and tells the steps that led to it. */

import type { Finding, RecordPlace } from '../common/types.ts'
import type { Baseline } from '../learn/learn.ts'
import { type Item, inWords, RESULT } from '../output/items.ts'
import { type Event, type Journal, nameOf } from '../run/journal.ts'
import type { FaultName } from './faults.ts'
import type { Planned } from './plan.ts'

export type Wrong = {
  kind: Finding['kind']
  items: Item[]
  diagnosis?: string | undefined
  printed?: string
}

type Evidence = {
  fault: Planned
  baseline: Baseline
  known: readonly string[]
  events: readonly Event[]
  producer: Journal['producer']
}

type Facts = Journal['producer'] & {
  kind: Finding['kind']
  fault: FaultName
  isLine: boolean
  isSum: boolean
  isJob: boolean
  /** The input's offset was committed before the fault struck. */
  wasCommitted: boolean
  /** The application got some input twice. */
  hasReadAgain: boolean
  commitsOffsets: boolean
  commitsOutside: boolean
}

const failsWrite = ({ fault }: Facts) => /error|answer|leader/.test(fault)

/** The first row of a kind that fits names the cause. */
const causes: readonly {
  kind: Finding['kind']
  cause: string
  fits(facts: Facts): boolean
  advice: string
}[] = [
  {
    kind: 'lost',
    cause: 'acks',
    fits: (f) => !f.hasAllAcks && f.fault === 'kill-leader',
    advice: 'Set acks=all, so that a write is acknowledged only when the followers have it.',
  },
  {
    kind: 'lost',
    cause: 'lost-state',
    fits: (f) => f.isSum && !f.isLine && f.hasReadAgain,
    advice:
      'Restore totals that are kept in memory after each start or rebalance, and commit an offset only after its work is done.',
  },
  {
    kind: 'lost',
    cause: 'no-flush-at-stop',
    fits: (f) => f.fault === 'sigterm' && !f.wasCommitted && !f.isLine,
    advice:
      'On SIGTERM, flush the producer before you close the consumer, which commits its offsets.',
  },
  {
    kind: 'lost',
    cause: 'no-flush',
    fits: (f) =>
      f.isJob && failsWrite(f) && f.fault !== 'final-error' && !f.wasCommitted && !f.isLine,
    advice:
      'Before the program ends, flush the producer, and check that every record was delivered.',
  },
  {
    kind: 'lost',
    cause: 'ignored-error',
    fits: (f) => failsWrite(f) && !f.wasCommitted && !f.isLine,
    advice:
      'Check the result of each send. After an error, send the record again, or exit with an error before its offset is committed.',
  },
  {
    kind: 'lost',
    cause: 'early-commit',
    fits: (f) => f.commitsOffsets,
    advice:
      'Commit an offset only after its work is done and its sends are acknowledged. Auto-commit does not wait for either.',
  },
  {
    kind: 'lost',
    cause: 'skips-after-restart',
    fits: () => true,
    advice: 'Note your progress only after the work is done and its sends are acknowledged.',
  },
  {
    kind: 'duplicated',
    cause: 'no-deduplication',
    fits: (f) => f.isLine,
    advice:
      "Kafka delivers a record again after a failure. Store the record's id or offset in the same database transaction as its effect, and skip known ones.",
  },
  {
    kind: 'duplicated',
    cause: 'no-idempotence',
    fits: (f) => !f.isIdempotent && !f.hasReadAgain,
    advice:
      'Set enable.idempotence=true, so that the broker recognises a write that is sent again.',
  },
  {
    kind: 'duplicated',
    cause: 'own-retry',
    fits: (f) => !f.hasReadAgain,
    advice:
      'A send that failed or timed out may have been stored. Leave retries to the producer, or use a transaction.',
  },
  {
    kind: 'duplicated',
    cause: 'no-transaction',
    fits: (f) => !f.isTransactional,
    advice:
      'Write the output and commit the offsets in one transaction, or let the readers skip duplicates.',
  },
  {
    kind: 'duplicated',
    cause: 'offsets-outside-transaction',
    fits: (f) => f.commitsOutside || !f.commitsOffsets,
    advice: 'Send the offsets to the transaction, and turn auto-commit off.',
  },
  {
    kind: 'duplicated',
    cause: 'not-fenced',
    fits: (f) => f.fault === 'zombie' || f.fault === 'second-instance',
    advice:
      "Give the transaction the consumer's group metadata. If the client cannot, let one transactional id own each input partition.",
  },
  {
    kind: 'duplicated',
    cause: 'wrong-offsets',
    fits: () => true,
    advice:
      'Send the offset after the last record of the transaction, and after a start or an abort continue from the committed offsets.',
  },
  {
    kind: 'reordered',
    cause: 'overtaken-retry',
    fits: (f) => !f.isIdempotent && (failsWrite(f) || f.fault === 'sigterm'),
    advice:
      'Set enable.idempotence=true, so that a later write cannot overtake one that is sent again.',
  },
  {
    kind: 'reordered',
    cause: 'concurrent-sends',
    fits: () => true,
    advice: 'Send the records of one key one after the other, from one producer.',
  },
]

const stuck = {
  cause: 'stuck',
  advice:
    'Let the application go on after this fault, or exit with an error so that it is started again.',
}

const STEPS_MAX = 12

type Of<Kind extends Event['kind']> = Extract<Event, { kind: Kind }>

/** The commit that passed the input. Without a known input, it is the one that is nearest to the fault. */
function commitOf(events: readonly Event[], source: RecordPlace | undefined) {
  const commits = events.filter((each) => each.kind === 'commit')
  if (source !== undefined)
    return commits.find((each) => nameOf(each) === nameOf(source) && each.offset > source.offset)
  const struck = events.findIndex(({ kind }) => kind === 'struck')
  return events.slice(0, struck).findLast((each) => each.kind === 'commit') ?? commits[0]
}

/** The application starts again at the offset of that one. */
function lastBeforeRestart(events: readonly Event[], commit: Of<'commit'> | undefined) {
  const later = commit ? events.slice(events.indexOf(commit)) : []
  const restart = later.findIndex(({ kind }) => kind === 'start')
  const commits = later.slice(0, Math.max(1, restart)).filter((each) => each.kind === 'commit')
  return commits.findLast((each) => commit && nameOf(each) === nameOf(commit))
}

/** The write whose batch contains this record. */
function writeOf(events: readonly Event[], place: RecordPlace): Event | undefined {
  const isBefore = (each: Event): each is Of<'write'> =>
    each.kind === 'write' && nameOf(each) === nameOf(place) && each.offset <= place.offset
  return events.filter(isBefore).sort((a, b) => b.offset - a.offset)[0]
}

function stepsOf(
  { kind, items }: Wrong,
  { events, baseline: { name } }: Evidence,
  source?: RecordPlace,
): string[] {
  const commit = kind === 'lost' ? lastBeforeRestart(events, commitOf(events, source)) : undefined
  const partition = source ?? commit
  const stored = kind === 'lost' || kind === 'stuck' ? [] : items.slice(0, 2)
  const writes = stored.map(({ place }) => place && writeOf(events, place))
  let isStruck = false
  const steps = events.flatMap((event) => {
    isStruck ||= event.kind === 'struck'
    if (event.kind === 'told') return event.text
    if (event === commit) return `${name} commits offset ${commit.offset} of ${nameOf(commit)}`
    if (
      event.kind === 'read' &&
      isStruck &&
      (partition ? nameOf(event) === nameOf(partition) : event.isAgain)
    )
      return `${name} starts again at offset ${event.offset} of ${nameOf(event)}`
    return stored.flatMap((item, index) => {
      if (item.place === undefined || writes[index] !== event) return []
      const what =
        kind === 'reordered' ? ['the later record', 'the earlier record'] : ['it', 'it again']
      return `the broker stores ${what[index]} at offset ${item.place.offset} of ${nameOf(item.place)}`
    })
  })
  return steps.filter((step, index) => step !== steps[index - 1]).slice(0, STEPS_MAX)
}

export function explain(wrong: Wrong, evidence: Evidence): Finding {
  const { kind, items, diagnosis, printed } = wrong
  const { events, baseline, fault, known } = evidence
  const item = items.at(kind === 'reordered' ? -1 : 0)
  const source = item && baseline.sources.of(item)
  const struck = events.findIndex((each) => each.kind === 'struck')
  const commit = commitOf(events, source)
  const restarts = events.filter((each) => each.kind === 'start').length - 1
  const facts: Facts = {
    ...evidence.producer,
    kind,
    fault: fault.name,
    isLine: item?.topic === RESULT,
    isSum: item?.isSum === true,
    isJob: baseline.isJob,
    wasCommitted: source
      ? commit !== undefined && events.indexOf(commit) < struck
      : known.includes('early-commit'),
    hasReadAgain:
      baseline.input.length > 0 &&
      (restarts > 0 || events.some((each) => each.kind === 'read' && each.isAgain)),
    commitsOffsets: baseline.progress.size > 0,
    commitsOutside: events.some((each) => each.kind === 'commit' && !each.isTransactional),
  }
  const { cause, advice } = causes.find((each) => each.kind === kind && each.fits(facts)) ?? stuck
  const lastLine = printed?.split('\n').at(-1)
  const isMissing = kind === 'lost' || kind === 'stuck'
  return {
    kind,
    cause,
    subject: `${kind === 'stuck' ? `${baseline.name} never writes ` : ''}${item ? inWords(item) : ''}`,
    steps: [
      ...stepsOf(wrong, evidence, source),
      diagnosis ?? '',
      lastLine ? `its last line was: ${lastLine}` : '',
    ].filter(Boolean),
    advice,
    replay: fault.id,
    records: isMissing
      ? source
        ? [source]
        : []
      : items.slice(0, STEPS_MAX).flatMap(({ place }) => place ?? []),
  }
}
