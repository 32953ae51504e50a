/** Declares the broker's ports, and the state that all parts of the replica manager share. */
import type { Link } from '../../../transport/links/link.ts'
import type { Tap } from '../../../util/tap.ts'
import type { NodePorts } from '../../node-ports.ts'
import type { FetchOrder } from '../../overload/service-order.ts'
import type { BatchValidator } from '../../ports/batch-validator.ts'
import type { Clock } from '../../ports/clock.ts'
import type { LogDirectory, LogManager } from '../../ports/log-store.ts'
import type { StorageError } from '../../ports/partition-log.ts'
import type { ControllerChannel } from '../../requests/controller-channel.ts'
import type { ReplicaCharts, SendToReplica } from './charts.ts'
import type { ReplicationStep } from './progress.ts'
import type { ReplicaTable } from './table.ts'
import type { TopicSettings } from './topic-settings.ts'

export type ManagerPorts = NodePorts<
  | 'nodeId'
  | 'clock'
  | 'expiryNow'
  | 'random'
  | 'config'
  | 'log'
  | 'image'
  | 'halt'
  | 'giveUp'
  | 'transitions'
> & {
  /** The clock for retention, compaction and the other scheduled tasks. */
  dataClock: Clock
  link: Link
  /** All nodes of the cluster run in this process. */
  isEmbedded?: boolean
  store: LogManager
  /** If absent, a delayed fetch completes as soon as it has enough records. */
  order?: FetchOrder | undefined
  /** If absent, all batches are validated during their append. */
  validator?: BatchValidator | undefined
  brokerEpoch(): number
  controller: ControllerChannel
  /** A log directory has failed. The next heartbeat reports it. */
  directoryFailed(directory: LogDirectory, why: StorageError): void
}

export type ReplicaPorts = ManagerPorts & {
  table: ReplicaTable
  charts: ReplicaCharts
  send: SendToReplica
  progress: Tap<ReplicationStep>
  /** When a replica was last found to wait for a slow disk, by the id of its log directory (L11). */
  slowDisks: Map<string, number>
  settingsOf(topic: string): TopicSettings
  /** True once the replica manager has begun to stop. */
  isStopped(): boolean
}

export type PortsOf<Name extends keyof ReplicaPorts> = Pick<ReplicaPorts, Name>
