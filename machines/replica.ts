/**
 * A broker's replica of a partition: is it leader, follower or offline, and which in-sync replicas (ISR) does
 * its leader wait for?
 *
 * Source: KIP-497 (AlterPartition: a new member counts once it is proposed), KIP-320 and KIP-595 (truncation
 *         by leader epoch), KIP-966 (min ISR and the high watermark).
 * In:     the partition in the metadata image, the followers' progress, responses to AlterPartition.
 * Out:    what to truncate, fetch and propose.
 * Bypass: appends, fetches and the followers' offsets are not events, because an event is too slow for them (it
 *         takes microseconds). Their handlers read the role and the ISR that the chart has chosen.
 */
import { and, assign, setup } from 'xstate'
import { effect } from './effect.ts'

export type ReplicaContext = {
  topicId: string
  partition: number
  /** -1 if there is no leader. */
  leader: number
  leaderEpoch: number
  partitionEpoch: number
  /** The ISR that the controller committed last. */
  isr: number[]
  /** The ISR that this leader has proposed. It is the same array as `isr` if no proposal is open. */
  proposedIsr: number[]
}

/** The partition in the metadata image. */
export type PartitionAssignment = {
  leader: number
  leaderEpoch: number
  partitionEpoch: number
  isr: number[]
}

/** The outcome of a proposal, by the error code of AlterPartition as in Kafka. */
export type AlterPartitionOutcome =
  /** The controller has committed the proposal, now or earlier. */
  | 'committed'
  /** The proposal was certainly not applied, so return to the committed ISR. */
  | 'rejected'
  /** The controller has newer state. Keep using the proposed ISR until the next image. */
  | 'superseded'
  /** The response was lost, or the controller is busy. Keep the proposal, and send it again. */
  | 'unknown'

export type ReplicaEvent =
  | ({ type: 'lead' } & PartitionAssignment)
  | ({ type: 'follow' } & PartitionAssignment)
  | { type: 'goOffline' }
  | { type: 'diverged'; epoch: number; endOffset: number }
  | { type: 'truncated' }
  /** This member of the ISR has committed records that its leader lacks. */
  | { type: 'leaderLacksRecords' }
  /** These followers outside the ISR have caught up. Sent only if no proposal is open. */
  | { type: 'caughtUp'; replicas: number[] }
  /** These members of the ISR have fallen behind. With a slow disk, the leader may be one. Sent only if no proposal is open. */
  | { type: 'fellBehind'; replicas: number[] }
  | {
      type: 'AlterPartition'
      /** The epochs of the proposal, by which a late response is recognised (X2). */
      askedIn: { leaderEpoch: number; partitionEpoch: number }
      outcome: AlterPartitionOutcome
      isr: number[]
      partitionEpoch: number
    }

/** All replicas that are or may be in the ISR. The high watermark waits for them all (KIP-497). */
export const maximalIsr = ({ isr, proposedIsr }: ReplicaContext): number[] =>
  proposedIsr.length > isr.length ? proposedIsr : isr

const assignmentIn = (event: ReplicaEvent): PartitionAssignment | undefined =>
  event.type === 'lead' || event.type === 'follow' ? event : undefined

export const replicaSetup = setup({
  types: {
    input: {} as ReplicaContext,
    context: {} as ReplicaContext,
    events: {} as ReplicaEvent,
    /** `timed`: a timer runs, so the actor of this replica must stay in memory. */
    tags: {} as 'offline' | 'follower' | 'leader' | 'timed',
  },
  guards: {
    isNewEpoch: ({ context, event }) =>
      (assignmentIn(event)?.leaderEpoch ?? -1) > context.leaderEpoch,
    isNewPartitionEpoch: ({ context, event }) =>
      (assignmentIn(event)?.partitionEpoch ?? -1) > context.partitionEpoch,
    hasLeader: ({ event }) => (assignmentIn(event)?.leader ?? -1) >= 0,
    isResponse: ({ context, event }) =>
      event.type === 'AlterPartition' &&
      event.askedIn.leaderEpoch === context.leaderEpoch &&
      event.askedIn.partitionEpoch === context.partitionEpoch,
    isCommitted: ({ event }) => event.type === 'AlterPartition' && event.outcome === 'committed',
    isRejected: ({ event }) => event.type === 'AlterPartition' && event.outcome === 'rejected',
    isSuperseded: ({ event }) => event.type === 'AlterPartition' && event.outcome === 'superseded',
  },
  delays: { proposalRetry: 50, rejectedRetry: 500 },
  actions: {
    beginLeading: effect(),
    endLeading: effect(),
    beginFollowing: effect(),
    /** Truncates to the end offset that the leader returned. That offset is undefined before the first fetch. */
    truncate: effect<{ epoch: number; endOffset: number } | undefined>(),
    startFetching: effect(),
    stopFetching: effect(),
    proposeIsr: effect(),
    isrCommitted: effect(),
    reviewIsr: effect(),
    unexpected: effect(),
    keep: assign(({ context, event }) => {
      const now = assignmentIn(event)
      if (!now) return context
      const { leader, leaderEpoch, partitionEpoch, isr } = now
      return { ...context, leader, leaderEpoch, partitionEpoch, isr, proposedIsr: isr }
    }),
    keepResponse: assign(({ context, event }) => {
      if (event.type !== 'AlterPartition') return context
      const { isr, partitionEpoch } = event
      return { ...context, isr, proposedIsr: isr, partitionEpoch }
    }),
    withdraw: assign({ proposedIsr: ({ context }) => context.isr }),
    grow: assign({
      proposedIsr: ({ context, event }) =>
        event.type === 'caughtUp' ? [...context.isr, ...event.replicas] : context.isr,
    }),
    shrink: assign({
      proposedIsr: ({ context, event }) =>
        event.type === 'fellBehind'
          ? context.isr.filter((id) => !event.replicas.includes(id))
          : context.isr,
    }),
  },
})

