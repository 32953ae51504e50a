/** Maps evidence to advice. The first matching rule names the cause. */
import type { Finding } from '../model/types.ts'
import type { Evidence } from './evidence.ts'

type Rule = { cause: string; fits(seen: Evidence): boolean; advice(seen: Evidence): string }

const hasFailedWrite = ({ fault, isAtWrite }: Evidence) =>
  isAtWrite && fault.errorReaches !== undefined
const lacksIdempotence = ({ producer }: Evidence) => producer?.isIdempotent === false

const lost: Rule[] = [
  {
    cause: 'starts-at-latest',
    fits: ({ fault }) => fault.isNewGroup === true,
    advice: ({ who }) =>
      `Until its first commit, ${who} starts at the latest offset, and skips what came before. Set auto.offset.reset=earliest (in KafkaJS, fromBeginning: true). If its group has committed offsets in production, give them in the setup file.`,
  },
  {
    cause: 'acks',
    fits: ({ producer, fault, proxy }) =>
      (producer?.acks === 0 && proxy === undefined) ||
      (producer?.acks === 1 && fault.harm === 'lostWrite'),
    advice: ({ who, producer }) =>
      `${who} writes with acks=${producer?.acks}. Set acks=all, so that a write is acknowledged only when the followers have it.`,
  },
  {
    cause: 'lost-state',
    fits: (seen) => seen.isSum && !seen.isLine && seen.hasReadAgain,
    advice: ({ who }) =>
      `${who} goes on with a total that is too small. Restore totals that are kept in memory after each start or rebalance.`,
  },
  {
    cause: 'early-answer',
    fits: (seen) => seen.isFromCaller && seen.wasNeverStored,
    advice: ({ proxy }) =>
      `The input was acknowledged, although ${proxy} never carried its request out. Wait for that request, and return its error to the caller. If the service does so, let --drive print an id only after a success.`,
  },
  {
    cause: 'forgotten-before-send',
    fits: (seen) => seen.isRelayed && (seen.hasRestarted || hasFailedWrite(seen)),
    advice: ({ who }) =>
      `${who} sends its records some time after their input, and never comes back to this one. Keep each record stored until the broker has acknowledged it: delete or mark its row of an outbox only then, or commit its input only then.`,
  },
  {
    cause: 'early-commit',
    fits: (seen) => seen.wasCommittedBefore,
    advice: ({ who }) =>
      `${who} commits too early. Commit an offset only after its work is done and its sends are acknowledged. Auto-commit does not wait for either.`,
  },
  {
    cause: 'skipped-redelivery',
    fits: (seen) => seen.hasReadSourceAgain,
    advice: ({ who }) =>
      `${who} gets the input again, and does not finish it. Mark a record as seen only after all its work is done, or in one transaction with that work.`,
  },
  {
    cause: 'no-rewind-after-abort',
    fits: (seen) => seen.commitsInside && hasFailedWrite(seen) && !seen.hasRestarted,
    advice: ({ who }) =>
      `${who} does not read its input again after the error. Abort the transaction, and then seek back to the committed offsets.`,
  },
  {
    cause: 'skipped-retry',
    fits: (seen) => seen.isFromCaller && seen.hasCallerRetried,
    advice: ({ who }) =>
      `${who} acknowledges the caller's second try, and does not finish the work. Repeat the remaining steps for an id that is known already, or use an outbox.`,
  },
  {
    cause: 'early-answer',
    fits: (seen) => seen.isFromCaller,
    advice: ({ who, isLine }) =>
      `${who} acknowledges input that is not safe. Respond to the caller only after ${isLine ? 'the work is stored, and return each error' : 'the broker has acknowledged the record, and return its errors. Or store the record in an outbox, in one transaction with the rest'}.`,
  },
  {
    cause: 'no-flush-at-stop',
    fits: ({ fault, commit }) => fault.harm === 'stop' && commit !== undefined,
    advice: ({ who }) =>
      `${who} commits unfinished work when it ends. On SIGTERM, finish the work and flush the producer before you close the consumer, which commits its offsets.`,
  },
  {
    cause: 'no-flush',
    fits: (seen) => seen.isJob && seen.isAtWrite && seen.fault.errorReaches === 'client',
    advice: ({ who }) =>
      `${who} ends before its retry. Flush the producer before the program ends, and check that every record was delivered.`,
  },
  {
    cause: 'ignored-error',
    fits: hasFailedWrite,
    advice: ({ who, proxy }) =>
      `${who} goes on after the error. Check the result of each ${proxy ? `request to ${proxy}` : 'send'}. After an error, try again, or exit with an error before the offset is committed.`,
  },
  {
    cause: 'skips-after-restart',
    fits: (seen) => seen.hasSkippedSource && seen.commit === undefined,
    advice: ({ who }) =>
      `${who} goes on behind this input, although it has not committed it. Keep one group id and commit its offsets, or store your own position only after the work is done.`,
  },
]

