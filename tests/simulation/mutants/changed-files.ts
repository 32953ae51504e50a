/** Mutants of the precautions against files that were lost or changed while a broker was stopped. */
import { instead, type Mutant, restless } from './mutant.ts'

const asking = 'actors/replica/recovery/peers.ts'
const working = 'actors/replica/recovery/steps.ts'
const offering = 'actors/replica/recovery/serve-replicas.ts'
const choosing = 'actors/replica/recovery/best-log.ts'
const lastReplica = { scenario: 'last-replica-copies-missing-records' }
const onlyTheLastWaits = instead(
  'actors/replica/directories/placement.ts',
  'waitsForDirectory',
  '(assigned, isLast) => isLast && original(assigned, true)',
)
const guesses = instead(choosing, 'divergedOf', '() => []')
/** Without the guess, the replica would wait for the operator, and lose nothing. */
const ignoresItsEnd = [...instead(choosing, 'endsToKeep', '() => []'), ...guesses]
const lastRun = 'runtime/storage/store/last-run.ts'
const trustsHighWatermarks = instead(lastRun, 'hasOtherHighWatermarks', '() => false')
const comparesNothing = [
  ...instead(lastRun, 'compare', "() => ({ found: 'unchanged' })"),
  ...trustsHighWatermarks,
]
const withChangedFiles = {
  brokers: 3,
  controllers: 1,
  faultyMs: 6_000,
  sendEveryMs: 200,
  workload: [],
  config: { 'internal.slice.partitions': '2' },
  mix: restless({ changeFiles: 2_000 }),
}

