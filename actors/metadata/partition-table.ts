/**
 * All partitions in columns: about 70 bytes a row, and no object until somebody reads the row.
 *
 * Rows with the same ISR form a chain through the columns, and so do rows with the same leader. The
 * partitions that a broker's failure affects are found along these chains, without a look at the
 * others (M7). A caller that changes rows while it follows a chain must collect them first.
 */
import { invariant } from '../common/invariant.ts'
import type { Census, PartitionState } from './image.ts'
import { createPool, type Pool } from './pool.ts'

const NONE = -1
const OUT_OF_SYNC_MAX = 100

/** A search pauses after this many rows, which take a few microseconds. */
const SEARCH_STEP_ROWS = 256

export type Wanted = (leader: number, isr: number[], replicas: number[]) => boolean

export type PartitionTable = {
  /** @returns the row number, which is valid until the row is removed */
  add(topicSlot: number, state: PartitionState): number
  remove(row: number): void
  write(row: number, state: PartitionState): void
  read(row: number): PartitionState
  topicSlot(row: number): number
  /** Rows whose ISR holds this broker. */
  withIsrMember(brokerId: number): Iterable<number>
  /** Rows that this broker leads; -1: rows without a leader. */
  ledBy(brokerId: number): Iterable<number>
  leaderships(brokerId: number): number
  /** Rows that are not led by their first replica. This reads all rows. */
  notPreferred(): Iterable<number>
  /**
   * Searches the columns in the order of the rows. Rows may change between two steps. Now and then
   * it yields undefined, so that the caller can pause a long search.
   */
  where(wanted: Wanted): Iterable<number | undefined>
  /** Rows with a reassignment under way. */
  reassigning(): ReadonlySet<number>
  size(): number
  /** This reads all rows, but only if one has changed since the last call. */
  census(): Census<number>
}

/** Chains of rows that share a number, with the length of each chain. */
type Chain = {
  link(row: number, by: number): void
  unlink(row: number, by: number): void
  rows(by: number): Iterable<number>
  count(by: number): number
  grow(capacity: number): void
}

function createChain(capacity: number): Chain {
  let next = new Int32Array(capacity).fill(NONE)
  let previous = new Int32Array(capacity).fill(NONE)
  const heads = new Map<number, { first: number; count: number }>()
  return {
    link(row, by) {
      const head = heads.get(by)
      next[row] = head?.first ?? NONE
      previous[row] = NONE
      if (head === undefined) heads.set(by, { first: row, count: 1 })
      else {
        previous[head.first] = row
        head.first = row
        head.count++
      }
    },
    unlink(row, by) {
      const head = heads.get(by)
      invariant(head !== undefined, 'a chained row has a chain', { row, by })
      const before = cell(previous, row)
      const behind = cell(next, row)
      if (before === NONE) head.first = behind
      else next[before] = behind
      if (behind !== NONE) previous[behind] = before
      if (--head.count === 0) heads.delete(by)
    },
    *rows(by) {
      for (let row = heads.get(by)?.first ?? NONE; row !== NONE; row = cell(next, row)) yield row
    },
    count: (by) => heads.get(by)?.count ?? 0,
    grow(capacity) {
      next = grown(next, capacity)
      previous = grown(previous, capacity)
    },
  }
}

/**
 * Reads a column without a check, because replaying and electing read millions of cells. Rows come
 * from the table itself, so they are always within its columns.
 */
const cell = (column: Int32Array, row: number): number => column[row]!

function grown(column: Int32Array<ArrayBuffer>, capacity: number): Int32Array<ArrayBuffer> {
  const wider = new Int32Array(capacity)
  wider.set(column)
  return wider
}

const columnNames = [
  'topicSlot',
  'partition',
  'leader',
  'leaderEpoch',
  'partitionEpoch',
  'leaderRecoveryState',
  'replicas',
  'directories',
  'isr',
  'removingReplicas',
  'addingReplicas',
  'elr',
  'lastKnownElr',
] as const

type Columns = Record<(typeof columnNames)[number], Int32Array<ArrayBuffer>>

const sharedLists = [
  'replicas',
  'isr',
  'removingReplicas',
  'addingReplicas',
  'elr',
  'lastKnownElr',
] as const

/** Reads only columns of numbers, so that a million rows take a few milliseconds. */
function takeCensus(columns: Columns, rows: number, lists: Pool<number>): Census<number> {
  const { topicSlot, replicas, addingReplicas, isr, leader } = columns
  const sizeOf = (column: Int32Array, row: number) => lists.at(cell(column, row)).length
  const rowsByList: number[] = []
  const outOfSync: number[] = []
  let offline = 0
  let underReplicated = 0
  for (let row = 0; row < rows; row++) {
    if (topicSlot[row] === NONE) continue
    const list = cell(replicas, row)
    rowsByList[list] = (rowsByList[list] ?? 0) + 1
    if (leader[row] === NONE) offline++
    // As in Kafka, a replica that a reassignment adds need not be in sync yet.
    else if (sizeOf(isr, row) < sizeOf(replicas, row) - sizeOf(addingReplicas, row))
      underReplicated++
    else continue
    if (outOfSync.length < OUT_OF_SYNC_MAX) outOfSync.push(row)
  }
  const byBroker = new Map<number, number>()
  rowsByList.forEach((count, list) => {
    for (const id of lists.at(list)) byBroker.set(id, (byBroker.get(id) ?? 0) + count)
  })
  return { replicas: byBroker, offline, underReplicated, outOfSync }
}

