/**
 * A node's connection to NATS: which server it uses, and how it finds another one.
 *
 * A round tries each server once. Rounds repeat forever (N3), and handshakes get more time while they
 * time out (N10). Only a starting node gives up, if it is rejected in two rounds in a row. The node's own
 * server is the first in its list. A connected node moves by connecting to the next server before it
 * leaves the present one (N11).
 *
 * In:     results of lookups and handshakes, lost connections, and advice from the watch of routes.
 * Out:    lookups, handshakes, the switch to new connections, and lines for the log.
 * Bypass: messages are no events.
 */
import { and, assign, not, setup } from 'xstate'
import { effect } from './effect.ts'

export type NatsConnectionEvent =
  | { type: 'found' }
  /** The server has accepted all connections of the node, and their subscriptions. */
  | { type: 'accepted'; isOwn: boolean }
  /** A lookup or handshake has failed. The flags cover all servers of this round. */
  | { type: 'failed'; hasNext: boolean; isRejected: boolean; isSlow: boolean }
  /** One of the node's connections has ended. */
  | { type: 'lost' }
  /** The node's own server reaches all nodes that the current server reaches. */
  | { type: 'ownServerBack' }
  /** The current server does not reach some nodes that `server` reaches. */
  | { type: 'routeBroken'; server: number }
  /** The present server announces that it will stop. */
  | { type: 'lameDuck' }

type Context = {
  /** The pause between two rounds. */
  redialMs: number
  handshakeMs: number
  /** Rounds in a row in which a server rejected the node. */
  rejections: number
  /** The server that last accepted the node. */
  last: 'none' | 'own' | 'another'
}

/** It is short at first, so that a dead machine does not keep the node from the next server. */
const HANDSHAKE_MS = 2_000
const HANDSHAKE_MS_MAX = 32_000
const STARTING_REDIAL_MS = 200
const REJECTED_REDIAL_MS_MAX = 1_000

const longer = (handshakeMs: number): number => Math.min(2 * handshakeMs, HANDSHAKE_MS_MAX)

export const natsConnection = setup({
  types: {
    input: {} as { redialMs: number },
    context: {} as Context,
    events: {} as NatsConnectionEvent,
  },
  guards: {
    hasNext: ({ event }) => event.type === 'failed' && event.hasNext,
    isRejected: ({ event }) => event.type === 'failed' && event.isRejected,
    isSlow: ({ event }) => event.type === 'failed' && event.isSlow,
    wasRejectedAtStart: ({ context }) => context.last === 'none' && context.rejections > 0,
    hasStarted: ({ context }) => context.last !== 'none',
    isOwn: ({ event }) => event.type === 'accepted' && event.isOwn,
    isAtOwn: ({ context }) => context.last === 'own',
  },
  delays: {
    redial: ({ context: { last, redialMs } }) =>
      Math.max(redialMs, last === 'none' ? STARTING_REDIAL_MS : 0),
    rejectedRedial: ({ context: { rejections, redialMs } }) =>
      Math.min(redialMs * 2 ** rejections, REJECTED_REDIAL_MS_MAX),
  },
  actions: {
    endRound: assign(({ context, event }) => ({
      handshakeMs: 'isSlow' in event && event.isSlow ? longer(context.handshakeMs) : HANDSHAKE_MS,
      rejections: 'isRejected' in event && event.isRejected ? context.rejections + 1 : 0,
    })),
    noteServer: assign({
      last: ({ event }) => ('isOwn' in event && event.isOwn ? 'own' : 'another'),
    }),
    forgetRounds: assign({ handshakeMs: HANDSHAKE_MS, rejections: 0 }),
    /** Chooses the servers of a round by the event, and gives up the handshakes under way. */
    beginRound: effect(),
    lookUpNext: effect(),
    /** Opens the connections that the node lacks at the server that was looked up. */
    dial: effect(),
    switchOver: effect(),
    logFailure: effect(),
    failStart: effect(),
    unexpected: effect(),
  },
}).createMachine({
  id: 'natsConnection',
  initial: 'disconnected',
  on: { '*': { actions: 'unexpected' } },
  context: ({ input }) => ({ ...input, handshakeMs: HANDSHAKE_MS, rejections: 0, last: 'none' }),
  states: {
    disconnected: {
      entry: ['forgetRounds', 'beginRound'],
      initial: 'lookingUp',
      on: {
        failed: [
          { guard: 'hasNext', target: '.lookingUp' },
          { guard: not('isRejected'), target: '.waiting', actions: ['endRound', 'logFailure'] },
          { guard: 'hasStarted', target: '.refused', actions: ['endRound', 'logFailure'] },
          {
            guard: and(['wasRejectedAtStart', not('isSlow')]),
            target: 'givenUp',
            actions: 'failStart',
          },
          { guard: 'isSlow', target: '.refused', actions: ['endRound', 'logFailure'] },
          {
            target: '.refused',
            actions: 'endRound',
            description: 'One rejection may be an accident.',
          },
        ],
        lost: {},
        ownServerBack: {},
        routeBroken: {},
        lameDuck: {},
      },
      states: {
        lookingUp: { entry: 'lookUpNext', on: { found: { target: 'connecting' } } },
        connecting: {
          entry: 'dial',
          on: {
            accepted: [
              {
                guard: 'isOwn',
                target: '#natsConnection.connected.atOwnServer',
                actions: ['noteServer', 'forgetRounds', 'switchOver'],
              },
              {
                target: '#natsConnection.connected.atAnother',
                actions: ['noteServer', 'forgetRounds', 'switchOver'],
              },
            ],
            lost: { actions: 'dial', description: 'The other connection has ended, too.' },
          },
        },
        waiting: { after: { redial: { target: 'lookingUp', actions: 'beginRound' } } },
        // The metric `samsa_link_nats_state` shows this name.
        refused: {
          description: 'Somebody must change a configuration, so the pauses grow.',
          after: { rejectedRedial: { target: 'lookingUp', actions: 'beginRound' } },
        },
      },
    },
    connected: {
      initial: 'atOwnServer',
      on: {
        lost: { target: 'disconnected' },
        lameDuck: { target: '.moving', actions: 'beginRound' },
        routeBroken: { target: '.moving', actions: 'beginRound' },
        ownServerBack: {},
      },
      states: {
        atOwnServer: {},
        atAnother: { on: { ownServerBack: { target: 'returning', actions: 'beginRound' } } },
        returning: {
          entry: 'lookUpNext',
          on: {
            found: { actions: 'dial' },
            accepted: { target: 'atOwnServer', actions: ['noteServer', 'switchOver'] },
            failed: { target: 'atAnother', actions: 'endRound' },
          },
        },
        moving: {
          entry: 'lookUpNext',
          on: {
            found: { actions: 'dial' },
            accepted: [
              { guard: 'isOwn', target: 'atOwnServer', actions: ['noteServer', 'switchOver'] },
              { target: 'atAnother', actions: ['noteServer', 'switchOver'] },
            ],
            failed: [
              { guard: 'hasNext', actions: 'lookUpNext' },
              { guard: 'isAtOwn', target: 'atOwnServer', actions: 'endRound' },
              { target: 'atAnother', actions: 'endRound' },
            ],
            routeBroken: { description: 'A slow handshake must be able to finish.' },
          },
        },
      },
    },
    givenUp: { type: 'final' },
  },
})
