/**
 * Appends to partitions that this broker leads, and enforces min.insync.replicas for acks=all (P16).
 * `delayed-produce.ts` then waits for the replicas.
 *
 * Source: Kafka's ReplicaManager.appendRecords and Partition.appendRecordsToLeader. All batches of a request
 *         are appended before followers are woken, so that their next response carries them all.
 */

import { type ErrorName, KafkaError } from '../../../transport/protocol/errors.ts'
import { baseSequence, producerEpoch, producerId } from '../../../transport/records/batch.ts'
import { inflatedBytes } from '../../../transport/records/compression.ts'
import { invariant } from '../../../util/invariant.ts'
import { createTap } from '../../../util/tap.ts'
import { type FailureStreak, warnLimited, withFailure } from '../../../util/warnings.ts'
import { recordWrite } from '../../overload/fast-followers.ts'
import type { BatchValidator } from '../../ports/batch-validator.ts'
import {
  InflateLimitError,
  type Log,
  RecordValidationError,
  StorageError,
  type ValidatedBatch,
  type VerificationGuard,
} from '../../ports/partition-log.ts'
import {
  afterThread,
  type Budget,
  beginSlice,
  estimateBytes,
  isSliceOver,
  type MaybePromise,
  nextSlice,
} from '../../requests/budget.ts'
import type { PortsOf } from '../state/ports.ts'
import { hasMinIsr, type ReadonlyReplica, type Replica } from '../state/replica.ts'
import { type AppendOptions, type AppendResult, failedAppend } from '../state/types.ts'
import { wakeFollowerFetches } from '../state/wake-fetches.ts'
import { delayProduce, type LogAppendResult, whenSynced } from './delayed-produce.ts'
import { LOG_IS_AHEAD, type PartitionLeader } from './leader.ts'

export type AppendEntry = {
  replica: Replica | undefined
  records: Buffer
  /** Set for a transactional batch. The log uses it to detect that the transaction has ended. */
  guard?: VerificationGuard | undefined
  validated?: ValidatedBatch | undefined
}

/** An attempt to append a batch at a replica of this broker. */
export type LocalAppend = {
  replica: ReadonlyReplica
  records: Buffer
  origin: AppendOptions['origin']
  error: ErrorName
  endOffsetBefore: number | undefined
}

type Ports = PortsOf<'clock' | 'log' | 'progress' | 'validator'> & { leaders: PartitionLeader }

/** With these errors, the response has no log start offset, as in Kafka. */
const errorsWithoutLogStart: ReadonlySet<ErrorName> = new Set([
  'MESSAGE_TOO_LARGE',
  'RECORD_LIST_TOO_LARGE',
  'CORRUPT_MESSAGE',
])

function rejectedBy(log: Log, error: KafkaError): AppendResult {
  const result = failedAppend(error.code, error.message)
  if (!errorsWithoutLogStart.has(error.code)) result.logStartOffset = log.startOffset()
  if (error instanceof RecordValidationError) result.recordErrors = error.recordErrors
  return result
}

const notWritten = (result: AppendResult): LogAppendResult => ({
  result,
  replica: undefined,
  end: -1,
})

/**
 * Rejects a batch with a retriable error, without appending it. If this is a producer's first batch, the log is told to
 * expect sequence 0. Otherwise the log would accept the producer's second batch before the retry of the first (T10).
 */
function postpone({ replica, records, guard }: AppendEntry, why: KafkaError): AppendResult {
  const log = replica?.removed || replica?.role === 'offline' ? undefined : replica?.log
  if (log !== undefined && guard === undefined && baseSequence(records, 0) === 0) {
    log.startVerification({
      producerId: producerId(records, 0),
      producerEpoch: producerEpoch(records, 0),
      baseSequence: 0,
      raisesEpoch: false,
    })
  }
  return failedAppend(why.code, why.message)
}

