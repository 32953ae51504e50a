/** Mutants of replicas that have no records and are not loaded. */
import { instead, type Mutant } from './mutant.ts'

const firstRecord = { scenario: 'first-record-of-an-unused-partition' }

export const unusedMutants: Mutant[] = [
  {
    name: 'a leader tells its followers only once to fetch',
    rules: ['scenario', 'L3'],
    patches: [instead('actors/replica/start-fetching.ts', 'repeatAfter', '() => {}')],
    run: firstRecord,
  },
  {
    name: 'a leader relies on the fetches of a follower from before its disk was lost',
    rules: ['scenario', 'L2'],
    patches: [
      instead(
        'actors/replica/start-fetching.ts',
        'mayBeUnloaded',
        '(image, row, follower) => follower.logEndOffset <= 0 && original(image, row, follower)',
      ),
    ],
    run: firstRecord,
  },
  {
    name: 'followers that need not fetch count as lagging',
    rules: ['scenario'],
    patches: [instead('actors/replica/leader.ts', 'mayRest', '() => false')],
    run: firstRecord,
  },
  {
    name: 'a replica with records is unloaded',
    rules: ['P1', 'P2', 'P3', 'P6', 'scenario'],
    patches: [
      instead('actors/replica/unloading.ts', 'forgetUsed', '() => {}'),
      instead('actors/replica/unloading.ts', 'isIdle', '() => true'),
    ],
    run: firstRecord,
  },
  {
    name: 'a replica that is loaded forgets the open proposal for its ISR',
    rules: ['P8', 'P1', 'scenario'],
    patches: [instead('actors/replica/loading.ts', 'takeOverProposal', '() => {}')],
    run: { scenario: 'loaded-during-a-proposal' },
  },
  {
    name: 'a follower with records says that it is unused',
    rules: ['scenario', 'P10'],
    patches: [instead('actors/replica/hosting.ts', 'isUnusedIn', '() => true')],
    run: { scenario: 'unused-leader-meets-old-records' },
  },
]
