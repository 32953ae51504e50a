/** Mutants of the validation on other threads. */
import { instead, type Mutant } from './mutant.ts'

const waits = { scenario: 'batch-waits-for-a-thread' }

export const threadMutants: Mutant[] = [
  {
    name: 'all threads decompress large batches at once',
    rules: ['W13'],
    patches: instead(
      'runtime/storage/validation/validation-job.ts',
      'newJob',
      '(all, nowMs) => original(all, nowMs, undefined)',
    ),
    run: { scenario: 'large-batches-take-turns' },
  },
  {
    name: 'a write overtakes the batch of its connection that a thread validates',
    rules: ['W13'],
    patches: instead(
      'actors/connection/queue.ts',
      'isBlocked',
      '({ open }) => open.at(-1)?.isBlocking === true',
    ),
    run: waits,
  },
  {
    name: 'the node decompresses large batches itself',
    rules: ['W13'],
    patches: instead(
      'runtime/storage/validation/client-batch.ts',
      'unpackWithin',
      '(codec, packed) => unpack(codec, packed)',
    ),
    run: waits,
  },
  {
    name: 'a validation still counts after the configuration has changed',
    rules: ['W13'],
    patches: instead(
      'runtime/storage/log/append.ts',
      'validatedOutcome',
      '({ validated }) => validated?.outcome',
    ),
    run: { scenario: 'topic-changes-during-a-validation' },
  },
  {
    name: 'a batch whose thread has died goes to the next thread for ever',
    rules: ['W13'],
    patches: instead(
      'actors/replica/leader/append.ts',
      'validateOnThread',
      '(...all) => original(...all).then(() => true)',
    ),
    run: { scenario: 'validation-thread-dies' },
  },
  {
    name: 'a graceful stop drops the writes with acks=0 that wait for a thread',
    rules: ['W13'],
    patches: instead('actors/connection/writes-without-acks.ts', 'hasPendingWrites', '() => false'),
    run: { scenario: 'broker-stops-during-a-validation' },
  },
  {
    name: 'jobs get the threads in the order of their arrival',
    rules: ['W10'],
    patches: instead('actors/overload/fair-queue.ts', 'rankOf', '(_, halvings) => halvings'),
    run: { scenario: 'quiet-batch-gets-the-next-thread' },
  },
  {
    name: 'batches that wait for a thread hold no budget',
    rules: ['W11'],
    patches: instead(
      'actors/requests/budget.ts',
      'afterThread',
      '(budget, work) => { budget.turn.onThread = undefined; return original(budget, work) }',
    ),
    run: { scenario: 'large-batches-wait-for-threads' },
  },
]
