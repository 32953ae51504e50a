/**
 * S7: after a clean stop of all nodes, the files beside the logs match the batches. Indexes, epoch
 * tables and producer snapshots are built again from the bytes of the logs, by the rules of Kafka's
 * formats, and compared with the files.
 *
 * An epoch table may also have epochs in which the leader wrote nothing. A producer snapshot may
 * also have producers whose batches were deleted.
 */

import { LEADER_EPOCHS, readEpochs } from '../../../runtime/storage/files/checkpoints.ts'
import { MalformedFileError } from '../../../runtime/storage/files/small-files.ts'
import { unpackBatches } from '../../../runtime/storage/producers/batches.ts'
import { readProducerSnapshot } from '../../../runtime/storage/producers/snapshot-file.ts'
import { maxTimestamp, recordCount } from '../../../transport/records/batch.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import type { Entry } from './log-entries.ts'
import type { Logs, LogView } from './logs.ts'
import { expirationMs, remembered } from './producer.ts'
import { METADATA } from './quorum.ts'
import { must } from './violation.ts'

export type StoredPorts = {
  cluster: SimCluster
  logs: Logs
  /** index.interval.bytes */
  intervalBytes: number
  isCompacted(view: LogView): boolean
}

const metadataIntervalBytes = 4_096

type Indexed = { offset: number; position: number }
type Timed = { timestamp: number; offset: number }

export function checkStored({ cluster, logs, intervalBytes, isCompacted }: StoredPorts): void {
  for (const view of logs.views()) {
    const node = cluster.node(view.nodeId)
    const interval = view.name === METADATA ? metadataIntervalBytes : intervalBytes
    for (const [file, entries] of bySegment(view)) checkIndexes(node, file, entries, interval)
    if (view.name === METADATA) continue
    checkEpochs(node, view)
    if (isCompacted(view)) continue
    checkProducers(node, view)
    checkAborted(node, view)
  }
}

function bySegment({ entries }: LogView): Map<string, Entry[]> {
  const segments = new Map<string, Entry[]>()
  for (const entry of entries) {
    const inSegment = segments.get(entry.file) ?? []
    segments.set(entry.file, inSegment)
    inSegment.push(entry)
  }
  return segments
}

function checkIndexes(node: SimNode, file: string, entries: readonly Entry[], interval: number) {
  const base = Number(file.slice(file.lastIndexOf('/') + 1, -'.log'.length))
  const stem = file.slice(0, -'.log'.length)
  const { data } = node.disk.file(file)!
  const offsets: Indexed[] = []
  const latest: Timed[] = []
  let since = 0
  let top: Timed = { timestamp: -1, offset: -1 }
  const due: Timed[] = []
  for (const { last, position, size } of entries) {
    const timestamp = recordCount(data, position) === 0 ? -1 : maxTimestamp(data, position)
    if (timestamp > top.timestamp) {
      top = { timestamp, offset: last - base }
      latest.push(top)
    }
    if (since > interval) {
      offsets.push({ offset: last - base, position })
      if (top.timestamp >= 0 && due.at(-1) !== top) due.push(top)
      since = 0
    }
    since += size
  }
  const details = (found: object, wanted: object) => () => ({ node: node.id, file, found, wanted })
  const foundOffsets = read(node, `${stem}.index`, 8, (bytes, at) => ({
    offset: bytes.readInt32BE(at),
    position: bytes.readInt32BE(at + 4),
  }))
  must(
    JSON.stringify(foundOffsets) === JSON.stringify(offsets),
    'S7',
    'the offset index matches the batches',
    details(foundOffsets, offsets),
  )
  const times = read(node, `${stem}.timeindex`, 12, (bytes, at) => ({
    timestamp: Number(bytes.readBigInt64BE(at)),
    offset: bytes.readInt32BE(at + 8),
  }))
  // A clean stop adds one more entry. So the index must have each entry that is due, and no wrong
  // one.
  const isSame = (a: Timed) => (b: Timed) => a.timestamp === b.timestamp && a.offset === b.offset
  const wanted = top.timestamp < 0 || due.at(-1) === top ? due : [...due, top]
  must(
    times.every((time) => latest.some(isSame(time))) &&
      times.every(({ timestamp }, at) => at === 0 || timestamp > times[at - 1]!.timestamp) &&
      wanted.every((time) => times.some(isSame(time))),
    'S7',
    'the time index matches the batches',
    details(times, wanted),
  )
}

