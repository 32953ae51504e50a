/** Mutants of storage, of the metadata image, and of the fencing of brokers. */
import { calm, instead, type Mutant, type MutantRun, restless, settled } from './mutant.ts'

const quiet: MutantRun = { ...settled, faultyMs: 6_000, mix: calm }
const kills: MutantRun = {
  ...settled,
  faultyMs: 12_000,
  mix: restless({ kill: 1_500 }),
}

/** Nodes write many metadata snapshots. */
const snapshots: MutantRun = {
  ...quiet,
  config: { 'metadata.log.max.record.bytes.between.snapshots': '500' },
}

export const nodeMutants: Mutant[] = [
  {
    name: 'a small file is not synced',
    rules: ['S5', 'R3', 'R2'],
    patches: instead(
      'runtime/storage/files/small-files.ts',
      'replaceFile',
      '(disk, ...more) => original({ ...disk, sync() {} }, ...more)',
    ),
    run: quiet,
  },
  {
    name: 'a follower does not check the CRC of fetched batches',
    rules: ['S1', 'P4'],
    patches: [
      ...instead(
        'runtime/storage/validation/validation.ts',
        'checkFollowerAppend',
        `(records) => {
          let at = 0
          while (wholeBatch(records, at) > 0) at += batchSize(records, at)
          return at
        }`,
      ),
      ...instead(
        'actors/replica/fetch/read-checks.ts',
        'readRecords',
        `(log, from, ...more) => {
          const read = original(log, from, ...more)
          const records = Buffer.from(read.records)
          if (records.length > 0 && from % 3 === 0) records[records.length - 1] ^= 1
          return { ...read, records }
        }`,
      ),
    ],
    run: quiet,
  },
  {
    name: 'the marker of a clean stop is not removed at the next start',
    rules: ['S3'],
    patches: instead(
      'runtime/storage/files/clean-shutdown-file.ts',
      'consumeCleanMarker',
      '(disk, logDir) => original({ ...disk, unlink() {}, rename() {} }, logDir)',
    ),
    run: { ...kills, faultyMs: 25_000, mix: restless({ stop: 3_000 }) },
  },
  {
    name: 'a sync counts for records that were appended after it began',
    rules: ['S4'],
    patches: instead('runtime/storage/log/durability.ts', 'durableEnd', '(log) => log.endOffset'),
    run: { ...kills, mix: restless({ slowSync: 1_500, isolate: 3_000 }) },
  },
  {
    name: 'a snapshot claims to end above the committed records',
    rules: ['R16'],
    patches: instead(
      'actors/quorum/write-snapshot.ts',
      'writeSnapshot',
      '(replica, id, ...rest) => original(replica, { ...id, offset: id.offset + 8 }, ...rest)',
    ),
    run: snapshots,
  },
  {
    name: 'a snapshot lacks partition epochs',
    rules: ['M2', 'M1'],
    patches: instead(
      'actors/metadata/snapshot.ts',
      'partitionRecord',
      '(...all) => ({ ...original(...all), partitionEpoch: 0 })',
    ),
    run: snapshots,
  },
  {
    name: 'a controller keeps uncommitted changes when it resigns',
    rules: ['M4', 'M1', 'R15', 'R8'],
    patches: instead('actors/metadata/create-image.ts', 'undoAll', '() => {}'),
    run: { scenario: 'leader-cut-from-voters' },
  },
  {
    name: 'a node keeps running after a record that it cannot apply',
    rules: ['M3'],
    patches: instead(
      'actors/metadata/loader.ts',
      'failForGood',
      `() => {
  state = 'faulty'
}`,
    ),
    run: { scenario: 'snapshot-after-apply-error' },
  },
  {
    name: 'a node skips a record that it cannot apply',
    rules: ['M3', 'M1', 'M2'],
    patches: instead('actors/metadata/loader.ts', 'failForGood', '() => {}'),
    run: { scenario: 'snapshot-after-apply-error' },
  },
  {
    name: 'a sync counts for records that replaced truncated ones',
    rules: ['S14', 'S4'],
    patches: [
      ...instead(
        'runtime/storage/log/durability.ts',
        'durableEnd',
        '(log, endAtBegin) => Math.min(endAtBegin, log.endOffset)',
      ),
      // The result of the sync counts although its token is outdated (X2).
      ...instead('actors/quorum/metadata-log.ts', 'wasTruncatedSince', '() => false'),
      // Without this patch, the follower would wait for the sync of its truncation, too.
      ...instead('runtime/storage/log/sync-truncation.ts', 'beginTruncation', '() => {}'),
      // Without this patch, the follower would not fetch during a sync, and so would not truncate.
      ...instead(
        'actors/quorum/fetcher.ts',
        'mustSync',
        '(replica) => original(replica) && replica.log.lastEpoch() === replica.role().context.epoch',
      ),
    ],
    run: { scenario: 'sync-completion-after-overwrite' },
  },
  {
    name: 'a chart does not handle an event',
    rules: ['X1'],
    patches: instead(
      'actors/broker/lifecycle.ts',
      'sendEvent',
      '(event) => original(event.type === "readyToUnfence" ? { ...event, type: "unknown" } : event)',
    ),
    run: kills,
  },
  {
    name: 'an existing topic is created again',
    rules: ['M9'],
    patches: [
      // Without this patch, copies of one request would be processed only once.
      ...instead(
        'actors/controller/forwarded-once.ts',
        'forwardedOnce',
        '() => async (_from, _requestId, decide) => decide()',
      ),
      ...instead('actors/controller/topics.ts', 'checkNewName', '() => {}'),
      ...instead('actors/metadata/apply.ts', 'checkIsNew', '() => {}'),
    ],
    run: { scenario: 'late-copy-of-a-topic-creation' },
  },
  {
    name: 'a new controller starts no sessions for brokers',
    rules: ['M6'],
    patches: instead('actors/controller/registrations.ts', 'trackRegistered', '() => {}'),
    run: { ...kills, mix: restless({ kill: 4_000 }), faultyMs: 20_000 },
  },
  {
    name: 'a silent broker is never fenced',
    rules: ['M6'],
    patches: instead('actors/controller/registrations.ts', 'keptUp', '() => false'),
    run: { scenario: 'silent-broker' },
  },
  {
    name: 'a dead incarnation fences its successor',
    rules: ['N7'],
    patches: instead('actors/controller/registrations.ts', 'isRegistered', '() => true'),
    run: { scenario: 'verdict-outlives-its-incarnation' },
  },
  {
    name: 'a probe counts although its own link has just reconnected',
    rules: ['N7'],
    patches: instead('actors/probe/probe.ts', 'invalidateProbes', '() => {}'),
    run: { scenario: 'peer-reconnects-late' },
  },
  {
    name: 'a broker does not tell idle nodes of its first client',
    rules: ['scenario: a client starts the probes at once'],
    patches: instead('actors/probe/client-activity.ts', 'tellOthers', '() => {}'),
    run: { scenario: 'idle-cluster-fails-over' },
  },
  {
    name: 'an idle node probes rarely right after it has reconnected',
    rules: ['scenario: a restart of NATS starts the probes'],
    patches: instead(
      'actors/probe/probe.ts',
      'mayProbeRarely',
      `({ isIdle, rows }) => isIdle() && [...rows.values()].every((probed) => stateOf(probed) !== 'suspected')`,
    ),
    run: { scenario: 'idle-cluster-fails-over' },
  },
  {
    name: 'heartbeats do not renew the session of a broker that waits for its hand-over',
    rules: ['N7'],
    patches: instead(
      'actors/controller/registrations.ts',
      'track',
      `(broker, ...more) => {
  original(broker, ...more)
  const { actor } = byId.get(broker.id)
  const send = actor.send.bind(actor)
  const isWaiting = () => actor.getSnapshot().matches('controlledShutdown')
  actor.send = (event) => (isWaiting() && event.handOverSeen === false ? undefined : send(event))
}`,
    ),
    run: { scenario: 'fenced-during-controlled-shutdown' },
  },
  {
    name: 'a broker stops before the other brokers know the new leaders',
    rules: ['P22'],
    patches: instead(
      'actors/controller/registrations.ts',
      'lowestActiveOffset',
      '() => Number.POSITIVE_INFINITY',
    ),
    run: { ...kills, brokers: 4, mix: restless({ stop: 3_000 }, { delayMs: 30, lossRate: 0.1 }) },
  },
]
