/**
 * The transaction of one transactional id: which requests does it allow, and is its last step durable?
 *
 * Source: KIP-98, 360, 890; Kafka's TransactionCoordinator. The states are Kafka's TransactionState.
 * In:     each request with its `Sender`; committed records; written markers.
 * Out:    actions that reject a request, respond to it, or send transaction markers (T1). Each state has Kafka's
 *         name for it as an XState tag. While a state also has the tag `storing`, the next request has to wait.
 *
 * An append can fail, so the coordinator works in three steps: it looks up the transition (`verdictOn`), appends
 * the record, and then sends the event. The node halts if the chart then rejects the event, or if the chart
 * asks for commit markers although the record says abort, or the reverse.
 */
import { and, not, or, type SnapshotFrom, setup } from 'xstate'
import { effect } from './effect.ts'
import { invariant } from './invariant.ts'

export type TransactionState =
  'Empty' | 'Ongoing' | 'PrepareCommit' | 'PrepareAbort' | 'CompleteCommit' | 'CompleteAbort'

export type TxnRejection =
  | 'CONCURRENT_TRANSACTIONS'
  | 'INVALID_PRODUCER_ID_MAPPING'
  | 'INVALID_TXN_STATE'
  | 'PRODUCER_FENCED'

/** How the producer id and epoch of a request compare with those of the transaction. */
export type Sender =
  | 'current' // the current id and epoch; in InitProducerId also a new producer
  | 'retrying' // the previous id and epoch: a response may have been lost
  | 'early' // the next id and epoch, used before the markers are written (T12)
  | 'stale' // another epoch
  | 'unknown' // another producer id

/** An event without these fields comes from the current producer, at transaction.version 2. */
type RequestInputs = {
  sender?: Sender
  /**
   * The client uses a transaction.version below 2, where EndTxn does not raise the producer epoch.
   */
  keepsEpoch?: boolean
  /** The producer epoch has its highest value, which is reserved for fencing. */
  isAtLastEpoch?: boolean
}

type Request =
  /** InitProducerId */
  | { type: 'initialised' }
  /** AddPartitionsToTxn, AddOffsetsToTxn */
  | { type: 'extended' }
  /** EndTxn */
  | { type: 'committing' }
  /** EndTxn; or the coordinator fences the producer. */
  | { type: 'aborting' }

export type TransactionEvent =
  | (Request & RequestInputs)
  /** The record that ends the transaction is appended. */
  | { type: 'completed' }
  /** The last appended record is replicated. */
  | { type: 'stored' }
  /** All partitions have the marker. */
  | { type: 'marked' }
  /**
   * The transactional id has been idle for `transactional.id.expiration.ms`, and its tombstone is
   * appended.
   */
  | { type: 'expired' }
  /** Another broker coordinates the id. */
  | { type: 'unloaded' }

export type TransactionInput = { transactionalId: string; state: TransactionState }

type Args = { event: RequestInputs & { type: string } }

const senderOf = ({ event }: Args): Sender => event.sender ?? 'current'
const unexpected = ({ event }: Args): void =>
  invariant(false, `X1: a transaction expects no ${event.type} now`)