/** A transaction may have begun in records that were deleted, so its entry may name an earlier offset. */
function checkAborted(node: SimNode, view: LogView): void {
  const begun = new Map<number, number>()
  const start = view.entries[0]?.base ?? 0
  for (const [file, entries] of bySegment(view)) {
    const found = read(node, file.replace(/log$/, 'txnindex'), 34, (bytes, at) => ({
      producerId: Number(bytes.readBigInt64BE(at + 2)),
      first: Number(bytes.readBigInt64BE(at + 10)),
      last: Number(bytes.readBigInt64BE(at + 18)),
    }))
    const wanted: typeof found = []
    for (const { producerId, base, last, marker, isTransactional } of entries) {
      if (marker === undefined) {
        if (isTransactional && !begun.has(producerId)) begun.set(producerId, base)
        continue
      }
      const deleted = found.find((each) => each.last === last && each.first < start)
      const first = deleted?.first ?? begun.get(producerId)
      if (marker.type === 'abort' && first !== undefined) wanted.push({ producerId, first, last })
      begun.delete(producerId)
    }
    must(
      JSON.stringify(found) === JSON.stringify(wanted),
      'S7',
      'the index of aborted transactions matches the batches',
      () => ({ node: node.id, file, found, wanted }),
    )
  }
}

function read<T>(
  { disk }: SimNode,
  path: string,
  entryBytes: number,
  decode: (bytes: Buffer, at: number) => T,
): T[] {
  const bytes = disk.file(path)?.data ?? Buffer.alloc(0)
  return Array.from({ length: Math.floor(bytes.length / entryBytes) }, (_, at) =>
    decode(bytes, at * entryBytes),
  )
}

/** Each epoch with a batch begins where the table says. */
function checkEpochs({ id, disk }: SimNode, { folder, entries, end }: LogView): void {
  const table = readEpochs(disk, folder) ?? []
  const at = (offset: number) => table.findLast(({ startOffset }) => startOffset <= offset)?.epoch
  const start = table[0]?.startOffset ?? end
  const wrong = entries.find(({ base, epoch }) => base >= start && at(base) !== epoch)
  const isKnown = entries.length === 0 || start <= entries.at(-1)!.base
  must(
    wrong === undefined && isKnown && table.every(({ startOffset }) => startOffset <= end),
    'S7',
    'the epoch table matches the batches',
    () => ({ node: id, file: `${folder}/${LEADER_EPOCHS}`, table, wrong, end }),
  )
}

function checkProducers(node: SimNode, { folder, entries, end }: LogView): void {
  const { disk } = node
  const first = entries[0]?.base ?? end
  const offsets = disk
    .names(folder)
    .filter((name) => /^\d{20}\.snapshot$/.test(name))
    .map((name) => Number(name.slice(0, 20)))
  must(offsets.includes(end), 'S7', 'a clean stop leaves a snapshot of the producers', () => ({
    node: node.id,
    folder,
    end,
    offsets,
  }))
  const mayExpire = ({ isTransactional, timestamp }: Entry) =>
    !isTransactional && timestamp + expirationMs <= node.machine.now()
  for (const offset of offsets) {
    const wanted = new Map<number, { epoch: number; batches: Entry[] }>()
    for (const entry of entries) {
      const { producerId, producerEpoch: epoch, marker } = entry
      if (producerId < 0 || entry.last >= offset) continue
      const known = wanted.get(producerId)
      const before = known?.epoch === epoch ? known.batches : []
      const batches = marker === undefined ? remembered(before, entry) : before
      wanted.set(producerId, { epoch, batches })
    }
    const found = readable(() => readProducerSnapshot(disk, folder, offset))
    // Nodes skip a snapshot whose bytes were lost in a power cut. The newest one was just written,
    // so it must be readable.
    if (found === undefined && offset < end) continue
    must(found !== undefined, 'S7', 'the newest producer snapshot can be read', () => ({
      node: node.id,
      folder,
      offset,
    }))
    const details = () => ({
      node: node.id,
      folder,
      offset,
      found: [...found],
      wanted: [...wanted],
    })
    const text = 'a producer snapshot matches the batches'
    must(offset <= end, 'S7', 'no producer snapshot is beyond the log end', details)
    for (const [id, { epoch, batches }] of wanted) {
      const held = found.get(id)
      const kept = unpackBatches(held?.batches ?? []).filter(
        ({ lastOffset }) => lastOffset >= first,
      )
      // The producer may have expired after an old batch, and the log has then forgotten those up to it.
      const lost = batches.length - kept.length
      const isExpired = lost > 0 && mayExpire(batches[lost - 1]!)
      const isSame =
        (held === undefined ? isExpired : held.epoch === epoch) &&
        (lost === 0 || isExpired) &&
        kept.every(({ lastOffset }, at) => lastOffset === batches[lost + at]!.last)
      must(isSame, 'S7', text, details)
    }
    for (const [id, { batches }] of found) {
      const isGone = unpackBatches(batches).every(({ lastOffset }) => lastOffset < first)
      must(wanted.has(id) || isGone, 'S7', text, details)
    }
  }
}

function readable<T>(read: () => T): T | undefined {
  try {
    return read()
  } catch (why) {
    if (why instanceof MalformedFileError) return undefined
    throw why
  }
}
