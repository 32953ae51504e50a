/** Reads the state of a replica that its recovery needs, from the disk and the metadata. */
import { conditionOf, type LogCondition } from '../../../machines/log-condition.ts'
import type { Role } from '../../../machines/replica-recovery.ts'
import type { Log } from '../../ports/partition-log.ts'
import type { DirPlacement } from '../directories/placement.ts'
import { endOfEpoch } from '../fetch/read-checks.ts'
import { type AssignedReplica, isReplicaNeeded, partitionInImage } from '../state/assignments.ts'
import type { PortsOf } from '../state/ports.ts'
import type { InspectedLog } from './best-log.ts'

export type InspectPorts = PortsOf<'nodeId' | 'store' | 'image' | 'settingsOf'> & {
  placement: Pick<DirPlacement, 'isOnline' | 'waitsForDirectory'>
}

export function inspectLog(
  { nodeId, store, placement }: InspectPorts,
  of: AssignedReplica,
): LogCondition {
  const own = store.get(of)
  const isOffline = () => placement.waitsForDirectory(of, isReplicaNeeded(of.state, nodeId))
  return conditionOf({
    directory: placement.isOnline(of) ? 'online' : isOffline() ? 'offline' : 'gone',
    log: own === undefined ? 'none' : own.isFuture ? 'future' : 'found',
    hasHole: own?.hasHole === true,
    lacksEnd: own?.isSuspect() === true,
  })
}

/** The epochs are looked up in the log itself, so use the result before the next await. */
export const localLog = (own: Log, highWatermark = 0): InspectedLog => ({
  startOffset: own.startOffset(),
  endOffset: own.endOffset(),
  highWatermark,
  latestEpoch: own.latestEpoch() ?? -1,
  hasHole: own.hasHole === true,
  isSuspect: own.isSuspect(),
  epochAt: (offset) => own.epochAt(offset) ?? -1,
  epochAtStop: (offset) => own.epochAtStop?.(offset) ?? own.epochAt(offset) ?? -1,
  endOfEpoch: (epoch) => endOfEpoch(own, epoch),
})

/**
 * The partition's leader epoch after it has lost its leader. If the metadata still names the former
 * leader, add one, because the controller will raise the epoch.
 */
export const epochWithoutLeader = ({ state }: AssignedReplica): number =>
  state.leaderEpoch + (state.leader < 0 ? 0 : 1)

/** Whether the log has lost records: it ends below its recovery point, or it has a hole. */
export const lacksRecords = (own: Log | undefined): boolean =>
  own !== undefined && (own.isSuspect() || own.hasHole === true)

export function recoveryRoleOf({ state }: AssignedReplica, nodeId: number): Role {
  if (state.replicas.length < 2) return 'only'
  return isReplicaNeeded(state, nodeId) ? 'last' : 'follower'
}

/**
 * Whether records may be copied to this replica. Returns false if its log is possibly in an offline
 * directory, because such a replica cannot be elected, and must not get a second log.
 */
export function mayTakeRecords(ports: InspectPorts, of: AssignedReplica): boolean {
  const own = ports.store.get(of)
  if (ports.placement.isOnline(of)) return own?.isFuture !== true
  return own !== undefined && !own.isFuture && inspectLog(ports, of) !== 'offline'
}

/** Whether another replica was elected meanwhile, so that this one can fetch the rest as its follower. */
export function hasNewLeader({ nodeId, image }: InspectPorts, assigned: AssignedReplica): boolean {
  const { state } = assigned
  const now = partitionInImage(image(), assigned)
  if (now === undefined || isReplicaNeeded(state, nodeId)) return false
  return now.leader >= 0 && now.leaderEpoch > state.leaderEpoch
}
