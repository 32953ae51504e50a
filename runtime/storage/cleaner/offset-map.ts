/**
 * The latest offset of each key in the dirty part of a log. The map stores a hash of each key, so an entry takes 24
 * bytes whatever the key's length. `log.cleaner.dedupe.buffer.size` limits the size of the map. If the map is full,
 * records above `latestOffset` wait for the next cleaning.
 *
 * Source: Kafka's SkimpyOffsetMap.
 *
 * If two keys had the same hash, one of them would lose its value. Kafka uses MD5, for which such keys can be
 * constructed. So this map uses 128 bits of SipHash, with a new secret for each cleaning.
 *
 * Unlike Kafka's, the map also has one bit for each offset, which it sets when a later record has the same key. So
 * the key of a dirty record is hashed and looked up only once.
 */
import type { CleanerLimits } from '../../../actors/ports/partition-log.ts'
import { reject } from '../../../transport/protocol/errors.ts'
import type { RawRecord } from './filter-batch.ts'
import { sipHash } from './siphash.ts'

const HASH_WORDS = 4
/** A slot has the hash, and then the offset's distance from the first offset + 1. There, 0 marks a free slot. */
const SLOT_WORDS = HASH_WORDS + 1
/** A sixth word for each slot holds the bits of 32 offsets. */
const SLOT_BYTES = 24
/** Distances must fit into an int32. */
const DISTANCE_MAX = 2 ** 31 - 2
const SLOTS_MAX = 2 ** 26 - 1

export type OffsetMap = {
  /** The last offset that the map covers. All keys up to there are in it. */
  latestOffset: number
  /**
   * @returns false if the map is full and the key was not added
   * @throws KafkaError CORRUPT_MESSAGE if the offsets do not rise. No CRC covers the base offset of a batch.
   */
  put(record: RawRecord): boolean
  /** Whether a later record has the same key. Call it for records that were put, and for those before them. */
  isSuperseded(record: RawRecord): boolean
}

/** @param keysExpected - an upper bound for the number of keys, so that a small log gets a small map */
export function createOffsetMap(
  { mapBytesMax, mapLoadFactor, mapSecret }: CleanerLimits,
  keysExpected: number,
): OffsetMap {
  const affordable = Math.min(SLOTS_MAX, Math.floor(mapBytesMax / SLOT_BYTES))
  const slots = Math.max(2, Math.min(affordable, Math.ceil(keysExpected / mapLoadFactor) + 1))
  const keysMax = Math.max(1, Math.min(slots - 1, Math.floor(slots * mapLoadFactor)))
  // All indexes are valid, so `!` is safe. A check would cost time for each record.
  const table = new Int32Array(slots * SLOT_WORDS)
  const superseded = new Int32Array(slots)
  const bits = 32 * slots
  const wanted = new Int32Array(HASH_WORDS)
  const hash = sipHash(mapSecret)
  let size = 0
  let firstOffset = Number.POSITIVE_INFINITY

  /** The index of the slot that holds the key, or of the free slot for it. */
  function slotOf({ bytes, keyAt, keyBytes }: RawRecord): number {
    hash(bytes, keyAt, keyBytes, wanted)
    let at = ((wanted[0]! >>> 1) % slots) * SLOT_WORDS
    while (table[at + HASH_WORDS] !== 0 && !isAt(at)) {
      at += SLOT_WORDS
      if (at === table.length) at = 0
    }
    return at
  }
  function isAt(at: number): boolean {
    for (let i = 0; i < HASH_WORDS; i++) if (table[at + i] !== wanted[i]) return false
    return true
  }

  const map: OffsetMap = {
    latestOffset: -1,
    put(record) {
      if (record.offset <= map.latestOffset) {
        reject('CORRUPT_MESSAGE', `offset ${record.offset} follows ${map.latestOffset}`)
      }
      if (size === 0) firstOffset = record.offset
      const distance = record.offset - firstOffset
      if (distance > DISTANCE_MAX) return false
      const at = slotOf(record)
      const former = table[at + HASH_WORDS]! - 1
      if (former >= 0 && former < bits) superseded[former >>> 5]! |= 1 << (former & 31)
      if (former < 0) {
        if (size === keysMax) return false
        size++
        for (let i = 0; i < HASH_WORDS; i++) table[at + i] = wanted[i]!
      }
      table[at + HASH_WORDS] = distance + 1
      map.latestOffset = record.offset
      return true
    },
    isSuperseded(record) {
      const distance = record.offset - firstOffset
      if (distance < 0) return table[slotOf(record) + HASH_WORDS] !== 0
      // Only a log with large gaps has offsets beyond the bits.
      if (distance >= bits) return table[slotOf(record) + HASH_WORDS]! - 1 > distance
      return (superseded[distance >>> 5]! & (1 << (distance & 31))) !== 0
    },
  }
  return map
}
