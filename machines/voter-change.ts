/**
 * The changes of the voter set at the leader of the metadata quorum, in one epoch. The chart allows one
 * change at a time, and the first one only after a record of this epoch is committed. So the majorities of
 * two voter sets that can be in force at the same time always overlap (R19, R20).
 *
 * Source: KIP-853; Raft thesis, chapter 4. The checks are in Kafka's order.
 * In:     requests, the newcomer's response and progress, and commits.
 * Out:    voter sets to append. `respond` responds to the request that has just arrived, `hold` delays that
 *         response, and `respondToHeld` sends it unless it was sent already.
 * Bypass: a commit is an event only while the chart waits for one.
 */
import { and, assign, not, setup } from 'xstate'
import { effect } from './effect.ts'
import {
  DYNAMIC_VOTERS,
  isOutdated,
  type Outcome,
  supports,
  unreported,
  type VoterChangeContext,
  type VoterChangeEvent,
  type VoterChangeInput,
  without,
  withUpdate,
} from './quorum/voter-changes.ts'
import { includes } from './quorum/votes.ts'

export const voterChange = setup({
  types: {
    input: {} as VoterChangeInput,
    context: {} as VoterChangeContext,
    events: {} as VoterChangeEvent,
  },
  guards: {
    isStatic: ({ context }) => context.kraftVersion < DYNAMIC_VOTERS,
    namesVotingId: ({ context, event }) =>
      'voter' in event && context.voters.some(({ id }) => id === event.voter.id),
    namesVoter: ({ context, event }) => 'voter' in event && includes(context.voters, event.voter),
    hasOneVoter: ({ context }) => context.voters.length === 1,
    supportsLevel: ({ context, event }) =>
      event.type === 'ApiVersions'
        ? supports(event.kraftVersion, context.kraftVersion)
        : event.type === 'UpdateRaftVoter' &&
          supports(event.voter.kraftVersion, context.kraftVersion),
    changesVoter: ({ context, event }) =>
      event.type === 'UpdateRaftVoter' && isOutdated(context.voters, event.voter),
    allHaveReported: ({ context }) => unreported(context.voters).length === 0,
    validatesOnly: ({ event }) => event.type === 'upgrade' && event.validateOnly,
    acksWhenCommitted: ({ context }) => context.ackWhenCommitted,
    leaderVotes: ({ context }) => includes(context.voters, context.self),
  },
  delays: { requestTimeout: ({ context }) => context.requestTimeoutMs },
  actions: {
    respond: effect<{ outcome: Outcome }>(),
    hold: effect(),
    respondToHeld: effect<{ outcome: Outcome }>(),
    askNewcomer: effect(),
    watchNewcomer: effect(),
    stopChecking: effect(),
    appendVoters: effect(),
    appendVersionAndVoters: effect(),
    resign: effect(),
    unexpected: effect(),
    noteNewcomer: assign(({ context, event }) =>
      event.type === 'AddRaftVoter'
        ? {
            newcomer: { ...event.voter, kraftVersion: { min: 0, max: 0 } },
            ackWhenCommitted: event.ackWhenCommitted,
          }
        : context,
    ),
    noteRange: assign(({ context: { newcomer }, event }) =>
      event.type === 'ApiVersions' && newcomer !== null
        ? { newcomer: { ...newcomer, kraftVersion: event.kraftVersion } }
        : {},
    ),
    addNewcomer: assign(({ context: { voters, newcomer } }) => ({
      voters: newcomer === null ? voters : [...voters, newcomer],
    })),
    removeVoter: assign(({ context, event }) =>
      'voter' in event ? { voters: without(context.voters, event.voter) } : context,
    ),
    updateVoter: assign(({ context, event }) =>
      event.type === 'UpdateRaftVoter'
        ? { voters: withUpdate(context.voters, event.voter) }
        : context,
    ),
    raiseVersion: assign({ kraftVersion: DYNAMIC_VOTERS }),
    forgetNewcomer: assign({ newcomer: null, ackWhenCommitted: true }),
  },
}).createMachine({
  id: 'voterChange',
  initial: 'newEpoch',
  context: ({ input }) => ({ ...input, newcomer: null, ackWhenCommitted: true }),
  on: {
    AddRaftVoter: { actions: { type: 'respond', params: { outcome: 'busy' } } },
    RemoveRaftVoter: { actions: { type: 'respond', params: { outcome: 'busy' } } },
    UpdateRaftVoter: { actions: { type: 'respond', params: { outcome: 'busy' } } },
    upgrade: { actions: { type: 'respond', params: { outcome: 'busy' } } },
    '*': { actions: 'unexpected' },
  },
  states: {
    newEpoch: {
      description: 'A change of a former leader may still win until this epoch has a commit.',
      on: {
        AddRaftVoter: { actions: { type: 'respond', params: { outcome: 'newEpoch' } } },
        RemoveRaftVoter: { actions: { type: 'respond', params: { outcome: 'newEpoch' } } },
        UpdateRaftVoter: { actions: { type: 'respond', params: { outcome: 'newEpoch' } } },
        upgrade: { actions: { type: 'respond', params: { outcome: 'newEpoch' } } },
        committed: [{ guard: 'leaderVotes', target: 'stable' }, { target: 'removed' }],
      },
    },

    stable: {
      description: 'The voter set is committed, so the next change may begin.',
      entry: 'forgetNewcomer',
      on: {
        AddRaftVoter: [
          { guard: 'isStatic', actions: { type: 'respond', params: { outcome: 'static' } } },
          {
            guard: 'namesVotingId',
            actions: { type: 'respond', params: { outcome: 'duplicate' } },
          },
          { target: 'checking', actions: ['hold', 'noteNewcomer'] },
        ],
        RemoveRaftVoter: [
          { guard: 'isStatic', actions: { type: 'respond', params: { outcome: 'static' } } },
          {
            guard: not('namesVoter'),
            actions: { type: 'respond', params: { outcome: 'notFound' } },
          },
          { guard: 'hasOneVoter', actions: { type: 'respond', params: { outcome: 'lastVoter' } } },
          { target: 'committing', actions: ['hold', 'removeVoter', 'appendVoters'] },
        ],
        UpdateRaftVoter: [
          {
            guard: not('supportsLevel'),
            actions: { type: 'respond', params: { outcome: 'unsupported' } },
          },
          {
            guard: and(['isStatic', 'namesVotingId']),
            actions: ['updateVoter', { type: 'respond', params: { outcome: 'done' } }],
            description: 'The log cannot hold static voters, so only this leader remembers it.',
          },
          {
            guard: not('namesVoter'),
            actions: { type: 'respond', params: { outcome: 'notFound' } },
          },
          {
            guard: 'changesVoter',
            target: 'committing',
            actions: [
              'updateVoter',
              'appendVoters',
              { type: 'respond', params: { outcome: 'done' } },
            ],
            description: 'A voter of Apache Kafka does not fetch while it waits for this response.',
          },
          { actions: { type: 'respond', params: { outcome: 'done' } } },
        ],
        upgrade: [
          {
            guard: not('allHaveReported'),
            actions: { type: 'respond', params: { outcome: 'unreported' } },
          },
          {
            guard: and(['isStatic', not('validatesOnly')]),
            target: 'committing',
            actions: [
              'raiseVersion',
              'appendVersionAndVoters',
              { type: 'respond', params: { outcome: 'done' } },
            ],
          },
          { actions: { type: 'respond', params: { outcome: 'done' } } },
        ],
      },
    },

    checking: {
      description: 'A voter that is dead or far behind could stop all commits, so check it first.',
      exit: 'stopChecking',
      initial: 'asking',
      states: {
        asking: {
          entry: 'askNewcomer',
          on: {
            ApiVersions: [
              { guard: 'supportsLevel', target: 'catchingUp', actions: 'noteRange' },
              {
                target: '#voterChange.stable',
                actions: { type: 'respondToHeld', params: { outcome: 'unsupported' } },
              },
            ],
            unreachable: {
              target: '#voterChange.stable',
              actions: { type: 'respondToHeld', params: { outcome: 'unreachable' } },
            },
          },
        },
        catchingUp: {
          entry: 'watchNewcomer',
          after: {
            requestTimeout: {
              target: '#voterChange.stable',
              actions: { type: 'respondToHeld', params: { outcome: 'lagging' } },
            },
          },
          on: {
            caughtUp: [
              {
                guard: 'acksWhenCommitted',
                target: '#voterChange.committing',
                actions: ['addNewcomer', 'appendVoters'],
              },
              {
                target: '#voterChange.committing',
                actions: [
                  'addNewcomer',
                  'appendVoters',
                  { type: 'respondToHeld', params: { outcome: 'done' } },
                ],
              },
            ],
          },
        },
      },
    },

    committing: {
      description: 'The new voter set is in force, and a majority of it has to store it.',
      after: {
        requestTimeout: { actions: { type: 'respondToHeld', params: { outcome: 'uncommitted' } } },
      },
      on: {
        committed: [
          {
            guard: 'leaderVotes',
            target: 'stable',
            actions: { type: 'respondToHeld', params: { outcome: 'done' } },
          },
          { target: 'removed', actions: { type: 'respondToHeld', params: { outcome: 'done' } } },
        ],
      },
    },

    removed: {
      description: 'The leader has led until its own removal was committed. Now it resigns.',
      entry: 'resign', // R22; Raft thesis §4.2.2
      type: 'final',
    },
  },
})
