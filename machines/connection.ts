/**
 * One client connection: may it be read, and how does it end?
 *
 * Source: Kafka's SocketServer (muting, idle and closing channels).
 * In:     changes of the connection's load, the result of the authentication, and faults.
 * Out:    what to do with the socket. The host reads the tags and `awaitsAuthentication` for each request.
 * Bypass: requests and responses are no events, because an event costs more than a small request. For the
 * same reason the host sends `congested` only without the tag `muted`, and `relieved` only with the tag
 * `paused`. It pauses the socket itself while it checks a SASL token that came without a request header.
 */
import { assign, setup } from 'xstate'
import { effect } from './effect.ts'

type ConnectionEvent =
  /** The requests or responses that wait for this client have reached their limit, or a quota throttles it. */
  | { type: 'congested' }
  /** The waiting requests and responses are below their limit again, and no quota throttles the client. */
  | { type: 'relieved' }
  | { type: 'authenticated' }
  /** The authentication failed. */
  | { type: 'rejected'; why: string }
  /** A request came after the end of the client's session (KIP-368). */
  | { type: 'expired' }
  /** The client sent bytes that cannot be a request. */
  | { type: 'malformed'; why: string }
  /** The response cannot be sent, so close the connection: the client must not wait for it. */
  | { type: 'failed'; why: string }
  /** The node stops, or the client's user was deleted. Requests that have started still get their responses. */
  | { type: 'drain' }
  /** The connection drains, and every request has its response. */
  | { type: 'settled' }
  | { type: 'disconnected' }

export type ConnectionInput = {
  connectionId: string
  /** Absent on a listener without SASL. `failureDelayMs`: `connection.failed.authentication.delay.ms`. */
  authentication?: { failureDelayMs: number }
}

const connectionSetup = setup({
  types: {
    input: {} as ConnectionInput,
    context: {} as ConnectionInput & { awaitsAuthentication?: boolean },
    events: {} as ConnectionEvent,
    tags: {} as 'reading' | 'muted' | 'paused' | 'draining',
  },
  delays: {
    drainTimeout: 5_000, // ms; do not wait for long polls
    failedAuthentication: ({ context }) => context.authentication?.failureDelayMs ?? 0,
  },
  guards: {
    requiresAuthentication: ({ context }) => context.authentication !== undefined,
    awaitsAuthentication: ({ context }) => context.awaitsAuthentication === true,
  },
  actions: {
    awaitAuthentication: assign({ awaitsAuthentication: true }),
    noteAuthentication: assign({ awaitsAuthentication: false }),
    pauseReading: effect(),
    resumeReading: effect(),
    logAbuse: effect<{ why: string }>(),
    logFailure: effect<{ why: string }>(),
    logRejection: effect<{ why: string }>(),
    sendRejection: effect(),
    logExpiry: effect(),
    endSocket: effect(),
    destroySocket: effect(),
    dropOpenRequests: effect(),
    unexpected: effect(),
  },
})

/** These events end a connection in the same way before and after the authentication. */
const faults: Parameters<typeof connectionSetup.createStateConfig>[0]['on'] = {
  rejected: {
    target: 'rejected',
    actions: { type: 'logRejection', params: ({ event }) => ({ why: event.why }) },
  },
  malformed: {
    target: 'closed',
    actions: [{ type: 'logAbuse', params: ({ event }) => ({ why: event.why }) }, 'destroySocket'],
  },
  failed: {
    target: 'closed',
    actions: [{ type: 'logFailure', params: ({ event }) => ({ why: event.why }) }, 'destroySocket'],
  },
}

export const connection = connectionSetup.createMachine({
  id: 'connection',
  initial: 'opened',
  on: { '*': { actions: 'unexpected' } },
  context: ({ input }) => ({ ...input, awaitsAuthentication: false }),
  states: {
    opened: {
      always: [
        { guard: 'requiresAuthentication', target: 'authenticating' },
        { target: 'serving' },
      ],
    },
    authenticating: {
      description: 'Only authentication requests are served.',
      entry: 'awaitAuthentication',
      on: {
        ...faults,
        authenticated: { target: 'serving', actions: 'noteAuthentication' },
        congested: {
          description:
            'Authentication takes a few small requests, so this client does not want to authenticate.',
          target: 'closed',
          actions: [
            { type: 'logAbuse', params: { why: 'too many requests before authentication' } },
            'destroySocket',
          ],
        },
        drain: { target: 'draining' },
        disconnected: { target: 'closed' },
      },
    },
    rejected: {
      description: 'The response is delayed, so that it takes long to guess a password.',
      tags: 'paused',
      entry: 'pauseReading',
      after: {
        failedAuthentication: { target: 'closed', actions: ['sendRejection', 'endSocket'] },
      },
      on: {
        malformed: { target: 'closed', actions: 'destroySocket' },
        failed: { target: 'closed', actions: 'destroySocket' },
        drain: { target: 'closed', actions: 'destroySocket' },
        disconnected: { target: 'closed' },
        congested: { description: 'The client must wait for the whole delay.' },
        relieved: { description: 'Nothing is read from a rejected client.' },
      },
    },
    serving: {
      description: 'The client may authenticate again here, to prolong its session.',
      initial: 'reading',
      states: {
        reading: {
          tags: 'reading',
          on: { congested: { target: 'muted' } },
        },
        muted: {
          description:
            'Back-pressure: the client waits until there is room, and its throttle time has passed.',
          tags: ['muted', 'paused'],
          entry: 'pauseReading',
          on: { relieved: { target: 'reading', actions: 'resumeReading' } },
        },
      },
      on: {
        ...faults,
        expired: { target: 'closed', actions: ['logExpiry', 'destroySocket'] },
        drain: { target: 'draining' },
        disconnected: { target: 'closed' },
      },
    },
    draining: {
      tags: ['draining', 'paused'],
      entry: 'pauseReading',
      after: { drainTimeout: { target: 'closed', actions: 'destroySocket' } },
      on: {
        settled: { target: 'closed', actions: 'endSocket' },
        failed: {
          target: 'closed',
          actions: [
            { type: 'logFailure', params: ({ event }) => ({ why: event.why }) },
            'destroySocket',
          ],
        },
        malformed: { target: 'closed', actions: 'destroySocket' },
        disconnected: { target: 'closed' },
        congested: [
          { guard: 'awaitsAuthentication', target: 'closed', actions: 'destroySocket' },
          { description: 'Nothing is read while the connection drains.' },
        ],
        relieved: { description: 'Nothing is read while the connection drains.' },
        drain: { description: 'It drains already.' },
        authenticated: {
          actions: 'noteAuthentication',
          description: 'The connection continues to drain.',
        },
        rejected: { target: 'closed', actions: ['sendRejection', 'endSocket'] },
      },
    },
    closed: { type: 'final', entry: 'dropOpenRequests' },
  },
})
