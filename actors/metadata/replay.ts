/**
 * Replays committed batches into an image. The records of a metadata transaction (KIP-868) are held
 * back until its end, so that it becomes visible as a whole or not at all (R17).
 *
 * Memory grows with the size of the transaction. Only the active controller writes them, and
 * Samsa's controller uses one only for the bootstrap records.
 */
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { ApplyError } from './apply.ts'
import type { LoadedSnapshot } from './committed.ts'
import { createImage, type MutableImage } from './create-image.ts'
import type { Changes } from './delta.ts'

/** Builds the image that a snapshot holds, in steps, and returns it with the last one. */
export function* replaySnapshot(snapshot: LoadedSnapshot): Generator<void, MutableImage> {
  const image = createImage()
  for (const records of snapshot.batches) {
    for (const record of records) image.apply(record)
    yield
  }
  image.advance(
    snapshot.lastContainedOffset,
    snapshot.lastContainedEpoch,
    snapshot.lastContainedTimestampMs,
  )
  return image
}

/** Runs each step inside `guard`. The steps end early if the guard catches an error. */
export function* guardedSteps(
  steps: Generator<void>,
  guard: (step: () => void) => void,
): Generator<void> {
  for (;;) {
    let isDone: boolean | undefined = true
    guard(() => {
      isDone = steps.next().done
    })
    if (isDone) return
    yield
  }
}

export type Batch = {
  lastOffset: number
  epoch: number
  appendTimestampMs: number
  records: readonly MetadataRecord[]
}

export type Replay = {
  /** @throws ApplyError */
  apply(batch: Batch, changes?: Changes): void
  /** The transaction that has not ended yet. */
  open(): { name: string | null } | undefined
}

type Transaction = { name: string | null; records: MetadataRecord[] }

export function createReplay(image: MutableImage): Replay {
  let open: Transaction | undefined

  const become = (next: Transaction | undefined): void => {
    const before = open
    open = next
    image.onRevert(() => {
      open = before
    })
  }

  function hold({ records }: Transaction, record: MetadataRecord): void {
    records.push(record)
    image.onRevert(() => records.pop())
  }

  function replay(record: MetadataRecord, changes: Changes | undefined): void {
    switch (record.type) {
      case 'BeginTransactionRecord':
        if (open !== undefined) throw new ApplyError('a transaction is open', record)
        become({ name: record.name, records: [] })
        return
      case 'EndTransactionRecord': {
        if (open === undefined) throw new ApplyError('no transaction is open', record)
        const { records } = open
        become(undefined)
        for (const held of records) image.apply(held, changes)
        return
      }
      case 'AbortTransactionRecord':
        if (open === undefined) throw new ApplyError('no transaction is open', record)
        become(undefined)
        return
      default:
        if (open === undefined) image.apply(record, changes)
        else hold(open, record)
    }
  }

  return {
    apply({ lastOffset, epoch, appendTimestampMs, records }, changes) {
      for (const record of records) replay(record, changes)
      // The image does not contain the records that are held back, so its offset must wait as well.
      if (open === undefined) image.advance(lastOffset, epoch, appendTimestampMs)
    },
    open: () => open && { name: open.name },
  }
}
