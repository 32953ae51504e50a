/**
 * Damages the replicas of each history, and groups the histories that then look the same. This is the
 * oracle: it knows which records were committed, and no rule for comparing logs.
 */
import { lastEpochOf, type Reached, type Replica } from './histories.ts'

/** A replica as its broker finds it. It knows of a loss if its log ends below `recoveryPoint`. */
export type Disk = Omit<Replica, 'leads'> & {
  start: number
  recoveryPoint: number
  /** The record at offset 1 is missing. */
  hasGap: boolean
  isSilent: boolean
}

export type Group = {
  /** The epoch of the last leader. */
  epoch: number
  /** The first one is the last in-sync replica. */
  disks: Disk[]
  /** The records that are committed and still on some disk, in at least one history of the group. */
  needed: number
  /** The same, including the records that no disk has any more. */
  committed: number
}

export const EMPTY: Disk = {
  ...{ log: '', latestEpoch: -1, highWatermark: 0 },
  ...{ start: 0, recoveryPoint: 0, hasGap: false, isSilent: false },
}

/** A set of records has four bits for each offset, one for each epoch. */
const from = (offset: number) => -1 << (4 * offset)

export function recordsOf({ log, hasGap }: Pick<Disk, 'log' | 'hasGap'>): number {
  let records = 0
  for (let offset = 0; offset < log.length; offset++)
    if (!hasGap || offset !== 1) records |= 1 << (4 * offset + Number(log[offset]))
  return records
}

export const holds = (disk: Disk, records: number): boolean => (records & ~recordsOf(disk)) === 0

export const show = (disk: Disk): string =>
  disk.isSilent
    ? 'silent'
    : `[${disk.log}] epoch=${disk.latestEpoch} hw=${disk.highWatermark}` +
      (disk.start > 0 ? ` start=${disk.start}` : '') +
      (disk.recoveryPoint > 0 ? ` recoveryPoint=${disk.recoveryPoint}` : '') +
      (disk.hasGap ? ' gap' : '')

const below = (end: number) => Array.from({ length: end }, (_, at) => at)

export const cut = (disk: Disk, end: number): Disk => {
  const log = disk.log.slice(0, end)
  return { ...disk, log, latestEpoch: lastEpochOf(log) }
}

/**
 * The checkpoint of the high watermark may lag by any amount, and a lost one reads as 0. A restart may
 * forget an epoch without records.
 */
const intact = ({ log, latestEpoch, highWatermark }: Replica): Disk[] =>
  below(highWatermark + 1)
    .map((highWatermark) => ({ ...EMPTY, log, latestEpoch, highWatermark }))
    .flatMap((disk) => [disk, cut(disk, log.length)])

/** The log is empty or short, has a gap, or has deleted some committed records. */
const damaged = (disk: Disk): Disk[] => [
  ...below(disk.log.length).map((end) => cut(disk, end)),
  ...(disk.log.length > 2 ? [{ ...disk, hasGap: true }] : []),
  ...(disk.highWatermark > 0 ? [{ ...disk, start: disk.highWatermark }] : []),
]

/** The recovery point shows a loss only if the records had been synced. */
const noticedOrNot = (disk: Disk, { log }: Replica): Disk[] =>
  disk.log.length < log.length ? [disk, { ...disk, recoveryPoint: log.length }] : [disk]

/** Disks that look the same have the same `id`. A silent one has `records` that nobody sees. */
type Variant = { id: number; disk: Disk; records: number }

function createVariants() {
  const ids = new Map<string, number>()
  const lists = new Map<string, Variant[]>()
  function variantOf(disk: Disk): Variant {
    const id = ids.get(show(disk)) ?? ids.size
    ids.set(show(disk), id)
    return {
      id,
      disk: disk.isSilent ? { ...EMPTY, isSilent: true } : disk,
      records: recordsOf(disk),
    }
  }
  return (kind: string, of: Replica, change: (disk: Disk) => Disk[]): Variant[] => {
    const key = `${kind} ${of.log} ${of.latestEpoch} ${of.highWatermark}`
    if (!lists.has(key)) lists.set(key, distinct(intact(of).flatMap(change).map(variantOf)))
    return lists.get(key)!
  }
}

