/**
 * The rules of idempotent producers: I1 to I5, and P17, checked with the batches on each disk. The
 * sequence numbers of a producer have no gaps in a log, and a retry of one of its last five batches
 * at a leader is recognised.
 */
import { OFFSETS_TOPIC } from '../../../actors/metadata/topic-names.ts'
import type { Replica } from '../../../actors/replica/state/replica.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import type { Entry } from './log-entries.ts'
import { entryIn, type Logs, type LogView, viewUsed } from './logs.ts'
import { METADATA } from './quorum.ts'
import { must } from './violation.ts'

type Batch = Pick<Entry, 'sequence' | 'base' | 'last' | 'epoch'>
type Kept = {
  epoch: number
  lastSequence: number
  batches: Batch[]
  /** From this time on, the log may forget the producer. It never does while a transaction is open. */
  expiresAt: number
  /** The coordinator wrote the last marker in this epoch. */
  coordinatorEpoch: number
}

/** A batch as its producer sends it. */
export type Attempt = {
  topicId: string
  topic: string
  partition: number
  producerId: number
  producerEpoch: number
  sequence: number
}

export type Owner = { acks: number; topic: string; topicId: string | undefined; partition: number }

export type ProducerChecker = {
  /**
   * @param leaderStart for a copy, the log start of the replica that had the batch first. Only what
   * both logs hold is checked
   */
  appended(view: LogView, entry: Entry, leaderStart: number | undefined): void
  /** The log is empty and no longer knows any producer. */
  restarted(view: LogView): void
  truncated(view: LogView, gone: readonly Entry[]): void
  /** The log was read from a disk that may have lost its end. */
  found(view: LogView): void
  /** The cleaner has replaced segments of a compacted log, or retention has deleted them. */
  cleaned(view: LogView): void
  /**
   * A producer got this id, for one partition only. The topic id is absent if the topic is never
   * deleted.
   */
  given(producerId: number, owner: Owner): void
  /** A batch is being sent to a broker. @returns a function to call with the error in the response */
  sent(attempt: Attempt, nodeId: number): (error: number) => void
  /** The `acks` of the producer with this id. */
  acksOf(producerId: number): number | undefined
  /** After each step. */
  step(): void
  sometimes(): void
}

const batchesKept = 5
const leadersKept = 3
const sequences = 2 ** 31
/** The default of `producer.id.expiration.ms`. */
export const expirationMs = 86_400_000

/** The batches of a producer that a log must know once it has stored the next one (I1). */
export function remembered<T extends Batch>(before: T[], next: T): T[] {
  const responded = before.filter(({ epoch }) => epoch === next.epoch).at(-batchesKept)
  return [...before, next].filter((each) => each !== responded).slice(-leadersKept * batchesKept)
}

