/**
 * The lifecycle of a broker: it registers, catches up, is unfenced, runs, and hands over before it stops.
 *
 * Source: KIP-631 (registration, heartbeats, fencing); states are Kafka's BrokerState.
 * In:     responses to BrokerRegistration and BrokerHeartbeat, and events of this process.
 * Out:    requests to send. `wantFence` and `wantShutDown` are the flags of the next heartbeat. The host reads
 *         `lostBrokers` and `isReplaced`.
 *
 * A broker that no controller responds to cannot learn that it was fenced. In Kafka, it keeps its clients, which then
 * wait until the network heals. Here it asks the other brokers beside each further heartbeat, over the link and at
 * their listeners for clients (L10). It has to guess only if a broker is silent on both ways:
 *
 * | case                               | other brokers        | state             | clients | if nobody took over |
 * | ---------------------------------- | -------------------- | ----------------- | ------- | ------------------- |
 * | a new controller is being elected  | any                  | asking            | stay    | as in Kafka         |
 * | only the controllers are down      | list this broker     | withoutController | stay    | as in Kafka         |
 * | all NATS servers are down          | get no metadata      | withoutController | stay    | as in Kafka         |
 * | the other processes are dead       | refuse connections   | withoutController | stay    | as in Kafka         |
 * | it is the only broker              | there are none       | withoutController | stay    | as in Kafka         |
 * | it has lost only the controllers   | no longer list it    | cutOff            | leave   | one will            |
 * | it has lost only its NATS server   | get further metadata | alone             | leave   | one will            |
 * | it is cut off with other brokers   | some are silent      | cutOff            | search  | they return         |
 * | it is cut off alone, or in one way | silent               | alone             | search  | they return         |
 * | the other machines are dead        | silent               | alone             | search  | they return         |
 *
 * A client that searches is sent to the brokers that would have taken over. If it keeps coming back, it has found no
 * successor, and is served as in Kafka. `actors/apis/hosts/cut-off.ts` keeps track of that. It recognizes a client by
 * its connection or its member id, so the broker gives it no reason to close that connection.
 *
 * Clients leave only those partitions that a lost broker can have taken over, so the only replica of a partition
 * goes on serving. The broker never asks to be fenced, and gives up no leadership. So if no other broker has taken
 * over, it continues where it was, and no record is truncated.
 */
import { and, assign, not, setup } from 'xstate'
import { effect } from './effect.ts'

export type BrokerLifecycleInput = {
  /** broker.heartbeat.interval.ms */
  heartbeatIntervalMs: number
  /** initial.broker.registration.timeout.ms */
  registrationTimeoutMs: number
}

export type BrokerLifecycleContext = BrokerLifecycleInput & {
  /** -1 until the broker is registered. */
  brokerEpoch: number
  /** Counts requests, so that a late response is recognised (X2). */
  sent: number
  /** The first metadata image is published, the replicas exist, and the sockets listen. */
  ready: boolean
  /** The brokers that may lead in this broker's place. Empty or absent unless it is cut off. */
  lostBrokers?: readonly number[]
  /** The last survey has shown that the cluster goes on without this broker. */
  isReplaced?: boolean
}

/** The responses of the other brokers, collected until a heartbeat timed out. */
export type BrokerSurvey = {
  /** The brokers that are silent, or that go on without this broker. */
  lostBrokers: readonly number[]
  /** One of them is known to go on without this broker. */
  isReplaced: boolean
  /** Some broker has responded over the link. */
  hasResponses: boolean
}

export type BrokerLifecycleEvent =
  | { type: 'BrokerRegistration'; token: number; brokerEpoch: number }
  | { type: 'registrationFailed'; token: number }
  | {
      type: 'BrokerHeartbeat'
      token: number
      isCaughtUp: boolean
      isFenced: boolean
      shouldShutDown: boolean
    }
  | {
      type: 'heartbeatFailed'
      token: number
      staleBrokerEpoch: boolean
      /** Present if no controller responded. It names no broker unless the chart had them asked. */
      survey?: BrokerSurvey
    }
  /** The response to `pingController`. */
  | { type: 'ApiVersions'; token: number }
  | { type: 'readyToUnfence' }
  /** The broker has a change to report to the controller, so it sends a heartbeat at once. */
  | { type: 'newsForController' }
  | { type: 'shutdown'; deadlineMs: number }

const hasBrokerEpoch = ({ brokerEpoch }: BrokerLifecycleContext): boolean => brokerEpoch >= 0

/** The flags of a heartbeat. A broker asks to stay fenced until it is ready. */
const wantsToRun = ({ context }: { context: BrokerLifecycleContext }) => ({
  wantFence: !context.ready,
  wantShutDown: false,
})
const wantsToShutDown = ({ context }: { context: BrokerLifecycleContext }) => ({
  wantFence: !context.ready,
  wantShutDown: true,
})

const surveyOf = (event: BrokerLifecycleEvent): BrokerSurvey | undefined =>
  event.type === 'heartbeatFailed' ? event.survey : undefined

