/**
 * Hosts the replica charts of one broker. To save memory, a replica has an actor only while a timer
 * runs. Otherwise only its state is kept, and the next event creates the actor again.
 */

import type { StateValue } from 'xstate'
import {
  maximalIsr,
  type PartitionAssignment,
  type ReplicaContext,
  type ReplicaEvent,
  replica as replicaChart,
} from '../../../machines/replica.ts'
import { invariant } from '../../../util/invariant.ts'
import { type ChartPorts, hostChart } from '../../hosting/host-chart.ts'
import { stateAfter } from '../../hosting/table.ts'
import type { Transitions } from '../../hosting/transitions.ts'
import type { Replica, ReplicaRole } from './replica.ts'
import type { ReplicaTable } from './table.ts'

export type ReplicaEffects = {
  beginLeading(replica: Replica): void
  endLeading(replica: Replica): void
  beginFollowing(replica: Replica): void
  /** @param to - the leader's diverging epoch; absent before the first fetch from a new leader */
  truncate(replica: Replica, to?: { epoch: number; endOffset: number }): void
  startFetching(replica: Replica): void
  stopFetching(replica: Replica): void
  proposeIsr(replica: Replica): void
  isrCommitted(replica: Replica): void
  reviewIsr(replica: Replica): void
}

type Ports = ChartPorts & { table: ReplicaTable; effects: ReplicaEffects }

export type SendToReplica = (replica: Replica, event: ReplicaEvent) => void

export type ReplicaCharts = {
  send: SendToReplica
  /** Ends the leadership of a replica that is about to stop, without a transition. */
  resign(replica: Replica): void
  /** Stops the timers. The replica accepts no more events. */
  stop(replica: Replica): void
  /** Stops a replica that leaves this broker, and notifies the listeners even if it has no actor. */
  remove(replica: Replica): void
}

export function hostReplicaCharts(ports: Ports): ReplicaCharts {
  const charts = provideEffects(ports)
  ports.transitions?.census.offer('replica', function* () {
    for (const replica of ports.table.all())
      yield { entity: entityOf(replica), state: replica.value }
  })

  function wake(replica: Replica) {
    const { value, context } = replica
    const actor = charts.wake({
      id: `replica ${replica.topic}-${replica.partition}`,
      entity: entityOf(replica),
      input: context,
      snapshot: { value, context },
      onSnapshot() {
        copySnapshot(replica)
        // Usually `send` releases the actor. A transition that a timer causes does not go through
        // `send`, so release the actor here.
        if (replica.depth === 0) releaseActor(replica)
      },
    })
    replica.actor = actor
    return actor.start()
  }

  return {
    send(replica, event) {
      if (replica.removed) return
      replica.depth++
      const actor = replica.actor ?? wake(replica)
      actor.send(event)
      copySnapshot(replica)
      if (--replica.depth === 0) releaseActor(replica)
    },
    resign(replica) {
      replica.role = 'assigned'
      ports.effects.endLeading(replica)
    },
    stop,
    remove(replica) {
      if (replica.actor === undefined) reportEnd(replica, ports.transitions)
      stop(replica)
    },
  }
}