export const changedFileMutants: Mutant[] = [
  {
    name: 'a start does not compare its logs with those of its clean stop',
    rules: ['S21', 'P2'],
    patches: comparesNothing,
    run: { scenario: 'folders-removed-after-a-clean-stop' },
  },
  {
    name: 'an empty replica stands for an unclean election',
    rules: ['P10'],
    patches: instead('actors/replica/recovery/rounds.ts', 'uncleanCandidates', '() => []'),
    run: { scenario: 'empty-replica-and-unclean-elections' },
  },
  {
    name: 'the last replica copies no missing records',
    rules: ['P2'],
    patches: instead(choosing, 'continues', '() => false'),
    run: lastReplica,
  },
  {
    name: 'the last replica takes a broker for stopped after two lost answers',
    rules: ['P2', 'P10'],
    patches: instead(asking, 'seemsToRun', '() => false'),
    run: { scenario: 'copying-over-a-bad-link' },
  },
  {
    name: 'the last replica asks for more bytes than its link carries in time',
    rules: ['P2', 'P10', 'scenario: broker 1 leads'],
    patches: instead(
      asking,
      'afterTimeout',
      '(limits) => ({ ...original(limits), bytes: limits.bytes })',
    ),
    run: { scenario: 'copying-over-a-bad-link' },
  },
  {
    name: 'a second start forgets that logs are missing',
    rules: ['P2', 'P10'],
    patches: instead(
      'runtime/storage/files/clean-shutdown-file.ts',
      'consumeCleanMarker',
      '(disk, path) => { removeUncheckedMarker(disk, path); return original(disk, path) }',
    ),
    run: lastReplica,
  },
  {
    name: 'a follower in the ISR truncates below its high watermark',
    rules: ['P28', 'P2'],
    patches: instead('actors/replica/follower/truncation.ts', 'keepsCommitted', '() => false'),
    run: { scenario: 'follower-keeps-committed-records' },
  },
  {
    name: 'a follower trusts its checkpointed high watermark after a crash',
    rules: ['P28'],
    patches: instead(
      'actors/replica/follower/truncation.ts',
      'keepsCommitted',
      '(ports, row, end) => { row.isHighWatermarkInDoubt = false; return original(ports, row, end) }',
    ),
    run: { scenario: 'high-watermark-is-too-high' },
  },
  {
    name: 'the last replica keeps records that a later leader has replaced',
    rules: ['P27', 'P2', 'P10'],
    patches: instead(choosing, 'replaces', '() => false'),
    run: { scenario: 'old-copy-ends-in-truncated-records' },
  },
  {
    name: 'the last replica asks only once, although it drops an outdated end',
    rules: ['P2', 'P3', 'P10', 'scenario: all replicas are in the ISR'],
    patches: instead(
      choosing,
      'offerOf',
      "(best, own) => original(best, own).replace('otherEnd', 'longer')",
    ),
    run: { scenario: 'only-a-shorter-log-has-the-proof' },
  },
  {
    name: 'a log with a hole makes way for any other log',
    rules: ['S22', 'P2', 'P3', 'P10'],
    patches: [...instead(choosing, 'mayReplaceHole', '() => true'), ...ignoresItsEnd],
    run: { scenario: 'hole-meets-a-later-uncommitted-epoch' },
  },
  {
    name: 'a log that is copied in part passes for whole',
    rules: ['P10'],
    patches: instead('runtime/storage/store/holes.ts', 'expectEnd', 'async () => {}'),
    run: { scenario: 'hole-is-copied-in-part' },
  },
  {
    name: 'the last leader keeps a hole, although another replica is stopped',
    rules: ['P2', 'P10'],
    patches: instead(
      asking,
      'createPeers',
      '(...all) => ({ ...original(...all), isSilent: () => false })',
    ),
    run: { scenario: 'hole-meets-a-stopped-replica' },
  },
  {
    name: 'a missing segment passes for the work of a power cut for a whole minute',
    rules: ['P3', 'P10'],
    patches: instead(
      'runtime/storage/store/close-logs.ts',
      'checkpointRolledSegments',
      'async () => {}',
    ),
    run: { scenario: 'hole-meets-a-stopped-replica' },
  },
  {
    name: 'a hole is forgotten with the marker of the clean stop',
    rules: ['scenario: the log is whole', 'P2'],
    patches: instead('runtime/storage/log/summary.ts', 'withHoleFlag', '(text) => text'),
    run: { scenario: 'hole-in-a-compacted-log-loses-its-marker' },
  },
  {
    name: 'a follower stays suspect in the ISR',
    rules: ['scenario: broker 1 leads'],
    patches: instead('actors/replica/lifecycle/loading.ts', 'clearSuspect', '() => {}'),
    run: { scenario: 'suspect-replica-rejoins-and-crashes' },
  },
  {
    name: 'a follower keeps records that its leader cannot compare',
    rules: ['scenario: its uncommitted batch is forgotten'],
    patches: instead('actors/replica/fetch/read-checks.ts', 'cannotCompare', '() => false'),
    run: { scenario: 'diverged-log-meets-a-leader-that-began-anew' },
  },
  {
    name: 'a leader takes the gap before its first batch for part of the epoch before',
    rules: ['P4'],
    patches: instead(
      'actors/replica/fetch/read-checks.ts',
      'cannotCompare',
      '(entry, of, log) => entry.fetchOffset <= log.startOffset() && original(entry, of, log)',
    ),
    run: { scenario: 'log-starts-in-a-gap' },
  },
  {
    name: 'a log forgets the epoch of its last deleted record',
    rules: ['P10'],
    patches: instead(
      'runtime/storage/log/leader-epochs.ts',
      'truncateEpochsFromStart',
      '(epochs, first) => original(epochs, first + 1)',
    ),
    run: { scenario: 'source-has-no-records-left' },
  },
  {
    name: 'an old copy keeps its end before the log start of its source',
    rules: ['P4'],
    patches: instead(
      choosing,
      'continues',
      '(own, other, isDeleted) => original(own, other, isDeleted) || isDeleted',
    ),
    run: { scenario: 'old-copy-ends-at-the-log-start' },
  },
  {
    name: 'a log that has begun anew is offered no records',
    rules: ['P2', 'P3'],
    patches: instead(
      choosing,
      'logPositionOf',
      '(own) => ({ ...original(own), isEmptied: false })',
    ),
    run: { scenario: 'emptied-log-has-no-epochs' },
  },
  {
    name: 'a broker resumes with other high watermarks',
    rules: ['S21', 'P5'],
    patches: trustsHighWatermarks,
    run: { scenario: 'leader-resumes-without-its-high-watermarks' },
  },
  {
    name: 'a source trusts where its epochs begin after a compaction',
    rules: ['P10'],
    patches: instead(
      choosing,
      'continues',
      '(own, end, isDeleted) => original(own, end, isDeleted) && own.epochAt(end.endOffset - 1) === end.lastEpoch',
    ),
    run: { scenario: 'old-copy-ends-in-a-gap-of-its-source' },
  },
  {
    name: 'the last replica gives way to uncommitted records of a later epoch',
    rules: ['P27', 'P2', 'P3'],
    patches: instead(
      choosing,
      'replaces',
      '(own, other) => original({ ...own, highWatermark: own.endOffset }, other)',
    ),
    run: { scenario: 'later-epoch-was-never-committed' },
  },
  {
    name: 'a replica of an unreadable directory begins anew in another one',
    rules: ['P2', 'scenario: no empty replica is elected'],
    patches: onlyTheLastWaits,
    run: { scenario: 'directory-unreadable-without-a-leader' },
  },
  {
    name: 'a broker resumes with files that an operator has changed',
    rules: ['P2', 'P1', 'P4', 'P26'],
    patches: comparesNothing,
    run: withChangedFiles,
  },
  {
    name: 'the last replica leads with files that an operator has changed',
    rules: ['P2', 'P3', 'P10'],
    patches: instead(choosing, 'continues', '() => false'),
    run: withChangedFiles,
  },
  {
    name: 'an unclean election chooses a replica that began anew beside an unreadable directory',
    rules: ['P2', 'P3', 'P10', 'R11'],
    patches: onlyTheLastWaits,
    run: withChangedFiles,
  },
  {
    name: 'a damaged replica does not ask a broker that returns',
    rules: ['S27'],
    patches: instead(working, 'isWorthRetrying', '() => false'),
    run: { scenario: 'short-log-is-still-the-best' },
  },
  {
    name: 'a damaged replica waits for a broker that is unregistered',
    rules: ['S28'],
    patches: instead(
      working,
      'isBackOrGone',
      '(id) => ports.image().brokers().has(id) && original(id)',
    ),
    run: { scenario: 'short-log-outlives-a-broker' },
  },
  {
    name: 'an unloaded replica waits for its directory without advice',
    rules: ['S28'],
    patches: instead('actors/replica/lifecycle/unused.ts', 'blocksElection', '() => false'),
    run: { scenario: 'unloaded-last-replica-loses-its-disk' },
  },
  {
    name: 'the later epoch wins between two offers that have diverged',
    rules: ['S22'],
    patches: guesses,
    run: { scenario: 'two-offers-have-diverged' },
  },
  {
    name: 'an offer is copied although a log that cannot be copied differs from it',
    rules: ['S22'],
    patches: instead(choosing, 'notCopyableOf', '() => []'),
    run: { scenario: 'offer-differs-from-a-foreign-brokers-log' },
  },
  {
    name: 'the wait for a log that cannot be copied begins only after a copy',
    rules: ['P10', 'P3', 'S22'],
    patches: instead(choosing, 'aheadOf', '() => []'),
    run: { scenario: 'foreign-broker-has-more-than-the-offer' },
  },
  {
    name: 'the advice does not warn that a log that cannot be copied lacks the end of the best offer',
    rules: ['S28'],
    patches: instead(choosing, 'lacksEndOf', '() => false'),
    run: { scenario: 'foreign-broker-has-the-later-epoch' },
  },
  {
    name: 'a log that begins anew does not ask the other replicas again',
    rules: ['scenario: all replicas are in the ISR'],
    patches: instead(choosing, 'dropsAll', '() => false'),
    run: { scenario: 'source-has-deleted-all-of-an-old-copy' },
  },
  {
    name: 'a short log leads although another one differs from it',
    rules: ['S22'],
    patches: instead(choosing, 'rivalsOf', '() => []'),
    run: { scenario: 'short-log-differs-from-a-later-one' },
  },
  {
    name: 'a damaged replica leads over TCP although another log is longer',
    rules: ['S22', 'P2', 'P3'],
    patches: instead(choosing, 'isRival', '() => false'),
    run: { scenario: 'longer-log-is-elected-over-tcp' },
  },
  {
    name: 'a damaged replica waits over TCP for a shorter log',
    rules: ['S27'],
    patches: instead(choosing, 'isRival', '() => true'),
    run: { scenario: 'short-log-is-the-best-over-tcp' },
  },
  {
    name: 'samsa elect takes the longest log, whatever its epoch',
    rules: ['S28', 'P2'],
    patches: instead(
      choosing,
      'bestLog',
      '(logs) => logs.toSorted((a, b) => b.endOffset - a.endOffset)[0]',
    ),
    run: { scenario: 'diverged-replica-reaches-as-far' },
  },
  {
    name: 'samsa elect prefers an epoch without records to a log that has more',
    rules: ['S28', 'P10'],
    patches: instead(choosing, 'extendsLog', '() => false'),
    run: { scenario: 'former-leader-wrote-nothing' },
  },
  {
    name: 'samsa elect excludes a log for the epoch that another one gives to a gap of compaction',
    rules: ['S28', 'P10'],
    patches: instead(choosing, 'shareEpochFrom', '() => false'),
    run: { scenario: 'elect-meets-a-start-in-a-gap' },
  },
  {
    name: 'a short log leads although another one has a different committed record',
    rules: ['S22', 'P2', 'P3'],
    patches: instead(choosing, 'disputes', '() => false'),
    run: { scenario: 'old-copy-contradicts-a-committed-record' },
  },
  {
    name: 'the last leader fills a hole from a log with another end',
    rules: ['S22', 'P2', 'P3', 'P10'],
    patches: ignoresItsEnd,
    run: { scenario: 'hole-meets-a-lagging-high-watermark' },
  },
  {
    name: 'a replica in an offline directory counts as empty',
    rules: ['S22', 'P2'],
    patches: instead(offering, 'mayBeOffline', '() => false'),
    run: { scenario: 'source-is-in-an-offline-directory' },
  },
  {
    name: 'a broker offers a log that lacks its oldest segments',
    rules: ['S22', 'P6', 'P2'],
    patches: instead(offering, 'checkOffered', '() => {}'),
    run: { scenario: 'refusing-broker-offers-no-log' },
  },
  {
    name: 'a start waits twice for a silent broker',
    rules: ['scenario: it waits once'],
    patches: instead(asking, 'createPeers', '(ports, proof) => original(ports, proof)'),
    run: { scenario: 'start-waits-once-for-a-hung-broker' },
  },
  {
    name: 'a start misses no segment in the middle of a log',
    rules: ['S22', 'P1', 'P10', 'P15'],
    patches: instead('runtime/storage/store/holes.ts', 'hasHole', 'async () => false'),
    run: { scenario: 'segment-in-the-middle-deleted' },
  },
  {
    name: 'a start takes a removed oldest segment for the work of retention',
    rules: ['P6'],
    patches: instead('runtime/storage/store/lost-starts.ts', 'formerStartOf', '() => undefined'),
    run: { scenario: 'oldest-segment-is-copied-back' },
  },
]
