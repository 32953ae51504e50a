/** Holds the history of the clients against itself, and against the logs at the end. */
import { type History, isPromised, type Read, type Write } from './history.ts'
import { cleanupOf, latestByKey, type Stored } from './replicas.ts'

export type Finding = { kind: string; text: string }

/** The kind of the one finding that is no fault of the cluster. */
export const RESENT = 'sent again with a new epoch'
/** Another thread of the client may report its reason a little after the record's response. */
const REPORT_MS = 1_000

type Partition = { name: string; writes: Write[]; reads: Read[]; log: Stored[] }
type Check = (partition: Partition, history: History) => Generator<[kind: string, text: string]>

const committedIn = (log: Stored[]) => log.filter(({ state }) => state === 'committed')

const writerOf = ({ client, transaction }: Write) =>
  `${client}${transaction ? ' in transactions' : ''}`
const readerOf = ({ client, assignment }: Read) => `${client} in assignment ${assignment}`

/** Each place at which a producer, a consumer or the log has a record. */
const sightings = ({ writes, reads, log }: Partition) => [
  ...writes.flatMap(({ id, offset }) => (offset === undefined ? [] : [{ id, offset }])),
  ...reads,
  ...log.map(({ value = '', offset, state }) => ({
    id: state === 'control' ? `the marker ${offset}` : value,
    offset,
  })),
]

const twoValues: Check = function* (partition) {
  for (const [offset, all] of Map.groupBy(sightings(partition), (each) => each.offset)) {
    const ids = new Set(all.map(({ id }) => id))
    if (ids.size > 1) yield ['offset with two values', `${offset} has ${[...ids].join(' and ')}`]
  }
}

const lost: Check = function* ({ name, writes, reads, log }) {
  const states = new Map(log.map(({ value, state }) => [value, state]))
  const read = new Set(reads.map(({ id }) => id))
  const latest = latestByKey(log)
  const cleanup = cleanupOf(name)
  /** librdkafka may not know an offset. The record then lies behind the one before it. */
  const before = new Map<string, number>()
  for (const write of writes) {
    const { id, key, offset = (before.get(writerOf(write)) ?? -1) + 1 } = write
    if (isPromised(write)) before.set(writerOf(write), offset)
    const mustStay = isPromised(write) || (read.has(id) && !states.has(id))
    if (!mustStay || states.get(id) === 'committed') continue
    // Once retention has removed a record, only its consumer can tell that it was there.
    const first = read.has(id) ? log[0] : undefined
    const successor = { none: undefined, compact: latest.get(key), delete: first }[cleanup]
    if (states.has(id) || !successor || successor.offset <= offset)
      yield ['lost', `${id} was at offset ${offset}`]
  }
}

/**
 * After a delivery timeout, a producer raises its epoch and sends its other open records again, so no
 * broker can recognize them. librdkafka also does so if a batch overtakes one that has failed. Any other
 * duplicate counts, also if a wrong response caused the new epoch.
 */
const duplicated: Check = function* (partition, { writes, resets }) {
  const producers = new Map(partition.log.map(({ offset, producer }) => [offset, producer]))
  for (const [id, all] of Map.groupBy(sightings(partition), (each) => each.id)) {
    const offsets = [...new Set(all.map(({ offset }) => offset))]
    const write = writes.get(id)
    if (offsets.length === 1 || write === undefined) continue
    const { client, sentAt, answeredAt = Infinity, transaction } = write
    const metReset = resets.some(
      (each) =>
        each.client === client && each.time >= sentAt && each.time <= answeredAt + REPORT_MS,
    )
    // Compaction may have removed a copy.
    const known = offsets.flatMap((offset) => producers.get(offset) ?? [])
    const isResent = !transaction && metReset && new Set(known).size === known.length
    yield [isResent ? RESENT : 'duplicated', `${id} of ${client} is at ${offsets.join(' and ')}`]
  }
}

