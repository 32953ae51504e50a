/** During a recovery, writes the batches of the journal back to their segment (S32). */

import { baseOffset, batchSize, crc } from '../../../transport/records/batch.ts'
import type { JournalEntry } from '../files/journal-format.ts'
import type { Segment } from '../segment/segment.ts'
import type { LogState } from './state.ts'

type Run = { position: number; end: number; batches: Buffer[] }

const emptyRun = (): Run => ({ position: 0, end: 0, batches: [] })

/** @param fromOffset - batches below it may have been removed by the cleaner, and must not come back */
export function createRestorer(
  log: LogState,
  segment: Segment,
  journaled: readonly JournalEntry[],
  fromOffset: number,
) {
  /** By their positions. An entry leaves when it is written. */
  const entries = new Map(
    journaled
      .filter((each) => each.segment === segment.baseOffset)
      .filter(({ batch }) => baseOffset(batch, 0) >= fromOffset)
      .map((each) => [each.position, each]),
  )
  let lastCrc: number | undefined
  /** Adjacent batches that wait to be written. */
  let run = emptyRun()

  function writeRun() {
    const { position, end, batches } = run
    if (batches.length === 0) return
    segment.log.disk.write(log.shared.files.fd(segment.log), Buffer.concat(batches), position)
    segment.sizeBytes = Math.max(segment.sizeBytes, end)
    run = emptyRun()
  }

  function take({ position, batch }: JournalEntry) {
    if (position !== run.end) {
      writeRun()
      run.position = position
    }
    entries.delete(position)
    run.batches.push(batch)
    run.end = position + batch.length
  }

  return {
    /**
     * The recovery has found this batch intact. It is written again nevertheless: after a failed sync, Linux keeps
     * such bytes in the page cache, but never stores them (S6).
     */
    accepted(bytes: Buffer, at: number, position: number) {
      lastCrc = crc(bytes, at)
      const entry = entries.get(position)
      if (entry?.batch.equals(bytes.subarray(at, at + batchSize(bytes, at)))) take(entry)
    },
    /**
     * The intact batches end at this position. Entries continue only the batch that they once followed, and not the
     * records of a backup, for example.
     *
     * @returns whether the segment has more batches now
     */
    restore(position: number): boolean {
      let [end, crcBefore] = [position, lastCrc]
      for (;;) {
        const entry = entries.get(end)
        if (entry === undefined || entry.crcBefore !== crcBefore) break
        take(entry)
        end = run.end
        crcBefore = crc(entry.batch, 0)
      }
      writeRun()
      return end > position
    },
  }
}
