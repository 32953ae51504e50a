/** Mutants of the metadata quorum. */
import { calm, instead, type Mutant, type MutantRun, restless, settled } from './mutant.ts'

/** Nodes are killed and restart, and links break and heal. */
const elections: MutantRun = {
  ...settled,
  faultyMs: 12_000,
  mix: restless({ kill: 3_000, isolate: 4_000, halves: 5_000, oneWay: 5_000 }),
}

/** Disks sync slowly, and nodes are killed meanwhile. */
const slowDisks: MutantRun = {
  ...settled,
  faultyMs: 12_000,
  mix: restless({ slowSync: 1_500, kill: 4_000, isolate: 6_000 }),
}

export const quorumMutants: Mutant[] = [
  {
    name: 'a static voter with a new disk supports any candidate',
    rules: ['R23'],
    patches: instead('actors/quorum/new-voter.ts', 'supports', '() => true'),
    run: { scenario: 'static-voter-on-a-new-disk' },
  },
  {
    name: 'a static voter forgets at a restart that its disk is new',
    rules: ['R23'],
    patches: instead(
      'runtime/storage/quorum/markers.ts',
      'newVoterFile',
      '() => { let isNew = false; return { isNewVoter: () => isNew, setNewVoter(to) { isNew = to } } }',
    ),
    run: { scenario: 'static-voter-on-a-new-disk' },
  },
  {
    name: 'the fetches of a static voter with a new disk count at once',
    rules: ['R23', 'R9'],
    patches: instead('actors/quorum/new-voter.ts', 'confirmsEpoch', 'async () => true'),
    run: { scenario: 'new-disk-meets-a-deposed-leader' },
  },
  {
    name: 'a voter trusts its disk after a second process has stood in for it',
    rules: ['R25', 'R7'],
    patches: instead('actors/quorum/stand-in.ts', 'lacks', '() => false'),
    run: { scenario: 'second-process-stands-in' },
  },
  {
    name: 'a voter that starts forgets that a second process has stood in for it',
    rules: ['R25', 'R7'],
    patches: instead(
      'actors/quorum/stand-in.ts',
      'createStandIn',
      `(replica, store, hasStarted) => {
        const voter = original(replica, store, hasStarted)
        return { ...voter, told: (bytes) => void (hasStarted() && voter.told(bytes)) }
      }`,
    ),
    run: { scenario: 'voter-returns-to-its-stand-in' },
  },
  {
    name: 'the metadata log rolls before it is flushed',
    rules: ['R24'],
    patches: instead('runtime/storage/log/roll.ts', 'awaitsFlush', '() => false'),
    run: { scenario: 'only-voter-loses-power-at-a-roll' },
  },
  {
    name: 'a vote is not durable',
    rules: ['R2', 'R3'],
    patches: instead(
      'runtime/storage/quorum/quorum-state.ts',
      'quorumStateWriter',
      '(disk, ...more) => original({ ...disk, async datasync() {}, async datasyncDirectory() {} }, ...more)',
    ),
    run: elections,
  },
  {
    name: 'a voter votes twice in one epoch',
    rules: ['R2'],
    patches: instead(
      'machines/quorum/rules.ts',
      'mayVote',
      '({ epoch, leaderId }, event) => event.epoch === epoch && !event.preVote && event.upToDate && leaderId === nobody',
    ),
    run: { scenario: 'vote-then-crash' },
  },
  {
    name: 'a new epoch is not persisted',
    rules: ['R3'],
    patches: instead(
      'actors/quorum/persisted-state.ts',
      'persist',
      '(state, when) => { if (state.voted !== null) original(state, when) }',
    ),
    run: elections,
  },
  {
    name: 'a leader resumes its epoch after a restart',
    rules: ['R1'],
    patches: [
      ...instead(
        'machines/quorum/rules.ts',
        'epochOfCandidacy',
        '({ epoch, voted, self }) => (voted?.id === self.id ? epoch : epoch + 1)',
      ),
      ...instead('actors/quorum/persisted-state.ts', 'checkConsistent', '() => {}'),
    ],
    // The only voter wins its election before any other node can begin a new epoch.
    run: { ...elections, brokers: 2, controllers: 1, mix: restless({ kill: 1_500 }) },
  },
  {
    name: 'half of the voters count as a majority',
    rules: ['R1', 'R4', 'R9', 'R13'],
    patches: instead(
      'machines/quorum/votes.ts',
      'majorityOf',
      '(voters) => Math.floor(voters.length / 2)',
    ),
    run: elections,
  },
  {
    name: 'a pre-vote raises the epoch',
    rules: ['R13'],
    patches: instead('machines/quorum/rules.ts', 'isPreVote', '() => false'),
    run: {
      brokers: 1,
      controllers: 3,
      faultyMs: 12_000,
      workload: [],
      mix: restless({ kill: 800 }, { lossRate: 0.5 }),
    },
  },
  {
    name: 'a voter becomes a candidate without a pre-vote',
    rules: ['R13'],
    patches: instead(
      'machines/quorum/rules.ts',
      'hasWon',
      '(context) => original(context) || context.voted?.id !== context.self.id',
    ),
    run: elections,
  },
  {
    name: 'a follower grants a pre-vote while it has a leader',
    rules: ['R13'],
    patches: instead('machines/quorum/rules.ts', 'isInContact', '() => false'),
    run: elections,
  },
  {
    name: 'a leader commits before it has an entry of its own epoch',
    rules: ['R9'],
    patches: instead('actors/quorum/progress.ts', 'hasEntryOfThisEpoch', '() => true'),
    run: { ...elections, mix: restless({ kill: 1_000 }, { delayMs: 40 }), workload: ['admin'] },
  },
  {
    name: 'the high watermark follows the fastest voter',
    rules: ['R9', 'R7', 'R10'],
    patches: instead(
      'actors/quorum/progress.ts',
      'reachedByMajority',
      '(endOffsets) => Math.max(...endOffsets)',
    ),
    run: elections,
  },
  {
    name: 'an observer counts towards the majority',
    rules: ['R9'],
    patches: instead(
      'actors/quorum/progress.ts',
      'endOffsets',
      `(voters, ownEndOffset) => {
          const observers = [...states.values()].filter(({ replica }) => !includes(voters, replica))
          return [...original(voters, ownEndOffset), ...observers.map(({ endOffset }) => endOffset)]
        }`,
    ),
    run: {
      ...elections,
      brokers: 3,
      controllers: 3,
      mix: restless({ isolate: 1_500, slowSync: 2_000 }),
    },
  },
  {
    name: 'a leader counts records that it has not synced',
    rules: ['R9', 'S4'],
    patches: instead(
      'actors/quorum/leader-state.ts',
      'reachedByMajority',
      '() => progress.committed(currentVoters(replica), log.endOffset())',
    ),
    run: slowDisks,
  },
  {
    name: 'a fetch acknowledges records that are not synced',
    rules: ['S4', 'R9'],
    patches: instead('actors/quorum/fetcher.ts', 'mustSync', '() => false'),
    run: slowDisks,
  },
  {
    name: 'a voter votes for a candidate with an outdated log',
    rules: ['R7', 'R10', 'R5'],
    patches: instead('actors/apis/52-vote.ts', 'isUpToDate', '() => true'),
    run: { ...elections, mix: restless({ isolate: 1_500, halves: 2_000, kill: 5_000 }) },
  },
  {
    name: 'a quorum follower appends records after a diverging log',
    rules: ['R11', 'R5', 'R10', 'P15', 'R9', 'L1'],
    patches: instead(
      'actors/quorum/positions.ts',
      'isOnLog',
      '({ log }, { offset }) => offset <= log.endOffset()',
    ),
    run: { scenario: 'leader-cut-from-voters' },
  },
  {
    name: 'a quorum follower counts its whole log as committed',
    rules: ['R8', 'R10'],
    patches: instead('actors/quorum/fetcher.ts', 'committedHere', '({ log }) => log.endOffset()'),
    run: elections,
  },
  {
    name: 'a leader without a majority does not resign',
    rules: ['R14'],
    patches: instead(
      'machines/quorum/rules.ts',
      'isOnlyVoter',
      '(context) => original(context) || context.leaderId === context.self.id',
    ),
    run: { scenario: 'leader-cut-from-voters' },
  },
  {
    name: 'a leader truncates its own log',
    rules: ['R5', 'R6'],
    patches: instead(
      'actors/quorum/leader-state.ts',
      'append',
      `(batch) => {
          const end = log.endOffset()
          if (committed !== undefined && end > committed + 1) {
            log.truncateToDivergence({ epoch, endOffset: end - 1 }, committed)
          }
          return original(batch)
        }`,
    ),
    run: slowDisks,
  },
  {
    name: 'the controller is active before it has replayed the log',
    rules: ['R15'],
    patches: instead('actors/quorum/commit-listeners.ts', 'hasReplayedUpTo', '() => true'),
    run: elections,
  },
  {
    name: 'only a part of a metadata batch is applied',
    rules: ['R17', 'M1'],
    patches: instead(
      'actors/quorum/data-records.ts',
      'decodeDataBatch',
      '(bytes, at) => original(bytes, at).slice(0, 3)',
    ),
    run: { ...settled, faultyMs: 5_000, mix: calm },
  },
  {
    name: 'an observer becomes a candidate',
    rules: ['R18', 'R13'],
    patches: instead('machines/quorum/rules.ts', 'isVoter', '() => true'),
    run: { ...elections, brokers: 3, controllers: 3 },
  },
  {
    name: 'no number of votes is a majority',
    rules: ['L1'],
    patches: instead('machines/quorum/votes.ts', 'majorityOf', '() => Infinity'),
    run: { scenario: 'batch-too-large' },
  },
  {
    name: 'a new epoch is stored with the leader of the epoch before',
    rules: ['R4'],
    patches: [
      ...instead(
        'actors/quorum/persisted-state.ts',
        'persist',
        '(state, when) => original(state.leaderId < 0 && persisted ? { ...state, leaderId: persisted.leaderId } : state, when)',
      ),
      ...instead('actors/quorum/persisted-state.ts', 'checkConsistent', '() => {}'),
    ],
    run: { scenario: 'leader-cut-from-voters' },
  },
  {
    name: 'a leader takes back a batch that is not committed at once',
    rules: ['R6'],
    patches: instead(
      'actors/quorum/leader-state.ts',
      'append',
      `(batch) => {
          const before = { epoch, endOffset: log.endOffset() }
          if (committed !== undefined) clock.setTimeout(() => log.truncateToDivergence(before, committed), 0)
          return original(batch)
        }`,
    ),
    run: slowDisks,
  },
]