const duplicated: Rule[] = [
  {
    cause: 'no-deduplication',
    fits: (seen) => seen.isLine && (seen.hasReadAgain || seen.source !== undefined),
    advice: ({ who }) =>
      `${who} does the work of one record twice. Store the record's id or offset in the same database transaction as its effect, and skip known ones.`,
  },
  {
    cause: 'no-idempotence',
    fits: (seen) =>
      lacksIdempotence(seen) && seen.fault.errorReaches === 'client' && !seen.hasReadAgain,
    advice: ({ who }) =>
      `${who} writes without idempotence. Set enable.idempotence=true, so that the broker recognises a write that is sent again.`,
  },
  {
    cause: 'repeated-relay',
    fits: (seen) => seen.isRelayed,
    advice: ({ who }) =>
      `${who} sends a stored record again, which no outbox can avoid. Let the readers skip duplicates, and leave this topic out with --ignore.`,
  },
  {
    cause: 'own-retry',
    fits: (seen) => seen.isAtWrite && !seen.hasReadAgain && !seen.hasRestarted,
    advice: ({ who }) =>
      `${who} repeats a write. One that failed or timed out may have been stored. Leave retries to the producer, use a transaction, or skip known ids.`,
  },
  {
    cause: 'no-transaction',
    fits: (seen) =>
      seen.hasReadAgain && !seen.isFromCaller && seen.producer?.isTransactional === false,
    advice: ({ who }) =>
      `${who} gets its input again. Write the output and commit the offsets in one transaction, or let the readers skip duplicates.`,
  },
  {
    cause: 'offsets-outside-transaction',
    fits: (seen) =>
      seen.hasReadAgain &&
      seen.producer?.isTransactional === true &&
      (seen.commitsOutside || !seen.commitsInside),
    advice: ({ who }) =>
      `The offsets of ${who} are not part of its transaction. Send them to the transaction, and turn auto-commit off.`,
  },
  {
    cause: 'not-fenced',
    fits: (seen) => seen.commitsInside && seen.fault.harm === 'rebalance',
    advice: ({ who }) =>
      `Two instances of ${who} commit the same work. Give the transaction the consumer's group metadata. If the client cannot, let one transactional id own each input partition.`,
  },
  {
    cause: 'wrong-offsets',
    fits: (seen) => seen.commitsInside && seen.hasReadAgain,
    advice: ({ who }) =>
      `${who} reads input again whose output is committed. Send the offset after the last record of the transaction, and after a start or an abort continue from the committed offsets.`,
  },
]

const reordered: Rule[] = [
  {
    cause: 'overtaken-retry',
    fits: (seen) =>
      lacksIdempotence(seen) && (hasFailedWrite(seen) || seen.fault.rejectsBatch === true),
    advice: ({ who }) =>
      `${who} writes without idempotence. Set enable.idempotence=true, so that a later write cannot overtake one that is sent again.`,
  },
  {
    cause: 'concurrent-sends',
    fits: (seen) => seen.isAtWrite,
    advice: ({ who }) =>
      `${who} sends a later record while an earlier one waits. Send the records of one key one after the other, from one producer.`,
  },
]

const stuck: Rule[] = [
  {
    cause: 'stuck',
    // A stuck application needs no further evidence.
    fits: () => true,
    advice: ({ who }) =>
      `Let ${who} go on after this fault, or exit with an error so that it is started again.`,
  },
]

const causes: Record<Finding['kind'], Rule[]> = { lost, duplicated, reordered, stuck }

export function causeOf(seen: Evidence): Pick<Finding, 'cause' | 'advice'> {
  const row = causes[seen.kind].find(({ fits }) => fits(seen))
  return { cause: row?.cause ?? 'unknown', advice: row?.advice(seen) ?? '' }
}