export function createPartitionTable(): PartitionTable {
  let capacity = 64
  const columns = Object.fromEntries(
    columnNames.map((name) => [name, new Int32Array(capacity)]),
  ) as Columns
  const brokerLists = createPool<number>()
  const directoryLists = createPool<string>()
  const byIsr = createChain(capacity)
  const byLeader = createChain(capacity)
  /** Broker id → ids of the ISR lists that contain it. */
  const isrsOf = new Map<number, Set<number>>()
  const moving = new Set<number>()
  const free: number[] = []
  let used = 0
  let census: Census<number> | undefined

  function reserve(): number {
    const row = free.pop() ?? used++
    if (row < capacity) return row
    capacity *= 2
    for (const name of columnNames) columns[name] = grown(columns[name], capacity)
    byIsr.grow(capacity)
    byLeader.grow(capacity)
    return row
  }

  function put(row: number, state: PartitionState): void {
    census = undefined
    columns.partition[row] = state.partition
    columns.leader[row] = state.leader
    columns.leaderEpoch[row] = state.leaderEpoch
    columns.partitionEpoch[row] = state.partitionEpoch
    columns.leaderRecoveryState[row] = state.leaderRecoveryState
    columns.directories[row] = directoryLists.take(state.directories)
    for (const name of sharedLists) columns[name][row] = brokerLists.take(state[name])
    chainIsr(row)
    byLeader.link(row, state.leader)
    if (state.addingReplicas.length + state.removingReplicas.length > 0) moving.add(row)
  }

  function clear(row: number): void {
    census = undefined
    unchainIsr(row)
    byLeader.unlink(row, cell(columns.leader, row))
    moving.delete(row)
    directoryLists.release(cell(columns.directories, row))
    for (const name of sharedLists) brokerLists.release(cell(columns[name], row))
  }

  function chainIsr(row: number): void {
    const list = cell(columns.isr, row)
    if (byIsr.count(list) === 0) {
      for (const brokerId of brokerLists.at(list)) {
        const lists = isrsOf.get(brokerId)
        if (lists === undefined) isrsOf.set(brokerId, new Set([list]))
        else lists.add(list)
      }
    }
    byIsr.link(row, list)
  }

  function unchainIsr(row: number): void {
    const list = cell(columns.isr, row)
    byIsr.unlink(row, list)
    if (byIsr.count(list) > 0) return
    for (const brokerId of brokerLists.at(list)) {
      const lists = isrsOf.get(brokerId)
      invariant(lists !== undefined, 'each member of an ISR knows the list', { brokerId })
      lists.delete(list)
      if (lists.size === 0) isrsOf.delete(brokerId)
    }
  }

  return {
    add(topicSlot, state) {
      const row = reserve()
      columns.topicSlot[row] = topicSlot
      put(row, state)
      return row
    },
    remove(row) {
      clear(row)
      columns.topicSlot[row] = NONE
      free.push(row)
    },
    write(row, state) {
      clear(row)
      put(row, state)
    },
    read: (row) => ({
      partition: cell(columns.partition, row),
      replicas: brokerLists.at(cell(columns.replicas, row)),
      directories: directoryLists.at(cell(columns.directories, row)),
      isr: brokerLists.at(cell(columns.isr, row)),
      removingReplicas: brokerLists.at(cell(columns.removingReplicas, row)),
      addingReplicas: brokerLists.at(cell(columns.addingReplicas, row)),
      leader: cell(columns.leader, row),
      leaderEpoch: cell(columns.leaderEpoch, row),
      partitionEpoch: cell(columns.partitionEpoch, row),
      leaderRecoveryState: cell(columns.leaderRecoveryState, row),
      elr: brokerLists.at(cell(columns.elr, row)),
      lastKnownElr: brokerLists.at(cell(columns.lastKnownElr, row)),
    }),
    topicSlot: (row) => cell(columns.topicSlot, row),
    *withIsrMember(brokerId) {
      for (const list of isrsOf.get(brokerId) ?? []) yield* byIsr.rows(list)
    },
    ledBy: (brokerId) => byLeader.rows(brokerId),
    leaderships: (brokerId) => byLeader.count(brokerId),
    *notPreferred() {
      for (let row = 0; row < used; row++) {
        if (columns.topicSlot[row] === NONE) continue
        if (columns.leader[row] !== brokerLists.at(cell(columns.replicas, row))[0]) yield row
      }
    },
    *where(wanted) {
      for (let row = 0; row < used; row++) {
        if (row % SEARCH_STEP_ROWS === SEARCH_STEP_ROWS - 1) yield undefined
        if (columns.topicSlot[row] === NONE) continue
        const isr = brokerLists.at(cell(columns.isr, row))
        const replicas = brokerLists.at(cell(columns.replicas, row))
        if (wanted(cell(columns.leader, row), isr, replicas)) yield row
      }
    },
    reassigning: () => moving,
    size: () => used - free.length,
    census() {
      census ??= takeCensus(columns, used, brokerLists)
      return census
    },
  }
}
