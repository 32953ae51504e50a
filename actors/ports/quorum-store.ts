/**
 * The files of a quorum replica beside its log: the vote (`quorum-state`) and the snapshots
 * (`OFFSET-EPOCH.checkpoint`) of `__cluster_metadata-0`. A write is durable when it returns.
 */

/** Version 1 of the quorum-state file (KIP-853). Absent ids are -1 and null. */
export type QuorumState = {
  leaderId: number
  leaderEpoch: number
  votedId: number
  votedDirectoryId: string | null
}

/** `offset` is the end of the snapshot, exclusive; `epoch` is that of its last record. */
export type SnapshotId = { offset: number; epoch: number }

export type SnapshotWriter = {
  append(bytes: Buffer): void
  sizeBytes(): number
  /** Syncs in the background. Resolves when at most so many bytes are not synced. */
  drain(unsyncedBytes: number): Promise<void>
  /** Syncs and renames the file. The snapshot exists from now on. */
  freeze(): void
  abandon(): void
}

export type SnapshotReader = {
  id: SnapshotId
  sizeBytes: number
  read(position: number, maxBytes: number): Buffer
}

export type QuorumStore = {
  readState(): QuorumState | undefined
  /** @param staticVoters - their ids at kraft.version 0, which has an older format of the file */
  writeState(state: QuorumState, staticVoters?: readonly number[]): void
  /** Syncs in the background, one call at a time. A later `writeState` supersedes it. */
  writeStateLater(state: QuorumState, staticVoters?: readonly number[]): Promise<void>
  /** Whether this disk may have replaced that of a voter, and has not caught up yet (R23). */
  isNewVoter(): boolean
  setNewVoter(isNew: boolean): void
  /** Whether this disk has begun a quorum beside the one that its node belongs to (R10). */
  isSecondQuorum(): boolean
  markSecondQuorum(): void
  /** Complete snapshots, oldest first. */
  snapshots(): SnapshotId[]
  openSnapshot(id: SnapshotId): SnapshotReader | undefined
  /** A second writer of the same id starts from the beginning. */
  createSnapshot(id: SnapshotId): SnapshotWriter
  deleteSnapshot(id: SnapshotId): void
  /** The directory id (`meta.properties`) of the metadata log directory. */
  readonly directoryId: string
}
