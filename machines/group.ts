/**
 * A classic group: is it in a rebalance, which members does it wait for, and may they consume?
 *
 * Source: Kafka's ClassicGroupState; KIP-134 (initial delay), 345 (static members), 394 (pending members).
 * In:     validated requests, each with the member counts (`Roster`) after the request.
 * Out:    responses, removals of members, and records to store. Tags are Kafka's names of the states.
 * Bypass: heartbeats and offset commits are not events. Their handlers read the chart's state.
 */
import { and, assign, not, setup } from 'xstate'
import { effect } from './effect.ts'
import { invariant } from './invariant.ts'

/** Counts of members. The actor owns the members themselves, with metadata and assignments. */
export type Roster = {
  members: number
  joined: number // members whose JoinGroup waits for a response
  static: number // static members
  absentStatic: number // static members that have not sent JoinGroup
  promised: number // pending members: they have a member id, but have not joined yet
  unsynced: number // members that have not sent SyncGroup in this generation
  unsyncedStatic: number // static members that have not sent SyncGroup in this generation
  rebalanceTimeoutMs: number // the longest rebalance timeout of any member
}

/** A 'replacement' is a static member that returns under a new member id. */
export type Joiner = 'new' | 'member' | 'leader' | 'replacement'

type Event =
  /**
   * `changed` is true if the member's protocols or their metadata differ from its last JoinGroup.
   * For a 'replacement', it is true if the group would now select another protocol.
   */
  | { type: 'JoinGroup'; request: number; joiner: Joiner; changed: boolean; roster: Roster }
  | { type: 'SyncGroup'; request: number; leads: boolean; roster: Roster }
  | { type: 'LeaveGroup'; roster: Roster }
  | { type: 'sessionExpired'; roster: Roster }
  | { type: 'promiseGone'; roster: Roster }
  | { type: 'assignmentStored'; generationId: number }
  | { type: 'assignmentFailed'; generationId: number; error: string }
  | { type: 'unloaded' }

export type GroupInput = {
  groupId: string
  generationId: number // the last generation in the log
  roster: Roster
  initialDelayMs: number // group.initial.rebalance.delay.ms
  crowded: boolean // the log holds more members than group.max.size
}
type Context = GroupInput & {
  delayMs: number // the initial delay runs in steps; this is the length of the current step
  remainingMs: number // how much longer the initial delay may become
  grew: boolean // new members joined during the current step
}

export type GroupState = 'Empty' | 'PreparingRebalance' | 'CompletingRebalance' | 'Stable' | 'Dead'

type Request = { request: number }

const theRequest = ({ event }: { event: Event }): Request => ({ request: requestOf(event) })
const theError = ({ event }: { event: Event }) => ({ error: errorOf(event) })

/** Members that have not synced by the rebalance timeout are removed (G7). */
const isSomebodyUnsynced = ({ roster }: Context): boolean => roster.unsynced > 0

/** The generation only rises, so that outdated members are recognised (G2; Kafka's GroupMetadataManager). */
const generationAfter = ({ generationId }: Context): number => generationId + 1

