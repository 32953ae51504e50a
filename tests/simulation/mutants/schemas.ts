/** Mutants of the Schema Registry. */
import { calm, instead, type Mutant, settled } from './mutant.ts'

const log = 'registry/log'

export const schemaMutants: Mutant[] = [
  {
    name: 'registries write without a producer id, so an outdated decision is stored',
    rules: ['E1'],
    patches: instead(
      `${log}/batch.ts`,
      'producerOf',
      '() => ({ producerId: -1, producerEpoch: -1, baseSequence: -1 })',
    ),
    run: { scenario: 'schema-write-arrives-late' },
  },
  {
    name: 'a registry takes the batch of a rival for its own',
    rules: ['E1'],
    patches: instead(
      `${log}/write.ts`,
      'foundFor',
      `(...all) => original(...all).replace('other', 'own')`,
    ),
    run: { scenario: 'schema-write-arrives-late' },
  },
  {
    name: 'a registry forgets the highest id when its schema is deleted',
    rules: ['E1'],
    patches: instead(
      'registry/state/state.ts',
      'tombstonesOf',
      `(...all) => original(...all).filter(({ value }) => value === null)`,
    ),
    run: { scenario: 'schemas-are-compacted' },
  },
  {
    name: 'a registry reserves no ids outside its topic',
    rules: ['E1'],
    patches: instead(
      `${log}/reserved-ids.ts`,
      'createReservedIds',
      '() => ({ next: async (id) => id + 1, reserve: async () => {} })',
    ),
    run: { scenario: 'schemas-topic-is-deleted-or-emptied' },
  },
  {
    name: 'a registry does not notice that tombstones have emptied its topic',
    rules: ['E1'],
    patches: instead(`${log}/reader.ts`, 'hasGap', '() => false'),
    run: { scenario: 'schemas-are-removed-by-tombstones' },
  },
  {
    name: 'a registry reads from a deposed leader',
    rules: ['E3'],
    patches: instead(`${log}/topic.ts`, 'isDeposed', 'async () => false'),
    run: { scenario: 'schemas-at-a-deposed-leader' },
  },
  {
    name: 'a registry reads on across a gap that compaction has left',
    rules: ['E4'],
    patches: instead(`${log}/reader.ts`, 'hasGap', '() => false'),
    run: { scenario: 'schemas-are-compacted' },
  },
  {
    name: 'a registry keeps records that the log has lost',
    rules: ['E4'],
    patches: instead(`${log}/requests.ts`, 'leaderHasRecords', 'async () => true'),
    run: { scenario: 'schemas-lost-in-a-power-cut' },
  },
  {
    name: 'a new version takes the number of the one before it',
    rules: ['E2'],
    patches: instead('registry/decisions/register.ts', 'nextVersionOf', '() => 1'),
    run: { ...settled, faultyMs: 4_000, mix: calm, workload: ['schemas'] },
  },
]
