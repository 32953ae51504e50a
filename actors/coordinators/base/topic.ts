/**
 * Kafka's CoordinatorRuntime, for the group, transaction and share coordinators. It loads a shard
 * when this broker becomes the leader of its partition, and unloads it when the leadership ends.
 */

import { coordinatorPartition } from '../../../machines/coordinator-partition.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import type { Compression } from '../../../transport/records/compression.ts'
import { invariant } from '../../../util/invariant.ts'
import { sharedSlices } from '../../../util/slices.ts'
import { hostChart } from '../../hosting/host-chart.ts'
import type { MetadataDelta, MetadataImage } from '../../metadata/image.ts'
import type { NodePorts } from '../../node-ports.ts'
import { TURN_MS } from '../../overload/limits.ts'
import type { ReplicaManager } from '../../replica/state/types.ts'
import { loadShard } from './load.ts'
import { coordinatorLog } from './log.ts'
import { partitionForId } from './partition.ts'
import {
  type CoordinatorKind,
  type CoordinatorShard,
  isLoading,
  isServing,
  isUnloaded,
  type SlicedTask,
} from './shard.ts'

export type TopicPorts = NodePorts<'nodeId' | 'clock' | 'log' | 'halt' | 'transitions'> & {
  replicas: ReplicaManager
}

export type CoordinatorOptions = {
  /** The configured number of partitions. It applies until the topic exists. */
  partitions: number
  compression: Compression
  /** How long a client waits for its write. */
  writeTimeoutMs: () => number
}

export type CoordinatedTopic<S extends CoordinatorShard> = {
  /** Loads partitions that this broker now leads, and unloads the others. */
  onMetadata(image: MetadataImage, delta: MetadataDelta): void
  partitionFor(id: string): number
  /**
   * Returns the partition's shard, even if it is loading or has failed. Undefined if this broker is
   * not the leader.
   */
  at(partition: number): S | undefined
  /** Like `at`, for the partition that this id belongs to. */
  find(id: string): S | undefined
  /** @throws KafkaError if the id cannot be served here now */
  shardFor(id: string): S
  /** All loaded shards. @throws KafkaError while one is being loaded, or if the broker stops */
  loaded(): S[]
  /** The loaded shards. Unlike `loaded`, it never throws. */
  serving(): S[]
  /** Runs a task on every loaded shard, in slices between which the event loop runs. */
  inSlices(task: (shard: S) => SlicedTask): void
  /** Unloads everything. Later requests are rejected. */
  stop(): void
  /** Stops without responding to clients, as after kill -9. */
  abandon(): void
}

export function coordinatedTopic<S extends CoordinatorShard>(
  kind: CoordinatorKind<S>,
  { partitions: planned, compression, writeTimeoutMs }: CoordinatorOptions,
  ports: TopicPorts,
): CoordinatedTopic<S> {
  const { nodeId, clock, log, replicas, halt } = ports
  const shards = new Map<number, S>()
  const runLoadStep = sharedSlices(clock, TURN_MS)
  let partitions = planned
  let topicId: string | null = null
  let stopped = false

  const partitionFor = (id: string) => partitionForId(id, partitions)

  function open(partition: number, leaderEpoch: number) {
    invariant(!shards.has(partition), 'a partition has at most one shard')
    const of = { topic: kind.topic, partition }
    const actions = {
      load: () => loadShard(kind, shard, ports, runLoadStep),
      unload() {
        kind.unload(shard)
        actor.send({ type: 'unloaded' })
      },
      closeLog() {
        shard.log.close()
        shards.delete(partition)
        log.info(of, 'coordinator unloaded')
      },
    }
    const actor = hostChart(ports, coordinatorPartition, { actions }).create({
      id: `coordinator ${kind.topic}-${partition}`,
      entity: of,
      input: { leaderEpoch },
    })
    const shard: S = kind.open({
      partition,
      actor,
      log: coordinatorLog(of, { clock, log, replicas, timeoutMs: writeTimeoutMs, compression }),
    })
    shards.set(partition, shard)
    actor.start()
  }

  const resign = ({ actor }: CoordinatorShard) => actor.send({ type: 'resigned' })

  function follow(image: MetadataImage) {
    const topic = image.topicByName(kind.topic)
    const count = topic?.partitionCount() ?? 0
    const isAnother = topic === undefined || topic.id !== topicId || count !== partitions
    // Check the replica as well as the image, because the image may be ahead. While the replica is
    // still a follower, it may get records from another leader that the shard has not applied.
    const isLed = ({ partition }: CoordinatorShard) =>
      topic?.partition(partition)?.leader === nodeId &&
      replicas.get({ topic: kind.topic, partition })?.isLeader() === true
    for (const shard of [...shards.values()]) if (isAnother || !isLed(shard)) resign(shard)
    topicId = topic?.id ?? null
    if (topic === undefined) return
    // The partition count can be replaced safely. If it has changed, the loop above has unloaded
    // all shards.
    partitions = count
    for (let partition = 0; partition < count; partition++) {
      const state = topic.partition(partition)
      if (state?.leader === nodeId) lead(partition, state.leaderEpoch)
    }
  }

  function lead(partition: number, leaderEpoch: number) {
    const shard = shards.get(partition)
    shard?.actor.send({ type: 'stillLeader', leaderEpoch })
    if (shard === undefined || isUnloaded(shard)) open(partition, leaderEpoch)
  }

  function run(slices: SlicedTask) {
    if (stopped) return
    try {
      if (slices.next().done !== true) clock.setTimeout(() => run(slices), 0)
    } catch (error) {
      halt(error)
    }
  }

  function* onLoaded(task: (shard: S) => SlicedTask): SlicedTask {
    for (const shard of [...shards.values()]) {
      if (!isServing(shard)) continue
      yield* task(shard)
      yield
    }
  }

  function rejectIfStopped() {
    if (stopped) reject('COORDINATOR_NOT_AVAILABLE', 'this broker is stopping')
  }

  function rejectWhileLoading(shard: CoordinatorShard) {
    if (!isLoading(shard)) return
    reject('COORDINATOR_LOAD_IN_PROGRESS', `${kind.topic}-${shard.partition} is being loaded`)
  }

  return {
    onMetadata(image, delta) {
      if (stopped) return
      const topic = image.topicByName(kind.topic)
      const isTouched =
        delta.fromSnapshot ||
        (topic === undefined ? topicId !== null : delta.changedPartitions.has(topic.id))
      if (isTouched) follow(image)
    },
    partitionFor,
    at: (partition) => shards.get(partition),
    find: (id) => shards.get(partitionFor(id)),
    shardFor(id) {
      rejectIfStopped()
      const partition = partitionFor(id)
      const shard = shards.get(partition)
      if (shard === undefined || !(isServing(shard) || isLoading(shard))) {
        const name = `${kind.topic}-${partition}`
        reject(
          'NOT_COORDINATOR',
          `this broker does not lead ${name}; look up the coordinator again`,
        )
      }
      rejectWhileLoading(shard)
      return shard
    },
    loaded() {
      rejectIfStopped()
      const all = [...shards.values()]
      all.forEach(rejectWhileLoading)
      return all.filter(isServing)
    },
    serving: () => [...shards.values()].filter(isServing),
    inSlices: (task) => run(onLoaded(task)),
    stop() {
      stopped = true
      for (const shard of [...shards.values()]) resign(shard)
    },
    abandon() {
      stopped = true
      for (const shard of shards.values()) shard.actor.send({ type: 'killed' })
      shards.clear()
    },
  }
}
