/**
 * The states that a log had, and whether a restart found one that a power cut may leave. Such a
 * state holds all records up to the end of some batch.
 */
import { lastByKey, type Row } from './compacted.ts'

export type Batch = {
  base: number
  next: number
  epoch: number
  /** -1 if the batch has no producer, or if the producer was forgotten. */
  producerId: number
  nextSequence: number
  rows: Row[]
}

export type Moment = {
  start: number
  end: number
  /** Includes batches below the log start, because their producers are still known. */
  batches: readonly Batch[]
}

export type Found = {
  start: number
  end: number
  rows: Row[]
  /** producer id → the next expected sequence. */
  sequences: ReadonlyMap<number, number>
}

/**
 * @param cleanedTo below this offset, compaction may have removed all but the last value of each
 * key
 * @returns why the log cannot have been in the state that was found; undefined if it can
 */
export function whyNot(moment: Moment, found: Found, cleanedTo: number): string | undefined {
  const { start, end } = found
  const batches = moment.batches.filter(({ next }) => next <= end)
  const isWhole = end <= moment.end && (start === end || batches.at(-1)?.next === end)
  if (!isWhole) return `no batch ended at ${end}`
  const held = batches.flatMap(({ rows }) => rows).filter(({ offset }) => offset >= start)
  return whyNotRows(held, found.rows, cleanedTo) ?? whyNotProducers(batches, found)
}

function whyNotRows(held: Row[], found: Row[], cleanedTo: number): string | undefined {
  const valueAt = new Map(held.map(({ offset, value }) => [offset, value]))
  const wrong = found.find(({ offset, value }) => valueAt.get(offset) !== value)
  if (wrong !== undefined) return `${wrong.offset} was not ${wrong.value}`
  const there = new Set(found.map(({ offset }) => offset))
  const last = lastByKey(held)
  const missing = held.find(
    (row) => !there.has(row.offset) && (row.offset >= cleanedTo || last.get(row.key) === row),
  )
  return missing && `${missing.offset} is missing`
}

/** I4. A log that lost all records above its start is empty and knows no producers. */
function whyNotProducers(
  batches: readonly Batch[],
  { start, end, sequences }: Found,
): string | undefined {
  const expected = sequencesOf(batches)
  for (const id of new Set([...expected.keys(), ...sequences.keys()])) {
    const next = sequences.get(id)
    if (next === expected.get(id) || (next === undefined && start === end)) continue
    return `producer ${id} went on at ${expected.get(id)}, not ${next}`
  }
  return undefined
}

const sequencesOf = (batches: readonly Batch[]) =>
  new Map(
    batches
      .filter(({ producerId }) => producerId >= 0)
      .map(({ producerId, nextSequence }) => [producerId, nextSequence]),
  )

/** The state from which the log continues. */
export function momentOf({ batches }: Moment, { start, end, sequences }: Found): Moment {
  const held = batches
    .filter(({ next }) => next <= end)
    .map((batch) => (sequences.has(batch.producerId) ? batch : { ...batch, producerId: -1 }))
  return { start, end, batches: held }
}
