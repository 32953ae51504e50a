/** The epoch that this replica leads, if any, and the callers that wait for a commit. */

import type { QuorumContext } from '../../machines/quorum/types.ts'
import { keyOf } from '../../machines/quorum/votes.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { invariant } from '../../util/invariant.ts'
import { createCommitWaiters } from './commit-waiters.ts'
import { createLeaderState, type LeaderState } from './leader-state.ts'
import { currentVoters, type RaftReplica } from './replica.ts'
import { NotLeaderError, type ReplicaKey } from './types.ts'

export type LeaderRole = {
  /** Undefined if this replica does not lead. */
  current(): LeaderState | undefined
  start(context: QuorumContext): void
  /**
   * Ends the leadership. Callers that wait for a commit get a NotLeaderError with the message
   * `why`.
   */
  end(why: string): void
  /** Returns the preferred successors of the last epoch, and clears them. */
  takeSuccessors(): ReplicaKey[]
  /** @throws NotLeaderError if this replica does not lead `epoch` */
  append(epoch: number, records: MetadataRecord[], metadataVersion?: number): number
  /**
   * Resolves when `offset` is committed. Rejects with NotLeaderError if this replica does not lead,
   * or stops leading, before then.
   */
  committed(offset: number): Promise<void>
  /** Resolves the callers that wait for an offset below `highWatermark`. */
  highWatermarkRaised(highWatermark: number): void
}

export function createLeaderRole(replica: RaftReplica): LeaderRole {
  const waiters = createCommitWaiters()
  let leadership: LeaderState | undefined
  let successors: ReplicaKey[] = []

  return {
    current: () => leadership,
    start({ epoch, responses, voters }) {
      invariant(leadership === undefined, 'R1: a replica leads one epoch at a time')
      const granting = voters.filter((voter) => responses[keyOf(voter)] === true)
      leadership = createLeaderState(replica, epoch, granting)
    },
    end(why) {
      successors = leadership?.progress.successors(currentVoters(replica)) ?? []
      leadership?.end()
      leadership = undefined
      waiters.reject(new NotLeaderError(why))
    },
    takeSuccessors() {
      const taken = successors
      successors = []
      return taken
    },
    append(epoch, records, metadataVersion) {
      if (leadership?.epoch !== epoch) {
        throw new NotLeaderError(`this replica does not lead epoch ${epoch} of the metadata quorum`)
      }
      return leadership.append(records, metadataVersion)
    },
    committed(offset) {
      if (offset < replica.highWatermark()) return Promise.resolve()
      if (leadership === undefined) {
        const why = `only the leader of the metadata quorum knows when offset ${offset} is committed`
        return Promise.reject(new NotLeaderError(why))
      }
      return waiters.wait(offset)
    },
    highWatermarkRaised: waiters.resolve,
  }
}
