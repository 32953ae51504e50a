/** Walks the search chart at its host. The test ends each run, and controls the clock. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { TrialOutcome } from '../../check/search/judge.ts'
import { startSearch } from '../../check/search/search.ts'
import { type SearchEvent, search } from '../../machines/search.ts'
import { fakeClock } from '../support/clock.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, walk } from './walk.ts'

const TIME_MS = 40_000

const failed = { type: 'failed' } as const
const cleared = { type: 'cleared' } as const
const learned = (faults: number, optional = 0) => ({ type: 'learned', faults, optional }) as const
const suspected = (cause: string) => ({ type: 'suspected', cause }) as const
const ofRun = [cleared, ...['early-commit', 'few-acks', 'stuck'].map(suspected), failed]

function outcomeOf(event: SearchEvent, replay: string): TrialOutcome {
  if (event.type !== 'suspected') return { type: 'right', hasDuplicates: false }
  const { cause } = event
  const kind = cause === 'stuck' ? 'stuck' : 'lost'
  const finding = { cause, subject: 'o1', steps: [], advice: '', replay, records: [] }
  return { type: 'wrong', finding: { ...finding, kind } }
}

type Given = { replay?: string; timeMs?: number; bail?: boolean }

function open({ replay, timeMs, bail = false }: Given = {}) {
  const clock = fakeClock(10_000)
  const lines: string[] = []
  let halted: unknown
  let run = Promise.withResolvers<SearchEvent>()
  async function begin(line: string): Promise<SearchEvent> {
    lines.push(line)
    run = Promise.withResolvers()
    const event = await run.promise
    if (event.type === 'failed') throw new Error('the application does not start')
    return event
  }
  const { actor, ended } = startSearch(
    {
      clock,
      halt(why) {
        halted = why
      },
      async learn() {
        const event = await begin('learn')
        const { faults: length, optional } = 'faults' in event ? event : learned(0)
        const faults = Array.from({ length }, (_, at) => ({
          id: `fault-${at + 1}`,
          isRequired: at < length - optional,
        }))
        return { withoutFaults: 'it writes invoices', faults, notTried: [], trialMs: 1_000 }
      },
      tryFault: async ({ id }, { isRepetition }) =>
        outcomeOf(await begin(isRepetition ? 'repeatFault' : 'tryFault'), id),
    },
    {
      timeMs,
      bail,
      replay,
      onProgress: ({ doing }) => void (doing === 'found' && lines.push('reportFinding')),
    },
  )
  return {
    ended,
    clock,
    /** Ends one run with each event. */
    async answer(...events: SearchEvent[]): Promise<void> {
      for (const event of events) {
        run.resolve(event)
        await clock.advance(0)
      }
    },
    take: () => lines.splice(0),
    settle: () => clock.advance(0),
    tick: () => clock.step(),
    halted: () => halted,
    close: () => void actor.stop(),
  }
}

/** These show only in the report, which the tests below read. */
const silent = ['takeNextFault', 'reportUnrepeated', 'unexpected']

const adapterOf = (
  name: string,
  { replay, timeMs, bail = false }: Given,
): Adapter<ReturnType<typeof open>> => ({
  name,
  machine: search,
  input: {
    timeMs: TIME_MS,
    isTimeFixed: timeMs !== undefined,
    isReplay: replay !== undefined,
    bails: bail,
  },
  open: async () => open({ replay, timeMs, bail }),
  differs: (context) => context,
  events: (snapshot) =>
    snapshot.matches({ working: 'learning' })
      ? [learned(0), learned(1), ...(replay ? [] : [learned(2), learned(2, 1)]), failed]
      : ofRun,
  cause: ({ answer }, event: SearchEvent) => answer(event),
  effect: (_, { type }) => (silent.includes(type) ? {} : { now: [type] }),
})

listenToGuards(search)

test('a search and a replay take every planned path of their chart', async () => {
  const coverage = coverageOf('search', search)
  await walk(search, adapterOf('a search', {}), coverage)
  await walk(search, adapterOf('a short search', { timeMs: TIME_MS, bail: true }), coverage)
  await walk(search, adapterOf('a replay', { replay: 'fault-1' }), coverage)
  coverage.report()
})

test('two faults with the same cause give one finding', async () => {
  const { answer, ended } = open()
  const wrong = suspected('early-commit')
  await answer(learned(2), wrong, wrong, wrong)
  const { findings, tried } = (await ended).report
  assert.equal(
    findings.map(({ replay }) => replay),
    ['fault-1'],
  )
  assert.equal(tried, ['fault-1', 'fault-2'])
})

test('a loss that does not come again prevents a verdict, and a standstill is only noted', async () => {
  const { answer, ended } = open()
  await answer(learned(2), suspected('stuck'), cleared)
  await answer(suspected('few-acks'), cleared, cleared, cleared)
  const { findings, notes, reason } = (await ended).report
  assert.equal(findings, [])
  assert.equal(notes, ['fault-1 had a finding that did not come again: stuck, o1'])
  assert.is(reason, 'fault-2 had a finding that did not come again: lost, o1')
})

test('when the time is over, a finding is still repeated, and the other faults stay untried', async () => {
  const { answer, clock, ended } = open({ timeMs: TIME_MS })
  await answer(learned(2))
  await clock.advance(TIME_MS)
  await answer(suspected('few-acks'), suspected('few-acks'))
  const { report, untried } = await ended
  assert.is(report.findings.length, 1)
  assert.equal(untried, [{ id: 'fault-2', isRequired: true }])
})

test('without --time, the faults that a pass needs are tried however long they take', async () => {
  const { answer, clock, ended } = open()
  await clock.advance(10 * TIME_MS)
  await answer(learned(3, 1), cleared, cleared)
  assert.equal((await ended).report.tried, ['fault-1', 'fault-2'])
})

test.run()
