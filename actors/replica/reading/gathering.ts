/** Decides which fetches wait for more records although they have enough. `service-order.ts` has the reason. */
import type { Request, Response } from '../../../transport/protocol/api.ts'
import type { Fetch } from '../../../transport/schemas/01-fetch.ts'
import { type FetchOrder, GATHER_MS } from '../../requests/fetch-order.ts'
import type { FetchSession } from '../state/replica.ts'
import { bytesToEnd, isCold } from './cold.ts'

/** With fewer partitions, an answer costs little, and waiting would only delay it. */
const WIDE_FROM = 16
const THIN_BYTES_MAX = 64 * 1024 - 1
/** The estimate of bytes is far too low in a compacted log, so the offsets count, too. */
const THIN_RECORDS_MAX = 500
/** A consumer that lacks so much of an average partition has waited long enough. */
const READ_BYTES_ENOUGH = 12 * 1024

/** The partitions of an answer that have records, and how many more bytes would still be thin. */
type Tally = { partitions: number; bytesLeft: number }

/** One partition of an answer. A follower knows only its bytes. */
type Part = { bytes: number; bytesMax: number; offsets: number; isCold: boolean }

/**
 * Counts a partition, and returns its reason not to wait, if it has one. If one answer may not carry
 * all that the reader lacks, the reader could fall behind for good.
 */
function reasonNotToWait(tally: Tally, { bytes, bytesMax, offsets, isCold }: Part) {
  if (bytes > 0) tally.partitions++
  tally.bytesLeft -= bytes
  if (tally.bytesLeft < 0) return 'the answer is half full'
  if (bytes > bytesMax) return 'a partition has many bytes'
  if (offsets > THIN_RECORDS_MAX) return 'a partition has many offsets'
  if (isCold) return 'a partition has old records'
  return undefined
}

/** Whether a write to so many partitions should leave its records to the next answers, and not call the followers. */
export const isGathered = (order: FetchOrder | undefined, partitions: number): boolean =>
  partitions >= WIDE_FROM && order?.isGathering() === true

/**
 * Whether a follower should wait before its next fetch. Its leader may be idle, and would then keep this
 * busy node occupied with one small answer after the other.
 */
export function isGatheredAnswer(
  order: FetchOrder | undefined,
  { maxWaitMs, maxBytes }: Request<typeof Fetch>,
  { responses }: Response<typeof Fetch>,
): boolean {
  if (maxWaitMs < GATHER_MS || order?.isGathering() !== true) return false
  const tally = { partitions: 0, bytesLeft: (maxBytes - 1) / 2 }
  for (const { partitions } of responses) {
    for (const { records } of partitions) {
      const bytes = records?.length ?? 0
      const part = { bytes, bytesMax: THIN_BYTES_MAX, offsets: 0, isCold: false }
      if (reasonNotToWait(tally, part)) return false
    }
  }
  return tally.partitions >= WIDE_FROM
}

/** Whether the leader's next answer would have a few new records of many partitions. */
function isWideAndThin({ dirty, replicaId }: FetchSession, maxBytes: number): boolean {
  const tally = { partitions: 0, bytesLeft: maxBytes / 2 }
  for (const entry of dirty) {
    const log = entry.at?.log
    const part = {
      bytes: log === undefined ? 0 : bytesToEnd(log, entry.fetchOffset),
      bytesMax: entry.partitionMaxBytes / 2,
      offsets: (log?.endOffset() ?? 0) - entry.fetchOffset,
      isCold: isCold(entry),
    }
    if (reasonNotToWait(tally, part)) return false
  }
  const meanBytes = (maxBytes / 2 - tally.bytesLeft) / tally.partitions
  return tally.partitions >= WIDE_FROM && (replicaId >= 0 || meanBytes < READ_BYTES_ENOUGH)
}

/**
 * @param isWoken the fetch has waited, and a first partition has records now. The high watermarks of
 * other partitions often move in the same turn, so a consumer's answer waits at least for these.
 */
export function shouldGather(
  order: FetchOrder | undefined,
  session: FetchSession,
  { maxBytes, isWoken }: { maxBytes: number; isWoken: boolean },
): boolean {
  if (order === undefined || session.size < WIDE_FROM) return false
  return order.isGathering() ? isWideAndThin(session, maxBytes) : isWoken && session.replicaId < 0
}
