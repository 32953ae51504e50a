/** Mutants of replicas that move between log directories. */
import { instead, type Mutant } from './mutant.ts'

const host = 'actors/replica/directories/log-moves.ts'
const failedDirectory = { scenario: 'log-move-meets-a-failed-directory' }

export const logMoveMutants: Mutant[] = [
  {
    name: 'a future log gets no appends while the controller is asked',
    rules: ['S19'],
    patches: instead(host, 'mirror', '() => {}'),
    run: { scenario: 'log-move-cancelled-late' },
  },
  {
    name: 'a move deletes the set-aside files of its log',
    rules: ['S19'],
    patches: instead('runtime/storage/log/set-aside.ts', 'rescueSetAside', '() => {}'),
    run: { scenario: 'move-keeps-set-aside-files' },
  },
  {
    name: 'a move that ends late does not report the old directory again',
    rules: ['S19'],
    patches: instead(
      host,
      'assign',
      "(move, id) => id === move.source.directoryId ? send(move, 'assigned') : original(move, id)",
    ),
    run: { scenario: 'log-move-cancelled-late' },
  },
  {
    name: 'a broker is unfenced before it has corrected the directories of its replicas',
    rules: ['S19'],
    patches: instead(
      'actors/replica/directories/directory-assignments.ts',
      'createDirectoryAssignments',
      '(ports) => ({ ...original(ports), whenReported: (then) => then() })',
    ),
    run: { scenario: 'found-copy-waits-for-its-turn' },
  },
  {
    name: 'a future log is not truncated with its log',
    rules: ['S19'],
    patches: instead('runtime/storage/log/copy.ts', 'commonEnd', '(copy) => copy.endOffset'),
    run: { scenario: 'log-moves-while-truncated' },
  },
  {
    name: 'a future log from before a compaction is continued',
    rules: ['S19'],
    patches: instead(
      'runtime/storage/store/future-log.ts',
      'compare',
      '() => { comparedTo = undefined; return 0 }',
    ),
    run: { scenario: 'log-is-compacted-without-its-copy' },
  },
  {
    name: 'a future log replaces its log before its last records are synced',
    rules: ['S19'],
    patches: instead('runtime/storage/log/durability.ts', 'syncNow', '() => {}'),
    run: { scenario: 'log-moves-through-crashes' },
  },
  {
    name: 'a future log takes over from a log in an offline directory',
    rules: ['P2', 'P1'],
    patches: instead('runtime/storage/store/settle-futures.ts', 'mayBeBehind', '() => false'),
    run: { scenario: 'copy-is-behind-an-offline-log' },
  },
  {
    name: 'a moving replica begins empty if its old directory fails during the start',
    rules: ['P2', 'P10', 'R11'],
    patches: instead(
      'actors/replica/directories/placement.ts',
      'directoryOf',
      '(of) => of.directoryId',
    ),
    run: { scenario: 'moving-log-fails-during-a-start' },
  },
  {
    name: 'a future log does not take over from a log that is gone',
    rules: ['S19', 'P2', 'P3'],
    patches: instead('runtime/storage/store/settle-futures.ts', 'isOnlyIntactCopy', '() => false'),
    run: failedDirectory,
  },
  {
    name: 'a copy of a directory report is applied again',
    rules: ['S19', 'scenario: the copy changes nothing'],
    patches: instead('actors/broker/controller-channel.ts', 'isDecidedOnce', '() => false'),
    run: { scenario: 'late-copy-of-a-directory-report' },
  },
  {
    name: 'a future log has no high watermark',
    rules: ['scenario: the checkpoint has moved, too'],
    patches: instead('runtime/storage/store/future-log.ts', 'copyHighWatermark', '() => {}'),
    run: { scenario: 'moved-log-keeps-its-high-watermark' },
  },
]