export function checkProducers(
  cluster: SimCluster,
  logs: Logs,
  isCompacted: (view: LogView) => boolean,
): ProducerChecker {
  const known = new WeakMap<LogView, Map<number, Kept>>()
  /** All batches that a log ever held, except for truncated ones. Deleted segments still count. */
  const histories = new WeakMap<LogView, Entry[]>()
  const owners = new Map<number, Owner>()
  const cut = new Set<LogView>()
  /** By node and partition: the high watermark of that replica when it was last cleaned. */
  const cleanedBelow = new Map<string, number>()
  /** By producer: where a truncation has cut its batches in the compacted part of the log. */
  const cutsInCleaned = new WeakMap<LogView, Map<number, number>>()
  /** Where a log ends whose files were cut in its compacted part. That concerns all producers. */
  const endsInCleaned = new WeakMap<LogView, number>()
  let turn = 0

  function of(view: LogView): Map<number, Kept> {
    const found = known.get(view) ?? new Map<number, Kept>()
    known.set(view, found)
    return found
  }

  function take(kept: Map<number, Kept>, entry: Entry): void {
    const { producerId, producerEpoch: epoch, sequence, base, last, marker } = entry
    const before = kept.get(producerId)
    const batches = before?.epoch === epoch ? before.batches : []
    const isOpen = entry.isTransactional && marker === undefined
    const expiresAt = isOpen ? Infinity : entry.timestamp + expirationMs
    const coordinatorEpoch = (marker ?? before)?.coordinatorEpoch ?? -1
    if (marker !== undefined) {
      const lastSequence = before?.epoch === epoch ? before.lastSequence : -1
      kept.set(producerId, { epoch, lastSequence, batches, expiresAt, coordinatorEpoch })
      return
    }
    const lastSequence = (sequence + last - base) % sequences
    const now = remembered(batches, { sequence, base, last, epoch: entry.epoch })
    kept.set(producerId, { epoch, lastSequence, batches: now, expiresAt, coordinatorEpoch })
  }

  const mayBeExpired = ({ nodeId }: LogView, { expiresAt }: Kept): boolean =>
    expiresAt <= cluster.node(nodeId).machine.now()

  /**
   * The cleaner removes a producer's batch only for a later one that is committed. If a truncation
   * takes that one, too, a replay of the log cannot find the removed batches.
   *
   * @returns the batches that the log must still know
   */
  function historyAfter(view: LogView, gone: readonly Entry[]): Entry[] {
    const below = cleanedBelow.get(replicaOf(view)) ?? 0
    const ids = new Set(gone.filter(({ last }) => last < below).map((each) => each.producerId))
    const cuts = cutsInCleaned.get(view) ?? new Map<number, number>()
    for (const id of ids) cutsInCleaned.set(view, cuts.set(id, gone[0]!.base))
    const isRemoved = ({ producerId, base }: Entry) =>
      ids.has(producerId) && entryIn(view, base)?.producerId !== producerId
    return (histories.get(view) ?? []).filter((each) => each.last < view.end && !isRemoved(each))
  }

  function check(simNode: SimNode, replica: Replica): void {
    const { id: node } = simNode
    const view = viewUsed(logs, simNode, replica)
    const { log } = replica
    // Asking a closed log for its producers would open it.
    if (!log?.isOpen() || view === undefined) return
    const kept = of(view)
    const held = log.producers()
    const details = () => ({ node, log: view.name, held, kept: [...kept] })
    // Producers whose batches were deleted may still be known, or not.
    const first = view.entries[0]?.base ?? view.end
    const isWhole = first === 0 && !isCompacted(view)
    const ids = new Set(held.map(({ producerId }) => producerId))
    for (const [id, own] of kept) {
      const isThere = (own.batches.at(-1)?.base ?? -1) >= first && !mayBeExpired(view, own)
      must(ids.has(id) || !isThere, 'I4', 'the state of producers matches the batches', details)
    }
    for (const { producerId, epoch, lastSequence, lastOffset } of held) {
      const own = kept.get(producerId)
      if (own === undefined && !isWhole) continue
      // A snapshot may still know a batch that the cleaner has removed.
      const cutAt = cutsInCleaned.get(view)?.get(producerId) ?? endsInCleaned.get(view) ?? 0
      if (lastOffset < cutAt && lastOffset > (own?.batches.at(-1)?.last ?? -1)) continue
      must(
        own?.epoch === epoch &&
          own.lastSequence === lastSequence &&
          (own.batches.at(-1)?.last ?? -1) === lastOffset,
        'I4',
        'the state of producers matches the batches',
        details,
      )
    }
  }

  return {
    appended(view, entry, leaderStart) {
      if (view.name === METADATA) return
      if (entry.producerId < 0) return
      const kept = of(view)
      const { producerId, producerEpoch, sequence } = entry
      const last = kept.get(producerId)
      const details = () => ({ node: view.nodeId, log: view.name, last, entry })
      const owner = owners.get(producerId)
      must(
        owner === undefined || isHome(owner, view),
        'P17',
        'a batch is stored only under the topic id to which it was sent',
        () => ({ owner, topicId: view.topicId, ...details() }),
      )
      must(
        last === undefined || producerEpoch >= last.epoch,
        'I3',
        'a batch with an older producer epoch is refused',
        details,
      )
      must(
        (entry.marker?.coordinatorEpoch ?? Infinity) >= (last?.coordinatorEpoch ?? -1),
        'T5',
        'a leader refuses the marker of a former coordinator',
        details,
      )
      // Like Kafka, a leader accepts any sequence number from a producer that its log does not know,
      // since earlier batches may have been rejected or deleted. This replica may still know the
      // producer.
      const isShared =
        leaderStart === undefined ||
        (last?.batches.at(-1)?.base ?? -1) >= Math.max(view.entries[0]!.base, leaderStart)
      // A group coordinator writes the offsets of a transaction without counting them.
      const isCounted = entry.marker === undefined && !view.name.startsWith(`${OFFSETS_TOPIC}-`)
      if (last !== undefined && isShared && isCounted && !mayBeExpired(view, last)) {
        const wanted = last.epoch < producerEpoch ? 0 : (last.lastSequence + 1) % sequences
        must(sequence >= wanted, 'I1', 'a batch is stored at most once', details)
        must(
          sequence === wanted || isCompacted(view),
          'I2',
          'a batch after a gap in the sequence numbers is refused',
          details,
        )
      }
      take(kept, entry)
      const history = histories.get(view) ?? []
      histories.set(view, history)
      history.push(entry)
    },
    restarted(view) {
      known.delete(view)
      histories.delete(view)
      cutsInCleaned.delete(view)
      endsInCleaned.delete(view)
    },
    found(view) {
      if (view.end < (cleanedBelow.get(replicaOf(view)) ?? 0)) endsInCleaned.set(view, view.end)
    },
    cleaned(view) {
      const node = cluster.node(view.nodeId)
      for (const replica of node.parts?.broker?.host.replicas.loaded() ?? []) {
        if (viewUsed(logs, node, replica) === view)
          cleanedBelow.set(replicaOf(view), replica.highWatermark)
      }
    },
    truncated(view, gone) {
      if (view.name === METADATA) return
      const history = historyAfter(view, gone)
      const kept = new Map<number, Kept>()
      for (const entry of history) take(kept, entry)
      histories.set(view, history)
      known.set(view, kept)
      cut.add(view)
    },
    given(producerId, owner) {
      must(!owners.has(producerId), 'I5', 'a producer id is handed out once', () => ({
        producerId,
      }))
      owners.set(producerId, owner)
    },
    sent({ topicId, topic, partition, producerId, producerEpoch, sequence }, nodeId) {
      const find = () => {
        const view = logs.viewOf(nodeId, { topicId, topic, partition })
        const kept = view && known.get(view)?.get(producerId)
        if (kept?.epoch !== producerEpoch) return undefined
        return kept.batches.find((batch) => batch.sequence === sequence)
      }
      const before = find()
      return (error) => {
        if (error !== errorCodes.OUT_OF_ORDER_SEQUENCE_NUMBER || before === undefined) return
        must(
          find()?.base !== before.base,
          'I1',
          'a retry of one of the last five batches at a leader gets the offset of the first',
          () => ({ nodeId, topic, partition, producerId, sequence, before }),
        )
      }
    },
    acksOf: (producerId) => owners.get(producerId)?.acks,
    step() {
      if (cut.size === 0) return
      for (const view of cut) {
        const node = cluster.node(view.nodeId)
        for (const replica of node.parts?.broker?.host.replicas.loaded() ?? []) {
          if (!replica.removed && viewUsed(logs, node, replica) === view) check(node, replica)
        }
      }
      cut.clear()
    },
    sometimes() {
      const { nodes } = cluster
      const node = nodes[turn++ % nodes.length]!
      if (node.parts?.broker?.state() !== 'running') return
      for (const replica of node.parts.broker.host.replicas.loaded()) {
        check(node, replica)
      }
    },
  }
}

const replicaOf = ({ nodeId, key }: LogView) => `${nodeId}|${key}`

/** A log that has lost its topic id belongs to no topic, and nobody reads it. */
const isHome = ({ topic, topicId, partition }: Owner, view: LogView): boolean =>
  view.name === `${topic}-${partition}` &&
  (topicId === undefined || view.topicId === undefined || topicId === view.topicId)
