/** Mutants that only a busy node shows. */
import { instead, type Mutant } from './mutant.ts'

const ORDER = 'actors/overload/service-order.ts'
const FAIR_QUEUE = 'actors/overload/fair-queue.ts'
const FAST_FOLLOWERS = 'actors/overload/fast-followers.ts'
const GATHERING = 'actors/overload/gathering.ts'
const QUICK_READS = 'runtime/storage/log/quick-reads.ts'
const flood = { scenario: 'producers-flood-a-broker' }
const largeWrites = { scenario: 'large-writes-wait-for-a-follower' }
const cached = { scenario: 'many-cached-partitions' }

export const busyNodeMutants: Mutant[] = [
  {
    name: 'fetches gather records although only one partition is busy',
    rules: ['W10'],
    patches: instead(GATHERING, 'isWideAndThin', '() => true'),
    run: { scenario: 'one-partition-is-flooded' },
  },
  {
    name: 'a producer may outrun a follower that has just left the ISR',
    rules: ['W10'],
    patches: instead(FAST_FOLLOWERS, 'isOutrun', '() => false'),
    run: { scenario: 'follower-gains-on-the-isr' },
  },
  {
    name: 'a turn serves all requests that have arrived',
    rules: ['W10'],
    patches: instead(ORDER, 'hasTurnLeft', '() => true'),
    run: flood,
  },
  {
    name: 'all kinds of requests share one queue',
    rules: ['W10'],
    patches: instead('actors/connection/calls.ts', 'kindOf', "() => 'write'"),
    run: flood,
  },
  {
    name: 'a quiet producer waits behind the flood',
    rules: ['W10'],
    patches: instead(FAIR_QUEUE, 'rankOf', '(_, halvings) => halvings'),
    run: flood,
  },
  {
    name: 'the producers at the front of a long queue count as quiet',
    rules: ['W10'],
    patches: instead(FAIR_QUEUE, 'halvingsIn', '(ms) => original(ms, Infinity)'),
    run: { scenario: 'quiet-write-passes-a-long-queue' },
  },
  {
    name: 'the newest request is served first',
    rules: ['W10'],
    patches: instead(FAIR_QUEUE, 'rankOf', '(_, halvings) => -halvings'),
    run: flood,
  },
  {
    name: 'fetches are answered after each turn of a flood',
    rules: ['scenario: answers to fetches take little of the time'],
    patches: instead(GATHERING, 'shouldGather', '() => false'),
    run: flood,
  },
  {
    name: 'flooding writes do not rest for a reader that is behind',
    rules: ['W10'],
    patches: instead('actors/overload/rests.ts', 'isFarBehind', '() => false'),
    run: { scenario: 'reader-gains-on-a-flood' },
  },
  {
    name: 'followers leave the ISR because more than one fetch waits for them',
    rules: ['W10'],
    patches: instead(FAST_FOLLOWERS, 'hasReachedGoalSince', '() => false'),
    run: { scenario: 'followers-stay-some-fetches-behind' },
  },
  {
    name: 'large requests are read without a budget',
    rules: ['W11'],
    patches: instead('actors/overload/write-budget.ts', 'fitsBudget', '() => true'),
    run: largeWrites,
  },
  {
    name: 'producers run ahead of a follower without a limit',
    rules: ['W11'],
    patches: instead('actors/connection/queue.ts', 'mayOverlap', '() => true'),
    run: largeWrites,
  },
  {
    name: 'recent records count as cold',
    rules: ['S26'],
    patches: instead(QUICK_READS, 'isRecent', '() => false'),
    run: cached,
  },
  {
    name: 'records count as recent for ever',
    rules: ['S26'],
    patches: instead(QUICK_READS, 'isWithin', '() => true'),
    run: cached,
  },
  {
    name: 'short waits for the disk do not add up',
    rules: ['S26'],
    patches: instead(
      QUICK_READS,
      'recordStall',
      '(store, ...times) => original(Object.assign(store, { stoppedMs: 0 }), ...times)',
    ),
    run: cached,
  },
  {
    name: 'each partition of a fetch has a prefetch of its own',
    rules: ['S26'],
    patches: instead(
      'runtime/storage/files/prefetch-queue.ts',
      'readSome',
      '(directory, readers) => original(directory, readers, 1)',
    ),
    run: cached,
  },
  {
    name: 'a fetch waits until a slow disk has read all its partitions',
    rules: ['S26'],
    patches: instead('actors/replica/fetch/cold-reads.ts', 'isWanted', '() => true'),
    run: cached,
  },
]
