/** Runs the chart of one quorum replica, and connects its actions to the other parts. */

import { isOnlyVoter, leaderOf } from '../../machines/quorum/rules.ts'
import type { QuorumContext, QuorumEvent, QuorumInput } from '../../machines/quorum/types.ts'
import { quorum } from '../../machines/quorum.ts'
import { invariant } from '../../util/invariant.ts'
import type { Timer } from '../../util/timers.ts'
import { hostChart } from '../hosting/host-chart.ts'
import { outerState } from '../hosting/outer-state.ts'
import type { Clock } from '../ports/clock.ts'
import type { QuorumElections } from './elections.ts'
import type { RaftFetcher } from './fetcher.ts'
import type { LeaderRole } from './leader-role.ts'
import type { PersistedState } from './persisted-state.ts'
import type { QuorumRole, RaftReplica } from './replica.ts'
import { reportForeignLeader } from './same-log.ts'

export type QuorumChart = {
  start(input: QuorumInput): void
  stop(): void
  hasStarted(): boolean
  /** State and context after the last transition. */
  role(): { state: QuorumRole; context: QuorumContext }
  send(event: QuorumEvent): void
  /**
   * Returns whether the vote is granted. Wait for `RaftReplica.storing` before sending the
   * response.
   */
  vote(event: Extract<QuorumEvent, { type: 'Vote' }>): boolean
}

type Parts = {
  replica: RaftReplica
  persisted: PersistedState
  elections: QuorumElections
  fetcher: RaftFetcher
  leader: LeaderRole
  /** Called when the role, the epoch or the leader changes. */
  roleChanged: () => void
}

/**
 * Returns a clock whose timers start only after the epoch and the vote are on disk. Vote requests wait
 * for that write, too. On a slow disk, the election could otherwise time out before they are sent.
 */
function clockAfterStoring({ clock, storing }: RaftReplica): Clock {
  /**
   * Maps the timer handle that the chart holds to the real timer, which starts after the disk
   * write.
   */
  const delayed = new Map<Timer, Timer>()
  return {
    ...clock,
    setTimeout(fire, ms) {
      const stored = storing()
      if (stored === undefined) return clock.setTimeout(fire, ms)
      const handle = clock.setTimeout(() => {}, ms)
      const fireOnce = () => {
        delayed.delete(handle)
        fire()
      }
      delayed.set(handle, handle)
      void stored.then(() => {
        if (delayed.has(handle)) delayed.set(handle, clock.setTimeout(fireOnce, ms))
      })
      return handle
    },
    clearTimeout(handle) {
      clock.clearTimeout(delayed.get(handle) ?? handle)
      delayed.delete(handle)
    },
  }
}

export function createChart(parts: Parts): QuorumChart {
  const { replica, persisted, elections, fetcher, leader } = parts
  const { logger } = replica
  let granted: boolean | undefined
  let lastRole = ''

  const charts = hostChart({ ...replica, clock: clockAfterStoring(replica) }, quorum, {
    actions: {
      // Usually, requests wait until the state is stored. A single voter sends no requests, so it must
      // store its state synchronously.
      persistState: ({ context }) =>
        persisted.persist(context, isOnlyVoter(context) ? 'now' : 'later'),
      respondToVote: (_, response) => {
        granted = response.granted
      },
      sendPreVotes: ({ context }) => elections.sendPreVotes(context),
      sendVoteRequests: ({ context }) => elections.sendVoteRequests(context),
      findLeader: () => fetcher.find(),
      fetchFromLeader: ({ context }) => fetcher.follow(context.leaderId, context.epoch),
      stopFetching: () => fetcher.stop(),
      startEpoch: ({ context }) => leader.start(context),
      beginEpoch: ({ context }) =>
        elections.beginEpoch(context, (voter) => leader.current()?.progress.lastFetchMs(voter)),
      claimLeadership: ({ context }) =>
        logger.info({ epoch: context.epoch }, 'this node leads the metadata quorum'),
      stopLeading: () => leader.end('this replica no longer leads the metadata quorum'),
      endEpoch: ({ context }) => elections.endEpoch(context, leader.takeSuccessors()),
      reportForeignLeader: ({ event }) => reportForeignLeader(replica, leaderOf(event)),
      unexpected: ({ context, event }) =>
        invariant(false, 'R4: at most one leader an epoch', { ...event, epoch: context.epoch }),
    },
  })
  let actor: ReturnType<typeof charts.create> | undefined

  function role(): { state: QuorumRole; context: QuorumContext } {
    invariant(actor !== undefined, 'the quorum replica has started')
    const { value, context } = actor.getSnapshot()
    return { state: outerState(value), context }
  }

  function send(event: QuorumEvent): void {
    if (replica.running()) actor?.send(event)
  }

  function onRoleChange(): void {
    const { state: to, context } = role()
    const { epoch, leaderId } = context
    const now = `${to} ${epoch} ${leaderId}`
    if (now === lastRole) return
    const [from] = lastRole.split(' ')
    lastRole = now
    logger.info({ from, to, epoch, leaderId }, 'quorum role changed')
    parts.roleChanged()
  }

  return {
    hasStarted: () => actor !== undefined,
    role,
    send,
    start(input) {
      actor = charts.create({
        id: `quorum-${replica.self.id}`,
        entity: {},
        input,
        onSnapshot: onRoleChange,
      })
      actor.start()
      onRoleChange()
    },
    stop: () => void actor?.stop(),
    vote(event) {
      granted = undefined
      send(event)
      if (!replica.running()) return false
      invariant(granted !== undefined, 'X1: every vote gets a response', { ...event })
      return granted
    },
  }
}
