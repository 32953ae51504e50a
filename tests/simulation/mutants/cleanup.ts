/** Mutants of retention, DeleteRecords, compaction and the deletion of topics. */
import { calm, instead, type Mutant, type MutantRun, restless, settled } from './mutant.ts'

const failovers: MutantRun = {
  ...settled,
  faultyMs: 12_000,
  mix: restless({ kill: 2_500, isolate: 4_000, oneWay: 5_000 }),
}

export const keepsLogOfSameName = [
  ...instead('actors/replica/recovery/local-logs.ts', 'belongsTo', '() => true'),
  ...instead(
    'actors/replica/lifecycle/loading.ts',
    'remove',
    '(of) => table.find(of) && original(of)',
  ),
  ...instead(
    'actors/replica/recovery/local-logs.ts',
    'stateOfLog',
    '(image, { topic, partition }) => image.topicByName(topic)?.partition(partition)',
  ),
]

const blindToLaterMarkers = instead(
  'runtime/storage/cleaner/cleaner.ts',
  'readLaterMarkers',
  '() => {}',
)

export const cleanupMutants: Mutant[] = [
  {
    name: 'DeleteRecords counts on a log start that retention has not stored',
    rules: ['P23'],
    patches: instead(
      'runtime/storage/store/log.ts',
      'storedStartOf',
      '(state) => state.startOffset',
    ),
    run: { scenario: 'deletion-meets-retention' },
  },
  {
    name: 'a log belongs to the name of a topic, not to its id',
    rules: ['P17', 'P4', 'P6'],
    patches: keepsLogOfSameName,
    run: { ...failovers, workload: ['recreate'], mix: restless({ kill: 1_500 }) },
  },
  {
    name: 'retention deletes records above the high watermark',
    rules: ['S10', 'P15'],
    patches: instead(
      'runtime/storage/log/retention.ts',
      'deletableSegments',
      '(log, _, rule) => original(log, log.endOffset, rule)',
    ),
    run: { ...failovers, workload: ['loose', 'retention'] },
  },
  {
    name: 'a follower expires records by its own clock',
    rules: ['S30'],
    patches: [
      ...instead(
        'runtime/storage/log/retention.ts',
        'expiryLimit',
        '(_, highWatermark) => highWatermark',
      ),
      // S31 would protect the follower, too.
      ...instead('runtime/node/expiry-clock.ts', 'expiryNow', '() => clock.now()'),
    ],
    run: { scenario: 'follower-clock-jumps-ahead' },
  },
  {
    name: 'a node expires records by a clock that has just jumped',
    rules: ['S31'],
    patches: instead('runtime/node/expiry-clock.ts', 'remember', '() => {}'),
    run: { scenario: 'all-clocks-jump-ahead' },
  },
  {
    name: 'a node expires records without regard to the other clocks',
    rules: ['S31'],
    patches: instead('runtime/node/expiry-clock.ts', 'compared', '() => original([])'),
    run: { scenario: 'leader-starts-with-a-wrong-clock' },
  },
  {
    name: 'a node expires records before it has compared its clock',
    rules: ['S31'],
    patches: instead(
      'runtime/node/expiry-clock.ts',
      'createExpiryClock',
      '(ports) => original(ports, false)',
    ),
    run: { scenario: 'leader-starts-with-a-wrong-clock' },
  },
  {
    name: 'one clock that is behind stops expiry on all nodes',
    rules: ['S31'],
    patches: instead('runtime/node/expiry-clock.ts', 'clockOfMajority', '() => undefined'),
    run: { scenario: 'one-clock-is-far-behind' },
  },
  {
    name: 'a coordinator stamps offsets with a clock that is behind',
    rules: ['S31'],
    patches: instead('runtime/node/expiry-clock.ts', 'stampNow', '() => clock.now()'),
    run: { scenario: 'coordinator-clock-is-behind' },
  },
  {
    name: 'a transaction times out only by the wall clock',
    rules: ['T7'],
    patches: instead(
      'actors/coordinators/transaction/expiration.ts',
      'hasTimedOut',
      '({ transaction }) => isTimedOut(transaction, expiryNow())',
    ),
    run: { scenario: 'open-transaction-meets-a-clock-step' },
  },
  {
    name: 'DeleteRecords deletes all committed records',
    rules: ['P6', 'P1', 'P2'],
    patches: instead(
      'actors/replica/leader/delete-records.ts',
      'advanceStart',
      '(partition) => original(partition, partition.highWatermark)',
    ),
    run: { ...failovers, workload: ['retention'] },
  },
  {
    name: 'the cleaner compacts records above the high watermark',
    rules: ['S9', 'P15'],
    patches: instead(
      'actors/replica/scheduled/log-cleaner.ts',
      'compactableEnd',
      '({ log }) => log.endOffset()',
    ),
    run: { ...failovers, workload: ['loose', 'compaction'] },
  },
  {
    name: 'compaction removes the last value of a key',
    rules: ['S9'],
    patches: instead(
      'runtime/storage/cleaner/cleaner.ts',
      'shouldRetainRecord',
      '(record) => original(record) && record.offset > map.latestOffset',
    ),
    run: { ...settled, faultyMs: 12_000, mix: calm, workload: ['compaction'] },
  },
  {
    name: 'the cleaner looks for markers only in the segments that it cleans',
    rules: ['L8'],
    patches: blindToLaterMarkers,
    run: { ...settled, faultyMs: 8_000, mix: calm, workload: ['compaction'] },
  },
  {
    name: "an old copy of a log keeps the cleaner's offset",
    rules: ['L8'],
    patches: instead('runtime/storage/log/integrity.ts', 'distrustCleanerOffset', '() => {}'),
    run: { scenario: 'old-copy-was-not-compacted' },
  },
  {
    name: "an old copy that lacks no record keeps the cleaner's offset after a crash",
    rules: ['L8'],
    patches: instead('runtime/storage/store/load-logs.ts', 'missesCleaning', '() => false'),
    run: { scenario: 'old-copy-reaches-the-recovery-point' },
  },
  {
    name: 'the cleaner of a follower trusts its checkpointed high watermark',
    rules: ['S9'],
    patches: instead('actors/replica/scheduled/log-cleaner.ts', 'awaitsLeader', '() => false'),
    run: { scenario: 'old-copy-is-cleaned-too-early' },
  },
  {
    name: 'the cleaner tries only the dirtiest log, which it cannot clean',
    rules: ['L8'],
    patches: [
      ...blindToLaterMarkers,
      ...instead(
        'actors/replica/scheduled/log-cleaner.ts',
        'dueReplicas',
        'async () => (await original()).slice(0, 1)',
      ),
    ],
    run: { scenario: 'transaction-across-a-roll' },
  },
  {
    name: 'the log start of deleted records is only in memory',
    rules: ['P23'],
    patches: instead('runtime/storage/log/stored-start.ts', 'storeStartOffset', '() => {}'),
    run: { scenario: 'deleted-records-stay-gone' },
  },
  {
    name: 'DeleteRecords does not wait for an eligible replica that is fenced',
    rules: ['P23'],
    patches: instead(
      'actors/replica/leader/delete-records.ts',
      'mustFollow',
      '(id) => image().brokers().get(id)?.fenced === false',
    ),
    run: { scenario: 'deleted-while-a-replica-is-fenced' },
  },
  {
    name: 'the first cleaning removes tombstones',
    rules: ['S15'],
    patches: instead(
      'runtime/storage/cleaner/cleaner.ts',
      'deleteHorizonFrom',
      '({ nowMs }) => nowMs',
    ),
    run: { scenario: 'tombstone-outlives-a-cleaning' },
  },
]
