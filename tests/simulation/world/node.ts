/** A machine of the simulated cluster, and the node that runs on it. */

import type { Clock } from '../../../actors/ports/clock.ts'
import type { RaftReplica } from '../../../actors/quorum/replica.ts'
import type { RunningNode } from '../../../runtime/node/node.ts'
import type { NodeParts } from '../../../runtime/observe/sources/node-parts.ts'
import type { Dial } from '../../../transport/tcp/dial.ts'
import type { SeededRandom } from '../../support/random.ts'
import type { SimDisk } from './disk.ts'
import type { Release } from './releases.ts'
import type { Machine } from './scheduler.ts'
import type { TcpNetwork } from './tcp-network.ts'

/** One process on a machine. Its timers end with it. */
export type Life = { clock: Clock; random: SeededRandom; onEnd(then: () => void): void }

export type ModelLife = Life & ReturnType<TcpNetwork['portsOf']> & { incarnationId: string }

export type SimNode = {
  readonly id: number
  readonly isBroker: boolean
  readonly isController: boolean
  readonly address: string
  readonly machine: Machine
  readonly disk: SimDisk
  /** The first log directory, which also holds the metadata log. */
  readonly directory: string
  /** The directory id from the latest formatting. A wiped disk gets a new one. */
  directoryId: string
  /** `log.dirs` */
  readonly directories: readonly SimLogDirectory[]
  /** Log directories that failed in this life. The node has to continue without them. */
  readonly offline: Set<string>
  running: RunningNode | undefined
  /** Ends the node, also while it starts. Undefined if nothing runs. */
  end: (() => void) | undefined
  parts: NodeParts | undefined
  /** How often the node was started. */
  lives: number
  /** Since when the node runs without a pause. */
  awakeSinceMs: number
  /** The disk failed in this life, so the node has to end. */
  isStricken: boolean
  /**
   * Set while the node may refuse to start, because a file that it needs is missing. Called with
   * the error; the next start has to succeed.
   */
  refused: ((why: unknown) => void) | undefined
  /** Like `refused`, but for every start until it is unset, and also while the broker catches up. */
  mayRefuse?: ((why: unknown) => void) | undefined
  /** Ends the other processes with the same node id. */
  readonly duplicates: Set<() => void>
  /** The quorum replicas of those processes, and of the ones that have ended. */
  readonly duplicateReplicas: RaftReplica[]
  /** The error of the latest life that ended by itself. */
  endedBy: unknown
  /** The node was asked to stop in this life, so it asks to be fenced. */
  isStopping: boolean
  /** The disk lost data, and the broker has not registered since. */
  isSuspect: boolean
  /** Its address for clients refuses the connections of other nodes. */
  refusesPeers?: boolean
  /** How long a timer of 0 ms takes during the fault `slowTurns`. */
  slowTurnMs?: number
  /** Settings of this node alone, from its next start on. */
  config?: Record<string, string>
  /** The release whose link it has, from its next start on. It has no effect over TCP. */
  release?: Release
  /** Runs in place of the production node. It needs the link over TCP. */
  model?: ((life: ModelLife) => void) | undefined
  /** Connects to hosts that are not nodes. */
  dialOutside?: (life: Life) => Dial
}

/** The parts of a node that determine its configuration and its directories. */
export type Formatted = Pick<
  SimNode,
  'id' | 'isBroker' | 'isController' | 'address' | 'machine' | 'disk' | 'directories' | 'config'
>

export type SimLogDirectory = { readonly path: string; id: string }
