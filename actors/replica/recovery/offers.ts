/** Collects the logs that the other replicas offer, and orders them (P27). */
import type { Log } from '../../ports/partition-log.ts'
import type { Assigned } from '../state/assignments.ts'
import { createPartitionMap } from '../state/partition-map.ts'
import type { PortsOf } from '../state/ports.ts'
import { epochAt, type LogEnd } from './log-ends.ts'
import type { Asked, Peers } from './peers.ts'
import { type Longer, NO_LOG } from './serve-replicas.ts'

type Ports = PortsOf<'nodeId' | 'store' | 'settingsOf'>

export type Source = Longer & { brokerId: number }

export async function offersFor({ nodeId }: Ports, peers: Peers, batch: readonly Asked[]) {
  // Partitions in the same state share one list.
  const others = new Set([...new Set(batch.map(({ state }) => state.replicas))].flat())
  others.delete(nodeId)
  const answers = await Promise.all(
    Array.from(others, async (brokerId) => {
      const shared = batch.filter(({ state }) => state.replicas.includes(brokerId))
      return (await peers.read(brokerId, shared)).map((each) => ({ ...each, brokerId }))
    }),
  )
  const sources = createPartitionMap<Source[]>()
  for (const each of answers.flat()) sources.set(each, [...(sources.get(each) ?? []), each])
  return sources
}

/** A log with a hole still has its end. So a whole log with that end lacks nothing. */
export const fillsHole = (other: Source | undefined, own: Log | undefined): boolean =>
  own?.hasHole === true &&
  !own.isSuspect() &&
  other?.endOffset === own.endOffset() &&
  other.lastEpoch === (own.epochAtStop?.(other.endOffset - 1) ?? own.epochAt(other.endOffset - 1))

/** The offers that this replica may take, the best one first. */
export const usableOffers = async (ports: Ports, peers: Peers, of: Assigned, offers: Source[]) =>
  bestFirst(ports, peers, of, await withCommitted(ports, peers, of, offers))

/** Whether the other log continues or replaces one that ends at this offset, in this epoch. */
async function goesBeyond(peers: Peers, other: Source, of: Assigned, end: number, epoch: number) {
  const instead = { endOffset: end, lastEpoch: epoch, latestEpoch: epoch, isEmptied: false }
  return (await peers.read(other.brokerId, [{ ...of, instead }])).length > 0
}

/** Where the records of a log end that are known to be committed. */
function committedIn({ store, settingsOf }: Ports, own: Log) {
  // Without a checkpoint, any record may be one that only this replica has acknowledged.
  const unknown = settingsOf(own.topic).minIsr < 2 ? own.endOffset() : 0
  const end = store.checkpointedHighWatermark(own) || unknown
  // A former leader may reach that offset with records that were never committed.
  return { end, epoch: own.epochAtStop?.(end - 1) ?? own.epochAt(end - 1) ?? -1 }
}

/** A log with a hole makes way only for those that have all that is known to be committed in it. */
async function withCommitted(ports: Ports, peers: Peers, assigned: Assigned, offers: Source[]) {
  const own = ports.store.get(assigned)
  if (!own?.hasHole) return offers
  const { end, epoch } = committedIn(ports, own)
  const usable: Source[] = []
  for (const other of offers) {
    if (other.endOffset < end || other.lastEpoch < epoch) continue
    const isSame = epoch < 0 || other.lastEpoch === epoch
    if (isSame || (await goesBeyond(peers, other, assigned, end, epoch))) usable.push(other)
  }
  return usable
}

/**
 * An outdated replica may end in records that a later leader has replaced, so the latest epoch comes
 * first. But its records may never have been committed. So a log comes last if it neither continues
 * nor replaces the committed records of another one.
 */
async function bestFirst(ports: Ports, peers: Peers, assigned: Assigned, sources: Source[]) {
  sources.sort((a, b) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset)
  // Here an election may have given up committed records.
  if (ports.settingsOf(assigned.topic).mayElectUncleanly) return sources
  const [furthest] = sources.toSorted(
    (a, b) => b.committedEpoch - a.committedEpoch || b.committedEnd - a.committedEnd,
  )
  if (furthest === undefined || furthest.committedEpoch < 0) return sources
  const { committedEnd: end, committedEpoch: epoch } = furthest
  const outdated: Source[] = []
  for (const source of sources.filter(({ lastEpoch }) => lastEpoch > furthest.lastEpoch)) {
    if (!(await goesBeyond(peers, source, assigned, end, epoch))) outdated.push(source)
  }
  return [...sources.filter((source) => !outdated.includes(source)), ...outdated]
}

type OtherEnd = Pick<Source, 'endOffset' | 'lastEpoch' | 'committedEnd'>

function mayHaveMore(other: OtherEnd, own: Log): boolean {
  const endOffset = own.endOffset()
  const lastEpoch = own.epochAt(endOffset - 1) ?? -1
  const isOlder = other.lastEpoch >= 0 && other.lastEpoch < lastEpoch
  return other.lastEpoch > lastEpoch || (isOlder ? other.committedEnd : other.endOffset) > endOffset
}

/**
 * The replicas that may have records which this short log has lost, although they offer none: their
 * logs differ from it, and nothing proves which one is outdated.
 */
export async function rivalsOf(ports: Ports, peers: Peers, assigned: Assigned, own: Log) {
  const all = await offersFor(ports, peers, [{ ...assigned, instead: NO_LOG }])
  const rivals = (all.get(assigned) ?? []).filter((other) => mayHaveMore(other, own))
  return rivals.map(({ brokerId }) => brokerId)
}

/** Whether a log that cannot be copied is better than this damaged one, or may be. */
export function isRival(ports: Ports, log: LogEnd, own: Log): boolean {
  const { endOffset, highWatermark: committedEnd } = log
  const lastEpoch = epochAt(log, endOffset - 1)
  if (!own.hasHole) return mayHaveMore({ endOffset, lastEpoch, committedEnd }, own)
  const { end, epoch } = committedIn(ports, own)
  return endOffset > 0 && endOffset >= end && lastEpoch >= epoch
}
