/** Mutants that only a slow disk shows. */
import { instead, type Mutant } from './mutant.ts'

export const slowDiskMutants: Mutant[] = [
  {
    name: 'a fetch waits for a slow disk on the main thread',
    rules: ['S26'],
    patches: instead('actors/replica/reading/cold.ts', 'isCold', '() => false'),
    run: { scenario: 'cold-readers' },
  },
]
