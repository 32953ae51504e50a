/**
 * The state of one incarnation of a node, as a prober sees it: is it alive or dead?
 *
 * "No responders" is evidence, not proof: a node that reconnects, a split route and a revoked permission
 * look the same. It counts only if every probe of a grace period had that result, nothing arrived from
 * the incarnation meanwhile, another node still responds, and neither our link nor our event loop was
 * interrupted since the last sign of life. Otherwise Kafka's timeouts decide, as they do for nodes that
 * are merely silent.
 *
 * In:     results of probes and signs of life, with their times (monotonic ms).
 * Out:    `reportDead`, once each time the node is believed dead. It only ends a timeout early.
 * Bypass: the messages of a node that is `alive` are not events, because they change nothing.
 */
import { and, assign, setup } from 'xstate'
import { effect } from './effect.ts'

type ProbeEvent =
  /** A message arrived from this incarnation, on any path. Without `heardAt`, it has just arrived. */
  | { type: 'heard'; heardAt?: number }
  /**
   * The probe sent at `sentAt` got "no responders". `witnessedAt`: when another node last responded.
   */
  | {
      type: 'noResponders'
      sentAt: number
      at: number
      witnessedAt: number
      /** Another probe that was sent since the suspicion has no result yet. */
      isAnotherOpen: boolean
    }
  /** A probe that was sent at `sentAt` got no response at all. */
  | { type: 'silent'; sentAt: number }
  /** Our event loop was late, by less than a grace period. */
  | { type: 'delayed'; at: number }
  /** Our own link went down, or our event loop stalled, so earlier results are outdated. */
  | { type: 'blinded' }

type Context = { graceMs: number; suspectedAt: number }

export const probe = setup({
  types: {
    input: {} as { graceMs: number },
    context: {} as Context,
    events: {} as ProbeEvent,
    tags: {} as 'dead',
  },
  guards: {
    /**
     * Compares send times, so that a whole grace period lies between the first and the last probe.
     */
    graceIsOver: ({ context, event }) =>
      event.type === 'noResponders' && event.sentAt - context.suspectedAt >= context.graceMs,
    allHaveVerdicts: ({ event }) => event.type === 'noResponders' && !event.isAnotherOpen,
    anotherResponds: ({ context, event }) =>
      event.type === 'noResponders' && event.witnessedAt >= context.suspectedAt,
    wasHeardBeforeSuspicion: ({ context, event }) =>
      event.type === 'heard' && event.heardAt !== undefined && event.heardAt <= context.suspectedAt,
    isOfTheGrace: ({ context, event }) =>
      event.type === 'silent' && event.sentAt >= context.suspectedAt,
  },
  delays: { graceEnds: ({ context }) => context.graceMs + 1 },
  actions: {
    suspect: assign({
      suspectedAt: ({ context, event }) => ('at' in event ? event.at : context.suspectedAt),
    }),
    reportDead: effect(),
    reportAlive: effect(),
    askNow: effect(),
    unexpected: effect(),
  },
}).createMachine({
  id: 'probe',
  initial: 'unheard',
  on: { '*': { actions: 'unexpected' } },
  context: ({ input: { graceMs } }) => ({ graceMs, suspectedAt: 0 }),
  states: {
    unheard: {
      description: 'No message has arrived since our link came up, so a probe proves nothing.',
      on: {
        heard: { target: 'alive' },
        noResponders: {
          description: 'The node may have ended long ago, or we may be cut off ourselves.',
        },
        silent: {},
        delayed: {},
        blinded: {},
      },
    },
    alive: {
      description: 'The node has sent a message, and no probe says that it has ended.',
      on: {
        noResponders: { target: 'suspected', actions: 'suspect' },
        silent: { description: 'The timeouts of Kafka decide about silent nodes.' },
        delayed: {},
        blinded: { target: 'unheard' },
      },
    },
    suspected: {
      after: {
        graceEnds: {
          actions: 'askNow',
          description: 'Decide at once, without waiting for the next interval.',
        },
      },
      on: {
        heard: [
          { guard: 'wasHeardBeforeSuspicion', description: 'The node may have ended since then.' },
          { target: 'alive' },
        ],
        noResponders: [
          { guard: and(['graceIsOver', 'allHaveVerdicts', 'anotherResponds']), target: 'dead' },
          { description: 'Wait until the grace period is over and another node responds.' },
        ],
        silent: [
          {
            guard: 'isOfTheGrace',
            target: 'alive',
            description: 'Not every probe of the grace period had the same result.',
          },
          { description: 'The process ended while it was being asked.' },
        ],
        delayed: {
          target: 'suspected',
          reenter: true,
          actions: 'suspect',
          description: 'Too few probes were sent in this grace period, so start another one.',
        },
        blinded: { target: 'unheard' },
      },
    },
    dead: {
      tags: 'dead',
      entry: 'reportDead',
      on: {
        heard: {
          target: 'alive',
          actions: 'reportAlive',
          description: 'The node is alive after all.',
        },
        noResponders: {},
        silent: {
          target: 'alive',
          actions: 'reportAlive',
          description:
            'A process seems to listen again. If not, the next grace period will show that.',
        },
        delayed: {},
        blinded: { description: 'The node stays dead until there is other evidence.' },
      },
    },
  },
})