type State = Omit<Parameters<typeof replicaSetup.createStateConfig>[0], 'id' | 'states'>

/**
 * The substates that expanding and shrinking the ISR share. The constant has a type annotation, because
 * Stately's editor cannot parse `as const` or `createStateConfig`.
 */
const proposal: State & { states: Record<'asking' | 'retrying' | 'awaitingImage', State> } = {
  initial: 'asking',
  states: {
    asking: { entry: 'proposeIsr' },
    retrying: { tags: 'timed', after: { proposalRetry: 'asking' } },
    awaitingImage: {
      description: 'The controller is ahead of this leader. Wait for newer metadata.',
    },
  },
  on: {
    AlterPartition: [
      {
        guard: and(['isResponse', 'isCommitted']),
        target: '#committed',
        actions: ['keepResponse', 'isrCommitted', 'reviewIsr'],
      },
      {
        guard: and(['isResponse', 'isRejected']),
        target: '#rejected',
        actions: ['withdraw', 'reviewIsr'],
        description: 'Records that waited only for the new member are committed now.',
      },
      { guard: and(['isResponse', 'isSuperseded']), target: '.awaitingImage' },
      { guard: 'isResponse', target: '.retrying' },
    ],
  },
}

export const replica = replicaSetup.createMachine({
  id: 'replica',
  initial: 'assigned',
  context: ({ input }) => input,
  states: {
    assigned: {
      description: 'The metadata assigns the partition to this broker. Its role follows at once.',
    },

    offline: {
      description: 'The log directory failed. The replica stays offline until the broker restarts.',
      tags: 'offline',
      on: {
        lead: { actions: 'keep' },
        follow: { actions: 'keep' },
        truncated: { description: 'The log directory failed during the truncation.' },
        AlterPartition: { description: 'A late response: this broker no longer leads.' },
      },
    },

    follower: {
      tags: 'follower',
      initial: 'leaderless',
      states: {
        leaderless: {
          description: 'The partition has no leader. The replica keeps its log as it is.',
        },
        truncating: {
          description:
            'Truncates records that the leader does not have, then fetches (KIP-101, 320).',
          on: { truncated: 'fetching' },
        },
        fetching: {
          entry: 'startFetching',
          exit: 'stopFetching',
          on: {
            diverged: {
              target: 'truncating',
              actions: {
                type: 'truncate',
                params: ({ event: { epoch, endOffset } }) => ({ epoch, endOffset }),
              },
            },
            leaderLacksRecords: 'keepingRecords',
          },
        },
        keepingRecords: {
          description:
            'The leader has lost committed records. The replica keeps them until the next election.',
        },
      },
      on: { AlterPartition: { description: 'A late response: this broker no longer leads.' } },
    },

    leader: {
      tags: 'leader',
      initial: 'committed',
      exit: 'endLeading',
      states: {
        committed: {
          id: 'committed',
          initial: 'settled',
          states: {
            settled: {
              on: { caughtUp: { target: '#pendingExpandIsr', actions: 'grow' } },
            },
            rejected: {
              id: 'rejected',
              description:
                'The new member may be fenced or stopping, so wait before the next proposal.',
              tags: 'timed',
              after: { rejectedRetry: { target: 'settled', actions: 'reviewIsr' } },
              on: { caughtUp: { description: 'Wait until the delay is over.' } },
            },
          },
          on: { fellBehind: { target: '#pendingShrinkIsr', actions: 'shrink' } },
        },
        pendingExpandIsr: {
          id: 'pendingExpandIsr',
          description: 'The new member counts from now on, whatever response the controller sends.',
          ...proposal,
        },
        pendingShrinkIsr: {
          id: 'pendingShrinkIsr',
          description: 'A lagging member counts until the controller has committed its removal.',
          ...proposal,
        },
      },
      on: {
        lead: [
          {
            guard: 'isNewEpoch',
            target: '.committed',
            actions: ['keep', 'beginLeading'],
            description: 'Elected again. Requests that wait for the high watermark keep waiting.',
          },
          {
            guard: 'isNewPartitionEpoch',
            target: '.committed',
            actions: ['keep', 'isrCommitted', 'reviewIsr'],
            description:
              'The controller changed the ISR or the assignment. The leadership continues.',
          },
          { description: 'The leader already knows this partition epoch.' },
        ],
        AlterPartition: { description: 'A late response: its proposal is no longer open.' },
      },
    },
  },
  on: {
    lead: { target: '.leader', actions: ['keep', 'beginLeading'] },
    follow: [
      {
        guard: and(['isNewEpoch', 'hasLeader']),
        target: '.follower.truncating',
        reenter: true,
        actions: ['keep', 'beginFollowing', { type: 'truncate', params: undefined }],
      },
      {
        guard: 'isNewEpoch',
        target: '.follower.leaderless',
        reenter: true,
        actions: ['keep', 'beginFollowing'],
      },
      { guard: 'isNewPartitionEpoch', actions: 'keep' },
      { description: 'The replica already knows these epochs.' },
    ],
    goOffline: '.offline',
    '*': { actions: 'unexpected' },
  },
})
