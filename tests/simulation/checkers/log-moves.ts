/** S19: a replica that moves to another log directory loses nothing on its way. */
import { directoryOn } from '../../../actors/metadata/directory-ids.ts'
import type { FutureLog } from '../../../actors/ports/partition-log.ts'
import type { Replica } from '../../../actors/replica/state/replica.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { entryIn, type Logs, type LogView } from './logs.ts'
import { must } from './violation.ts'

const rowsOf = ({ parts }: SimNode) => parts?.broker?.host.replicas.loaded() ?? []

function assignedDirectory(cluster: SimCluster, node: SimNode, { topicId, partition }: Replica) {
  const state = cluster.newestImage()?.topicById(topicId)?.partition(partition)
  return state && directoryOn(state, node.id)
}

/**
 * The replica is being added, and its broker lags by a leader epoch. So the broker may have missed
 * that the replica was removed in between.
 */
function isOutdated(
  cluster: SimCluster,
  { id }: SimNode,
  { topicId, partition, context }: Replica,
) {
  const state = cluster.newestImage()?.topicById(topicId)?.partition(partition)
  if (!state?.addingReplicas.includes(id) || state.isr.includes(id)) return false
  return context.leaderEpoch < state.leaderEpoch
}

export function checkLogMoves(cluster: SimCluster, logs: Logs) {
  /**
   * Why a future log may be behind in the directory that the controller knows. One that a start has
   * found may, until its broker serves clients. So may one that begins there before its replica has
   * reported any move: the controller has not heard where the log lies. Both excuses end when the
   * controller is corrected.
   */
  const excuses = new WeakMap<FutureLog, 'found' | 'unreported' | 'none'>()
  const reported = new WeakSet<Replica>()

  function checkMirror(node: SimNode, replica: Replica) {
    const future = replica.log?.future
    if (future === undefined || future.failure() !== undefined) return
    const isAssigned = assignedDirectory(cluster, node, replica) === future.directoryId
    const isStarting = node.parts?.broker?.state() !== 'running'
    const first = reported.has(replica) ? 'none' : 'unreported'
    const excuse = excuses.get(future) ?? (isStarting ? 'found' : first)
    const isExcused = isAssigned && (excuse === 'unreported' || (excuse === 'found' && isStarting))
    excuses.set(future, isExcused ? excuse : 'none')
    if (isAssigned && !isExcused) reported.add(replica)
    must(
      !isAssigned || future.lag() === 0 || isExcused || isOutdated(cluster, node, replica),
      'S19',
      'a future log in the directory that the controller knows has all records',
      () => ({
        node: node.id,
        topic: replica.topic,
        partition: replica.partition,
        lag: future.lag(),
      }),
    )
  }

  return {
    step(touched: readonly SimNode[]): void {
      for (const node of touched) {
        if (node.directories.length > 1)
          for (const replica of rowsOf(node)) checkMirror(node, replica)
      }
    },
    swapped(old: LogView, now: LogView): void {
      const first = now.entries[0]?.base ?? now.end
      const kept = old.entries.filter(({ base }) => base >= first)
      const wrong = kept.find(({ base, crc }) => entryIn(now, base)?.crc !== crc)
      const details = () => ({ node: now.nodeId, from: old.folder, to: now.folder, wrong })
      const isSame = wrong === undefined && kept.length === now.entries.filter(isIn(old)).length
      must(isSame, 'S19', 'a future log that replaces its log has the same batches', details)
      const isDurable = now.entries.every((entry) => logs.isDurable(now.nodeId, entry))
      must(isDurable, 'S19', 'a future log is durable before its log is deleted', details)
    },
  }
}

/** Retention may have deleted the first segments of the old log earlier than those of its copy. */
const isIn =
  ({ entries, end }: LogView) =>
  ({ base }: { base: number }) =>
    base >= (entries[0]?.base ?? end)

/** The replicas that still move, or lie in another directory than the controller knows. */
export const misplaced = (cluster: SimCluster): object[] =>
  cluster.nodes.flatMap((node) =>
    [...rowsOf(node)].flatMap((replica) => {
      const { log, topic, partition } = replica
      const assigned = assignedDirectory(cluster, node, replica)
      const isKnown = node.directories.some(({ id }) => id === assigned)
      const isMisplaced = log && (log.future || (isKnown && log.directoryId !== assigned))
      return isMisplaced ? { node: node.id, topic, partition, lag: log.future?.lag() } : []
    }),
  )
