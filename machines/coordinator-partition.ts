/**
 * One partition of an internal topic, at the broker that coordinates its groups, transactions or share
 * partitions. The chart decides when the coordinator serves it, and when it loads it again.
 *
 * Source: Kafka's CoordinatorState.
 * In:     the leadership that the metadata shows, and the end of loading. Requests and writes are not events,
 *         because they do not change the state. They only read its tags.
 * Out:    when to load and to unload.
 */
import { assign, setup } from 'xstate'
import { effect } from './effect.ts'
import { invariant } from './invariant.ts'

export type CoordinatorPartitionEvent =
  /** All records up to the log end at the election are committed and replayed. */
  | { type: 'loaded' }
  /** A record or the log cannot be read. */
  | { type: 'loadFailed' }
  /** New metadata shows that this broker still leads the partition. */
  | { type: 'stillLeader'; leaderEpoch: number }
  /** Another broker leads, the topic was deleted or has grown, or this broker stops. */
  | { type: 'resigned' }
  | { type: 'unloaded' }
  /** The broker stops at once, as after kill -9. */
  | { type: 'killed' }

export const coordinatorPartition = setup({
  types: {
    input: {} as { leaderEpoch: number },
    context: {} as { leaderEpoch: number },
    events: {} as CoordinatorPartitionEvent,
    tags: {} as 'loading' | 'serving' | 'unloaded',
  },
  guards: {
    isNewerEpoch: ({ context, event }) =>
      event.type === 'stillLeader' && event.leaderEpoch > context.leaderEpoch,
  },
  actions: {
    noteLeaderEpoch: assign(({ event }) =>
      event.type === 'stillLeader' ? { leaderEpoch: event.leaderEpoch } : {},
    ),
    load: effect(),
    unload: effect(), // responds to waiting members and producers, and cancels their timers
    closeLog: effect(), // writes that wait for their commit get NOT_COORDINATOR
    unexpected: ({ event }) =>
      invariant(false, `X1: a coordinator's partition expects no ${event.type} now`),
  },
}).createMachine({
  id: 'coordinatorPartition',
  context: ({ input }) => input,
  initial: 'loading',
  states: {
    loading: {
      description: 'Clients get COORDINATOR_LOAD_IN_PROGRESS. A JoinGroup first waits.',
      tags: 'loading',
      entry: 'load',
      on: {
        loaded: 'active',
        loadFailed: 'failed',
        stillLeader: { actions: 'noteLeaderEpoch' },
        resigned: 'unloading',
      },
    },
    active: {
      tags: 'serving',
      on: {
        stillLeader: {
          actions: 'noteLeaderEpoch',
          description: 'No other broker has led meanwhile, so the state in memory is current.',
        },
        resigned: 'unloading',
      },
    },
    failed: {
      description: 'Clients get NOT_COORDINATOR.',
      on: {
        stillLeader: [
          {
            guard: 'isNewerEpoch',
            target: 'unloading',
            description: 'The host loads the partition again, once in each leader epoch.',
          },
          { description: 'The same records would fail again.' },
        ],
        resigned: 'unloading',
      },
    },
    unloading: {
      tags: 'unloaded',
      entry: 'unload',
      on: { unloaded: { target: 'closed', actions: 'closeLog' } },
    },
    closed: { type: 'final', tags: 'unloaded' },
  },
  on: {
    killed: { target: '.closed', description: 'A killed broker sends no responses.' },
    '*': { actions: 'unexpected' },
  },
})
