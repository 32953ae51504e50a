/** A shard is one partition of an internal topic that this broker leads and coordinates. */

import type { coordinatorPartition } from '../../../machines/coordinator-partition.ts'
import { type WarningPorts, warnLimited } from '../../../util/warnings.ts'
import type { HostedActor } from '../../hosting/host-chart.ts'
import type { TopicPartition } from '../../ports/partition-log.ts'
import type { CoordinatorLog } from './log.ts'

export type CoordinatorShard = {
  readonly partition: number
  /** The shard is loading, serving, failed or unloaded. Only a serving shard handles requests. */
  readonly actor: HostedActor<typeof coordinatorPartition>
  readonly log: CoordinatorLog
}

/** The time between checks whether a partition has finished loading. */
export const LOADING_RETRY_MS = 10

export const isLoading = ({ actor }: CoordinatorShard): boolean =>
  actor.getSnapshot().hasTag('loading')
export const isServing = ({ actor }: CoordinatorShard): boolean =>
  actor.getSnapshot().hasTag('serving')
/** Once this is true, it stays true. Callers use it to ignore late events. */
export const isUnloaded = ({ actor }: CoordinatorShard): boolean =>
  actor.getSnapshot().hasTag('unloaded')
export const leaderEpochOf = ({ actor }: CoordinatorShard): number =>
  actor.getSnapshot().context.leaderEpoch

/** A long task. At each `yield` it pauses, so that the event loop can run. */
export type SlicedTask = Generator<void, void>

export type EndedTransaction = {
  producerId: number
  isCommit: boolean
  /**
   * The offset of the transaction marker. Records after it belong to the producer's next
   * transaction. Absent while the shard is loading.
   */
  markerOffset?: number
}

/** The part that differs between group, transaction and share coordinator. */
export type CoordinatorKind<S extends CoordinatorShard> = {
  /** The internal topic, such as `__consumer_offsets`. */
  topic: string
  /** Adds the coordinator's own empty state to the shard. */
  open(shard: CoordinatorShard): S
  /** Applies one record of the log while the shard is loading. */
  replay(shard: S, key: Buffer, value: Buffer | null): void
  /** Replays a record that takes effect only if its transaction commits. */
  replayPending?(shard: S, producerId: number, key: Buffer, value: Buffer | null): void
  /** Applies a transaction marker, during loading or later. */
  endTransaction?(shard: S, of: EndedTransaction): void
  /** Starts timers and unfinished work after loading. */
  resume(shard: S): SlicedTask
  /** Responds to waiting clients and cancels all timers. */
  unload(shard: S): void
}

export function warnOfUnknownRecord(ports: WarningPorts, of: TopicPartition, key: Buffer): void {
  const keyType = key.length < 2 ? -1 : key.readInt16BE()
  warnLimited(
    ports,
    { ...of, keyType },
    'a record of an unknown kind was skipped; if clients need the newer release that wrote it, upgrade this broker',
    `${of.topic} ${keyType}`,
  )
}