function provideEffects(ports: Ports) {
  const { table, effects } = ports
  /**
   * Runs an action of the chart. It first copies the chart's context to the replica, so that the action
   * sees it.
   *
   * @param role - the role that the action belongs to. The chart's snapshot shows it only after the transition.
   */
  function act(context: ReplicaContext, effect: (replica: Replica) => void, role?: ReplicaRole) {
    const replica = table.find(context)
    invariant(replica !== undefined, 'the replica of a chart is loaded', { ...context })
    replica.role = role ?? replica.role
    replica.context = context
    replica.maximalIsr = maximalIsr(context)
    replica.depth++
    try {
      effect(replica)
    } finally {
      replica.depth--
    }
  }
  return hostChart(ports, replicaChart, {
    actions: {
      beginLeading: ({ context }) => act(context, effects.beginLeading, 'leader'),
      endLeading: ({ context }) => act(context, effects.endLeading, 'assigned'),
      beginFollowing: ({ context }) => act(context, effects.beginFollowing),
      truncate: ({ context, self }, to) => {
        act(context, (replica) => effects.truncate(replica, to))
        self.send({ type: 'truncated' })
      },
      startFetching: ({ context }) => act(context, effects.startFetching),
      stopFetching: ({ context }) => act(context, effects.stopFetching),
      proposeIsr: ({ context }) => act(context, effects.proposeIsr),
      isrCommitted: ({ context }) => act(context, effects.isrCommitted),
      reviewIsr: ({ context }) => act(context, effects.reviewIsr),
      unexpected: ({ event, context }) =>
        invariant(false, 'X1: no replica event is dropped in silence', { ...context, event }),
    },
  })
}

/** Copies the state of the chart to the replica. */
function copySnapshot(replica: Replica) {
  const snapshot = replica.actor?.getSnapshot()
  if (snapshot === undefined) return
  replica.value = snapshot.value
  replica.context = snapshot.context
  replica.maximalIsr = maximalIsr(snapshot.context)
  replica.role = roleOf(snapshot)
}

function releaseActor(replica: Replica) {
  const snapshot = replica.actor?.getSnapshot()
  if (snapshot === undefined || snapshot.hasTag('timed')) return
  replica.actor?.sleep()
  replica.actor = undefined
}

function stop(replica: Replica) {
  replica.removed = true
  replica.actor?.stop()
  replica.actor = undefined
}

const assigned = { value: 'assigned', context: { leaderEpoch: -1, partitionEpoch: -1 } }
const firstEpoch = { leaderEpoch: 0, partitionEpoch: 0, isr: [] }
const eventsOf = {
  offline: [{ type: 'goOffline' }],
  leader: [{ type: 'lead', leader: 0, ...firstEpoch }],
  follower: [{ type: 'follow', leader: 0, ...firstEpoch }, { type: 'truncated' }],
  leaderless: [{ type: 'follow', leader: -1, ...firstEpoch }],
} satisfies Record<string, ReplicaEvent[]>
const resting: { [Kind in keyof typeof eventsOf]?: StateValue } = {}

export function restingState(role: Exclude<ReplicaRole, 'assigned'>, leader: number): StateValue {
  const kind = role === 'follower' && leader < 0 ? 'leaderless' : role
  resting[kind] ??= stateAfter(replicaChart, assigned, eventsOf[kind])
  return resting[kind]
}

/** Sets the replica's role and chart state directly from the metadata, without a transition. */
export function restoreRole(replica: Replica, now: PartitionAssignment, nodeId: number): void {
  const { leader, leaderEpoch, partitionEpoch, isr } = now
  const { topicId, partition } = replica
  replica.context = {
    topicId,
    partition,
    leader,
    leaderEpoch,
    partitionEpoch,
    isr,
    proposedIsr: isr,
  }
  replica.maximalIsr = isr
  const role = leader === nodeId ? 'leader' : 'follower'
  replica.role = replica.log === undefined ? 'offline' : role
  replica.value = restingState(replica.role, leader)
}

const entityOf = ({ topic, partition }: Replica) => ({ topic, partition })

function reportEnd(replica: Replica, transitions: Transitions | undefined): void {
  if (!transitions?.hasListeners) return
  transitions.report(replicaChart, {
    entity: entityOf(replica),
    event: { type: 'xstate.stop' },
    from: replica.value,
    to: replica.value,
    status: 'stopped',
  })
}

function roleOf(snapshot: {
  hasTag(tag: 'leader' | 'follower' | 'offline'): boolean
}): ReplicaRole {
  if (snapshot.hasTag('leader')) return 'leader'
  if (snapshot.hasTag('follower')) return 'follower'
  return snapshot.hasTag('offline') ? 'offline' : 'assigned'
}