export const transaction = setup({
  types: {
    input: {} as TransactionInput,
    context: {} as TransactionInput,
    events: {} as TransactionEvent,
    tags: {} as TransactionState | 'storing' | 'Dead',
  },
  guards: {
    was: ({ context }, { state }: { state: TransactionState }) => context.state === state,
    isCurrent: (args) => senderOf(args) === 'current',
    // If EndTxn does not raise the epoch, a retry has the current epoch, just like the first
    // attempt.
    isRetry: (args: Args) => senderOf(args) === (args.event.keepsEpoch ? 'current' : 'retrying'),
    isEarly: (args) => senderOf(args) === 'early',
    isUnknown: (args) => senderOf(args) === 'unknown',
    raisesEpoch: ({ event }: Args) => !event.keepsEpoch,
    isAtLastEpoch: ({ event }: Args) => event.isAtLastEpoch === true,
  },
  actions: {
    respond: effect(), // responds, once the record of the request is replicated
    sendMarkers: effect<{ isCommit: boolean }>(), // to the leaders of all partitions of the transaction
    storeCompletion: effect(),
    rejectAll: effect(),
    unexpected,
    // These actions never run. `verdictOn` only returns their names, for requests that write no
    // record.
    respondAgain: unexpected,
    fenceProducer: unexpected,
    CONCURRENT_TRANSACTIONS: unexpected,
    INVALID_PRODUCER_ID_MAPPING: unexpected,
    INVALID_TXN_STATE: unexpected,
    PRODUCER_FENCED: unexpected,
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
          entry: 'respond',
          on: {
            initialised: { guard: or(['isCurrent', 'isRetry']), target: '#transaction.empty' },
            extended: { guard: 'isCurrent', target: '#transaction.ongoing' },
            committing: { guard: 'isCurrent', actions: 'INVALID_TXN_STATE' },
            aborting: [
              {
                guard: and(['isCurrent', 'raisesEpoch']),
                target: '#transaction.prepareAbort',
                description:
                  'The producer does not know whether it has begun a transaction (KIP-890).',
              },
              { guard: 'isCurrent', actions: 'INVALID_TXN_STATE' },
            ],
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
          entry: 'respond',
          on: {
            initialised: {
              guard: not('isUnknown'),
              actions: 'fenceProducer',
              description:
                'The coordinator aborts the transaction, and then tries the request again.',
            },
            extended: { guard: 'isCurrent', target: '#transaction.ongoing' },
            committing: { guard: 'isCurrent', target: '#transaction.prepareCommit' },
            aborting: { guard: 'isCurrent', target: '#transaction.prepareAbort' },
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
          entry: ['respond', { type: 'sendMarkers', params: { isCommit: true } }],
          on: {
            marked: { actions: 'storeCompletion' },
            completed: '#transaction.completeCommit',
            initialised: { guard: not('isUnknown'), actions: 'CONCURRENT_TRANSACTIONS' },
            extended: { guard: or(['isEarly', 'isCurrent']), actions: 'CONCURRENT_TRANSACTIONS' },
            committing: { guard: or(['isEarly', 'isRetry']), actions: 'CONCURRENT_TRANSACTIONS' },
            aborting: [
              { guard: 'isEarly', actions: 'CONCURRENT_TRANSACTIONS' },
              { guard: 'isRetry', actions: 'INVALID_TXN_STATE' },
            ],
          },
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
          entry: ['respond', { type: 'sendMarkers', params: { isCommit: false } }],
          on: {
            marked: { actions: 'storeCompletion' },
            completed: '#transaction.completeAbort',
            initialised: { guard: not('isUnknown'), actions: 'CONCURRENT_TRANSACTIONS' },
            extended: { guard: or(['isEarly', 'isCurrent']), actions: 'CONCURRENT_TRANSACTIONS' },
            aborting: { guard: or(['isEarly', 'isRetry']), actions: 'CONCURRENT_TRANSACTIONS' },
            committing: [
              { guard: 'isEarly', actions: 'CONCURRENT_TRANSACTIONS' },
              { guard: 'isRetry', actions: 'INVALID_TXN_STATE' },
            ],
          },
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
          entry: 'respond',
          on: {
            initialised: { guard: or(['isCurrent', 'isRetry']), target: '#transaction.empty' },
            extended: { guard: 'isCurrent', target: '#transaction.ongoing' },
            committing: [
              { guard: 'isRetry', actions: 'respondAgain' },
              { guard: 'isCurrent', actions: 'INVALID_TXN_STATE' },
            ],
            aborting: [
              {
                guard: and(['isCurrent', 'raisesEpoch']),
                target: '#transaction.prepareAbort',
                description:
                  'The producer does not know whether it has begun a transaction (KIP-890).',
              },
              { guard: 'isRetry', actions: 'INVALID_TXN_STATE' },
            ],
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
          entry: 'respond',
          on: {
            initialised: { guard: or(['isCurrent', 'isRetry']), target: '#transaction.empty' },
            extended: { guard: 'isCurrent', target: '#transaction.ongoing' },
            committing: { guard: or(['isCurrent', 'isRetry']), actions: 'INVALID_TXN_STATE' },
            aborting: [
              {
                guard: and(['isCurrent', 'raisesEpoch']),
                target: '#transaction.prepareAbort',
                description:
                  'The producer does not know whether it has begun a transaction (KIP-890).',
              },
              {
                guard: and(['isRetry', 'raisesEpoch', 'isAtLastEpoch']),
                target: '#transaction.prepareAbort',
                description:
                  'Below version 2, fencing takes no new id. Kafka then gives the client the last epoch (T9).',
              },
              { guard: 'isRetry', actions: 'respondAgain' },
            ],
            expired: '#transaction.dead',
          },
        },
      },
    },

    dead: { type: 'final', tags: 'Dead' },
  },
  on: {
    // A request gets here if no guard of its state accepts its sender (T11; KIP-447).
    initialised: { actions: 'PRODUCER_FENCED' },
    extended: [
      { guard: 'isUnknown', actions: 'INVALID_PRODUCER_ID_MAPPING' },
      { actions: 'PRODUCER_FENCED' },
    ],
    committing: [
      { guard: 'isUnknown', actions: 'INVALID_PRODUCER_ID_MAPPING' },
      { actions: 'PRODUCER_FENCED' },
    ],
    aborting: [
      { guard: 'isUnknown', actions: 'INVALID_PRODUCER_ID_MAPPING' },
      { actions: 'PRODUCER_FENCED' },
    ],
    unloaded: { target: '.dead', actions: 'rejectAll' },
    '*': { actions: 'unexpected' },
  },
})

/** For each transaction state, the chart's state once its record is replicated. */
export const storedStates = {
  Empty: { empty: 'stored' },
  Ongoing: { ongoing: 'stored' },
  PrepareCommit: { prepareCommit: 'marking' },
  PrepareAbort: { prepareAbort: 'marking' },
  CompleteCommit: { completeCommit: 'stored' },
  CompleteAbort: { completeAbort: 'stored' },
} as const

/**
 * The result of a request: the next state, or the name of an action if the state does not change.
 */
type Decision<Type> =
  | { state: TransactionState }
  | TxnRejection
  | (Type extends 'initialised'
      ? 'fenceProducer'
      : Type extends 'extended'
        ? never
        : 'respondAgain')

const snapshots: { [State in TransactionState]?: SnapshotFrom<typeof transaction> } = {}

/** Looks up the transition that the chart would take. This needs no actor, and runs no action. */
export function verdictOn<Event extends Request & RequestInputs>(
  state: TransactionState,
  request: Event,
): Decision<Event['type']> {
  const context = { transactionalId: '', state }
  snapshots[state] ??= transaction.resolveState({ value: storedStates[state], context })
  const [taken] = transaction.getTransitionData(snapshots[state], request)
  const tag = taken?.target?.[0]?.tags[0]
  return (tag === undefined ? taken?.actions[0] : { state: tag }) as Decision<Event['type']>
}