const reordered: Check = function* ({ writes, reads }) {
  const placed = writes.flatMap(({ offset, ...write }) =>
    offset === undefined || write.answer !== 'acknowledged' ? [] : [{ ...write, offset }],
  )
  const sequences = [...Map.groupBy(placed, writerOf), ...Map.groupBy(reads, readerOf)]
  for (const [who, all] of sequences) {
    for (const [at, { offset }] of all.entries()) {
      const before = all[at - 1]?.offset ?? -1
      if (offset <= before) yield ['reordered', `${who}: offset ${offset} after ${before}`]
    }
  }
}

const wronglyVisible: Check = function* ({ writes, reads, log }) {
  const sent = new Map(writes.map((write) => [write.id, write]))
  const states = new Map(log.map(({ value, state }) => [value, state]))
  const visible = [...reads.map(({ id }) => id), ...committedIn(log).map(({ value = '' }) => value)]
  for (const id of new Set(visible)) {
    const write = sent.get(id)
    const isCommitted = (states.get(id) ?? 'committed') === 'committed'
    if (write === undefined) yield ['never written', JSON.stringify(id)]
    else if (write.transaction?.commits === false || !isCommitted)
      yield ['aborted read', `${id} of ${write.client}`]
  }
}

/** A group must get all that the log has kept, and so must each member from its first record on. */
const skipped: Check = function* ({ reads, log }) {
  const groups = Map.groupBy(reads, ({ client }): string =>
    client === 'late' ? 'the late reader' : 'the group',
  )
  const committed = committedIn(log)
  for (const [who, all] of [...groups, ...Map.groupBy(reads, readerOf)]) {
    const offsets = new Set(all.map(({ offset }) => offset))
    const first = groups.has(who) ? 0 : all[0]!.offset
    const last = all.reduce((most, { offset }) => Math.max(most, offset), -1)
    for (const { offset } of committed) {
      if (offset >= first && offset < last && !offsets.has(offset))
        yield ['skipped', `${who} did not get offset ${offset}`]
    }
  }
}

/** Also a transaction whose end its client has not learnt must count as a whole, or not at all. */
function* torn({ writes, reads }: History, logs: Map<string, Stored[]>): Generator<Finding> {
  const states = new Map([...logs.values()].flat().map(({ value, state }) => [value, state]))
  const read = new Set(reads.map(({ id }) => id))
  const isVisible = ({ id }: Write) => read.has(id) || states.get(id) === 'committed'
  for (const write of writes.values()) {
    const { id, partition, transaction } = write
    const other = transaction?.commits && transaction.writes.find(isVisible)
    const mayBeCompacted = cleanupOf(partition) === 'compact' && !states.has(id)
    if (other && !isVisible(write) && !mayBeCompacted)
      yield { kind: 'torn transaction', text: `${other.id} is committed, and ${id} is not` }
    if (transaction?.hasEnded && states.get(id) === 'open')
      yield { kind: 'hanging transaction', text: `${id} has no marker` }
  }
}

/** @param logs the log of each partition's leader at the end */
export function anomaliesOf(history: History, logs: Map<string, Stored[]>): Finding[] {
  const findings = [...torn(history, logs)]
  const reads = Map.groupBy(history.reads, ({ partition }) => partition)
  for (const [name, writes] of Map.groupBy(history.writes.values(), ({ partition }) => partition)) {
    const partition = { name, writes, reads: reads.get(name) ?? [], log: logs.get(name) ?? [] }
    const seenAt = new Map(sightings(partition).map(({ id, offset }) => [id, offset]))
    partition.writes = writes.map((write) => ({
      ...write,
      offset: write.offset ?? seenAt.get(write.id),
    }))
    for (const check of [twoValues, lost, duplicated, reordered, wronglyVisible, skipped]) {
      for (const [kind, text] of check(partition, history))
        findings.push({ kind, text: `${name}: ${text}` })
    }
  }
  return findings
}