const distinct = (all: Variant[]) => [...new Map(all.map((each) => [each.id, each])).values()]

/** Checkpoints lag, so a state adds nothing if another one differs only by higher high watermarks. */
function withoutCovered(states: readonly Reached[]): Reached[] {
  const covers = (a: Reached, b: Reached) =>
    a.replicas.every(({ highWatermark }, at) => highWatermark >= b.replicas[at]!.highWatermark) &&
    [...b.backups].every((backup) => a.backups.has(backup))
  const kept = new Map<string, Reached[]>()
  for (const state of states) {
    const { epoch, committed, replicas } = state
    const key = `${epoch} ${committed} ${replicas[0]!.leads} ${replicas.map(({ log, latestEpoch }) => [log, latestEpoch])}`
    const similar = kept.get(key) ?? []
    if (!similar.some((other) => covers(other, state)))
      kept.set(key, [state, ...similar.filter((other) => !covers(state, other))])
  }
  return [...kept.values()].flat()
}

/**
 * In a `recovery`, the first replica had all committed records. It may be damaged if it was the last
 * leader, since any other one loses its claim with its clean stop (P26). One more may be damaged (S22).
 * Before an `election`, no log is damaged, but any may be out of reach, and its records are given up.
 */
export function groupsOf(states: readonly Reached[], kind: 'recovery' | 'election'): Group[] {
  /** By the epoch and the other two disks, and then by the first disk. */
  const groups = new Map<number, Map<number, Group>>()
  const variants = createVariants()
  const whole = (of: Replica) =>
    variants('whole', of, (disk) => [disk, { ...disk, isSilent: true }])
  // No broker tells another one of a high watermark above its log end.
  const broken = (of: Replica) =>
    variants('broken', of, (disk) =>
      damaged(disk).filter((to) => to.highWatermark <= to.log.length),
    )
  const running = (of: Replica) =>
    variants('running', of, (disk) => [disk, { ...disk, start: disk.highWatermark }, EMPTY])

  function add(state: Reached, firsts: Variant[], seconds: Variant[], thirds: Variant[]) {
    const { epoch } = state
    const all = recordsOf({ log: state.committed, hasGap: false })
    for (const b of seconds)
      for (const c of thirds) {
        const key = (Math.min(b.id, c.id) * 8192 + Math.max(b.id, c.id)) * 4 + epoch
        const similar = groups.get(key) ?? new Map<number, Group>()
        groups.set(key, similar)
        for (const a of firsts) {
          let group = similar.get(a.id)
          if (group === undefined) {
            group = { epoch, disks: [a.disk, b.disk, c.disk], needed: 0, committed: 0 }
            similar.set(a.id, group)
          }
          const committed = all & from(Math.max(a.disk.start, b.disk.start, c.disk.start))
          group.committed |= committed
          group.needed |= committed & (a.records | b.records | c.records)
        }
      }
  }

  for (const state of withoutCovered(states)) {
    const [a, b, c] = state.replicas as [Replica, Replica, Replica]
    if (kind === 'election') add(state, running(a), running(b), running(c))
    else if (a.log.startsWith(state.committed)) {
      const oldCopies = [...state.backups].flatMap((old) =>
        variants(`copy of ${a.log.length}`, old, (disk) => noticedOrNot(disk, a)),
      )
      const others = variants('last', a, (disk) =>
        damaged(disk).flatMap((to) => noticedOrNot(to, a)),
      )
      const last = a.leads
        ? distinct([...oldCopies, ...others])
        : variants('intact', a, (disk) => [disk])
      add(state, last, whole(b), [...whole(c), ...broken(c)])
      add(state, last, broken(b), whole(c))
    }
  }
  return [...groups.values()].flatMap((similar) => [...similar.values()])
}
