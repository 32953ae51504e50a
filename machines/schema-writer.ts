/**
 * How a Schema Registry writes to `_schemas`. Any registry may try, but only one succeeds at each point of the log:
 * all share one producer id, and a batch has the sequence number that follows the last batch that its registry has
 * read. The partition's leader stores one batch with this number. A decision on an outdated state is therefore never
 * stored, however late it arrives.
 *
 * Source: KIP-98 (sequence numbers, which keep E1).
 * In:     the next write of the queue, and the outcomes of the work that the chart has asked for.
 * Out:    work to do, which results in one event, and the response to the write.
 */
import { assign, setup } from 'xstate'
import { effect } from './effect.ts'

/** The batch that the log has at the sequence number of this write. `unknown`: the log was read anew. */
export type Found = 'own' | 'other' | 'none' | 'unknown'

export type WriterEvent =
  | { type: 'write' | 'caughtUp' | 'sent' | 'failed' | 'close' }
  | { type: 'decided'; isOutdated: boolean; hasRecords: boolean }
  | { type: 'checked'; found: Found }

const RESEND_FIRST_MS = 2
const RESEND_LONGEST_MS = 500

export const schemaWriter = setup({
  types: { context: {} as { resendMs: number }, events: {} as WriterEvent },
  guards: {
    isOutdated: ({ event }) => event.type === 'decided' && event.isOutdated,
    hasRecords: ({ event }) => event.type === 'decided' && event.hasRecords,
    isStored: ({ event }) => event.type === 'checked' && event.found === 'own',
    anotherWasFirst: ({ event }) => event.type === 'checked' && event.found === 'other',
    isStillFree: ({ event }) => event.type === 'checked' && event.found === 'none',
  },
  delays: { resendBackoff: ({ context }) => context.resendMs },
  actions: {
    readToEnd: effect(),
    decide: effect(),
    sendBatch: effect(),
    findBatch: effect(),
    respond: effect(),
    respondWithUnknown: effect(),
    takeNext: effect(),
    unexpected: effect(),
    resetBackoff: assign({ resendMs: RESEND_FIRST_MS }),
    doubleBackoff: assign({
      resendMs: ({ context }) => Math.min(context.resendMs * 2, RESEND_LONGEST_MS),
    }),
  },
}).createMachine({
  id: 'schemaWriter',
  initial: 'idle',
  context: { resendMs: RESEND_FIRST_MS },
  on: { close: '.closed', '*': { actions: 'unexpected' } },
  states: {
    idle: {
      entry: 'takeNext',
      on: { write: 'writing' },
    },
    writing: {
      initial: 'reading',
      on: {
        failed: {
          description: 'The write has timed out or was rejected, and has its response.',
          target: 'idle',
        },
      },
      states: {
        reading: {
          entry: 'readToEnd',
          on: { caughtUp: 'deciding' },
        },
        deciding: {
          entry: 'decide',
          on: {
            decided: [
              { guard: 'isOutdated', target: 'reading' },
              { guard: 'hasRecords', target: 'appending', actions: 'resetBackoff' },
              { target: '#schemaWriter.idle', actions: 'respond' },
            ],
          },
        },
        appending: {
          entry: 'sendBatch',
          on: { sent: 'checking' },
        },
        checking: {
          description:
            'Only the log tells who was first: the leader takes a rival batch for a repetition, and confirms it.',
          entry: 'findBatch',
          on: {
            checked: [
              { guard: 'isStored', target: '#schemaWriter.idle', actions: 'respond' },
              { guard: 'anotherWasFirst', target: 'deciding' },
              { guard: 'isStillFree', target: 'waiting' },
              { target: '#schemaWriter.idle', actions: 'respondWithUnknown' },
            ],
          },
        },
        waiting: {
          description: 'The batch was lost, or a batch with its number is not committed yet.',
          after: { resendBackoff: { target: 'appending', actions: 'doubleBackoff' } },
        },
      },
    },
    closed: { type: 'final' },
  },
})
