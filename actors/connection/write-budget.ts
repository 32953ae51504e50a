/**
 * Limits the memory that the writes of all producers take (W11).
 *
 * A large Produce request is read only if the node has room for it, and otherwise stays with
 * its client. Once its records are in the log, it holds none. But the followers still have to copy
 * them, so it counts until its answer. If they fall behind, each connection is limited to one
 * write at a time, as it always is in Kafka. Writes never stop for that reason, because a follower
 * that hangs must not hold up the partitions of others.
 */
import { invariant } from '../common/invariant.ts'
import type { Clock } from '../ports/clock.ts'

const MIB = 1024 * 1024

export const writeBudget = {
  /** Large requests that are being read, or wait for their turn. */
  readingBytes: 8 * MIB,
  /** Requests that have begun, and wait for their answer. */
  unansweredBytes: 32 * MIB,
} as const

/** A declared length proves nothing, so one request cannot reserve the whole budget. */
const RESERVED_BYTES_MAX = writeBudget.readingBytes / 4
/**
 * A sender that is slower than this keeps no others waiting: it is still read, but no longer counts.
 * The limit is in checks, because a long turn of the node is not the sender's fault.
 */
const [CHECK_MS, CHECKS_MAX] = [10, 10]

/** A connection. While `waits` is above 0, its request has arrived and waits for its turn. */
type Sender = { readonly waits: number }

const fitsBudget = (readingBytes: number): boolean => readingBytes <= writeBudget.readingBytes

/**
 * Room for large requests. Connections get it in the order in which they ask, so none starves.
 *
 * @param isBusy whether a write would have to wait for its turn now
 */
export function createRoom(clock: Clock, isBusy: () => boolean) {
  const asking = new Map<Sender, { bytes: number; since: number; onRoom(): void }>()
  const reserved = new Map<Sender, { bytes: number; checks: number }>()
  let [readingBytes, waitedMs] = [0, 0]
  let isChecking = false
  /** Since the last check, a request has begun or a connection has ended. */
  let hasMoved = false

  function reserve(sender: Sender, bytes: number): void {
    reserved.set(sender, { bytes, checks: 0 })
    readingBytes += bytes
  }

  function release(sender: Sender): void {
    asking.delete(sender)
    readingBytes -= reserved.get(sender)?.bytes ?? 0
    reserved.delete(sender)
    for (const [next, { bytes, since, onRoom }] of asking) {
      if (!fitsBudget(readingBytes + bytes)) return
      asking.delete(next)
      waitedMs += clock.monotonic() - since
      reserve(next, bytes)
      onRoom()
    }
  }

  function checkLater(): void {
    if (isChecking || reserved.size === 0) return
    isChecking = true
    clock.setTimeout(() => {
      isChecking = false
      // An idle node only waits for these senders. Hundreds of them would delay the others for seconds.
      const checksMax = asking.size > 0 && !hasMoved && !isBusy() ? 1 : CHECKS_MAX
      hasMoved = false
      for (const [sender, room] of [...reserved])
        if (sender.waits === 0 && ++room.checks >= checksMax) release(sender)
      checkLater()
    }, CHECK_MS)
  }

  return {
    /** @returns whether the request may be read now. If not, `onRoom` is called when it may. */
    askForRoom(sender: Sender, declaredBytes: number, onRoom: () => void): boolean {
      invariant(!reserved.has(sender), 'W11: a connection has room for one request at a time')
      const bytes = Math.min(declaredBytes, RESERVED_BYTES_MAX)
      const isFree = asking.size === 0 && fitsBudget(readingBytes + bytes)
      if (isFree) reserve(sender, bytes)
      else asking.set(sender, { bytes, since: clock.monotonic(), onRoom })
      checkLater()
      return isFree
    },
    /** The request has begun, or its connection has ended. */
    releaseRoom(sender: Sender): void {
      hasMoved ||= reserved.has(sender)
      release(sender)
    },
    waitingForRoom: (): number => asking.size,
    waitedMs: (): number => waitedMs,
    readingBytes: (): number => readingBytes,
  }
}

/** Counts the writes that have begun, and wait for their answer. */
export function createUnanswered() {
  let unansweredBytes = 0
  return {
    /** @param bytes of a Produce request that has begun; negative when it ends */
    countUnanswered(bytes: number): void {
      unansweredBytes += bytes
      invariant(unansweredBytes >= 0, 'W11: a write ends only once')
    },
    unansweredBytes: (): number => unansweredBytes,
    /** Whether a connection may begin a write while it has others open. */
    mayOverlapWrites: (): boolean => unansweredBytes < writeBudget.unansweredBytes,
  }
}
