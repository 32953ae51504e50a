/** The interface between a quorum replica and the other actors of its node. */
import type { MetadataRecord } from '../../transport/records/metadata.ts'

/** A replica of the quorum: an id and the directory it stores its log in (KIP-853). */
export type ReplicaKey = { id: number; directoryId: string }

export type QuorumEndpoint = { name: string; host: string; port: number }

export type Voter = ReplicaKey & {
  endpoints: QuorumEndpoint[]
  kraftVersion: { min: number; max: number }
}

export type LeaderAndEpoch = {
  /** -1 while unknown. */
  leaderId: number
  epoch: number
}

/** A committed batch of metadata records. A control batch has no records. */
export type CommittedBatch = {
  baseOffset: number
  lastOffset: number
  epoch: number
  appendTimestampMs: number
  sizeBytes: number
  /** Decoded on first use. */
  readonly records: MetadataRecord[]
}

export type LoadedSnapshot = {
  /** Inclusive. */
  lastContainedOffset: number
  lastContainedEpoch: number
  lastContainedTimestampMs: number
  sizeBytes: number
  /** Slices of records in order, each of a few thousand at most. */
  batches: Iterable<MetadataRecord[]>
}

/** A listener hears everything once and in order (R8). */
export type QuorumListener = {
  handleCommit(batch: CommittedBatch): void
  /**
   * The snapshot replaces everything heard before. If the listener returns an iterator, it is
   * advanced by one step in each turn of the event loop, and nothing else is delivered until it
   * ends.
   */
  handleLoadSnapshot(snapshot: LoadedSnapshot): Iterator<unknown> | undefined
  /**
   * There is a new epoch, or a new leader of the current one. If this replica leads, the listener
   * hears of it only after all records of earlier epochs (R15). It hears at once when that ends.
   */
  handleLeaderChange(leader: LeaderAndEpoch): void
}

/** One participant of the metadata quorum: voter or observer. */
export type Quorum = {
  readonly clusterId: string
  readonly self: ReplicaKey
  /** Opens the log, restores vote and voters, and joins. Resolves when the chart runs. */
  start(): Promise<void>
  /** Stops. A leader resigns first and names its preferred successors (EndQuorumEpoch). */
  stop(): Promise<void>
  listen(listener: QuorumListener): void
  leaderAndEpoch(): LeaderAndEpoch
  /** Exclusive; -1 while unknown. */
  highWatermark(): number
  endOffset(): number
  voters(): Voter[]
  /** The endpoint of the leader; null if none is known. */
  leaderEndpoint(): QuorumEndpoint | null
  /**
   * Appends one atomic batch in `epoch`. The records get their offsets now. They are committed when
   * `handleCommit` delivers them.
   * @returns the offset of the last record
   * @param metadataVersion decides the versions of the records; if absent, the newest level
   * @throws NotLeaderError if this replica no longer leads `epoch`
   * @throws RecordBatchTooLargeError
   */
  append(epoch: number, records: MetadataRecord[], metadataVersion?: number): number
  /**
   * Resolves when `offset` is committed; rejects with NotLeaderError if the leadership ends first.
   */
  committed(offset: number): Promise<void>
  /**
   * Gives up the leadership of `epoch`, because its records cannot be applied or the node stops.
   */
  resign(epoch: number): void
  /**
   * Writes a snapshot of all committed records up to `lastOffset`, inclusive, in slices. Then it
   * deletes the log below. Resolves with the size in bytes, or undefined if the snapshot exists
   * already.
   */
  writeSnapshot(
    lastOffset: number,
    lastEpoch: number,
    lastTimestampMs: number,
    slices: Iterable<MetadataRecord[]>,
    metadataVersion?: number,
  ): Promise<number | undefined>
  /**
   * Bytes of log since the newest snapshot, and the snapshot's age: they decide when to write the
   * next.
   */
  sinceSnapshot(): { bytes: number; ms: number }
}

export class NotLeaderError extends Error {}
export class RecordBatchTooLargeError extends Error {}
