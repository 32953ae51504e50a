/** A race aims requests and faults at one moment in the life of a partition without records. */
import type { Fault, Target, Timed } from './script.ts'

/** `internal.unused.idle.ms` in most seeds, so that a race need not wait long for an unloading. */
export const SHORT_IDLE_MS = 400

/** The partition's leader when the race begins, one of its followers, or the active controller. */
export type Role = 'leader' | 'follower' | 'controller'

export type RaceRequest =
  /** One record with `acks=all`, or with `acks=1`. */
  | 'write'
  | 'writeLoosely'
  /** One Fetch, or a consumer that stays. */
  | 'fetch'
  | 'subscribe'
  /** One ShareFetch, whose session then stays open without requests. */
  | 'shareFetch'
  /** ListOffsets, DescribeLogDirs and DescribeProducers, which load nothing. */
  | 'look'
  | 'moveLog'
  /** Moves each other partition of the topic to some log directory. */
  | 'moveOthers'
  /** Moves the replica to the first log directory. */
  | 'moveAway'
  /** Moves a replica with records to the log directory of this one. */
  | 'moveIn'
  /** Names a path that is no log directory, or a topic whose name is too long for a move. */
  | 'moveWrongly'
  /** Cordons one of several log directories, in place of any other. */
  | 'cordon'
  /** Creates a topic whose only replicas are on this broker. It never gets records. */
  | 'createSingle'
  | 'deleteRecords'
  | 'configure'
  /** Makes the follower the preferred leader, and elects it. */
  | 'elect'
  /** Adds the follower by a reassignment. If it is a replica already, it is removed first. */
  | 'addFollower'
  | 'cancel'
  /** Deletes the spare topic, and creates it again. */
  | 'recreate'

/** A `diskError` in the directory -1 hits the one that has the partition. */
type NodeFault = Extract<Fault, { node: Target; forMs: number } | { do: 'stopAll' }>
export type RaceStep = Timed<(NodeFault | { do: RaceRequest }) & { node: Role }>

export type Race = {
  do: 'race'
  /** These steps cause the moment. */
  before: RaceStep[]
  /**
   * A follower answers this request for the partition, or the leader unloads it, loads its first log
   * after a restart, or loses a log directory.
   */
  moment: 'ListUnusedReplicas' | 'StartFetching' | 'unloaded' | 'starting' | 'offline'
  /** Their times count from the moment. */
  after: RaceStep[]
}
