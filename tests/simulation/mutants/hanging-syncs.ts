/** Mutants that only a slow or hanging sync shows. */
import { instead, type Mutant } from './mutant.ts'

export const hangingSyncMutants: Mutant[] = [
  {
    name: 'the log start of its leader stops a follower while a sync hangs',
    rules: ['L9'],
    patches: instead(
      'runtime/storage/log/stored-start.ts',
      'checkpointStart',
      '(log, write) => (log.checkpoints.logStarts.writeSoon(), original(log, write))',
    ),
    run: { scenario: 'retention-while-syncs-hang' },
  },
  {
    name: 'a follower confirms its log start while a sync hangs',
    rules: ['P23'],
    patches: instead(
      'runtime/storage/log/stored-start.ts',
      'checkpointStart',
      '(log, write) => ((log.formerStart = undefined), original(log, write))',
    ),
    run: { scenario: 'retention-while-syncs-hang' },
  },
  {
    name: 'a follower does not report the log start that it has stored',
    rules: ['P23'],
    patches: instead(
      'actors/replica/follower/fetch-response.ts',
      'createStartReports',
      '() => () => {}',
    ),
    run: { scenario: 'retention-while-syncs-hang' },
  },
  {
    name: 'a broker learns nothing while a sync hangs',
    rules: ['L9'],
    patches: instead(
      'actors/quorum/disk-wait.ts',
      'run',
      '(resolve) => original((isInTime) => isInTime && resolve(true))',
    ),
    run: { scenario: 'syncs-hang' },
  },
  {
    name: 'a broker follows no new controller while a sync hangs',
    rules: ['L9'],
    patches: instead(
      'actors/quorum/elections.ts',
      'sendQuorumRequest',
      '(...all) => original(...all.slice(0, 6), { ...all[6], isAnonymous: false })',
    ),
    run: { scenario: 'syncs-hang' },
  },
  {
    name: 'the broker of a candidate learns nothing while a sync hangs',
    rules: ['L9'],
    patches: instead('actors/quorum/read-ahead.ts', 'committedPart', 'async () => undefined'),
    run: { scenario: 'candidacy-while-syncs-hang' },
  },
  {
    name: 'the broker of a candidate sends no heartbeats while a sync hangs',
    rules: ['L9'],
    patches: instead(
      'actors/quorum/read-ahead.ts',
      'createReadAhead',
      '(...all) => ({ ...original(...all), leader() {} })',
    ),
    run: { scenario: 'candidacy-while-syncs-hang' },
  },
  {
    name: 'a broker that needs a snapshot learns nothing while a sync hangs',
    rules: ['L9'],
    patches: instead('actors/quorum/read-ahead.ts', 'committedPart', 'async () => undefined'),
    run: { scenario: 'snapshot-while-syncs-hang' },
  },
  {
    name: 'a broker learns nothing while the sync of a download hangs',
    rules: ['L9'],
    patches: instead('actors/quorum/download.ts', 'isDownloadSyncing', '() => false'),
    run: { scenario: 'syncs-hang-during-a-download' },
  },
  {
    name: 'a broker applies uncommitted metadata while a sync hangs',
    rules: ['R8'],
    patches: instead(
      'actors/quorum/read-ahead.ts',
      'committedPart',
      '(replica, response, isCurrent) => original(replica, { ...response, highWatermark: Infinity }, isCurrent)',
    ),
    run: { scenario: 'candidacy-while-syncs-hang' },
  },
  {
    name: 'a metadata snapshot stops the node while a sync hangs',
    rules: ['L9'],
    patches: instead(
      'runtime/storage/quorum/snapshots.ts',
      'createSnapshot',
      '(...all) => ({ ...original(...all), async drain() {} })',
    ),
    run: { scenario: 'syncs-hang' },
  },
  {
    name: 'a voter acknowledges records while a sync hangs',
    rules: ['R9'],
    patches: instead(
      'actors/quorum/fetch-wire.ts',
      'withoutReplicaId',
      '(request) => (request.maxWaitMs > 0 ? request : original(request))',
    ),
    run: { scenario: 'syncs-of-all-nodes-hang' },
  },
  {
    name: 'a vote stops the node while a sync hangs',
    rules: ['L9'],
    patches: instead(
      'actors/quorum/persisted-state.ts',
      'persist',
      "(state) => original(state, 'now')",
    ),
    run: { scenario: 'syncs-of-all-nodes-hang' },
  },
  {
    name: 'a candidate asks for votes while a sync hangs',
    rules: ['R3'],
    patches: instead(
      'actors/quorum/elections.ts',
      'sendQuorumRequest',
      '(replica, ...more) => original({ ...replica, storing() {} }, ...more)',
    ),
    run: { scenario: 'syncs-of-all-nodes-hang' },
  },
  {
    name: 'a voter answers while a sync stores its vote',
    rules: ['R3', 'R2'],
    patches: instead('actors/apis/tables/quorum.ts', 'onceDurable', '(of) => of'),
    run: { scenario: 'election-on-slow-disks' },
  },
  {
    name: 'an election times out while a sync stores the candidacy',
    rules: ['L1'],
    patches: instead('actors/quorum/chart.ts', 'clockAfterStoring', '({ clock }) => clock'),
    run: { scenario: 'election-on-slow-disks' },
  },
]
