/**
 * A consumer group: does it need a new target assignment, and have its members reached it?
 *
 * Source: KIP-848; the states are Kafka's ConsumerGroupState.
 * In:     changes of members and topics, and the progress of the members (`consumer-member.ts`).
 * Out:    new epochs, new target assignments, and the return to the classic protocol. ListGroups and
 *         ConsumerGroupDescribe report the state.
 * Bypass: a heartbeat that changes nothing is no event. Every member of a large group takes a step in
 * each rebalance, so a step is no event in `Assigning`, or if it repeats the last event.
 */
import { setup } from 'xstate'
import { effect } from './effect.ts'
import { invariant } from './invariant.ts'

export type ConsumerGroupState = 'Empty' | 'Assigning' | 'Reconciling' | 'Stable' | 'Dead'

export type GroupEpochs = {
  groupEpoch: number
  /** The group epoch for which the target assignment was computed. */
  assignmentEpoch: number
}

export type GroupProgress = GroupEpochs & {
  /** A member does not have the epoch or the partitions of its target yet. */
  isMemberBehind: boolean
}

export type ConsumerGroupEvent =
  /** The group has members, which were read from the log or taken over from a classic group. */
  | ({ type: 'loaded' } & GroupProgress)
  /** A member has changed its state or its epoch. */
  | ({ type: 'progressed' } & GroupProgress)
  /** Subscriptions, their topics, racks or the assignor have changed. */
  | { type: 'subscriptionsChanged' }
  | { type: 'membersLeft'; remaining: number }
  /** `consumer.assignment.interval.ms` has passed, and a target is computed. */
  | ({ type: 'assignmentDue' } & GroupEpochs)
  /** Only classic members remain, and the migration policy allows a downgrade. */
  | { type: 'allClassic'; mustRebalance: boolean }

type Input = { state: ConsumerGroupState }

export const consumerGroup = setup({
  types: {
    input: {} as Input,
    context: {} as Input,
    events: {} as ConsumerGroupEvent,
  },
  guards: {
    was: ({ context }, { state }: Input) => context.state === state,
    nobodyRemains: ({ event }) => event.type === 'membersLeft' && event.remaining === 0,
    isTargetOutdated: ({ event }) =>
      'groupEpoch' in event && event.groupEpoch > event.assignmentEpoch,
    isMemberBehind: ({ event }) => 'isMemberBehind' in event && event.isMemberBehind,
  },
  actions: {
    raiseEpoch: effect(),
    assignPartitions: effect(),
    assignNothing: effect(), // so that the next member need not wait for the interval
    downgrade: effect<{ mustRebalance: boolean }>(),
    unexpected: ({ event }) =>
      invariant(false, `X1: a consumer group expects no ${event.type} now`),
  },
}).createMachine({
  id: 'consumerGroup',
  initial: 'stored',
  context: ({ input }) => input,
  states: {
    stored: {
      description: 'The coordinator stores the state, and starts the chart from it for each event.',
      always: [
        { guard: { type: 'was', params: { state: 'Assigning' } }, target: 'Assigning' },
        { guard: { type: 'was', params: { state: 'Reconciling' } }, target: 'Reconciling' },
        { guard: { type: 'was', params: { state: 'Stable' } }, target: 'Stable' },
        { target: 'Empty' },
      ],
    },
    Empty: {
      on: {
        loaded: [
          { guard: 'isTargetOutdated', target: 'Assigning' },
          { guard: 'isMemberBehind', target: 'Reconciling' },
          { target: 'Stable' },
        ],
        progressed: [
          {
            guard: 'isTargetOutdated',
            target: 'Assigning',
            actions: 'raiseEpoch',
            description: 'Kafka before 4.4 leaves an empty group with a target of an older epoch.',
          },
          { target: 'Stable', description: 'The first member has no topics yet.' },
        ],
      },
    },
    Assigning: {
      description: 'The group epoch is ahead of the target assignment. Members keep consuming.',
      on: {
        assignmentDue: [
          {
            guard: 'isTargetOutdated',
            actions: 'assignPartitions',
            description: 'The group changed during the computation. Another target must follow.',
          },
          { target: 'Reconciling', actions: 'assignPartitions' },
        ],
      },
    },
    Reconciling: {
      description: 'Each member moves to its target at its own pace.',
      on: {
        progressed: [{ guard: 'isMemberBehind' }, { target: 'Stable' }],
      },
    },
    Stable: {
      on: {
        progressed: [
          {
            guard: 'isMemberBehind',
            target: 'Reconciling',
            description: 'A member left its target without a new epoch: a static member restarts.',
          },
          { description: 'A member without topics has joined, or a static one has returned.' },
        ],
      },
    },
    Dead: { type: 'final' },
  },
  on: {
    subscriptionsChanged: { target: '.Assigning', actions: 'raiseEpoch' },
    membersLeft: [
      { guard: 'nobodyRemains', target: '.Empty', actions: ['raiseEpoch', 'assignNothing'] },
      { target: '.Assigning', actions: 'raiseEpoch' },
    ],
    allClassic: {
      target: '.Dead',
      actions: {
        type: 'downgrade',
        params: ({ event }) => ({ mustRebalance: event.mustRebalance }),
      },
    },
    '*': { actions: 'unexpected' },
  },
})
