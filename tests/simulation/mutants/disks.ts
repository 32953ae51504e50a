/** Mutants of nodes with several log directories, and of the files beside the logs. */
import { calm, instead, type Mutant, restless, settled } from './mutant.ts'

const oftenIndexed = { ...settled, config: { 'log.index.interval.bytes': '200' } }

export const diskMutants: Mutant[] = [
  {
    name: 'a broker does not report its failed directory',
    rules: ['S8'],
    patches: instead('actors/broker/directory-reports.ts', 'failedDirectories', '() => []'),
    run: { scenario: 'one-directory-of-three-fails' },
  },
  {
    name: 'the high watermark waits for a replica whose directory failed',
    rules: ['S8', 'scenario: the broker did not restart'],
    patches: instead('actors/replica/state/isr.ts', 'hasOnlineLogDir', '() => true'),
    run: { scenario: 'one-directory-of-three-fails' },
  },
  {
    name: 'a node does not start if one directory cannot be read',
    rules: ['S8'],
    patches: instead(
      'runtime/storage/format/check-formatted.ts',
      'readUnlessFailed',
      '(node, disk, path) => metaOf(disk, path, node)',
    ),
    run: { scenario: 'one-directory-of-three-fails' },
  },
  {
    name: 'an old copy replaces the last in-sync replica when its directory is offline',
    rules: ['P2', 'P10'],
    patches: instead(
      'actors/replica/directories/placement.ts',
      'waitsForDirectory',
      '(assigned, isLast) => hasNoLog(assigned) && original(assigned, isLast)',
    ),
    run: { scenario: 'old-copy-while-the-last-is-away' },
  },
  {
    name: 'a follower never counts its last record as committed',
    rules: ['L4'],
    patches: instead(
      'actors/replica/follower/follower.ts',
      'highWatermarkIn',
      '(own, highWatermark) => original(own, Math.min(highWatermark, own.endOffset() - 1))',
    ),
    run: { ...settled, faultyMs: 5_000, mix: calm },
  },
  {
    name: 'a truncation is not synced',
    rules: ['P4'],
    patches: instead('runtime/storage/log/sync-truncation.ts', 'beginTruncation', '() => {}'),
    run: { scenario: 'power-cut-after-a-truncation' },
  },
  {
    name: 'a follower does not wait for the sync of its truncation',
    rules: ['scenario: the truncation does not block the node'],
    patches: instead(
      'actors/replica/follower/followed-partitions.ts',
      'joinAfter',
      '(_, state) => session.join(state)',
    ),
    run: { scenario: 'power-cut-after-a-truncation' },
  },
  {
    name: 'bytes from a disk are not checked',
    rules: ['S1', 'scenario: the fetch succeeds'],
    patches: instead('runtime/storage/segment/read-batches.ts', 'areSound', '() => true'),
    run: { scenario: 'reads-of-older-bytes' },
  },
  {
    name: 'a closed log is opened with batches from before a truncation',
    rules: ['S1'],
    patches: instead(
      'runtime/storage/segment/read-batches.ts',
      'areSound',
      '(bytes, held, position) => original(bytes, held, position, Infinity, () => true)',
    ),
    run: { scenario: 'closed-log-reads-older-bytes' },
  },
  {
    name: 'an index entry has the previous offset',
    rules: ['S7'],
    patches: instead(
      'runtime/storage/segment/offset-index.ts',
      'indexOffset',
      '(index, files, offset, position) => original(index, files, offset - 1, position)',
    ),
    run: { ...oftenIndexed, faultyMs: 10_000, mix: calm },
  },
  {
    name: 'the leader epoch table is not stored',
    rules: ['S7', 'P14'],
    patches: instead('runtime/storage/log/durability.ts', 'syncEpochs', 'async () => {}'),
    run: { ...settled, faultyMs: 15_000, mix: restless({ kill: 5_000 }) },
  },
  {
    name: 'a producer snapshot has only one batch of each producer',
    rules: ['S7', 'I1'],
    patches: instead(
      'runtime/storage/producers/snapshot-file.ts',
      'encodeSnapshot',
      `(producers) => {
          const last = ([id, entry]) => [id, { ...entry, batches: entry.batches.slice(-1) }]
          return original(new Map([...producers].map(last)))
        }`,
    ),
    run: { ...settled, faultyMs: 10_000, mix: calm },
  },
  {
    name: 'a metadata snapshot is loaded without a check',
    rules: ['R16', 'M1', 'M2'],
    patches: instead('runtime/storage/quorum/snapshots.ts', 'isSnapshotSound', '() => true'),
    run: { scenario: 'damaged-metadata-snapshot' },
  },
  {
    name: 'messages of formats 0 and 1 count as damage',
    rules: ['S17'],
    patches: instead('transport/records/batch.ts', 'checkBatch', 'checkBytes'),
    run: { scenario: 'log-of-old-formats' },
  },
  {
    name: 'a wrapper begins at the offset in its header',
    rules: ['P15', 'L2'],
    patches: instead('transport/records/batch.ts', 'baseOffset', 'storedOffset'),
    run: { scenario: 'log-of-old-formats' },
  },
  {
    name: 'a recovery throws away what it cuts off',
    rules: ['S16'],
    patches: instead('runtime/storage/log/set-aside.ts', 'setAside', 'async () => {}'),
    run: { scenario: 'damage-is-set-aside' },
  },
  {
    name: 'a failed sync is repeated, and counts if it succeeds then',
    rules: ['S6'],
    patches: instead(
      'runtime/system/disk/guarded-disk.ts',
      'guardedLater',
      '(act) => original((...all) => act(...all).catch(() => act(...all)))',
    ),
    run: { scenario: 'one-write-error' },
  },
]