export const group = setup({
  types: {
    input: {} as GroupInput,
    context: {} as Context,
    events: {} as Event,
    tags: {} as GroupState,
  },
  guards: {
    hasMembers: ({ context }) => context.roster.members > 0,
    isCrowded: ({ context }) => context.crowded,
    somebodyJoined: ({ context }) => context.roster.joined > 0,
    somebodyUnsynced: ({ context }) => isSomebodyUnsynced(context),
    everybodyJoined: ({ context: { roster } }) =>
      roster.joined === roster.members && roster.promised === 0,
    mayGrowMore: ({ context }) => context.grew && context.remainingMs > 0,
    isNew: ({ event }) => event.type === 'JoinGroup' && event.joiner === 'new',
    isReplacement: ({ event }) => event.type === 'JoinGroup' && event.joiner === 'replacement',
    leads: ({ event }) =>
      (event.type === 'JoinGroup' && event.joiner === 'leader') ||
      (event.type === 'SyncGroup' && event.leads),
    changes: ({ event }) => event.type === 'JoinGroup' && event.changed,
    ofThisGeneration: ({ context, event }) =>
      'generationId' in event && event.generationId === context.generationId,
  },
  delays: {
    initialDelay: ({ context }) => context.delayMs,
    rebalanceTimeout: ({ context }) => context.roster.rebalanceTimeoutMs,
  },
  actions: {
    takeJoin: effect<Request>(), // updates the member; its request waits
    respondWithGeneration: effect<Request>(),
    storeReplacement: effect<Request>(), // stores the new member id, then responds
    respondToJoins: effect(), // chooses a leader and a protocol, then responds to all members
    dropUnjoined: effect(), // removes dynamic members that have not sent JoinGroup
    dropUnsynced: effect(),
    parkSync: effect<Request>(),
    storeAssignment: effect<Request>(),
    respondToSync: effect<Request>(),
    respondToSyncs: effect(),
    rejectSync: effect<Request & { error: string }>(),
    rejectSyncs: effect<{ error: string }>(),
    storeEmpty: effect(),
    rejectAll: effect(),
    unexpected: ({ event }) => invariant(false, `X1: a group expects no ${event.type} now`),

    note: assign(({ context, event }) => ('roster' in event ? { roster: event.roster } : context)),
    nextGeneration: assign({ generationId: ({ context }) => generationAfter(context) }),
    beginInitialDelay: assign(({ context }) => ({
      delayMs: context.initialDelayMs,
      remainingMs: Math.max(0, context.roster.rebalanceTimeoutMs - context.initialDelayMs),
      grew: false,
    })),
    noteGrowth: assign({ grew: true }),
    extendInitialDelay: assign(({ context }) => ({
      delayMs: Math.min(context.initialDelayMs, context.remainingMs),
      remainingMs: Math.max(0, context.remainingMs - context.delayMs),
      grew: false,
    })),
    countOutUnjoined: assign(({ context: { roster } }) => ({
      roster: { ...roster, members: roster.joined + roster.absentStatic },
    })),
    countOutUnsynced: assign(({ context: { roster } }) => {
      const ofStatic = roster.static - roster.unsyncedStatic
      const members = roster.members - roster.unsynced
      const none = { unsynced: 0, unsyncedStatic: 0 }
      return { roster: { ...roster, ...none, members, static: ofStatic, absentStatic: ofStatic } }
    }),
    awaitSyncs: assign(({ context: { roster } }) => ({
      roster: {
        ...roster,
        joined: 0,
        absentStatic: roster.static,
        unsynced: roster.members,
        unsyncedStatic: roster.static,
      },
    })),
  },
}).createMachine({
  id: 'group',
  context: ({ input }) => ({ ...input, delayMs: 0, remainingMs: 0, grew: false }),
  initial: 'known',
  states: {
    known: {
      description: 'A new coordinator continues from the log.',
      always: [
        { guard: 'isCrowded', target: 'preparingRebalance' },
        { guard: 'hasMembers', target: 'generation.stable' },
        { target: 'empty' },
      ],
    },

    empty: {
      description: 'The group has no members. The host itself rejects unknown member ids.',
      tags: 'Empty',
      on: {
        JoinGroup: {
          target: 'preparingRebalance.initialDelay',
          actions: [{ type: 'takeJoin', params: theRequest }, 'note', 'beginInitialDelay'],
        },
      },
    },

    preparingRebalance: {
      tags: 'PreparingRebalance',
      initial: 'joining',
      on: {
        SyncGroup: {
          actions: {
            type: 'rejectSync',
            params: ({ event }) => ({ request: requestOf(event), error: 'REBALANCE_IN_PROGRESS' }),
          },
        },
        LeaveGroup: { actions: 'note' },
        sessionExpired: { actions: 'note' },
      },
      states: {
        initialDelay: {
          description:
            'The first rebalance waits for further members, since consumers often start together.',
          after: {
            initialDelay: [
              {
                guard: 'mayGrowMore',
                target: 'initialDelay',
                reenter: true,
                actions: 'extendInitialDelay',
              },
              { target: 'joinPhaseOver' },
            ],
          },
          on: {
            JoinGroup: [
              {
                guard: 'isNew',
                actions: [{ type: 'takeJoin', params: theRequest }, 'note', 'noteGrowth'],
              },
              { actions: [{ type: 'takeJoin', params: theRequest }, 'note'] },
            ],
          },
        },
        joining: {
          always: { guard: 'everybodyJoined', target: 'joinPhaseOver' },
          after: { rebalanceTimeout: { target: 'joinPhaseOver' } },
          on: { JoinGroup: { actions: [{ type: 'takeJoin', params: theRequest }, 'note'] } },
        },
        joinPhaseOver: {
          entry: ['dropUnjoined', 'countOutUnjoined'],
          always: [
            { guard: 'somebodyJoined', target: '#group.generation', actions: 'nextGeneration' },
            {
              guard: 'hasMembers',
              target: 'joining',
              description: 'Only static members remain. They stay until their sessions end.',
            },
            { target: '#group.empty', actions: ['nextGeneration', 'storeEmpty'] },
          ],
        },
      },
    },

    generation: {
      description: 'The members of this generation are fixed. Any change starts a rebalance.',
      initial: 'completingRebalance',
      after: {
        rebalanceTimeout: [
          {
            guard: 'somebodyUnsynced',
            target: 'preparingRebalance',
            actions: [
              { type: 'rejectSyncs', params: { error: 'REBALANCE_IN_PROGRESS' } },
              'dropUnsynced',
              'countOutUnsynced',
            ],
          },
          { description: 'All members have their assignments.' },
        ],
      },
      on: {
        LeaveGroup: {
          target: 'preparingRebalance',
          actions: [{ type: 'rejectSyncs', params: { error: 'REBALANCE_IN_PROGRESS' } }, 'note'],
        },
        sessionExpired: {
          target: 'preparingRebalance',
          actions: [{ type: 'rejectSyncs', params: { error: 'REBALANCE_IN_PROGRESS' } }, 'note'],
        },
      },
      states: {
        completingRebalance: {
          tags: 'CompletingRebalance',
          entry: ['respondToJoins', 'awaitSyncs'],
          initial: 'awaitingLeader',
          on: {
            JoinGroup: [
              {
                guard: and([not('isNew'), not('isReplacement'), not('changes')]),
                actions: { type: 'respondWithGeneration', params: theRequest },
                description: 'The member asks again because the first response was lost.',
              },
              {
                target: '#group.preparingRebalance',
                actions: [
                  { type: 'takeJoin', params: theRequest },
                  { type: 'rejectSyncs', params: { error: 'REBALANCE_IN_PROGRESS' } },
                  'note',
                ],
              },
            ],
            SyncGroup: { actions: [{ type: 'parkSync', params: theRequest }, 'note'] },
          },
          states: {
            awaitingLeader: {
              on: {
                SyncGroup: [
                  {
                    guard: 'leads',
                    target: 'storing',
                    actions: [
                      { type: 'parkSync', params: theRequest },
                      'note',
                      { type: 'storeAssignment', params: theRequest },
                    ],
                  },
                  { actions: [{ type: 'parkSync', params: theRequest }, 'note'] },
                ],
              },
            },
            storing: {
              description:
                'Members get their assignments only when the generation is durable (G2).',
              on: {
                assignmentStored: {
                  guard: 'ofThisGeneration',
                  target: '#group.generation.stable',
                  actions: 'respondToSyncs',
                },
                assignmentFailed: {
                  guard: 'ofThisGeneration',
                  target: '#group.preparingRebalance',
                  actions: { type: 'rejectSyncs', params: theError },
                },
              },
            },
          },
        },

        stable: {
          tags: 'Stable',
          on: {
            JoinGroup: [
              {
                guard: and(['isReplacement', not('changes')]),
                actions: { type: 'storeReplacement', params: theRequest },
                description: 'The member takes over the assignment of the one that it replaces.',
              },
              {
                guard: and([not('isNew'), not('leads'), not('changes')]),
                actions: { type: 'respondWithGeneration', params: theRequest },
              },
              {
                target: '#group.preparingRebalance',
                actions: [{ type: 'takeJoin', params: theRequest }, 'note'],
              },
            ],
            SyncGroup: { actions: [{ type: 'respondToSync', params: theRequest }, 'note'] },
          },
        },
      },
    },

    dead: { type: 'final', tags: 'Dead' },
  },
  on: {
    promiseGone: { actions: 'note' },
    assignmentStored: { description: 'A late result: another rebalance has begun.' },
    assignmentFailed: { description: 'A late result: another rebalance has begun.' },
    unloaded: { target: '.dead', actions: 'rejectAll' },
    '*': { actions: 'unexpected' },
  },
})

export type GroupEvent = Event

function requestOf(event: Event): number {
  invariant('request' in event, `the event ${event.type} has no request`)
  return event.request
}

function errorOf(event: Event): string {
  invariant('error' in event, `the event ${event.type} has no error`)
  return event.error
}
