/**
 * The rules of partitions and of what clients see: P1 to P7, P17, P21, P26, P29, O5 to O11. A
 * partition is identified by its topic id, since a deleted topic has nothing in common with a later
 * one of the same name. Clients tell what was acknowledged, and the disks show what is stored.
 */

import { MIGRATING_DIRECTORY } from '../../../actors/metadata/directory-ids.ts'
import type { MetadataImage, PartitionState } from '../../../actors/metadata/image.ts'
import { partitionDirName } from '../../../runtime/storage/files/checkpoints.ts'
import type { Consumed } from '../clients/consumer.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { type Cleanup, checkLastValues } from './cleanup.ts'
import { createImageChecker } from './image.ts'
import type { Entry } from './log-entries.ts'
import { entryIn, type Logs, type LogView, type PartitionOf } from './logs.ts'
import { must } from './violation.ts'

export type Send = {
  producer: string
  /** Numbers the sends of all producers. */
  order: number
  topicId: string
  topic: string
  partition: number
  values: string[]
}

type Acked = { base: number; count: number; values: string[] }

type Known = {
  topicId: string
  topic: string
  partition: number
  acked: Acked[]
  /** The number of entries in `acked` that were found on all of the current ISR. */
  checked: number
  isr: string
  /** Whole segments below this offset were deleted on some disk. */
  start: number
  /** Records below this offset may be deleted, since a client asked for it. */
  deletable: number
  served: { value: string; crc: number }[]
}

export type PartitionChecker = {
  acked(send: Send, base: number): void
  unknown(send: Send): void
  consumed(record: Consumed): void
  /** A consumer that may read from followers got this batch from a broker. */
  startRackConsumer(batch: PartitionOf & { nodeId: number; base: number; crc: number }): void
  saw(partition: PartitionOf, leaderEpoch: number, highWatermark: number): void
  /** Batches were truncated from a log. */
  truncated(view: LogView, gone: Entry[]): void
  /** The first segments of a log were deleted. */
  dropped(view: LogView, gone: Entry[]): void
  /** A client asks to delete the records below an offset. */
  deleting(partition: PartitionOf, before: number): void
  /** Clients have asked to delete the records below this offset. */
  deletable(partition: PartitionOf): number
  /** A reader learned that its offset no longer exists, and continues here. */
  reset(partition: PartitionOf, to: number): void
  /** A disk lost data that was not durable. */
  lost(): void
  /** After each step. */
  step(): void
  sometimes(): void
  /** Called after all faults have healed and everything was read. */
  end(): void
  ackedRecords(): number
  unknownRecords(): number
  consumedRecords(): number
  isrChanges(): number
  /** The ends of the acknowledged records, for the partitions that exist. */
  ackedEnds(): (PartitionOf & { end: number })[]
}

const keyOf = ({ topicId, partition }: PartitionOf) => `${topicId}-${partition}`

