/**
 * A streams group: is its topology ready, does it need a new target assignment, and have its members reached it?
 *
 * Source: KIP-1071; the states are Kafka's StreamsGroupState. Clients see `NotReadyAssigning` as `NotReady`.
 * In:     changes of members, topics and configurations, and the progress of the members (`consumer-member.ts`).
 * Out:    new epochs and new target assignments. ListGroups and StreamsGroupDescribe report the state.
 * Bypass: a heartbeat that changes nothing is no event. Every member of a large group takes a step in each
 * rebalance, so a step is no event in `Assigning`, or if it repeats the last event.
 */
import { and, not, setup } from 'xstate'
import type { GroupEpochs, GroupProgress } from './consumer-group.ts'
import { effect } from './effect.ts'
import { invariant } from './invariant.ts'

export type StreamsGroupState =
  'Empty' | 'NotReadyAssigning' | 'NotReady' | 'Assigning' | 'Reconciling' | 'Stable'

/** The topics that the topology needs exist, with the right numbers of partitions. */
type Readiness = { isTopologyReady: boolean }

export type StreamsGroupEvent =
  /** The group was loaded with members, or a member has joined or taken a step. */
  | ({ type: 'progressed' } & GroupProgress & Readiness)
  /** Members, topics or configurations have changed in a way that concerns the assignor. */
  | ({ type: 'groupChanged' } & Readiness)
  | ({ type: 'membersLeft'; remaining: number } & Readiness)
  /** The configured delays have passed, and a target is computed. */
  | ({ type: 'assignmentDue' } & GroupEpochs)

type Input = { state: StreamsGroupState }

export const streamsGroup = setup({
  types: { input: {} as Input, context: {} as Input, events: {} as StreamsGroupEvent },
  guards: {
    was: ({ context }, { state }: Input) => context.state === state,
    nobodyRemains: ({ event }) => event.type === 'membersLeft' && event.remaining === 0,
    isTopologyReady: ({ event }) => 'isTopologyReady' in event && event.isTopologyReady,
    isTargetOutdated: ({ event }) =>
      'groupEpoch' in event && event.groupEpoch > event.assignmentEpoch,
    isMemberBehind: ({ event }) => event.type === 'progressed' && event.isMemberBehind,
  },
  actions: {
    raiseEpoch: effect(),
    assignTasks: effect(),
    assignNothing: effect(), // so that the next member need not wait for the interval
    unexpected: ({ event }) => invariant(false, `X1: a streams group expects no ${event.type} now`),
  },
}).createMachine({
  id: 'streamsGroup',
  initial: 'stored',
  context: ({ input }) => input,
  states: {
    stored: {
      description: 'The coordinator stores the state, and starts the chart from it for each event.',
      always: [
        {
          guard: { type: 'was', params: { state: 'NotReadyAssigning' } },
          target: 'NotReadyAssigning',
        },
        { guard: { type: 'was', params: { state: 'NotReady' } }, target: 'NotReady' },
        { guard: { type: 'was', params: { state: 'Assigning' } }, target: 'Assigning' },
        { guard: { type: 'was', params: { state: 'Reconciling' } }, target: 'Reconciling' },
        { guard: { type: 'was', params: { state: 'Stable' } }, target: 'Stable' },
        { target: 'Empty' },
      ],
    },
    Empty: { on: { progressed: 'comparing' } },
    comparing: {
      description: 'The log holds no state, only the facts from which it follows.',
      always: [
        { guard: and([not('isTopologyReady'), 'isTargetOutdated']), target: 'NotReadyAssigning' },
        { guard: not('isTopologyReady'), target: 'NotReady' },
        { guard: 'isTargetOutdated', target: 'Assigning' },
        { guard: 'isMemberBehind', target: 'Reconciling' },
        { target: 'Stable' },
      ],
    },
    NotReadyAssigning: {
      description:
        'The members get a target without tasks, so that they stop those that they have.',
      on: {
        assignmentDue: [
          { guard: 'isTargetOutdated', actions: 'assignTasks' },
          { target: 'NotReady', actions: 'assignTasks' },
        ],
        progressed: 'comparing',
      },
    },
    NotReady: {
      description: 'Topics are missing, or have the wrong number of partitions.',
      on: { progressed: 'comparing' },
    },
    Assigning: {
      description: 'The group epoch is ahead of the target assignment. Members keep their tasks.',
      on: {
        assignmentDue: [
          {
            guard: 'isTargetOutdated',
            actions: 'assignTasks',
            description: 'The group changed during the computation. Another target must follow.',
          },
          { target: 'Reconciling', actions: 'assignTasks' },
        ],
        progressed: { description: 'Members still move to the previous target.' },
      },
    },
    Reconciling: {
      description: 'Each member moves to its target at its own pace.',
      on: { progressed: [{ guard: 'isMemberBehind' }, { target: 'Stable' }] },
    },
    Stable: {
      on: {
        progressed: [
          {
            guard: 'isMemberBehind',
            target: 'Reconciling',
            description: 'A member left its target without a new epoch: a static member restarts.',
          },
          { description: 'A member has joined again without a change.' },
        ],
      },
    },
  },
  on: {
    groupChanged: [
      { guard: 'isTopologyReady', target: '.Assigning', actions: 'raiseEpoch' },
      { target: '.NotReadyAssigning', actions: 'raiseEpoch' },
    ],
    membersLeft: [
      { guard: 'nobodyRemains', target: '.Empty', actions: ['raiseEpoch', 'assignNothing'] },
      { guard: 'isTopologyReady', target: '.Assigning', actions: 'raiseEpoch' },
      { target: '.NotReadyAssigning', actions: 'raiseEpoch' },
    ],
    '*': { actions: 'unexpected' },
  },
})
