/**
 * The state of one open log in memory (Kafka's UnifiedLog). Each part has one file that changes it, and is read-only
 * everywhere else. The other files here append, read and truncate, and tell the parts what has happened.
 * `store/log.ts` puts them behind the `Log` port.
 *
 * | part                         | its owner                                      |
 * | ---------------------------- | ---------------------------------------------- |
 * | segments, offsets and caches | local-log.ts                                   |
 * | what a power cut could undo  | durability.ts, with file-syncs.ts              |
 * | the same, for special files  | unsynced-snapshots.ts, sync-truncation.ts, stored-start.ts |
 * | records in the journal       | journaled.ts                                   |
 * | damage and cleaning          | integrity.ts                                   |
 * | producers and transactions   | producer-state.ts                              |
 * | guesses about the page cache | quick-reads.ts                                 |
 */

import type { Segment } from '../segment/segment.ts'
import type { JournaledLog } from './journaled.ts'
import type { LogOrigin } from './origin.ts'
import type { LogWithProducers } from './producer-state.ts'
import type { LogWithGuesses } from './quick-reads.ts'
import type { LogWithStoredStart } from './stored-start.ts'
import { emptyTail } from './tail-cache.ts'

export type LogState = LogWithProducers & LogWithStoredStart & LogWithGuesses & JournaledLog

/** @param unwritten - the segment of a log without a partition directory. If it is absent, the caller loads the log. */
export function blankLog(origin: LogOrigin, unwritten?: Segment): LogState {
  const { topic, partition, topicId, shared, directory, path, config, checkpoints } = origin
  // Write out each property: V8 would add the properties of a copied object one by one, which takes
  // ten times as long.
  return {
    topic,
    partition,
    topicId,
    shared,
    directory,
    path,
    hasDir: unwritten === undefined,
    isDirNew: false,
    config,
    checkpoints,
    journal: origin.journal,
    segments: unwritten === undefined ? [] : [unwritten],
    startOffset: 0,
    endOffset: 0,
    recoveryPoint: 0,
    checkpointedRecoveryPoint: 0,
    damage: undefined,
    cleanedTo: undefined,
    cleaning: undefined,
    epochs: { entries: [], changed: false },
    producers: new Map(),
    producerChanges: [],
    transactions: undefined,
    verifications: undefined,
    tail: emptyTail(),
    cursors: [],
    namesChanged: false,
    unsyncedSnapshots: [],
    syncingSnapshot: undefined,
    deleting: [],
    formerStart: undefined,
    startWrite: undefined,
    dropsUnsynced: false,
    truncation: undefined,
    lowestEnd: 0,
    flushing: undefined,
    flushingNext: undefined,
    sharedSync: undefined,
    lastFlushMs: shared.clock.monotonic(),
    journaledFrom: Number.POSITIVE_INFINITY,
    journalSyncedEnd: 0,
    lastCrc: undefined,
    bytesOfRound: 0,
    bytesOfLastRound: 0,
    truncations: 0,
    rollJitterMs: 0,
    isGone: false,
  }
}
