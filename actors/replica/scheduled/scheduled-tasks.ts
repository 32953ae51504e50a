/**
 * The periodic work of a broker for its replicas: it shrinks ISRs, writes checkpoints of high
 * watermarks and log offsets, closes idle logs, deletes old segments and compacts topics. All of it
 * runs in slices, between which the event loop runs.
 *
 * Source: the tasks of Kafka's ReplicaManager, LogManager and LogCleaner.
 */

import type { Timer } from '../../../util/timers.ts'
import type { NodeConfigName } from '../../config/names.ts'
import { StorageError } from '../../ports/partition-log.ts'
import type { PartitionLeader } from '../leader/leader.ts'
import type { PortsOf } from '../state/ports.ts'
import type { Replica } from '../state/replica.ts'
import { wakeAllFetches } from '../state/wake-fetches.ts'
import { createLogCleaner } from './log-cleaner.ts'

type Ports = PortsOf<
  | 'nodeId'
  | 'image'
  | 'clock'
  | 'expiryNow'
  | 'random'
  | 'config'
  | 'store'
  | 'log'
  | 'table'
  | 'halt'
  | 'isStopped'
> & {
  leaders: PartitionLeader
}

const SLICE = 100
/**
 * The time that this node adds to its checkpoint periods. With many partitions, a checkpoint blocks the event
 * loop for a while. Different periods keep the nodes of one process from blocking it at the same time.
 */
const apartMs = ({ nodeId, image }: Ports): number =>
  image().partitionCount() > 10_000 ? (nodeId % 10) * 50 : 0

export function createScheduledTasks(ports: Ports) {
  const { expiryNow, config, store, log, leaders, table, halt } = ports
  const { everyReplica, every, stop } = createScheduler(ports)
  const cleaning = createLogCleaner({ ...ports, retain })

  function retain(replica: Replica) {
    const { log: own } = replica
    if (own === undefined || replica.role === 'assigned') return
    const { deletedSegments, startOffset } = own.applyRetention(
      replica.highWatermark,
      expiryNow(),
      replica.role !== 'leader',
    )
    if (deletedSegments === 0) return
    const { topic, partition } = replica
    log.info({ topic, partition, deletedSegments, startOffset }, 'old segments deleted')
    wakeAllFetches(replica)
  }

  const flushIdle = () => {
    for (const { log: own, removed } of table.all()) if (!removed) own?.flushIfDue()
  }

  return {
    cleanerStatus: cleaning.status,
    isCompacting: cleaning.isBusy,
    start(): void {
      const sweepMs = () => config.int('replica.lag.time.max.ms') / 2
      everyReplica(sweepMs(), sweepMs, (replica) => leaders.maybeShrinkIsr(replica))
      const retentionMs = () => config.int('log.retention.check.interval.ms')
      everyReplica(Math.min(30_000, retentionMs()), retentionMs, retain)
      const expirationMs = () => config.int('producer.id.expiration.check.interval.ms')
      everyReplica(expirationMs(), expirationMs, ({ log: own }) =>
        own?.expireProducers(expiryNow()),
      )
      every('replica.high.watermark.checkpoint.interval.ms', () => {
        store.checkpointHighWatermarks(table.highWatermarks()).catch(halt)
        store.checkpointDirs().catch(halt)
      })
      every('log.flush.offset.checkpoint.interval.ms', () => {
        store.checkpointRecoveryPoints().catch(halt)
        store.closeIdle().catch(halt)
      })
      every('log.flush.start.offset.checkpoint.interval.ms', () => {
        store.checkpointLogStarts().catch(halt)
      })
      every('log.flush.scheduler.interval.ms', flushIdle)
      cleaning.start()
    },
    stop(): void {
      cleaning.stop()
      stop()
    },
  }
}

function createScheduler(ports: Ports) {
  const { clock, config, log, table, isStopped, halt } = ports
  const timers = new Set<Timer>()

  function after(ms: number, task: () => void) {
    if (isStopped()) return
    const timer = clock.setTimeout(() => {
      timers.delete(timer)
      task()
    }, ms)
    timers.add(timer)
  }

  /**
   * Runs a task. A StorageError is only logged, because the log directory's failure listener
   * handles it. Any other error is a bug.
   */
  function attempt(task: () => void) {
    try {
      task()
    } catch (error) {
      if (!(error instanceof StorageError)) return halt(error)
      log.warn({ err: error }, 'a periodic task stopped, because a log directory failed')
    }
  }

  /** Runs `task` on every replica, some at a time, and starts again `periodMs()` after the last one. */
  function everyReplica(firstMs: number, periodMs: () => number, task: (replica: Replica) => void) {
    const slice = (left: Replica[]) => {
      for (const replica of left.splice(0, SLICE))
        if (!replica.removed) attempt(() => task(replica))
      if (left.length > 0) after(0, () => slice(left))
      else after(periodMs(), begin)
    }
    const begin = () => slice([...table.all()])
    after(firstMs, begin)
  }

  function every(name: NodeConfigName<'int'>, task: () => void) {
    after(config.int(name) + apartMs(ports), () => {
      attempt(task)
      every(name, task)
    })
  }

  function stop() {
    for (const timer of timers) clock.clearTimeout(timer)
    timers.clear()
  }

  return { everyReplica, every, stop }
}
