/**
 * The controller role of one node: does it replay the decisions of others, or decide itself?
 *
 * Source: KIP-500, KIP-631 (active and standby controllers), KIP-868 (metadata transactions).
 * In:     the leader of the metadata quorum, committed offsets, faults.
 * Out:    the steps of activation and deactivation, and the periodic work. Requests bypass the
 *         chart: while it is `active`, a function turns each request into one batch of records.
 */
import { and, assign, not, setup } from 'xstate'
import { effect } from './effect.ts'

export type ControllerContext = {
  nodeId: number
  /** The latest known quorum epoch. */
  epoch: number
  /** The last epoch in which this controller was active. It never leads the same epoch twice (R1). */
  claimEpoch: number
  /** The last record that activation appended. Its commit ends the activation. */
  activationOffset: number
  /** metadata.max.idle.interval.ms */
  idleIntervalMs: number
  /** leader.imbalance.check.interval.seconds, in ms */
  balanceIntervalMs: number
  /** unclean.leader.election.interval.ms */
  uncleanIntervalMs: number
  /** delegation.token.expiry.check.interval.ms; 0 if tokens are disabled */
  tokenIntervalMs: number
}

export type ControllerEvent =
  | { type: 'leaderChanged'; leaderId: number; epoch: number }
  /** Every record up to `offset` is committed. */
  | { type: 'committed'; offset: number }
  /** Activation has appended its records. */
  | { type: 'activated'; offset: number }
  /** A record could not be appended or applied, so another node should lead. */
  | { type: 'failed' }
  | { type: 'stop' }

export type ControllerInput = Omit<ControllerContext, 'epoch' | 'claimEpoch' | 'activationOffset'>

const theEpoch = ({ context }: { context: ControllerContext }) => ({ epoch: context.epoch })

