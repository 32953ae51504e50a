/**
 * Walks the quorum chart at its replica: a voter, a single voter, an observer, a leader that
 * restarts, and a voter whose disk lost acknowledged records.
 */
import { test } from 'uvu'
import { quorum } from '../../machines/quorum.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { adapterOf } from './quorum-adapter.ts'
import type { Start } from './quorum-world.ts'
import { walk } from './walk.ts'

const starts: Record<string, Start> = {
  'a voter': { id: 2, voters: [1, 2, 3], epoch: 4 },
  'a single voter': { id: 2, voters: [2], epoch: 4 },
  'an observer': { id: 9, voters: [1, 2, 3], epoch: 4 },
  'a restarted leader': { id: 2, voters: [1, 2, 3], epoch: 4, leaderId: 2, votedId: 2 },
  'a damaged voter': { id: 2, voters: [1, 2, 3], epoch: 4, isDamaged: true },
}

const inside = {
  VoteResponse: 'the replica no longer waits for this answer',
  fetched: 'the fetch was stopped before its answer came (X2)',
  leaderGone: 'the leader watch sends it, and its probe has its own walk',
  majorityFetched: 'a former leader counts no fetches',
  epochCommitted: 'a leader commits the start of its epoch once',
  votersChanged: 'only followers and leaders get records',
  refetched: 'a replica that does not fetch gets no answers',
  learned: 'the replica no longer waits for this answer',
}

listenToGuards(quorum)
const coverage = coverageOf('quorum', quorum)

for (const [name, start] of Object.entries(starts)) {
  test(`${name}: the replica takes every planned path of its chart`, () =>
    walk(quorum, adapterOf(name, start, coverage), coverage))
}

test('every step of the chart is covered', () => coverage.report(inside))

test.run()
