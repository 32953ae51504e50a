/** Decides which fetches wait for more records although they have enough. `service-order.ts` has the reason. */
import type { Request, Response } from '../../../transport/protocol/api.ts'
import type { Fetch } from '../../../transport/schemas/01-fetch.ts'
import { type FetchOrder, GATHER_MS } from '../../requests/fetch-order.ts'
import type { FetchSession } from '../state/replica.ts'
import { bytesToEnd, isCold } from './cold.ts'

/** With fewer partitions, an answer costs little, and waiting would only delay it. */
const WIDE_FROM = 16
const THIN_BYTES_MAX = 64 * 1024
/** The estimate of bytes is far too low in a compacted log, so the offsets count, too. */
const THIN_RECORDS_MAX = 500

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
  if (maxWaitMs < GATHER_MS.replication || order?.isGathering() !== true) return false
  const sizes = responses.flatMap(({ partitions }) =>
    partitions.flatMap(({ records }) => records?.length || []),
  )
  const bytes = sizes.reduce((sum, size) => sum + size, 0)
  return (
    sizes.length >= WIDE_FROM &&
    bytes < maxBytes / 2 &&
    sizes.every((size) => size < THIN_BYTES_MAX)
  )
}

/**
 * Many partitions have a few new records each. If one answer may not carry all that the reader lacks,
 * it must not wait, or it could fall behind for good.
 */
function isWideAndThin({ dirty }: FetchSession, maxBytes: number): boolean {
  let [bytes, partitions] = [0, 0]
  for (const entry of dirty) {
    const log = entry.at?.log
    const lacking = log === undefined ? 0 : bytesToEnd(log, entry.fetchOffset)
    if ((log?.endOffset() ?? 0) - entry.fetchOffset > THIN_RECORDS_MAX) return false
    bytes += lacking
    if (lacking > 0) partitions++
    if (lacking > entry.partitionMaxBytes / 2 || bytes > maxBytes / 2 || isCold(entry)) return false
  }
  return partitions >= WIDE_FROM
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
