/**
 * Keeps `__share_group_state` small. Compaction would lose updates, so the coordinator itself deletes
 * the records before the oldest snapshot in use. Idle share partitions get a new snapshot from time
 * to time, so that they do not hold up the deletion.
 */

import { KafkaError } from '../../../transport/protocol/errors.ts'
import type { Timer } from '../../../util/timers.ts'
import type { NodeConfigName } from '../../config/names.ts'
import { SHARE_STATE_TOPIC } from '../../metadata/topic-names.ts'
import { StorageError } from '../../ports/partition-log.ts'
import type { BrokerReplicas } from '../../replica/replica-manager.ts'
import { isServing, type SlicedTask } from '../base/shard.ts'
import type { ShareSnapshot } from './records.ts'
import type { ShareStateEnv } from './requests.ts'
import {
  type ShareStateEntry,
  type ShareStateShard,
  storeStateRecord,
  whenCommitted,
} from './shard.ts'
import { coordinatorKey } from './types.ts'

const ENTRIES_PER_SLICE = 100
const COLD_INTERVAL = 'share.coordinator.cold.partition.snapshot.interval.ms'

type Ports = ShareStateEnv & { replicas: BrokerReplicas; halt(why: unknown): void }

export function createPruning(ports: Ports) {
  const { config, clock, topic } = ports
  const timers = new Map<string, Timer>()

  function every(
    name: NodeConfigName<'int'>,
    task: (ports: Ports, shard: ShareStateShard) => SlicedTask,
  ): void {
    const timer = clock.setTimeout(() => {
      topic.inSlices((shard) => task(ports, shard))
      every(name, task)
    }, config.int(name))
    timers.set(name, timer)
  }

  return {
    /** Does nothing if it is started already. */
    start(): void {
      if (timers.size > 0) return
      every(COLD_INTERVAL, snapshotCold)
      every('share.coordinator.state.topic.prune.interval.ms', prune)
    },
    forgetTopics(topicIds: ReadonlySet<string>): void {
      const decide = ({ key }: ShareStateEntry) => (topicIds.has(key.topicId) ? null : undefined)
      topic.inSlices((shard) => rewrite(shard, decide))
    },
    stop(): void {
      for (const timer of timers.values()) clock.clearTimeout(timer)
    },
  }
}

/** The next round tries again after these errors. */
function ignoreRetriable(why: unknown): void {
  if (!(why instanceof KafkaError || why instanceof StorageError)) throw why
}

/** @param decide - returns a new snapshot, null to delete the state, or undefined to leave it */
function* rewrite(
  shard: ShareStateShard,
  decide: (entry: ShareStateEntry) => ShareSnapshot | null | undefined,
): SlicedTask {
  for (const [index, { key }] of [...shard.entries.values()].entries()) {
    if ((index + 1) % ENTRIES_PER_SLICE === 0) yield
    // A request may have replaced the entry since the last slice.
    const entry = shard.entries.get(coordinatorKey(key))
    const value = entry && decide(entry)
    try {
      if (value !== undefined) storeStateRecord(shard, { type: 'snapshot', key, value })
    } catch (why) {
      // The log may reject just this snapshot, for its size.
      ignoreRetriable(why)
    }
  }
}

function firstNeededOffset(shard: ShareStateShard): number {
  let first = shard.logEndOffset()
  for (const { snapshotOffset } of shard.entries.values()) first = Math.min(first, snapshotOffset)
  return first
}

function snapshotCold({ config, clock, image }: Ports, shard: ShareStateShard): SlicedTask {
  const hasOnlySnapshots = shard.logEndOffset() - firstNeededOffset(shard) <= shard.entries.size
  return rewrite(shard, ({ key, state }) => {
    const now = clock.now()
    // A timestamp from the future must not keep the log from being pruned. A snapshot loses nothing.
    if (Math.abs(now - state.writeTimestamp) < config.int(COLD_INTERVAL)) return undefined
    // The topic was deleted while no coordinator had loaded this partition.
    if (image().topicById(key.topicId) === undefined) return null
    if (hasOnlySnapshots) return undefined
    return { ...state, snapshotEpoch: state.snapshotEpoch + 1, writeTimestamp: now }
  })
}

function* prune({ config, replicas, halt }: Ports, shard: ShareStateShard): SlicedTask {
  const offset = firstNeededOffset(shard)
  // The older snapshots are needed until the newer ones are committed.
  whenCommitted(shard)
    .then(async () => {
      const replica = replicas.findByName({ topic: SHARE_STATE_TOPIC, partition: shard.partition })
      if (!isServing(shard) || replica?.role !== 'leader') return
      const timeoutMs = config.int('share.coordinator.write.timeout.ms')
      const before = Math.min(offset, replica.highWatermark)
      await replicas.deleteRecordsBefore(replica, before, timeoutMs)
    })
    .catch(ignoreRetriable)
    .catch(halt)
  yield
}