export const controller = setup({
  types: {
    input: {} as ControllerInput,
    context: {} as ControllerContext,
    events: {} as ControllerEvent,
    tags: {} as 'active',
  },
  guards: {
    isSelf: ({ context, event }) =>
      event.type === 'leaderChanged' && event.leaderId === context.nodeId,
    isNewEpoch: ({ context, event }) =>
      event.type === 'leaderChanged' && event.epoch > context.epoch,
    /** The epoch may have been known before its leader was. */
    isCurrentEpoch: ({ context, event }) =>
      event.type === 'leaderChanged' &&
      event.epoch >= context.epoch &&
      event.epoch > context.claimEpoch,
    activationCommitted: ({ context, event }) =>
      event.type === 'committed' && event.offset >= context.activationOffset,
    hasIdleInterval: ({ context }) => context.idleIntervalMs > 0,
    hasBalanceInterval: ({ context }) => context.balanceIntervalMs > 0,
    hasUncleanInterval: ({ context }) => context.uncleanIntervalMs > 0,
    hasTokenInterval: ({ context }) => context.tokenIntervalMs > 0,
  },
  delays: {
    idleInterval: ({ context }) => context.idleIntervalMs,
    balanceInterval: ({ context }) => context.balanceIntervalMs,
    uncleanInterval: ({ context }) => context.uncleanIntervalMs,
    tokenInterval: ({ context }) => context.tokenIntervalMs,
  },
  actions: {
    noteEpoch: assign(({ context, event }) =>
      event.type === 'leaderChanged' ? { epoch: Math.max(context.epoch, event.epoch) } : {},
    ),
    noteClaim: assign(({ context }) => ({
      claimEpoch: context.epoch,
      activationOffset: Number.MAX_SAFE_INTEGER,
    })),
    noteActivation: assign(({ event }) =>
      event.type === 'activated' ? { activationOffset: event.offset } : {},
    ),
    /** From now on, records are applied before they are committed, and can be reverted. */
    claimLeadership: effect<{ epoch: number }>(),
    /** Aborts an open metadata transaction, and writes the bootstrap records into an empty log. */
    appendActivationRecords: effect(),
    /** Gives every unfenced broker a new session: the former controller got the heartbeats (M6). */
    trackBrokers: effect(),
    dropBrokers: effect(),
    /** Returns to the last committed state. Waiting requests fail with NOT_CONTROLLER (M4). */
    revert: effect(),
    resignLeadership: effect<{ epoch: number }>(),
    appendNoOp: effect(),
    balanceLeaders: effect(),
    electUncleanly: effect(),
    removeExpiredTokens: effect(),
    unexpected: effect(),
  },
}).createMachine({
  id: 'controller',
  initial: 'standby',
  context: ({ input }) => ({
    ...input,
    epoch: -1,
    claimEpoch: -1,
    activationOffset: Number.MAX_SAFE_INTEGER,
  }),
  on: { '*': { actions: 'unexpected' } },
  states: {
    standby: {
      description:
        'Replays each committed record, so it can become active without reading the log.',
      on: {
        leaderChanged: [
          { guard: and(['isSelf', 'isCurrentEpoch']), target: 'active', actions: 'noteEpoch' },
          { actions: 'noteEpoch' },
        ],
        committed: { description: 'The host replays the records. The state stays.' },
        activated: { description: 'The leadership ended during the activation.' },
        failed: { description: 'A late failure: this node is no longer active.' },
        stop: { target: 'stopped' },
      },
    },

    active: {
      tags: 'active',
      type: 'parallel',
      entry: [
        'noteClaim',
        { type: 'claimLeadership', params: theEpoch },
        'appendActivationRecords',
        'trackBrokers',
      ],
      exit: ['dropBrokers', 'revert'],
      on: {
        leaderChanged: [
          {
            guard: and(['isSelf', 'isNewEpoch']),
            target: 'active',
            reenter: true,
            actions: 'noteEpoch',
          },
          { guard: 'isSelf', description: 'This node is already active in this epoch.' },
          { target: 'standby', actions: 'noteEpoch' },
        ],
        failed: { target: 'resigning', actions: { type: 'resignLeadership', params: theEpoch } },
        stop: { target: 'stopped' },
      },
      states: {
        activation: {
          initial: 'activating',
          on: { activated: { actions: 'noteActivation' } },
          states: {
            activating: {
              description:
                'Requests are served. Their responses also wait until the activation records are committed.',
              on: { committed: [{ guard: 'activationCommitted', target: 'settled' }, {}] },
            },
            settled: { on: { committed: {} } },
          },
        },
        idling: {
          initial: 'deciding',
          states: {
            deciding: { always: [{ guard: 'hasIdleInterval', target: 'on' }, { target: 'off' }] },
            on: {
              description:
                'NoOp records keep the log growing, so brokers can tell that they are current.',
              after: { idleInterval: { target: 'on', reenter: true, actions: 'appendNoOp' } },
            },
            off: {},
          },
        },
        balancing: {
          initial: 'deciding',
          states: {
            deciding: {
              always: [{ guard: 'hasBalanceInterval', target: 'on' }, { target: 'off' }],
            },
            on: {
              after: {
                balanceInterval: { target: 'on', reenter: true, actions: 'balanceLeaders' },
              },
            },
            off: {},
          },
        },
        electing: {
          initial: 'deciding',
          states: {
            deciding: {
              always: [{ guard: 'hasUncleanInterval', target: 'on' }, { target: 'off' }],
            },
            on: {
              after: {
                uncleanInterval: { target: 'on', reenter: true, actions: 'electUncleanly' },
              },
            },
            off: {},
          },
        },
        expiringTokens: {
          initial: 'deciding',
          states: {
            deciding: { always: [{ guard: 'hasTokenInterval', target: 'on' }, { target: 'off' }] },
            on: {
              after: {
                tokenInterval: { target: 'on', reenter: true, actions: 'removeExpiredTokens' },
              },
            },
            off: {},
          },
        },
      },
    },

    resigning: {
      description: 'This node has asked the quorum for another leader, which is not known yet.',
      on: {
        leaderChanged: [
          { guard: and(['isSelf', 'isNewEpoch']), target: 'active', actions: 'noteEpoch' },
          { guard: not('isSelf'), target: 'standby', actions: 'noteEpoch' },
          { description: 'This node is resigning from this epoch.' },
        ],
        committed: { description: 'The host replays the records. The state stays.' },
        activated: { description: 'The activation ended after this node began to resign.' },
        failed: { description: 'This node is resigning already.' },
        stop: { target: 'stopped' },
      },
    },

    stopped: { type: 'final' },
  },
})
