/**
 * The transaction of one transactional id: is it open, decided or over, and is that durable?
 *
 * Source: KIP-98; the states are Kafka's TransactionState.
 * In:     the records that the coordinator has appended for this id, and their commits.
 *         `transaction-rules.ts` checks each request first.
 * Out:    when clients are answered, and when partitions get their markers. Tags are Kafka's names of the
 *         states. `storing` means that the next request has to wait.
 * Bypass: `transaction-rules.ts` refuses requests and builds the next record, because the chart may
 *         move only after the record is appended. A record that the chart does not expect, or
 *         markers that contradict the record, end the node.
 */
import { setup } from 'xstate'
import { effect } from './effect.ts'
import { invariant } from './invariant.ts'
import type { TransactionState } from './transaction-rules.ts'

/** Each of the first five events says that the coordinator appended a record of that change. */
export type TransactionEvent =
  | { type: 'initialised' }
  | { type: 'extended' }
  | { type: 'committing' }
  | { type: 'aborting' }
  | { type: 'completed' }
  /** The record is committed. */
  | { type: 'stored' }
  /** All partitions have the marker. */
  | { type: 'marked' }
  /** The id has not been used for long, and its tombstone is appended. */
  | { type: 'expired' }
  /** Another broker coordinates the id. */
  | { type: 'unloaded' }

export type TransactionInput = { transactionalId: string; state: TransactionState }

export const transaction = setup({
  types: {
    input: {} as TransactionInput,
    context: {} as TransactionInput,
    events: {} as TransactionEvent,
    tags: {} as TransactionState | 'storing' | 'Dead',
  },
  guards: {
    was: ({ context }, { state }: { state: TransactionState }) => context.state === state,
  },
  actions: {
    answer: effect(), // the record of this request is durable
    sendMarkers: effect<{ isCommit: boolean }>(), // to the leaders of all partitions of the transaction
    storeCompletion: effect(),
    refuseAll: effect(),
    unexpected: ({ event }) => invariant(false, `X1: a transaction expects no ${event.type} now`),
  },
}).createMachine({
  id: 'transaction',
  context: ({ input }) => input,
  initial: 'known',
  states: {
    known: {
      description: 'A new coordinator continues from the log.',
      always: [
        { guard: { type: 'was', params: { state: 'Ongoing' } }, target: 'ongoing.stored' },
        {
          guard: { type: 'was', params: { state: 'PrepareCommit' } },
          target: 'prepareCommit.marking',
        },
        {
          guard: { type: 'was', params: { state: 'PrepareAbort' } },
          target: 'prepareAbort.marking',
        },
        {
          guard: { type: 'was', params: { state: 'CompleteCommit' } },
          target: 'completeCommit.stored',
        },
        {
          guard: { type: 'was', params: { state: 'CompleteAbort' } },
          target: 'completeAbort.stored',
        },
        { target: 'empty.stored' },
      ],
    },

    empty: {
      description: 'The producer has its epoch, and may begin a transaction.',
      tags: 'Empty',
      initial: 'storing',
      states: {
        storing: { tags: 'storing', on: { stored: 'stored' } },
        stored: {
          entry: 'answer',
          on: {
            initialised: '#transaction.empty',
            extended: '#transaction.ongoing',
            aborting: {
              target: '#transaction.prepareAbort',
              description:
                'The producer does not know whether it has begun a transaction (KIP-890).',
            },
            expired: '#transaction.dead',
          },
        },
      },
    },

    ongoing: {
      description: 'A transaction is open. The producer adds partitions to it.',
      tags: 'Ongoing',
      initial: 'storing',
      states: {
        storing: { tags: 'storing', on: { stored: 'stored' } },
        stored: {
          entry: 'answer',
          on: {
            extended: '#transaction.ongoing',
            committing: '#transaction.prepareCommit',
            aborting: '#transaction.prepareAbort',
          },
        },
      },
    },

    prepareCommit: {
      description: 'The commit is durable before the client or any partition learns of it (T5).',
      tags: 'PrepareCommit',
      initial: 'storing',
      states: {
        storing: { tags: 'storing', on: { stored: 'marking' } },
        marking: {
          entry: ['answer', { type: 'sendMarkers', params: { isCommit: true } }],
          on: { marked: { actions: 'storeCompletion' }, completed: '#transaction.completeCommit' },
        },
      },
    },

    prepareAbort: {
      description: 'The abort is durable before the client or any partition learns of it (T5).',
      tags: 'PrepareAbort',
      initial: 'storing',
      states: {
        storing: { tags: 'storing', on: { stored: 'marking' } },
        marking: {
          entry: ['answer', { type: 'sendMarkers', params: { isCommit: false } }],
          on: { marked: { actions: 'storeCompletion' }, completed: '#transaction.completeAbort' },
        },
      },
    },

    completeCommit: {
      description: 'All partitions have the commit marker. The next transaction may begin.',
      tags: 'CompleteCommit',
      initial: 'storing',
      states: {
        storing: { tags: 'storing', on: { stored: 'stored' } },
        stored: {
          entry: 'answer',
          on: {
            initialised: '#transaction.empty',
            extended: '#transaction.ongoing',
            aborting: {
              target: '#transaction.prepareAbort',
              description:
                'The producer does not know whether it has begun a transaction (KIP-890).',
            },
            expired: '#transaction.dead',
          },
        },
      },
    },

    completeAbort: {
      description: 'All partitions have the abort marker. The next transaction may begin.',
      tags: 'CompleteAbort',
      initial: 'storing',
      states: {
        storing: { tags: 'storing', on: { stored: 'stored' } },
        stored: {
          entry: 'answer',
          on: {
            initialised: '#transaction.empty',
            extended: '#transaction.ongoing',
            aborting: {
              target: '#transaction.prepareAbort',
              description:
                'The producer does not know whether it has begun a transaction (KIP-890).',
            },
            expired: '#transaction.dead',
          },
        },
      },
    },

    dead: { type: 'final', tags: 'Dead' },
  },
  on: {
    unloaded: { target: '.dead', actions: 'refuseAll' },
    '*': { actions: 'unexpected' },
  },
})
