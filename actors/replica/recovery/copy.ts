/**
 * Copies records from another replica while the partition has no leader to fetch from (P27).
 *
 * It truncates only records that a later leader has certainly replaced. It can also copy records that
 * were never committed. That is safe, because any leader is allowed to commit such records.
 */
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { invariant } from '../../../util/invariant.ts'
import { type Log, StorageError } from '../../ports/partition-log.ts'
import { commonEnd } from '../follower/truncation.ts'
import type { AssignedReplica } from '../state/assignments.ts'
import type { PortsOf } from '../state/ports.ts'
import { type CandidateLog, logPositionOf } from './best-log.ts'
import { hasNewLeader, type InspectPorts, localLog, mayTakeRecords } from './inspect.ts'
import type { RecoveryPeers } from './peers.ts'
import { BYTES_MAX, type LongerLog } from './serve-replicas.ts'

/**
 * Here, `isStopped` must be true if the broker stops, and also if the recovery of this replica has
 * ended.
 */
export type CopyPorts = InspectPorts & PortsOf<'log' | 'table' | 'isStopped'>

type Extent = 'all' | 'onlyTruncate'

/**
 * Replication throttles do not apply: they protect in-sync replicas, and this partition has none.
 *
 * @returns whether the log durably has all records of the source
 */
export async function copyFromReplica(
  ports: CopyPorts,
  peers: RecoveryPeers,
  assigned: AssignedReplica,
  source: CandidateLog,
  how: Extent,
): Promise<boolean> {
  const { log, store, isStopped } = ports
  const { topic, partition } = assigned
  const before = store.get(assigned)
  const from = before === undefined ? 0 : logPositionOf(localLog(before)).endOffset
  let own: Log | undefined
  try {
    let mayDiverge = source.divergingEnd >= 0
    for (let end = from; mayDiverge || end < source.endOffset;) {
      if (hasNewLeader(ports, assigned)) return false
      const [more] = await peers.read(source.brokerId, [assigned], how === 'all' ? BYTES_MAX : 0)
      if (more === undefined || isStopped()) break
      own = ownLog(ports, assigned)
      if (own === undefined) break
      const epoch = own.latestEpoch()
      mayDiverge = more.divergingEnd >= 0
      if (mayDiverge) await truncateOutdated(ports, own, more)
      else if (how === 'onlyTruncate') break
      else if (end < more.startOffset) truncateFully(ports, own, more.startOffset)
      await own.truncating()
      if (isStopped() || store.get(assigned) !== own) return false
      own.appendAsFollower(more.records, more.lastEpoch, true)
      // Adopt the source's log start. This log may be an old copy that still has deleted records
      // (P23).
      if (!mayDiverge) own.advanceStartOffset(Math.min(more.startOffset, own.endOffset()))
      if (own.endOffset() === end && own.latestEpoch() === epoch) break
      end = own.endOffset()
    }
    if (own === undefined || how === 'onlyTruncate' || isStopped()) return false
    const fields = { topic, partition, from, to: own.endOffset(), brokerId: source.brokerId }
    log.info(fields, 'records copied from another replica, whose log was longer')
    if (own.endOffset() < source.endOffset || peers.isSilent(source.brokerId)) return false
    // Sync the log, because it counts as suspect until the copied records are on disk.
    await own.flush()
    return true
  } catch (error) {
    // The failure listener of the log directory reports the error.
    if (error instanceof StorageError) return false
    if (!(error instanceof KafkaError)) throw error
    log.warn({ topic, partition, err: error }, 'the records of another replica are invalid')
    return false
  }
}

/**
 * Truncates the outdated end of the log. It first saves those records in a separate file, because
 * they may have been committed before an unclean election.
 */
async function truncateOutdated(ports: CopyPorts, own: Log, other: LongerLog) {
  const offset = commonEnd(own, { epoch: other.divergingEpoch, endOffset: other.divergingEnd })
  const isWanted = () => !ports.isStopped() && ports.store.get(own) === own
  await own.saveTail(offset, isWanted)
  if (!isWanted()) return
  // Our records before the start of the other log cannot be compared with that log, so drop them,
  // too.
  if (offset <= other.startOffset) return truncateFully(ports, own, other.startOffset)
  checkNotServed(ports, own)
  own.truncateTo(offset)
}

function truncateFully(ports: CopyPorts, own: Log, startOffset: number) {
  checkNotServed(ports, own)
  own.truncateFullyAndStartAt(startOffset)
}

export function checkNotServed({ table }: PortsOf<'table'>, own: Log): void {
  const { topic, partition } = own
  const isServed = table.find(own)?.log === own
  invariant(!isServed, 'P27: a recovery changes no log that is in use', { topic, partition })
}

/** @returns undefined if the replica cannot accept records */
function ownLog(ports: CopyPorts, assigned: AssignedReplica): Log | undefined {
  const { store, settingsOf } = ports
  const { topic, topicId, directoryId } = assigned
  if (!mayTakeRecords(ports, assigned)) return undefined
  const isNew = store.get(assigned) === undefined
  if (isNew && store.mayBeOffline(assigned, topicId, directoryId)) return undefined
  const settings = settingsOf(topic).log
  const own = store.get(assigned) ?? store.create(assigned, topicId, settings, directoryId)
  if (own.topicId !== topicId) return undefined
  checkNotServed(ports, own)
  own.reconfigure(settings)
  return own
}