export function checkPartitions(
  cluster: SimCluster,
  logs: Logs,
  cleanupOf: (topic: string) => Cleanup,
): PartitionChecker {
  const partitions = new Map<string, Known>()
  const valueAt = new Map<string, string>()
  /** Producer and partition → its acknowledged sends, in the order of sending. */
  const lanes = new Map<string, { order: number; base: number }[]>()
  const highWatermarks = new Map<string, number>()
  const checkImages = createImageChecker(cluster)
  /** The last offset of the only consumer of the partition. */
  const positions = new Map<Known, number>()
  let ackedRecords = 0
  let unknownRecords = 0
  let consumedRecords = 0
  let isrChanges = 0
  let fresh = false
  let mayBeLost = false

  function known({ topicId, topic, partition }: PartitionOf): Known {
    const key = keyOf({ topicId, topic, partition })
    const found = partitions.get(key)
    if (found !== undefined) return found
    const made: Known = {
      topicId,
      topic,
      partition,
      acked: [],
      checked: 0,
      isr: '',
      start: 0,
      deletable: 0,
      served: [],
    }
    partitions.set(key, made)
    return made
  }

  const entryOf = (nodeId: number, partition: Known, base: number): Entry | undefined => {
    const view = logs.viewOf(nodeId, partition)
    return view && entryIn(view, base)
  }

  const stateOf = ({ topicId, partition }: PartitionOf) =>
    cluster.newestImage()?.topicById(topicId)?.partition(partition)

  /**
   * Acknowledged records below this offset may be gone. With retention, the log start already
   * counts before the files are deleted.
   */
  function startOf(partition: Known): number {
    if (cleanupOf(partition.topic) === 'deletes') {
      for (const { parts } of cluster.nodes) {
        const log = parts?.broker?.host.replicas.peek(partition)?.log
        partition.start = Math.max(partition.start, log?.startOffset() ?? 0)
      }
    }
    return Math.max(partition.start, partition.deletable)
  }

  const isCompacted = ({ topic }: Known) => cleanupOf(topic) === 'compacts'

  /**
   * Whether the node runs and still has its data. After a power cut, it is suspect until it has
   * registered again.
   */
  const counts = (node: SimNode, image: MetadataImage): boolean => {
    if (node.parts === undefined) return false
    const registered = image.brokers().get(node.id)
    if (registered?.incarnationId === node.parts.endpoint.incarnationId) node.isSuspect = false
    return !node.isSuspect
  }

  /**
   * The directory of the replica is offline, and no other copy is in use, so there is nothing to
   * check yet.
   */
  function awaitsDirectory(node: SimNode, partition: Known, state: PartitionState): boolean {
    const directoryId = state.directories[state.replicas.indexOf(node.id)]
    const row = () => node.parts?.broker?.host.replicas.peek(partition)
    // A controller that tracks no directories elects a damaged replica, which then serves nothing.
    const recovery = () => node.parts?.broker?.host.replicas.recoveryOf(partition)
    if (directoryId === MIGRATING_DIRECTORY && recovery() !== undefined) return true
    const place = node.directories.find(({ id }) => id === directoryId)
    const isAway = place !== undefined && node.offline.has(place.path)
    // An eligible replica may start anew elsewhere. It leaves the ELR when it reports that.
    if (state.elr.includes(node.id)) return isAway
    return isAway && row()?.log === undefined
  }

  function checkReplicas(image: MetadataImage): void {
    for (const partition of partitions.values()) {
      const state = image.topicById(partition.topicId)?.partition(partition.partition)
      if (state === undefined) continue
      const now = `${state.isr} ${state.elr} ${state.leader} ${state.leaderEpoch}`
      if (now !== partition.isr) {
        partition.isr = now
        partition.checked = 0
        isrChanges++
      }
      if (partition.checked === partition.acked.length || isCompacted(partition)) continue
      // The last member of an ISR stays in it, even if it has lost everything. It is checked when
      // it leads.
      if (state.leader < 0 && state.isr.length === 1) continue
      const start = startOf(partition)
      let hasJudgedAll = true
      for (const id of [...state.isr, ...state.elr]) {
        const node = cluster.node(id)
        if (!counts(node, image)) continue
        if (awaitsDirectory(node, partition, state)) {
          hasJudgedAll = false
          continue
        }
        for (let at = partition.checked; at < partition.acked.length; at++) {
          const { base, count } = partition.acked[at]!
          if (base < start) continue
          const entry = entryOf(id, partition, base)
          must(
            entry !== undefined && entry.last === base + count - 1,
            state.elr.includes(id) ? 'P26' : id === state.leader ? 'P2' : 'P1',
            'each member of the ISR or the ELR holds the acknowledged records',
            () => ({ node: id, partition: partitionDirName(partition), base, count, state, entry }),
          )
          must(
            !cluster.syncsCommits || logs.isDurable(id, entry),
            'P29',
            'each member of the ISR or the ELR has synced the acknowledged records',
            () => ({ node: id, partition: partitionDirName(partition), state, entry }),
          )
        }
      }
      if (hasJudgedAll) partition.checked = partition.acked.length
    }
  }

  /** P3: each acknowledged record is on some disk, since the faults never take too many disks. */
  function checkHeld(): void {
    mayBeLost = false
    for (const partition of partitions.values()) {
      if (stateOf(partition) === undefined || isCompacted(partition)) continue
      const start = startOf(partition)
      for (const { base, count } of partition.acked) {
        if (base < start) continue
        const isHeld = cluster.nodes.some(
          ({ id }) => entryOf(id, partition, base)?.last === base + count - 1,
        )
        must(isHeld, 'P3', 'an acknowledged record is on some disk', () => ({
          partition: partitionDirName(partition),
          base,
          count,
        }))
      }
    }
  }

  return {
    acked(send, base) {
      const { producer, order, values } = send
      const partition = known(send)
      partition.acked.push({ base, count: values.length, values })
      ackedRecords += values.length
      fresh = true
      checkOrder(partition, producer, { order, base })
      for (const [index, value] of values.entries()) note(partition, base + index, value)
    },
    unknown({ values }) {
      unknownRecords += values.length
    },
    consumed({ offset, value, crc, highWatermark, from, ...read }) {
      const partition = known(read)
      consumedRecords++
      must(offset < highWatermark, 'P7', 'consumers read only below the high watermark', () => ({
        partition: partitionDirName(partition),
        offset,
        highWatermark,
      }))
      const before = partition.served[offset]
      const last = positions.get(partition) ?? -1
      const isSamePoll = last >= from
      const [rule, prefix] = isSamePoll ? ['O8', 'int-'] : ['O9', '']
      const details = () => ({ partition: partitionDirName(partition), from, last, offset })
      must(offset > last, rule, `${prefix}nonmonotonic-poll: a poll goes back`, details)
      const isNext = offset === last + 1 || isCompacted(partition)
      must(isNext, rule, `${prefix}poll-skip: a poll skips records`, details)
      positions.set(partition, offset)
      const isSame =
        before === undefined ||
        (before.value === value && (before.crc === crc || isCompacted(partition)))
      must(isSame, 'P6', 'a record that was read never changes', () => ({
        partition: partitionDirName(partition),
        offset,
        before,
        value,
      }))
      partition.served[offset] = { value, crc }
      note(partition, offset, value)
    },
    startRackConsumer({ nodeId, base, crc, ...read }) {
      const image = cluster.newestImage()
      const state = stateOf(read)
      const partition = known(read)
      if (image === undefined || state === undefined || base < startOf(partition)) return
      const isJudged = (node: SimNode) =>
        counts(node, image) && !awaitsDirectory(node, partition, state)
      const lacking = state.isr.filter(
        (id) => isJudged(cluster.node(id)) && entryOf(id, partition, base)?.crc !== crc,
      )
      must(
        lacking.length === 0,
        'P21',
        'each member of the ISR holds the records that a follower serves',
        () => ({
          partition: partitionDirName(read),
          base,
          servedBy: nodeId,
          lacking,
          state,
        }),
      )
    },
    saw(partition, leaderEpoch, highWatermark) {
      const key = `${keyOf(partition)}@${leaderEpoch}`
      const before = highWatermarks.get(key) ?? -1
      must(
        highWatermark >= before,
        'P5',
        'the high watermark never falls within a leader epoch',
        () => ({ key, before, highWatermark }),
      )
      highWatermarks.set(key, highWatermark)
    },
    truncated({ key }, gone) {
      const partition = partitions.get(key)
      if (partition === undefined) return
      const from = gone[0]!.base
      if (partition.acked.every(({ base, count }) => base + count <= from)) return
      partition.checked = 0
      fresh = true
      mayBeLost = true
    },
    dropped({ nodeId, topicId, name }, gone) {
      if (topicId === undefined) return
      const at = name.lastIndexOf('-')
      const partition = known({
        topicId,
        topic: name.slice(0, at),
        partition: Number(name.slice(at + 1)),
      })
      const last = gone.at(-1)!.last
      must(
        cleanupOf(partition.topic) === 'deletes' || last < partition.deletable,
        'P6',
        'records are deleted only by retention or DeleteRecords',
        () => ({ node: nodeId, log: name, gone: gone.at(-1), deletable: partition.deletable }),
      )
      partition.start = Math.max(partition.start, last + 1)
    },
    deleting(partition, before) {
      const found = known(partition)
      found.deletable = Math.max(found.deletable, before)
    },
    deletable: (partition) => known(partition).deletable,
    reset(partition, to) {
      const found = known(partition)
      // The leader that gave this response may be dead by now.
      if (cleanupOf(partition.topic) === 'deletes') found.start = Math.max(found.start, to)
      must(
        to <= startOf(found),
        'P6',
        'records disappear only by retention or DeleteRecords',
        () => ({
          partition: partitionDirName(partition),
          to,
          start: found.start,
          deletable: found.deletable,
        }),
      )
      positions.set(found, to - 1)
    },
    lost() {
      mayBeLost = true
    },
    step() {
      const image = cluster.newestImage()
      if (mayBeLost) checkHeld()
      if (!fresh) return
      fresh = false
      if (image !== undefined) checkReplicas(image)
    },
    sometimes() {
      checkImages()
      const image = cluster.newestImage()
      if (image === undefined) return
      for (const node of cluster.nodes) counts(node, image)
      checkReplicas(image)
    },
    end() {
      for (const partition of partitions.values()) {
        const state = stateOf(partition)
        if (state === undefined) continue
        if (isCompacted(partition)) {
          for (const id of state.replicas)
            checkLastValues(cluster.node(id), logs.viewOf(id, partition), partition)
          continue
        }
        const start = startOf(partition)
        for (const { base, values } of partition.acked) {
          for (const [index, value] of values.entries()) {
            if (base + index < start) continue
            must(
              partition.served[base + index]?.value === value,
              base + index < partition.served.length ? 'O5' : 'O11',
              'an acknowledged record is read',
              () => ({
                partition: partitionDirName(partition),
                offset: base + index,
                value,
                served: partition.served[base + index],
              }),
            )
          }
        }
        checkEqual(partition)
      }
    },
    ackedRecords: () => ackedRecords,
    unknownRecords: () => unknownRecords,
    consumedRecords: () => consumedRecords,
    isrChanges: () => isrChanges,
    ackedEnds: () =>
      [...partitions.values()]
        .filter((partition) => stateOf(partition) !== undefined)
        .map(({ topicId, topic, partition, acked }) => ({
          topicId,
          topic,
          partition,
          end: acked.reduce((end, { base, count }) => Math.max(end, base + count), 0),
        })),
  }

  /** Answers may arrive in another order than their requests. */
  function checkOrder(
    partition: Known,
    producer: string,
    send: { order: number; base: number },
  ): void {
    const name = `${producer} ${keyOf(partition)}`
    const lane = lanes.get(name) ?? []
    lanes.set(name, lane)
    let at = lane.length
    while (at > 0 && lane[at - 1]!.order > send.order) at--
    const [before, behind] = [lane[at - 1], lane[at]]
    // After a record was deleted, a retry of it may be stored as a new one; see `note`.
    const isBetween =
      (before === undefined || before.base < send.base) &&
      (behind === undefined || behind.base > send.base || behind.base < startOf(partition))
    must(isBetween, 'O10', 'later sends of a producer get higher offsets', () => ({
      name,
      before,
      send,
      behind,
    }))
    lane.splice(at, 0, send)
  }

  function note(partition: Known, offset: number, value: string): void {
    const where = `${keyOf(partition)}@${offset}`
    const known = valueAt.get(value) ?? where
    must(
      known === where || known.startsWith(partition.topicId),
      'P17',
      'a record never appears under another topic id',
      () => ({ value, known, where }),
    )
    // A replica whose log starts after the deleted records does not know their producer. When it
    // leads, it stores a retry as a new batch, as Kafka does.
    const isDeleted = Number(known.slice(known.lastIndexOf('@') + 1)) < startOf(partition)
    must(known === where || isDeleted, 'O6', 'a value has one offset', () => ({
      value,
      known,
      where,
    }))
    valueAt.set(value, where)
    const other = valueAt.get(`at ${where}`) ?? value
    must(other === value, 'O7', 'an offset has one value', () => ({ where, value, other }))
    valueAt.set(`at ${where}`, value)
  }

  /** At rest, all replicas hold the same records. */
  function checkEqual(partition: Known): void {
    const state = stateOf(partition)
    if (state === undefined) return
    const textOf = ({ base, last, epoch, crc }: Entry) => `${base}-${last}@${epoch}/${crc}`
    const views = state.replicas.map((id) => ({ id, view: logs.viewOf(id, partition) }))
    // Each replica deletes old segments by itself.
    const start = Math.max(...views.map(({ view }) => view?.entries[0]?.base ?? view?.end ?? 0))
    const [first, ...others] = views.map(({ id, view }) => ({
      id,
      entries: (view?.entries ?? []).filter(({ base }) => base >= start).map(textOf),
    }))
    for (const { id, entries } of others) {
      const at = entries.findIndex((entry, index) => entry !== first!.entries[index])
      const isEqual = at < 0 && entries.length === first!.entries.length
      must(isEqual, 'L4', 'idle replicas are equal', () => ({
        partition: partitionDirName(partition),
        nodes: [first!.id, id],
        lengths: [first!.entries.length, entries.length],
        first: first!.entries[at],
        other: entries[at],
      }))
    }
  }
}
