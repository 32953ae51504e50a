/**
 * Keeps a voter safe when a second process has its id (R25). While the two cannot reach each other, both may vote and
 * acknowledge in the name of that voter. When they meet, each sends the other its epoch and the end of its log, and
 * the younger one halts (N6).
 */
import { includes, unknownDirectory } from '../../machines/quorum/votes.ts'
import type { StandIn } from '../../transport/links/link.ts'
import { warnLimited } from '../../util/warnings.ts'
import type { QuorumStore } from '../ports/quorum-store.ts'
import { createRestrictions, hasReached } from './new-voter.ts'
import {
  currentVoters,
  type Promised,
  type RaftReplica,
  type VoterRestrictions,
} from './replica.ts'

const BEHIND =
  'another process with this node id may have voted or acknowledged metadata in the name of this controller. ' +
  'Until this one has caught up, it supports only candidates that have that metadata, or the best log of all controllers'

const silent: VoterRestrictions = {
  told() {},
  requested() {},
  supports: () => false,
  confirmsEpoch: async () => false,
  caughtUp() {},
  release() {},
}

/** `directoryId` is that of the voter's key. */
type Message = Promised & { directoryId: string }

/** @param hasStarted - false while the log is not open yet */
export function createStandIn(
  replica: RaftReplica,
  store: QuorumStore,
  hasStarted: () => boolean,
): StandIn {
  const { self, log, voterSets } = replica

  function restrict(promised: Promised): void {
    replica.newVoter ??= createRestrictions(replica, store, { isNewDisk: false })
    replica.newVoter.told(promised)
    if (promised.epoch > replica.role().context.epoch)
      replica.send({ type: 'learned', epoch: promised.epoch, leaderId: -1, fromId: self.id })
    warnLimited({ log: replica.logger, clock: replica.clock }, promised, BEHIND)
  }

  function lacks(promised: Promised): boolean {
    const { epoch, leaderId } = replica.role().context
    // A voter that knows the leader of an epoch casts no further vote in it.
    const mayVoteAgain = epoch < promised.epoch || (epoch === promised.epoch && leaderId < 0)
    return mayVoteAgain || !hasReached(replica, promised)
  }

  return {
    promised() {
      const voters = replica.running() ? currentVoters(replica) : []
      if (voters.length < 2 || !includes(voters, self)) return undefined
      const message: Message = {
        directoryId: voterSets.kraftVersion() === 0 ? unknownDirectory : self.directoryId,
        epoch: replica.role().context.epoch,
        lastOffsetEpoch: log.lastEpoch(),
        lastOffset: log.endOffset(),
      }
      return Buffer.from(JSON.stringify(message))
    },
    told(bytes) {
      const { directoryId, ...promised }: Message = JSON.parse(bytes.toString())
      if (directoryId !== unknownDirectory && directoryId !== self.directoryId) return
      // Epoch 0 has neither an election nor records.
      if (promised.epoch === 0) return
      if (hasStarted()) {
        if (!lacks(promised)) return
        if (replica.running()) restrict(promised)
      }
      // After a restart, the voter no longer knows what was promised, and counts as a new disk.
      if (!store.isNewVoter()) store.setNewVoter(true)
    },
    stop() {
      if (!replica.running()) return
      replica.newVoter = silent
      const { state, context } = replica.role()
      if (state === 'leader') replica.send({ type: 'resign', epoch: context.epoch })
    },
  }
}
