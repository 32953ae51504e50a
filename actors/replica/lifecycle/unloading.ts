/**
 * Limits the number of unused replicas in memory. Up to `replica.unused.loaded.max` stay loaded, so that in
 * a small cluster each replica has a visible chart, and is ready for its first record. Requests can load
 * more replicas, which are unloaded again after a while without requests.
 */
import type { Timer } from '../../../util/timers.ts'
import { unloadsReplicas } from '../../metadata/features.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import { isInternalTopic } from '../../metadata/topic-names.ts'
import { partitionInImage } from '../state/assignments.ts'
import type { PortsOf } from '../state/ports.ts'
import type { Replica } from '../state/replica.ts'
import { inSlices } from './slices.ts'

type Ports = PortsOf<'nodeId' | 'link' | 'clock' | 'config' | 'image' | 'halt' | 'isStopped'>

export function createUnloading(ports: Ports, unload: (replica: Replica) => void) {
  const { nodeId, link, clock, config, image, isStopped, halt } = ports
  // StartFetching needs a link with a bus (NATS or memory). Over TCP, all replicas therefore stay
  // loaded.
  const loadedMax = link.bus ? config.int('replica.unused.loaded.max') : Infinity
  /** A replica is unloaded after one or two of these periods without a request. */
  const idleMs = config.int('internal.unused.idle.ms')
  /** The loaded replicas that were unused at the last check. */
  const unused = new Set<Replica>()
  const steps = inSlices(clock, halt)
  let timer: Timer | undefined
  let checkedOffset = -1

  /**
   * Internal topics stay loaded, because coordinators keep references to their partitions. A
   * follower also stays loaded if its leader does not support StartFetching.
   */
  const mustBeLoaded = (topic: string, leader: number): boolean =>
    isInternalTopic(topic) ||
    (leader >= 0 && leader !== nodeId && !unloadsReplicas(image().brokers().get(leader)))

  function forgetUsed(): void {
    for (const replica of unused) if (replica.log?.isUnused() !== true) unused.delete(replica)
  }

  /**
   * Whether another unused replica can be loaded. At the limit, it first checks which replicas in `unused`
   * have got records, and removes them. That check runs at most once for each image.
   */
  function isBelowLimit(): boolean {
    if (unused.size === loadedMax && checkedOffset !== image().offset) {
      checkedOffset = image().offset
      forgetUsed()
    }
    return unused.size < loadedMax
  }

  function* sweep(): Generator<void> {
    forgetUsed()
    for (const replica of unused) {
      if (unused.size <= loadedMax) break
      const { wasNeeded } = replica
      replica.wasNeeded = false
      if (
        !wasNeeded &&
        isIdle(replica, image()) &&
        !mustBeLoaded(replica.topic, replica.context.leader)
      ) {
        unload(replica)
      }
      yield
    }
    timer = undefined
    sweepLater()
  }

  function sweepLater(): void {
    if (isStopped() || timer !== undefined || unused.size <= loadedMax) return
    timer = clock.setTimeout(() => {
      steps.add(sweep())
      steps.runLater()
    }, idleMs)
  }

  return {
    loadedMax,
    /** Whether a new or changed replica without records is loaded before a request needs it. */
    wants: (topic: string, leader: number): boolean =>
      isBelowLimit() || mustBeLoaded(topic, leader),
    loaded(replica: Replica): void {
      if (replica.log?.isUnused() !== true || isInternalTopic(replica.topic)) return
      unused.add(replica)
      sweepLater()
    },
    forget: (replica: Replica): void => void unused.delete(replica),
    stop(): void {
      steps.stop()
      if (timer !== undefined) clock.clearTimeout(timer)
    },
  }
}

/** Whether the replica can be unloaded: the image has all its state, and no fetch watches it. */
function isIdle(replica: Replica, image: MetadataImage): boolean {
  const { context, log } = replica
  const state = partitionInImage(image, replica)
  return (
    log?.isUnused() === true &&
    log.future === undefined &&
    replica.actor === undefined &&
    context.partitionEpoch === state?.partitionEpoch &&
    context.proposedIsr === context.isr &&
    replica.replicaFetches.size +
      replica.consumerFetches.length +
      (replica.sharePartitions?.length ?? 0) ===
      0
  )
}
