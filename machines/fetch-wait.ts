/**
 * A delayed fetch. The chart decides whether it waits for records, gathers more of them for a follower of a
 * busy leader, or completes.
 *
 * Source: Kafka's DelayedFetch. Kafka does not gather; `actors/overload/gathering.ts` has the reason.
 * In:     how much can be sent (not reported during a read from the disk), and the end of a wait.
 * Out:    the next state.
 *
 * Fetches are too frequent for actors, so the chart runs as a table (`actors/hosting/table.ts`).
 */
import { type StateValueFrom, setup } from 'xstate'
import { invariant } from './invariant.ts'

export type FetchWaitEvent =
  /** Fewer than `minBytes` can be sent now. */
  | { type: 'tooLittle' }
  /** There are enough records, but only a few in each of many partitions. */
  | { type: 'thin' }
  /** There are enough records, or there is an error. */
  | { type: 'enough' }
  /** The gathering is over, and the node's service order allows the response. */
  | { type: 'turn' }
  /** The role, the epoch or the log start of a partition has changed. */
  | { type: 'partitionChanged' }
  /** `maxWaitMs` is over, or the fetch may not wait for records at all. */
  | { type: 'timeUp' }
  /** The client has sent its next fetch, or its connection or session has ended. */
  | { type: 'givenUp' }

export const fetchWait = setup({
  types: { events: {} as FetchWaitEvent },
  actions: {
    unexpected: ({ event }) => invariant(false, `X1: a waiting fetch expects no ${event.type} now`),
  },
}).createMachine({
  id: 'fetchWait',
  initial: 'arrived',
  states: {
    arrived: {
      on: { tooLittle: 'waiting', thin: 'gathering', timeUp: 'overdue' },
    },
    waiting: {
      on: {
        enough: 'completed',
        thin: 'gathering',
        tooLittle: { description: 'It waits for more.' },
        partitionChanged: { description: 'An error will count as enough.' },
        timeUp: 'overdue',
        givenUp: 'abandoned',
      },
    },
    gathering: {
      description: 'The broker looks at the partitions only after a read from the disk.',
      on: {
        turn: 'gathered',
        partitionChanged: 'gathered',
        enough: 'completed',
        tooLittle: { description: 'It waits for its turn.' },
        timeUp: 'overdue',
        givenUp: 'abandoned',
      },
    },
    gathered: {
      description: 'A fetch gathers only once.',
      on: {
        enough: 'completed',
        tooLittle: { description: 'The records are gone, or are held back.' },
        partitionChanged: { description: 'An error will count as enough.' },
        turn: { description: 'Late: a change has ended the gathering.' },
        timeUp: 'overdue',
        givenUp: 'abandoned',
      },
    },
    overdue: {
      description: 'It waits only for the disk. Any number of records is enough, even none.',
      on: {
        enough: 'completed',
        partitionChanged: { description: 'The response will report it.' },
        turn: { description: 'Late: the wait time has ended the gathering.' },
        timeUp: { description: 'It was overdue when it arrived.' },
        givenUp: 'abandoned',
      },
    },
    completed: { type: 'final' },
    abandoned: { type: 'final' },
  },
  on: { '*': { actions: 'unexpected' } },
})

export type FetchWaitState = StateValueFrom<typeof fetchWait>