export const brokerLifecycleSetup = setup({
  types: {
    input: {} as BrokerLifecycleInput,
    context: {} as BrokerLifecycleContext & { deadlineMs: number },
    events: {} as BrokerLifecycleEvent,
    tags: {} as 'registered' | 'unfenced' | 'stopping',
  },
  guards: {
    isResponse: ({ context, event }) => 'token' in event && event.token === context.sent,
    isCaughtUp: ({ event }) => event.type === 'BrokerHeartbeat' && event.isCaughtUp,
    isUnfenced: ({ event }) => event.type === 'BrokerHeartbeat' && !event.isFenced,
    /** A broker that resumes after a clean stop is unfenced before it is ready. */
    isReady: ({ context }) => context.ready,
    shouldShutDown: ({ event }) => event.type === 'BrokerHeartbeat' && event.shouldShutDown,
    wasNeverRegistered: ({ context }) => !hasBrokerEpoch(context),
    isStale: ({ event }) => event.type === 'heartbeatFailed' && event.staleBrokerEpoch,
    isTimeout: ({ event }) => surveyOf(event) !== undefined,
    hasLostBrokers: ({ event }) => (surveyOf(event)?.lostBrokers.length ?? 0) > 0,
    hasResponses: ({ event }) => surveyOf(event)?.hasResponses === true,
  },
  delays: {
    registrationRetry: 50,
    // Clients wait while a broker starts or hands over its leaderships, so send heartbeats more
    // often than usual.
    quickHeartbeat: 10,
    handOverHeartbeat: 50,
    heartbeatRetry: 100,
    heartbeatInterval: ({ context }) => context.heartbeatIntervalMs,
    registrationTimeout: ({ context }) => context.registrationTimeoutMs,
    controlledShutdownDeadline: ({ context }) => context.deadlineMs,
  },
  actions: {
    sendRegistration: effect(),
    sendHeartbeat: effect<{ wantFence: boolean; wantShutDown: boolean }>(),
    /** Asks the other brokers until the next request to the controller ends. */
    askBrokers: effect(),
    pingController: effect(),
    reportUnregistered: effect(),
    reportLateHandOver: effect(),
    unexpected: effect(),
    count: assign({ sent: ({ context }) => context.sent + 1 }),
    markReady: assign({ ready: true }),
    keepLostBrokers: assign({
      lostBrokers: ({ event }) => surveyOf(event)?.lostBrokers ?? [],
      isReplaced: ({ event }) => surveyOf(event)?.isReplaced ?? false,
    }),
    keepEpoch: assign({
      brokerEpoch: ({ context, event }) =>
        event.type === 'BrokerRegistration' ? event.brokerEpoch : context.brokerEpoch,
    }),
    keepDeadline: assign({
      deadlineMs: ({ context, event }) =>
        event.type === 'shutdown' ? event.deadlineMs : context.deadlineMs,
    }),
  },
})

