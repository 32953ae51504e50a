/** Walks the chart of voter changes at a leader whose newcomer and commits the walk controls. */
import { test } from 'uvu'
import type { AnyMachineSnapshot } from 'xstate'
import type { RaftReplica } from '../../actors/quorum/replica.ts'
import { hostVoterChanges, type VoterChangeResult } from '../../actors/quorum/voter-changes.ts'
import type {
  Outcome,
  Range,
  Voter,
  VoterChangeContext,
  VoterChangeEvent,
} from '../../machines/quorum/voter-changes.ts'
import { unknownDirectory } from '../../machines/quorum/votes.ts'
import { voterChange } from '../../machines/voter-change.ts'
import { LinkError } from '../../transport/links/link.ts'
import { fakeClock } from '../support/clock.ts'
import { loggedTo } from '../support/logger.ts'
import { config, voterOf } from '../unit/actors/quorum/support/quorum-world.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, walk } from './walk.ts'

const self = { id: 1, directoryId: voterOf(1).directoryId }
const moved: Voter = { ...voterOf(2), endpoints: voterOf(9).endpoints }
const onlyStatic = { min: 0, max: 0 }

async function open(voters: Voter[], kraftVersion: number) {
  const clock = fakeClock()
  const lines: string[] = []
  const halts: unknown[] = []
  const newcomer = { isCaughtUp: false, answer: (_?: Range) => {} }
  const call = () =>
    new Promise((resolve, reject) => {
      lines.push('ApiVersions')
      newcomer.isCaughtUp = false
      newcomer.answer = (range) => {
        if (range === undefined) return reject(new LinkError('timeout', 'no answer'))
        const feature = { name: 'kraft.version', minVersion: range.min, maxVersion: range.max }
        resolve({ errorCode: 0, supportedFeatures: [feature] })
      }
    })
  const replica = {
    self,
    clock,
    config,
    endpoints: voterOf(1).endpoints,
    logger: loggedTo([]),
    link: { call },
    voterSets: { inForce: () => ({ offset: 0, voters }), kraftVersion: () => kraftVersion },
    send: () => lines.push('resign'),
    storing: () => undefined,
    spawn: (work: () => Promise<void>) => void work(),
    halt: (why: unknown) => halts.push(why),
  }
  const changes = hostVoterChanges(replica as unknown as RaftReplica, {
    epoch: 1,
    progress: {
      stateOf: () =>
        ({ lastCaughtUp: newcomer.isCaughtUp ? { nowMs: clock.monotonic() } : undefined }) as never,
    },
    append: (records) => void lines.push(records.map(({ type }) => type).join()),
  })
  return {
    changes,
    newcomer,
    isHolding: false,
    note: ({ error }: VoterChangeResult) => void lines.push(error),
    take: () => lines.splice(0),
    settle: clock.settled,
    tick: clock.step,
    halted: () => halts[0],
    close() {},
  }
}

type World = Awaited<ReturnType<typeof open>>

function eventsIn(snapshot: AnyMachineSnapshot): VoterChangeEvent[] {
  const { kraftVersion: _, ...voter } = voterOf(2)
  const ofState: Record<string, VoterChangeEvent[]> = {
    newEpoch: [{ type: 'committed' }],
    committing: [{ type: 'committed' }],
    'checking.asking': [
      { type: 'unreachable' },
      { type: 'ApiVersions', kraftVersion: onlyStatic },
      { type: 'ApiVersions', kraftVersion: voterOf(2).kraftVersion },
    ],
    'checking.catchingUp': [{ type: 'caughtUp' }],
  }
  return [
    { type: 'AddRaftVoter', voter, ackWhenCommitted: true },
    { type: 'AddRaftVoter', voter, ackWhenCommitted: false },
    { type: 'RemoveRaftVoter', voter },
    { type: 'RemoveRaftVoter', voter: self },
    { type: 'UpdateRaftVoter', voter: moved },
    { type: 'UpdateRaftVoter', voter: voterOf(9) },
    { type: 'UpdateRaftVoter', voter: { ...moved, kraftVersion: { min: 2, max: 2 } } },
    { type: 'upgrade', validateOnly: true },
    { type: 'upgrade', validateOnly: false },
    ...Object.entries(ofState).flatMap(([state, events]) =>
      snapshot.matches(state) ? events : [],
    ),
  ]
}

function cause({ changes, newcomer, note }: World, event: VoterChangeEvent): void {
  if (event.type === 'AddRaftVoter')
    void changes.add(event.voter, event.ackWhenCommitted).then(note)
  else if (event.type === 'RemoveRaftVoter') void changes.remove(event.voter).then(note)
  else if (event.type === 'UpdateRaftVoter') note(changes.update(event.voter))
  else if (event.type === 'upgrade') note(changes.upgrade(event.validateOnly))
  else if (event.type === 'committed') changes.committed(1)
  else if (event.type === 'ApiVersions') newcomer.answer(event.kraftVersion)
  else if (event.type === 'unreachable') newcomer.answer()
  else {
    newcomer.isCaughtUp = true
    changes.fetched()
  }
}

/** All other outcomes are REQUEST_TIMED_OUT. */
const errors: Partial<Record<Outcome, string>> = {
  done: 'NONE',
  static: 'UNSUPPORTED_VERSION',
  duplicate: 'DUPLICATE_VOTER',
  notFound: 'VOTER_NOT_FOUND',
  lastVoter: 'VOTER_NOT_FOUND',
  unsupported: 'INVALID_REQUEST',
  unreported: 'INVALID_UPDATE_VERSION',
}
const atOnce: Record<string, string[]> = {
  askNewcomer: ['ApiVersions'],
  appendVoters: ['kRaftVoters'],
  appendVersionAndVoters: ['kRaftVersion,kRaftVoters'],
  resign: ['resign'],
}

const adapterOf = (name: string, voters: Voter[], kraftVersion: number): Adapter<World> => ({
  name,
  machine: voterChange,
  input: { self, voters, kraftVersion, requestTimeoutMs: config.requestTimeoutMs },
  open: () => open(voters, kraftVersion),
  differs: (context: VoterChangeContext) => context,
  events: eventsIn,
  cause,
  effect(world, { type, params }) {
    const isResponse = type === 'respond' || (type === 'respondToHeld' && world.isHolding)
    if (type === 'hold' || type === 'respondToHeld') world.isHolding = type === 'hold'
    if (!isResponse) return { now: atOnce[type] ?? [] }
    const { outcome } = params as { outcome: Outcome }
    return { later: { [type]: errors[outcome] ?? 'REQUEST_TIMED_OUT' } }
  },
})

const unreported = { ...voterOf(2), directoryId: unknownDirectory, kraftVersion: onlyStatic }

listenToGuards(voterChange)
const coverage = coverageOf('voter change', voterChange)

for (const adapter of [
  adapterOf('the only voter', [voterOf(1)], 1),
  adapterOf('a leader of static voters', [voterOf(1), unreported], 0),
  adapterOf('a leader whose removal is not committed', [voterOf(2)], 1),
]) {
  test(`${adapter.name} takes every planned path of the chart`, () =>
    walk(voterChange, adapter, coverage))
}

test('every step of the chart is covered', () => coverage.report())

test.run()
