/**
 * S31: a leader deletes by `retention.ms` only what is also too old by its clock of ten minutes ago, and by
 * the clock of another node. The check reads the machines' clocks, and nothing that a node has measured.
 */
import type { Replica } from '../../../actors/replica/state/replica.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { type Logs, viewUsed } from './logs.ts'
import type { PartitionChecker } from './partition.ts'
import { must } from './violation.ts'

const REMEMBER_MS = 600_000
/** A node ignores a smaller difference, and a measurement may be wrong by as much. */
const TOLERANCE_MS = 5_001

/** Offsets are wall clocks minus the monotonic clock of the life's machine. */
type Life = {
  /** The machine's offset at the start, and each later one with its monotonic time. */
  own: { offsetMs: number; sinceMs: number }[]
  /** The highest offset of any other machine. Infinite if the node may have found nobody to ask. */
  othersMs: number
}

const offsetOf = ({ machine }: SimNode, to: SimNode): number =>
  machine.now() - to.machine.monotonic()

export function checkExpiry(
  cluster: SimCluster,
  logs: Logs,
  partitions: Pick<PartitionChecker, 'deletable'>,
) {
  const lives = new Map<SimNode, Life>()
  /** The log start of each leader at its last step. */
  const starts = new WeakMap<Replica, number>()

  function readClocks(node: SimNode, life: Life): void {
    const offsetMs = offsetOf(node, node)
    if (Math.abs(offsetMs - life.own.at(-1)!.offsetMs) > 2) {
      life.own.push({ offsetMs, sinceMs: node.machine.monotonic() })
    }
    const voters = node.parts?.quorum.voters() ?? []
    if (voters.length === 1 && voters[0]!.id === node.id) life.othersMs = Infinity
    for (const other of cluster.nodes) {
      if (other !== node) life.othersMs = Math.max(life.othersMs, offsetOf(other, node))
    }
  }

  /** The latest time by which the node may expire anything. */
  function latestMs({ machine }: SimNode, { own, othersMs }: Life): number {
    const trusted = own.filter(
      ({ sinceMs }) => sinceMs <= machine.monotonic() - REMEMBER_MS + 1_000,
    )
    const ownMs = Math.max(...trusted.map(({ offsetMs }) => offsetMs))
    return machine.monotonic() + Math.min(ownMs, othersMs + TOLERANCE_MS) + TOLERANCE_MS
  }

  function checkStart(node: SimNode, life: Life, replica: Replica): void {
    const { log, role, topic } = replica
    const before = starts.get(replica)
    if (log === undefined || role !== 'leader') return void starts.delete(replica)
    const start = log.startOffset()
    starts.set(replica, start)
    if (before === undefined || start <= before || topic.startsWith('__')) return
    const { retentionMs, retentionBytes } = log.config()
    if (retentionBytes >= 0 || start <= partitions.deletable(replica)) return
    const newest = viewUsed(logs, node, replica)?.entries.findLast(({ last }) => last < start)
    if (newest === undefined) return
    const earlyByMs = newest.timestamp + retentionMs - latestMs(node, life)
    must(earlyByMs <= 0, 'S31', 'nothing expires by a clock that is in doubt', () => ({
      node: node.id,
      partition: `${topic}-${replica.partition}`,
      start,
      earlyByMs,
    }))
  }

  return {
    starting(node: SimNode): void {
      const own = [{ offsetMs: offsetOf(node, node), sinceMs: -Infinity }]
      lives.set(node, { own, othersMs: -Infinity })
    },
    step(touched: readonly SimNode[]): void {
      for (const [node, life] of lives) readClocks(node, life)
      for (const node of touched) {
        const life = lives.get(node)
        for (const replica of node.parts?.broker?.host.replicas.loaded() ?? []) {
          if (life !== undefined) checkStart(node, life, replica)
        }
      }
    },
  }
}