export const brokerLifecycle = brokerLifecycleSetup.createMachine({
  id: 'brokerLifecycle',
  initial: 'starting',
  context: ({ input }) => ({ ...input, brokerEpoch: -1, sent: 0, ready: false, deadlineMs: 0 }),
  states: {
    starting: {
      id: 'starting',
      description:
        'The broker registers, then sends heartbeats until it has replayed its registration.',
      initial: 'registering',
      states: {
        registering: {
          entry: ['count', 'sendRegistration'],
          on: {
            BrokerRegistration: {
              guard: 'isResponse',
              target: 'heartbeating',
              actions: 'keepEpoch',
            },
            registrationFailed: { guard: 'isResponse', target: 'retrying' },
          },
        },
        retrying: {
          description:
            'The controller rejects the id while the former process still has a session.',
          after: { registrationRetry: 'registering' },
        },
        heartbeating: {
          tags: 'registered',
          entry: ['count', { type: 'sendHeartbeat', params: wantsToRun }],
          on: {
            BrokerHeartbeat: [
              { guard: and(['isResponse', 'isCaughtUp']), target: '#recovery' },
              { guard: 'isResponse', target: 'resting' },
            ],
            heartbeatFailed: [
              { guard: and(['isResponse', 'isStale']), target: 'registering' },
              { guard: 'isResponse', target: 'resting' },
            ],
          },
        },
        resting: { tags: 'registered', after: { quickHeartbeat: 'heartbeating' } },
      },
      after: {
        registrationTimeout: [
          { guard: 'wasNeverRegistered', target: 'shuttingDown', actions: 'reportUnregistered' },
          { description: 'Only the first registration has a deadline.' },
        ],
      },
      on: { shutdown: 'shuttingDown' },
    },

    recovery: {
      id: 'recovery',
      description:
        'The broker has caught up. It creates logs and replicas, then asks to be unfenced.',
      tags: 'registered',
      initial: 'heartbeating',
      states: {
        heartbeating: {
          entry: ['count', { type: 'sendHeartbeat', params: wantsToRun }],
          on: {
            BrokerHeartbeat: [
              { guard: and(['isResponse', 'isUnfenced', 'isReady']), target: '#running' },
              { guard: 'isResponse', target: 'resting' },
            ],
            heartbeatFailed: [
              { guard: and(['isResponse', 'isStale']), target: '#starting' },
              { guard: 'isResponse', target: 'resting' },
            ],
          },
        },
        resting: { after: { quickHeartbeat: 'heartbeating' } },
      },
      on: { shutdown: 'shuttingDown' },
    },

    running: {
      id: 'running',
      tags: ['registered', 'unfenced'],
      initial: 'resting',
      states: {
        heartbeating: {
          entry: ['count', { type: 'sendHeartbeat', params: wantsToRun }],
          on: {
            BrokerHeartbeat: { guard: 'isResponse', target: 'resting' },
            heartbeatFailed: [
              { guard: and(['isResponse', 'isStale']), target: '#starting' },
              { guard: and(['isResponse', 'isTimeout']), target: 'unconfirmed' },
              { guard: 'isResponse', target: 'retrying' },
            ],
            newsForController: { target: 'heartbeating', reenter: true },
          },
        },
        resting: {
          after: { heartbeatInterval: 'heartbeating' },
          on: { newsForController: 'heartbeating' },
        },
        retrying: { after: { heartbeatRetry: 'heartbeating' } },
        unconfirmed: {
          description: 'The last heartbeat got no response, so the broker may have been fenced.',
          initial: 'asking',
          states: {
            asking: {
              entry: ['count', 'askBrokers', { type: 'sendHeartbeat', params: wantsToRun }],
            },
            withoutController: {
              description: 'No other broker can have taken over, so this one serves all clients.',
              entry: ['count', 'askBrokers', { type: 'sendHeartbeat', params: wantsToRun }],
            },
            cutOff: {
              description: 'Another broker may have taken over, so this one sends clients away.',
              entry: ['count', 'askBrokers', { type: 'sendHeartbeat', params: wantsToRun }],
            },
            alone: {
              description:
                'As in cutOff, but without heartbeats. If they still arrived, no other broker would be elected.',
              entry: ['count', 'askBrokers', 'pingController'],
              on: { ApiVersions: { guard: 'isResponse', target: 'cutOff' } },
            },
          },
          on: {
            BrokerHeartbeat: { guard: 'isResponse', target: 'resting', actions: 'keepLostBrokers' },
            heartbeatFailed: [
              {
                guard: and(['isResponse', 'isStale']),
                target: '#starting',
                actions: 'keepLostBrokers',
              },
              {
                guard: and(['isResponse', not('isTimeout')]),
                target: 'retrying',
                actions: 'keepLostBrokers',
              },
              {
                guard: and(['isResponse', not('hasLostBrokers')]),
                target: '.withoutController',
                actions: 'keepLostBrokers',
              },
              {
                guard: and(['isResponse', 'hasResponses']),
                target: '.cutOff',
                actions: 'keepLostBrokers',
              },
              { guard: 'isResponse', target: '.alone', actions: 'keepLostBrokers' },
            ],
          },
        },
      },
      on: { shutdown: { target: 'pendingControlledShutdown', actions: 'keepDeadline' } },
    },

    pendingControlledShutdown: {
      description:
        'Sends heartbeats until the controller has moved its leaderships and lets it stop.',
      tags: ['registered', 'unfenced', 'stopping'],
      initial: 'heartbeating',
      states: {
        heartbeating: {
          entry: ['count', { type: 'sendHeartbeat', params: wantsToShutDown }],
          on: {
            BrokerHeartbeat: [
              { guard: and(['isResponse', 'shouldShutDown']), target: '#shuttingDown' },
              { guard: 'isResponse', target: 'resting' },
            ],
            heartbeatFailed: [
              {
                guard: and(['isResponse', 'isStale']),
                target: '#shuttingDown',
                description: 'The broker is no longer registered, so it leads nothing.',
              },
              {
                guard: and(['isResponse', not('isStale')]),
                target: '#shuttingDown',
                description: 'No controller is left that could move the leaderships.',
              },
            ],
          },
        },
        resting: { after: { handOverHeartbeat: 'heartbeating' } },
      },
      after: {
        controlledShutdownDeadline: { target: 'shuttingDown', actions: 'reportLateHandOver' },
      },
      on: { shutdown: { description: 'A second request to stop. The first deadline stays.' } },
    },

    shuttingDown: { id: 'shuttingDown', type: 'final', tags: 'stopping' },
  },
  on: {
    readyToUnfence: { actions: 'markReady' },
    newsForController: { description: 'The next heartbeat is due soon anyway.' },
    BrokerHeartbeat: { description: 'A late response to a request that was given up.' },
    heartbeatFailed: { description: 'A late response to a request that was given up.' },
    ApiVersions: { description: 'A late response to a request that was given up.' },
    '*': { actions: 'unexpected' },
  },
})
