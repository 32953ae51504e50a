/** Compares the logs of a partition's replicas on all disks. */
import type { PartitionState } from '../../../actors/metadata/image.ts'
import { HIGH_WATERMARKS, LEADER_EPOCHS } from '../../../runtime/storage/files/checkpoints.ts'
import type { Entry } from '../checkers/log-entries.ts'
import { entryIn, type LogView, type PartitionOf } from '../checkers/logs.ts'
import type { SimNode } from '../world/cluster.ts'
import type { FaultPorts } from './faults.ts'
import { linesOf, parentOf } from './file-changes.ts'

type Ports = Pick<FaultPorts, 'cluster' | 'checker'>
type Entries = readonly Pick<Entry, 'base' | 'last' | 'epoch'>[]
export type Replicated = { of: PartitionOf; state: PartitionState }

export const NO_ENTRY = { epoch: -1, last: -1 }
const EPOCH_HEADER_LINES = 2

/**
 * An old copy of a log ends in a record that was truncated since. The former log may have been shorter,
 * or may have deleted that offset, so the other replicas are evidence, too.
 */
export function hasDiverged(restored: Entries, former: Entries, others: Entries[]): boolean {
  const end = restored.at(-1)
  if (
    end === undefined ||
    former.some(({ base, epoch }) => base === end.base && epoch === end.epoch)
  )
    return false
  return [former, ...others].flat().some(({ base, epoch }) => base <= end.last && epoch > end.epoch)
}

/** The high watermark in the memory of a broker, or in the checkpoint beside its log. */
export function highWatermarkAt({ parts, disk }: SimNode, of: PartitionOf, dir: string): number {
  const text = disk.file(`${parentOf(dir)}/${HIGH_WATERMARKS}`)?.data.toString('utf8')
  const line = text?.split('\n').find((each) => each.startsWith(`${of.topic} ${of.partition} `))
  return parts?.broker?.host.replicas.peek(of)?.highWatermark ?? Number(line?.split(' ')[2] ?? 0)
}

/**
 * A log ends too early, and each one that reaches the committed end has begun anew and is still empty.
 * These know no leader epoch, so they cannot tell an old copy from the log of an unclean leader.
 */
export function hasOnlyEmptiedSources(
  { cluster, checker }: Ports,
  { of, state }: Replicated,
): boolean {
  const committed = checker.committedEnd(of)
  const views = state.replicas.flatMap((id) => checker.logs.viewOf(id, of) ?? [])
  const knowsEpoch = ({ nodeId, folder, entries }: LogView) =>
    entries.length > 0 ||
    linesOf(cluster.node(nodeId), `${folder}/${LEADER_EPOCHS}`).length > EPOCH_HEADER_LINES
  return (
    views.some(({ end }) => end > 0 && end < committed) &&
    !views.some((view) => view.end >= committed && knowsEpoch(view))
  )
}

/** The other replicas that have each committed record of this broker. */
export function holders(
  checker: Ports['checker'],
  node: SimNode,
  { of, state }: Replicated,
): number[] {
  const { logs } = checker
  const end = checker.committedEnd(of)
  const own = logs.viewOf(node.id, of)
  const last = own?.entries.findLast((entry) => entry.last < end) ?? own?.lastDropped
  function hasAll(id: number): boolean {
    // The stop of such a replica completes its reassignment, which may be committed much later.
    if (end > 0 && state.removingReplicas.includes(id)) return false
    // A replica that is being added goes away if its reassignment is cancelled, and an unclean
    // election prefers the others.
    if (end > 0 && state.addingReplicas.includes(id)) return false
    if (end === 0 || state.isr.includes(id) || state.elr.includes(id)) return true
    const view = logs.viewOf(id, of)
    if (view === undefined || view.end < end) return false
    if (view.entries.every(({ base }) => base >= end)) return true
    return last !== undefined && entryIn(view, last.base)?.epoch === last.epoch
  }
  return state.replicas.filter((id) => id !== node.id && hasAll(id))
}
