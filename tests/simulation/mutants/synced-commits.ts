/** Mutants of `log.flush.before.commit`. */
import { instead, type Mutant } from './mutant.ts'

const leaderSyncs = 'actors/replica/leader/leader-syncs.ts'
const powerCut = { scenario: 'site-loses-power' }

export const syncedCommitMutants: Mutant[] = [
  {
    name: 'a leader counts its records before it has synced them',
    rules: ['P29'],
    patches: instead('actors/replica/state/replica.ts', 'countedEnd', '(log) => log.endOffset()'),
    run: powerCut,
  },
  {
    name: 'a follower reports its records before it has synced them',
    rules: ['P29'],
    patches: instead(
      'actors/replica/follower/fetch-session-handler.ts',
      'syncedOffsetToSend',
      '() => LONG_MAX',
    ),
    run: powerCut,
  },
  {
    name: 'a recovery ignores the journal',
    rules: ['S32'],
    patches: instead(
      'runtime/storage/log/restore-from-journal.ts',
      'createRestorer',
      '(log, segment) => original(log, segment, [], 0)',
    ),
    run: powerCut,
  },
  {
    name: 'a follower does not report that its disk is slow',
    rules: ['L11'],
    patches: instead('actors/replica/follower/follower-syncs.ts', 'reportSlowSyncs', '() => {}'),
    run: { scenario: 'syncs-of-a-follower-hang' },
  },
  {
    name: 'a leader with a slow disk keeps its partitions',
    rules: ['L11'],
    patches: instead(leaderSyncs, 'removeSlowMembers', '(replica) => original(replica, false)'),
    run: { scenario: 'syncs-of-a-leader-hang' },
  },
  {
    name: 'replicas with slow disks leave an ISR that needs them',
    rules: ['L11'],
    patches: instead(leaderSyncs, 'canSpare', '(othersSynced) => othersSynced > 0'),
    run: { scenario: 'two-of-three-disks-are-slow' },
  },
  {
    name: 'a replica with a slow disk gives way to others that are just as slow',
    rules: ['L11'],
    patches: instead(leaderSyncs, 'isQuick', '() => true'),
    run: { scenario: 'all-disks-are-slow' },
  },
]