export function createAppends(ports: Ports) {
  const appended = createTap<LocalAppend>(ports.log)

  const write: Write = (appending, options, inflatedBytesMax) => {
    const { replica, records } = appending
    const endOffsetBefore = appended.hasListeners ? replica?.log?.endOffset() : undefined
    const written = appendToLeader(ports, appending, options, inflatedBytesMax)
    if (appended.hasListeners && replica !== undefined)
      appended.report({
        replica,
        records,
        origin: options.origin,
        error: written.result.error,
        endOffsetBefore,
      })
    return written
  }

  return {
    appended,
    /**
     * Returns one result for each append, in their order. It returns a promise only if it must wait: for
     * acks=all, for a sync, for validation on another thread, or between slices.
     */
    appendAll(all: readonly AppendEntry[], options: AppendOptions): MaybePromise<AppendResult[]> {
      const { budget } = options
      if (budget !== undefined && all.length > 0)
        return appendInSlices(ports, write, all, options, budget)
      const written = all.map((each) => write(each, options))
      options.onAppended?.()
      return afterAppend(ports, written, options)
    },
  }
}

/** @throws InflateLimitError */
type Write = (
  appending: AppendEntry,
  options: AppendOptions,
  inflatedBytesMax?: number,
) => LogAppendResult

/**
 * Appends the batches of a client's request in slices, so that a large request does not block the event
 * loop (W9). Most requests need one slice. If a batch is too costly to decompress, another thread
 * validates it and the batches after it (W13). The leadership and the transaction can change between
 * slices.
 */
function appendInSlices(
  ports: Ports,
  write: Write,
  all: readonly AppendEntry[],
  options: AppendOptions,
  budget: Budget,
): MaybePromise<AppendResult[]> {
  let { validator } = ports
  let next = 0
  let isNextCostly = false
  let hasWaited = false

  function writeNext(): LogAppendResult {
    const appending = all[next] as AppendEntry
    const { replica, records } = appending
    const denial = hasWaited && replica && options.denialOf?.(replica.topic, records)
    if (denial) return notWritten(failedAppend(denial))
    const before = inflatedBytes()
    const inlineBytesLeft = validator && validator.inlineBytesMax - budget.inflatedBytes
    const written = write(appending, options, inlineBytesLeft)
    budget.inflatedBytes += appending.validated?.inflatedBytes ?? inflatedBytes() - before
    if (written.result.recordErrors)
      budget.responseBytes += estimateBytes(written.result.recordErrors)
    return written
  }

  function slice(): MaybePromise<AppendResult[]> {
    const written: LogAppendResult[] = []
    isNextCostly = false
    try {
      do written.push(writeNext())
      while (++next < all.length && !isSliceOver(budget))
    } catch (error) {
      if (!(error instanceof InflateLimitError)) throw error
      isNextCostly = true
    }
    return afterAppend(ports, written, options)
  }

  async function awaitSlice(): Promise<void> {
    if (isNextCostly && validator !== undefined) {
      if (await validateOnThread(validator, all.slice(next), budget)) return
      validator = undefined
    }
    await nextSlice(budget)
  }

  async function rest(first: MaybePromise<AppendResult[]>): Promise<AppendResult[]> {
    const slices = [first]
    try {
      while (next < all.length) {
        await awaitSlice()
        hasWaited = true
        slices.push(slice())
      }
    } catch (error) {
      if (!(error instanceof KafkaError)) throw error
      slices.push(all.slice(next).map((batch) => postpone(batch, error)))
    }
    options.onAppended?.()
    return (await Promise.all(slices)).flat()
  }

  beginSlice(budget)
  const first = slice()
  if (next < all.length) return rest(first)
  options.onAppended?.()
  return first
}

/** Validates at least the first of these batches. @returns false if no thread could do that */
async function validateOnThread(
  validator: BatchValidator,
  all: readonly AppendEntry[],
  budget: Budget,
): Promise<boolean> {
  const batches = all.flatMap((appending) => {
    const config = appending.replica?.log?.config()
    return config === undefined ? [] : { appending, records: appending.records, config }
  })
  const done = await afterThread(budget, () => validator.validate(batches, budget.turn.usage))
  if (done === undefined) return false
  budget.threadMs += done.threadMs
  for (const [index, { appending }] of batches.entries()) appending.validated = done.results[index]
  return true
}

