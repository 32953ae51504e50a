/** The part of a script that only a migration has. */
import type { MigrationStep } from '../../../actors/migration/model/status.ts'

/**
 * Most steps of a migration last only milliseconds, so faults aim at moments instead of times. A moment is
 * a state that the chart enters, or one of these:
 * - `start`: the history begins.
 * - `claimApplied`: ZooKeeper has applied a claim, and has not responded yet.
 * - `copyUnderWay`: topics are committed, and their transaction is open.
 * - `copyCommitted`: the transaction has ended, and /migration does not name it yet.
 * - `writeApplied`: ZooKeeper has applied a change of metadata, and has not responded yet.
 */
export type Moment =
  MigrationStep | 'start' | 'claimApplied' | 'copyUnderWay' | 'copyCommitted' | 'writeApplied'

export type TrapFault =
  | 'kill'
  | 'pause'
  | 'isolate'
  | 'sessionExpires'
  /** The next requests to ZooKeeper are late, and the node is cut off from the others meanwhile. */
  | 'lateWrites'
  | 'zooKeeperStops'

/** A fault that happens once. If it finds no target, it waits for the next such moment. */
export type Trap = {
  when: Moment
  /** So many of these moments pass first. */
  skip?: number
  afterMs?: number
  do: TrapFault
  /** If absent, the active controller. */
  node?: number
  forMs: number
}

export type MigrationPlan = {
  traps: Trap[]
  /** The mean delay between a node and ZooKeeper. */
  zooKeeperMs: number
  /** See `firstZnodes`. */
  manyAcls?: number
  /** The operator's step after the faults. If absent, the history ends with the dual writes. */
  ending?: 'wayBack' | 'finalize'
}
