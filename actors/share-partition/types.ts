/** The data of share partitions and share sessions. The functions of this directory change them. */
import type { ActorRefFrom } from 'xstate'
import type { sharePartition } from '../../machines/share-partition.ts'
import type { ErrorName } from '../../transport/protocol/errors.ts'
import type { Timer } from '../../util/timers.ts'
import type { Persister, SharePartitionKey } from '../coordinators/share-state/types.ts'
import type { NodePorts } from '../node-ports.ts'
import type { Clock } from '../ports/clock.ts'
import type { BrokerReplicas } from '../replica/replica-manager.ts'
import type { ReadonlyReplica } from '../replica/state/replica.ts'
import type { InFlight, InFlightBatch } from './in-flight.ts'
import type { TypicalBatch } from './read.ts'
import type { ShareSettings } from './settings.ts'

export type SharePorts = NodePorts<
  'config' | 'expiryNow' | 'log' | 'image' | 'halt' | 'transitions'
> & {
  /** The clock for delayed fetches. */
  clock: Clock
  /** The clock for acquisition locks. In the test kit, it follows `clock.advance`. */
  dataClock: Clock
  replicas: Pick<BrokerReplicas, 'find'>
  persister: Pick<Persister, 'read' | 'write'>
  /** Resolves when the dead letters of these records are written, or given up. */
  writeDeadLetters(share: SharePartition, batches: readonly InFlightBatch[]): Promise<void>
}

export type PartitionId = { readonly topicId: string; readonly partition: number }

/** The error of one partition in a response. */
export type ShareFailure = { readonly code: ErrorName; readonly message: string | null }

export type SharePartition = {
  readonly ports: SharePorts
  readonly key: SharePartitionKey
  readonly replica: ReadonlyReplica
  readonly actor: ActorRefFrom<typeof sharePartition>
  readonly settings: () => ShareSettings
  /** The sessions that fetch from here. */
  readonly entries: Set<SessionEntry>
  /** The entries with a delayed fetch, longest waiting first. Some may have completed since. */
  readonly waiting: Set<SessionEntry>
  readonly typical: TypicalBatch
  /** The offset of the records that were last brought into the page cache. */
  prefetched?: number | 'running'
  /** Schedules `processChanges` in a microtask. Call it after each change. */
  readonly wake: () => void
  leaderEpoch: number
  flight: InFlight
  /** The offset that `share.auto.offset.reset` has chosen, if that happened at this leader. */
  resetTo: number | undefined
  /** One timer for all acquisition lock timeouts. It may fire before the first of them. */
  lockTimer: { timer: Timer; dueMs: number } | undefined
  isArchiving: boolean
  /** Why the state could not be loaded, if clients should get that error. */
  failure: ShareFailure | undefined
}

/** One partition of a session. */
export type SessionEntry = PartitionId & {
  readonly session: ShareSession
  share: SharePartition | undefined
  /** The partition's error in the current fetch. */
  failure: ShareFailure | undefined
  /** The partition is new or had an error, so the next response names it even without records. */
  mustBeNamed: boolean
}

export type ShareMemberId = { readonly groupId: string; readonly memberId: string }

export type ShareSession = ShareMemberId & {
  readonly settings: () => ShareSettings
  /** The partition that was served least recently comes first. */
  readonly entries: Map<string, SessionEntry>
  /** The epoch that the next request must have. */
  epoch: number
  waiting: DelayedShareFetch | undefined
  /** Stops watching the client's connection. */
  unwatch: (() => void) | undefined
}

export type DelayedShareFetch = {
  readonly minBytes: number
  /** Completes the fetch if this partition now has enough records. */
  retry(changed: SessionEntry): void
  /** Completes the fetch without records. */
  giveUp(): void
}
