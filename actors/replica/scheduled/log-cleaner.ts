/**
 * Compacts the logs of a broker, one at a time, the one with the most dirty data first. It looks for
 * work every `log.cleaner.backoff.ms`.
 *
 * Source: Kafka's LogCleaner. The replicas are checked in slices, between which the event loop runs.
 *         Kafka chooses the dirtiest log anew after each cleaning. Here, each round cleans every log
 *         that is due, so that a busy or stuck log cannot starve the others (L8).
 */
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { sleep, type Timer } from '../../../util/timers.ts'
import { type CleanerLimits, type Log, StorageError } from '../../ports/partition-log.ts'
import type { PortsOf } from '../state/ports.ts'
import { replicaLastStableOffset } from '../state/readable.ts'
import type { Replica } from '../state/replica.ts'

type Ports = PortsOf<
  'clock' | 'expiryNow' | 'random' | 'config' | 'log' | 'table' | 'halt' | 'isStopped'
> & {
  /** Deletes old segments. */
  retain(replica: Replica): void
}

/** `sinceLastRunMs` counts from the last search for work, or from the last cleaning of a log. */
export type CleanerStatus = { sinceLastRunMs: number; uncleanable: number }

const SLICE = 100
/**
 * After this many failed cleanings in a row, the cleaner gives up on a log. Kafka gives up after one failure, but a
 * disk can return wrong bytes once although the file is intact.
 */
const ATTEMPTS_MAX = 3

/** Finds the logs that are due, in rounds. */
export function createLogCleaner(ports: Ports) {
  const { clock, config, table, isStopped, halt } = ports
  const { dirtyRatio, clean, uncleanable } = createCleaner(ports)
  let timer: Timer | undefined
  let isBusy = false
  let lastRunAt: number | undefined

  function after(ms: number, task: () => Promise<void>) {
    if (isStopped()) return
    timer = clock.setTimeout(() => {
      task().catch(halt)
    }, ms)
  }

  async function round() {
    isBusy = true
    lastRunAt = clock.monotonic()
    let isAnyCleaned = false
    for (const replica of await dueReplicas()) {
      // Check again that the log is due, because cleaning the earlier logs took time.
      if (dirtyRatio(replica) >= 0 && (await clean(replica))) isAnyCleaned = true
      lastRunAt = clock.monotonic()
    }
    isBusy = isAnyCleaned
    after(isAnyCleaned ? 0 : config.int('log.cleaner.backoff.ms'), round)
  }

  /** The dirtiest first. */
  async function dueReplicas(): Promise<Replica[]> {
    const due: { replica: Replica; ratio: number }[] = []
    let seen = 0
    for (const replica of [...table.all()]) {
      if (++seen % SLICE === 0) await sleep(clock, 0)
      const ratio = dirtyRatio(replica)
      if (ratio >= 0) due.push({ replica, ratio })
    }
    return due.sort((a, b) => b.ratio - a.ratio).map(({ replica }) => replica)
  }

  return {
    isBusy: () => isBusy && !isStopped(),
    status: (): CleanerStatus => ({
      sinceLastRunMs: lastRunAt === undefined ? 0 : clock.monotonic() - lastRunAt,
      uncleanable: uncleanable(),
    }),
    start(): void {
      if (config.bool('log.cleaner.enable')) after(config.int('log.cleaner.backoff.ms'), round)
    },
    stop(): void {
      if (timer !== undefined) clock.clearTimeout(timer)
    },
  }
}

/** Compacts one log at a time, and gives up on those that fail. */
function createCleaner(ports: Ports) {
  const { clock, expiryNow, log, table, retain, isStopped, halt } = ports
  /** How many cleanings of a log have failed in a row. */
  const failures = new WeakMap<Log, number>()
  let hasFailed = false
  const isUncleanable = (own: Log) => (failures.get(own) ?? 0) >= ATTEMPTS_MAX

  /** -1 if the log is not due. */
  function dirtyRatioIfDue(replica: Replica): number {
    const { log: own } = replica
    if (isStopped() || own === undefined || !mayClean(replica) || isUncleanable(own)) return -1
    try {
      const found = own.cleanable(compactableEnd(replica), expiryNow())
      return found?.isDue ? found.dirtyRatio : -1
    } catch (error) {
      return failed(replica, own, error)
    }
  }

  /** @returns whether a log was cleaned */
  async function clean(replica: Replica): Promise<boolean> {
    const { log: own, topic, partition } = replica
    if (own === undefined) return false
    try {
      // Apply retention first. Retention cannot delete segments during a cleaning, so it might never run on a log
      // that is cleaned without a pause.
      retain(replica)
      const done = await own.clean(
        compactableEnd(replica),
        expiryNow(),
        limitsOf(ports),
        clock.now(),
      )
      if (done === undefined) return false
      failures.delete(own)
      log.info({ topic, partition, ...done }, 'log compacted')
      return true
    } catch (error) {
      failed(replica, own, error)
      return false
    }
  }

  /**
   * Handles a failed cleaning. A KafkaError means damaged data. A StorageError is handled by the log
   * directory's failure listener. Any other error is a bug.
   */
  function failed({ topic, partition }: Replica, own: Log, error: unknown): -1 {
    hasFailed = true
    failures.set(own, error instanceof KafkaError ? (failures.get(own) ?? 0) + 1 : ATTEMPTS_MAX)
    if (!isUncleanable(own)) {
      log.warn({ topic, partition, err: error }, 'log not compacted; trying again later')
    } else if (error instanceof KafkaError) {
      log.error(
        { topic, partition, err: error },
        'log cannot be compacted; it is skipped until the broker restarts',
      )
    } else if (error instanceof StorageError) {
      log.warn({ topic, partition, err: error }, 'log not compacted, because its directory failed')
    } else {
      halt(error)
    }
    return -1
  }

  const uncleanable = (): number =>
    hasFailed ? [...table.all()].filter((each) => each.log && isUncleanable(each.log)).length : 0

  return { dirtyRatio: dirtyRatioIfDue, clean, uncleanable }
}

const limitsOf = ({ config, random }: Ports): CleanerLimits => ({
  mapBytesMax: config.int('log.cleaner.dedupe.buffer.size'),
  mapLoadFactor: config.double('log.cleaner.io.buffer.load.factor'),
  mapSecret: Buffer.from(random.uuid(), 'base64url'),
  bytesPerSecondMax: config.double('log.cleaner.io.max.bytes.per.second'),
})

const mayClean = (replica: Replica) =>
  !replica.removed && replica.role !== 'assigned' && !awaitsLeader(replica)

/**
 * Whether compaction must wait until a leader confirms the high watermark. The checkpointed value may be
 * too high, so records below it may still be truncated (S9).
 */
const awaitsLeader = ({ role, isHighWatermarkInDoubt }: Replica): boolean =>
  isHighWatermarkInDoubt && role !== 'leader'

/**
 * Compaction stops at the last stable offset. Later records may still be truncated, or belong to an
 * open transaction.
 */
const compactableEnd = (replica: Replica): number => replicaLastStableOffset(replica)
