/** Decides which fetches wait for more records although they have enough. `service-order.ts` has the reason. */
import type { FetchOrder } from '../../requests/fetch-order.ts'
import type { FetchSession } from '../state/replica.ts'
import { bytesToEnd, isCold } from './cold.ts'

/** With fewer partitions, an answer costs little, and waiting would only delay it. */
const WIDE_FROM = 32

export const isWide = (session: FetchSession): boolean => session.size >= WIDE_FROM

/** One answer may not carry all that the reader lacks. If it waited, it could fall behind for good. */
function hasBacklog({ dirty }: FetchSession, maxBytes: number): boolean {
  let bytes = 0
  for (const entry of dirty) {
    const log = entry.at?.log
    const lacking = log === undefined ? 0 : bytesToEnd(log, entry.fetchOffset)
    bytes += lacking
    if (lacking > entry.partitionMaxBytes / 2 || bytes > maxBytes / 2 || isCold(entry)) return true
  }
  return false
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
  if (order === undefined || !isWide(session)) return false
  return order.isGathering() ? !hasBacklog(session, maxBytes) : isWoken && session.replicaId < 0
}