/** Advances the high watermarks, wakes the fetches of followers, and waits for what `acks` requires. */
function afterAppend(
  { clock, leaders }: Ports,
  written: readonly LogAppendResult[],
  options: AppendOptions,
) {
  const grown: Replica[] = []
  for (const { replica } of written) if (replica !== undefined) grown.push(replica)
  for (const replica of grown) leaders.advance(replica)
  wakeFollowerFetches(grown)
  if (options.requiredAcks === -1) return delayProduce(clock, written, options)
  // Only a client's write with acks=1 waits for a sync. A coordinator waits for the high watermark
  // by itself.
  const isAwaited = options.requiredAcks === 1 && options.origin === 'client'
  return isAwaited ? whenSynced(written) : written.map(({ result }) => result)
}

/** The error if the replica cannot append now. acks=all needs an ISR of min.insync.replicas. */
function rejectionBy(replica: Replica, log: Log, { requiredAcks }: AppendOptions) {
  const { role, context, minIsr } = replica
  if (role === 'offline') return failedAppend('KAFKA_STORAGE_ERROR')
  if (role !== 'leader') return failedAppend('NOT_LEADER_OR_FOLLOWER')
  if (replica.isLogAhead)
    return rejectedBy(log, new KafkaError('KAFKA_STORAGE_ERROR', LOG_IS_AHEAD))
  if (requiredAcks !== -1 || hasMinIsr(replica)) return undefined
  const tooFew =
    `The size of the current ISR ${context.isr.length} is insufficient to satisfy the ` +
    `min.isr requirement of ${minIsr} for partition ${replica.topic}-${replica.partition}`
  return rejectedBy(log, new KafkaError('NOT_ENOUGH_REPLICAS', tooFew))
}

const shortIsrs = new WeakMap<Replica, FailureStreak>()

function noteShortIsr(ports: Ports, replica: Replica): void {
  const streak = withFailure(ports.clock, shortIsrs.get(replica))
  shortIsrs.set(replica, streak)
  if (!streak.isLasting) return
  const { topic, partition, context, minIsr } = replica
  warnLimited(
    ports,
    { topic, partition, isr: context.isr, minIsr },
    'writes with acks=all are rejected, because too few replicas are in sync; start the missing replicas or repair their link, or lower min.insync.replicas of the topic',
    topic,
  )
}

/** @throws InflateLimitError */
function appendToLeader(
  ports: Ports,
  appending: AppendEntry,
  options: AppendOptions,
  inflatedBytesMax: number | undefined,
): LogAppendResult {
  const { clock, leaders, progress } = ports
  const { replica, records, guard, validated } = appending
  if (replica === undefined) return notWritten(failedAppend('UNKNOWN_TOPIC_OR_PARTITION'))
  // The topic may have been deleted while the request waited.
  if (replica.removed) return notWritten(failedAppend('NOT_LEADER_OR_FOLLOWER'))
  const { log, context } = replica
  if (log === undefined) return notWritten(failedAppend('KAFKA_STORAGE_ERROR'))
  const rejection = rejectionBy(replica, log, options)
  if (rejection?.error === 'NOT_ENOUGH_REPLICAS') noteShortIsr(ports, replica)
  if (rejection !== undefined) return notWritten(rejection)
  try {
    const from = log.endOffset()
    invariant(replica.role === 'leader', 'P12: only a leader appends new records')
    invariant(replica.highWatermark <= from, 'P15: an append begins at or above the high watermark')
    leaders.beforeAppend(replica, from)
    const { baseOffset, lastOffset, logAppendTimeMs } = log.appendAsLeader(records, {
      leaderEpoch: context.leaderEpoch,
      nowMs: clock.now(),
      origin: options.origin,
      transactionVersion: options.transactionVersion,
      guard: guard ?? options.guard,
      validated,
      inflatedBytesMax,
    })
    invariant(log.endOffset() >= from, 'P15: an append never shortens the log')
    recordWrite(replica.followers, options.requiredAcks, records.length)
    if (from === 0) leaders.afterFirstAppend(replica)
    if (progress.hasListeners)
      progress.report({ step: 'appended', replica, from, to: log.endOffset(), records, options })
    const logStartOffset = log.startOffset()
    return {
      result: { error: 'NONE', message: null, baseOffset, logAppendTimeMs, logStartOffset },
      replica,
      end: lastOffset + 1,
    }
  } catch (error) {
    if (error instanceof KafkaError) return notWritten(rejectedBy(log, error))
    if (error instanceof StorageError) return notWritten(failedAppend('KAFKA_STORAGE_ERROR'))
    throw error
  }
}
