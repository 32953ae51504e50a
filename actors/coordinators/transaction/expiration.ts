/** Aborts transactions after their transaction timeout, and expires unused transactional ids. */

import { isExpired, isTimedOut } from '../../../machines/transaction-rules.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import type { Timer } from '../../../util/timers.ts'
import type { NodeConfigName } from '../../config/names.ts'
import type { SlicedTask } from '../base/shard.ts'
import { type TxnEnv, withProducerId } from './environment.ts'
import { fenceProducer } from './requests.ts'
import { isStoring, type TxnMetadata, type TxnShard } from './transaction-metadata.ts'

/** The most tombstones in one batch. */
const EXPIRED_PER_BATCH = 100
/**
 * A transactional id may be 32 KB long, so batches of tombstones are limited by size too. This limit is far below the
 * default of `max.message.bytes`.
 */
const BATCH_BYTES_MAX = 512 * 1024

function nextBatch(expired: TxnMetadata[]): TxnMetadata[] {
  const next = expired.slice(0, EXPIRED_PER_BATCH)
  const longest = Math.max(...next.map((txn) => Buffer.byteLength(txn.transactionalId)))
  return expired.splice(0, Math.min(next.length, Math.ceil(BATCH_BYTES_MAX / longest)))
}

export function createExpiration(env: TxnEnv, halt: (why: unknown) => void) {
  const { config, clock, expiryNow, log, topic, host } = env
  const timers = new Map<string, Timer>()
  /** When a check first saw each open transaction, in monotonic ms. */
  const seen = new WeakMap<TxnMetadata, { startMs: number; atMs: number }>()

  /**
   * An open transaction holds up consumers, so it must not wait for a wall clock that is in doubt or was set
   * back. It is at least as old as the time for which this coordinator has seen it.
   */
  function hasTimedOut(txn: TxnMetadata): boolean {
    const { state, startMs } = txn.transaction
    if (state !== 'Ongoing') return false
    const known = seen.get(txn)
    const atMs = known?.startMs === startMs ? known.atMs : clock.monotonic()
    seen.set(txn, { startMs, atMs })
    return isTimedOut(txn.transaction, Math.max(expiryNow(), startMs + clock.monotonic() - atMs))
  }

  function every(name: NodeConfigName<'int'>, task: (shard: TxnShard) => SlicedTask): void {
    const timer = clock.setTimeout(() => {
      topic.inSlices(task)
      every(name, task)
    }, config.int(name))
    timers.set(name, timer)
  }

  /** Ignores a KafkaError, because the next periodic check tries again. */
  function ignoreRetriable(why: unknown): void {
    if (!(why instanceof KafkaError)) halt(why)
  }

  function* abortTimedOut(shard: TxnShard): SlicedTask {
    for (const txn of [...shard.entries.values()]) {
      const { transactionalId } = txn
      if (!hasTimedOut(txn) || isStoring(txn)) continue
      withProducerId(env, transactionalId, async (scope, newProducerId) => {
        // The producer may have ended the transaction in the meantime.
        if (!hasTimedOut(scope.txn)) return
        log.info(
          { transactionalId },
          'transaction aborted: it was open for longer than its timeout',
        )
        await fenceProducer(env, scope, newProducerId)
      }).catch(ignoreRetriable)
      yield
    }
  }

  function* removeExpired(shard: TxnShard): SlicedTask {
    const expirationMs = config.int('transactional.id.expiration.ms')
    const nowMs = expiryNow()
    const isUnused = (txn: TxnMetadata) =>
      isExpired(txn.transaction, nowMs, expirationMs) &&
      !isStoring(txn) &&
      // Check that this is still the same entry. Another cleanup may have removed the id meanwhile,
      // and a producer may have created it again.
      shard.entries.get(txn.transactionalId) === txn
    const expired = [...shard.entries.values()].filter(isUnused)
    while (expired.length > 0) {
      // A producer may have begun to use its id again since the last batch.
      const unused = nextBatch(expired).filter(isUnused)
      try {
        host.forget(unused.map((txn) => ({ shard, txn })))
      } catch (why) {
        ignoreRetriable(why)
      }
      yield
    }
  }

  every('transaction.abort.timed.out.transaction.cleanup.interval.ms', abortTimedOut)
  every('transaction.remove.expired.transaction.cleanup.interval.ms', removeExpired)

  return {
    stop(): void {
      for (const timer of timers.values()) clock.clearTimeout(timer)
    },
  }
}
