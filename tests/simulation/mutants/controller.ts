/** Mutants of the controller's work in a large cluster: slices, and brokers that resume. */
import { instead, type Mutant } from './mutant.ts'

const resuming = { scenario: 'whole-cluster-resumes' }

export const controllerMutants: Mutant[] = [
  {
    name: 'a broker resumes its leaderships after a crash',
    rules: ['P1', 'P2', 'scenario'],
    patches: [instead('actors/controller/brokers.ts', 'hasStoppedCleanly', '() => true')],
    run: resuming,
  },
  {
    name: 'a start of the whole cluster fences the brokers before they can resume',
    rules: ['scenario'],
    patches: [instead('actors/controller/broker-processes.ts', 'isExpectedBack', '() => false')],
    run: resuming,
  },
  {
    name: 'a job ends with its first slice',
    rules: ['P9', 'M6', 'scenario'],
    patches: [
      instead(
        'actors/controller/jobs.ts',
        'takeSlice',
        '(steps, count) => ({ ...original(steps, count), isLast: true })',
      ),
    ],
    run: { scenario: 'controller-dies-between-fence-batches' },
  },
]
