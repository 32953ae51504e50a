/** Counts the records that a producer was told are stored, but which the partition's leader lacks. */
import { cellsOf } from './logs.ts'
import type { Nodes } from './nodes.ts'
import type { Stored } from './producer.ts'

export type Ledger = ReturnType<typeof createLedger>

export function createLedger(nodes: Nodes, topic: string) {
  /** These are not below the high watermark yet, so the verdict may still change. */
  let open: (Stored & { isMissing?: boolean })[] = []
  let lostForGood = 0

  function check(): void {
    open = open.filter((record) => {
      const leader = nodes.leader(topic, record.partition)
      if (leader?.log === undefined) return true
      const { offset, value } = record
      if (offset < leader.log.startOffset()) return false
      const isSettled = offset < leader.highWatermark
      record.isMissing = cellsOf(leader.log, offset, offset + 1)[0]?.text !== value
      if (isSettled && record.isMissing) lostForGood++
      return !isSettled
    })
  }

  return {
    /** With `acks=0`, nobody has told the producer anything. */
    add(stored: readonly Stored[]): void {
      open.push(...stored.filter(({ offset }) => offset >= 0))
      if (open.length % CHECK_EVERY < stored.length) check()
    },
    lost(): number {
      check()
      return lostForGood + open.filter(({ isMissing }) => isMissing).length
    },
  }
}

/** Also while nobody looks, so that the list stays short, and retention deletes no record before its check. */
const CHECK_EVERY = 200
