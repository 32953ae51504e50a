/**
 * How a topic loses records by itself, and the checks of compaction: the last value of each key stays (S9), and the
 * others go (L8). The key is derived from the value, so a value determines its key.
 */

import { SWAP } from '../../../runtime/storage/cleaner/swap.ts'
import { batches } from '../../../transport/records/batch.ts'
import { batchRecords } from '../../../transport/records/records.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import type { TopicSpec } from '../world/script.ts'
import { bytesOf } from './log-entries.ts'
import { type Logs, type LogView, viewUsed } from './logs.ts'
import { must } from './violation.ts'

/**
 * `keeps`: all records stay. `deletes`: retention removes old or excess records. `compacts`: a
 * later value of the same key replaces earlier ones, and DeleteRecords may remove the oldest.
 */
export type Cleanup = 'keeps' | 'deletes' | 'compacts'

export function cleanupFor({ configs }: Pick<TopicSpec, 'configs'>): Cleanup {
  if (configs['cleanup.policy']?.includes('compact')) return 'compacts'
  const isBounded = ['retention.ms', 'retention.bytes'].some((name) => configs[name] !== undefined)
  return isBounded ? 'deletes' : 'keeps'
}

const keys = 5

/** There are few keys, so that most values are superseded. */
export function keyOfValue(value: string): string {
  const [label] = value.split('-x', 1)
  let sum = 0
  for (const character of label!) sum += character.charCodeAt(0)
  return `key-${sum % keys}`
}

type Acked = { base: number; values: string[] }
/** A client has asked to delete the records below `deletable`. */
type Written = { topic: string; partition: number; acked: readonly Acked[]; deletable: number }

/** Cleaned segments that are complete but do not have their final names yet. */
function* promisedIn({ disk }: SimNode, dir: string): Generator<Buffer> {
  for (const name of disk.names(dir)) {
    if (name.endsWith(`.log${SWAP}`)) yield disk.file(`${dir}/${name}`)!.data
  }
}

/**
 * S9: for each acknowledged record, the log has a value of its key at the same offset or a later
 * one.
 */
export function checkLastValues(
  node: SimNode,
  view: LogView | undefined,
  { topic, partition, acked, deletable }: Written,
): void {
  const last = new Map<string, number>()
  function note(bytes: Buffer): void {
    for (const at of batches(bytes)) {
      for (const { key, offset } of batchRecords(bytes, at)) last.set(String(key), offset)
    }
  }
  if (view !== undefined) for (const bytes of promisedIn(node, view.folder)) note(bytes)
  for (const entry of view?.entries ?? []) note(bytesOf(node.disk, entry))
  for (const { base, values } of acked) {
    for (const [index, value] of values.entries()) {
      const key = keyOfValue(value)
      const offset = base + index
      if (offset < deletable) continue
      must((last.get(key) ?? -1) >= offset, 'S9', 'the last value of each key stays', () => ({
        node: node.id,
        partition: `${topic}-${partition}`,
        key,
        value: value.slice(0, 40),
        offset,
        last: last.get(key),
      }))
    }
  }
}

/**
 * L8, for idle partitions: the replicas that hold two values of a key outside their last segment. It looks at topics
 * whose `min.cleanable.dirty.ratio` is 0, since others may stay dirty.
 */
export function uncompacted(cluster: SimCluster, logs: Logs): object[] {
  const found: object[] = []
  for (const node of cluster.nodes) {
    for (const replica of node.parts?.broker?.host.replicas.loaded() ?? []) {
      const view = viewUsed(logs, node, replica)
      if (view === undefined || replica.log?.config().minCleanableDirtyRatio !== 0) continue
      // The view lacks the records of a cleaned segment until that has its final name.
      const swap = node.disk.names(view.folder).find((name) => name.endsWith(SWAP))
      const repeated =
        swap === undefined ? repeatedKey(node, view, replica.log.startOffset()) : { swap }
      if (repeated !== undefined) found.push({ node: node.id, log: view.name, ...repeated })
    }
  }
  return found
}

/** The cleaner does not look at the records below the log start, which no client can read. */
function repeatedKey({ disk }: SimNode, { entries }: LogView, startOffset: number) {
  const first = new Map<string, number>()
  for (const { file, position, size, marker } of entries) {
    if (file === entries.at(-1)?.file) break
    if (marker !== undefined) continue
    const bytes = disk.file(file)!.data.subarray(position, position + size)
    for (const record of batchRecords(bytes, 0)) {
      if (record.offset < startOffset) continue
      const key = String(record.key)
      if (first.has(key)) return { key, offsets: [first.get(key), record.offset] }
      first.set(key, record.offset)
    }
  }
  return undefined
}
