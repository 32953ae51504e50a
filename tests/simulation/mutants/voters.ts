/** Bugs in the changes of the voters. */
import { instead, type Mutant } from './mutant.ts'

const CHANGES = 'actors/quorum/voter-changes.ts'

export const voterMutants: readonly Mutant[] = [
  {
    name: 'two changes of the voters are under way at once',
    rules: ['R19'],
    patches: instead(
      CHANGES,
      'submit',
      '(event, respond) => { committed(Infinity); original(event, respond) }',
    ),
    run: { scenario: 'voter-change-is-truncated' },
  },
  {
    name: 'a leader changes the voters before its first commit',
    rules: ['R20'],
    patches: instead(
      CHANGES,
      'submit',
      '(event, respond) => { committed(replica.highWatermark()); original(event, respond) }',
    ),
    run: { scenario: 'voter-change-in-a-new-epoch' },
  },
  {
    name: 'a truncated voter set stays in force',
    rules: ['R21'],
    patches: instead('actors/quorum/voter-sets.ts', 'truncateTo', '() => {}'),
    run: { scenario: 'voter-change-is-truncated' },
  },
  {
    name: 'a truncated kraft.version stays in force',
    rules: ['scenario: all nodes have level 0'],
    patches: instead(
      'actors/quorum/voter-sets.ts',
      'truncateTo',
      '(end) => { sets = below(sets, end) }',
    ),
    run: { scenario: 'kraft-upgrade-through-failovers' },
  },
  {
    name: 'a removed leader goes on leading',
    rules: ['R22'],
    patches: instead(CHANGES, 'resign', '() => {}'),
    run: { scenario: 'voter-change-in-a-new-epoch' },
  },
  {
    name: 'a voter whose removal is not committed does not campaign',
    rules: ['R22'],
    patches: instead('machines/quorum/rules.ts', 'isStillNeeded', '() => false'),
    run: { scenario: 'removed-leader-is-needed' },
  },
]
