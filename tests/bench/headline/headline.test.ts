/** Runs a schedule of scripted trials, and writes the pages from results. */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { HANG_MS, NEVER_MS } from '../../support/hang.ts'
import { root } from '../../support/processes.ts'
import { estimateOf, runSchedule, type Schedule, type Trial } from '../schedule.ts'
import { inScope } from '../scope.ts'
import { BUDGET_SECONDS, trials } from './headline.ts'
import { pageOf } from './page.ts'
import { pagesOf, publish, RESULTS_FILE, readResults } from './publish.ts'
import { type Results, withAdded } from './results.ts'
import { kafkaRows, mockRows, startRows, syncRows } from './rows.ts'
import { withSpeed } from './speed.ts'

const resultsOf = (runs: Results['runs'], failures: Results['failures'] = []): Results => ({
  commit: 'abcd1234',
  day: '2000-01-01',
  machine: 'a processor, 2 cores',
  versions: { Node: '24.0.0', 'Apache Kafka': '4.4.0' },
  sizes: {
    scale: 1,
    bulkRecords: 3_000,
    singleRecords: 100,
    loadSeconds: 60,
    keyedSeconds: 6,
    partitions: 2_000,
    mostPartitions: 9_000,
  },
  minutes: 45,
  runs,
  failures,
})

const each = (figure: string, ...values: (number | null)[]) =>
  values.map((value) => (value === null ? null : { [figure]: value }))

const results = resultsOf(
  {
    'mock-test': { samsa: each('later', 105, 105), kfake: each('later', 100, 100) },
    'mock-bulk': {
      samsa: [{ writes: 100, writeCpu: 6, reads: 300 }],
      oneReplica: [{ writeCpu: 2 }],
      kfake: [{ writes: 200, writeCpu: 2, reads: 100 }],
      librdkafka: [{ writes: 50, writeCpu: 12 }],
    },
    failover: { kafka: each('gap', 10, null, 8, 4), samsa: each('gap', 1, 5, 2, 2) },
    memory: { kafka: [null], samsa: each('memory', 150) },
  },
  [{ trial: 'memory', contender: 'kafka', why: 'it took more than 9 s' }],
)

test('a ratio pairs the runs of each round, and leaves out a round with a failed run', () => {
  assert.match(pageOf(results), 'is killed | 8 s | 2 s | – | 0.25 (0.1–0.5, 3 pairs) | – |')
})

test('the page says where a mock is ahead, and what it cannot do', () => {
  const page = pageOf(results)
  const ahead = [
    '- kfake is ahead of Samsa in 2 of 5 figures: *rate of 3,000 writes*, *CPU time for 3,000 writes*.',
    '- librdkafka’s mock is ahead of Samsa in none of 3 figures.',
  ]
  assert.match(page, ahead.join('\n'))
  assert.match(page, '| rate of reads | 300 thousand/s | 100 thousand/s | drops the records |')
  assert.match(page, 'commit abcd1234')
  assert.not.match(page, /undefined|NaN/)
})

test('the page names a failed run, and the README leaves out its row', () => {
  assert.match(pageOf(results), '40 clients | failed | 150 MB |')
  assert.match(pageOf(results), '- Kafka in `memory`: `it took more than 9 s`')
  const readme = withSpeed('# A\n\n## Speed\n\nOld figures.\n\n## Next\n', results)
  assert.match(
    readme,
    /^# A\n\n## Speed\n.*is killed \| 2 s \| 8 s \| {2}\| Samsa \|.*\n\n## Next\n$/s,
  )
  assert.not.match(readme, /Old figures|40 clients|undefined/)
})

test('both pages say that a mock is ahead, but not where it is level', () => {
  const behind = resultsOf({
    'mock-start': { samsa: each('start', 1_260), kfake: each('start', 10) },
    'mock-test': { samsa: [{ first: 105, later: 90 }], kfake: [{ first: 100, later: 30 }] },
  })
  assert.match(pageOf(behind), 'in 2 of 3 figures. The exceptions are: *first KafkaJS test*.')
  const readme = withSpeed('## Speed\n## Next\n', behind)
  assert.match(readme, '| 1,260 ms |  | 10 ms | kfake |')
  assert.match(readme, '| 105 ms |  | 100 ms | neither |')
})

test('a run replaces all files of older runs, and its results can be read again', () =>
  inScope(async ({ folder }) => {
    mkdirSync(join(folder, 'docs/benchmark'), { recursive: true })
    writeFileSync(join(folder, 'docs/benchmark/old.svg'), '')
    publish(folder, results)
    assert.equal(readdirSync(join(folder, 'docs/benchmark')).sort(), ['README.md', 'results.json'])
    assert.equal(readResults(join(folder, RESULTS_FILE)), results)
  }))

test('the README and the benchmark’s page follow from the stored results', () => {
  const read = (path: string) => readFileSync(join(root, path), 'utf8')
  const file = join(root, RESULTS_FILE)
  for (const [path, text] of Object.entries(pagesOf(readResults(file))))
    assert.ok(read(path) === text, `${path} is outdated: npm run bench -- --pages`)
})

test('the page has the rows and the method of a trial only if the results have that trial', () => {
  assert.not.match(pageOf(results), /lz4|TLS|catch-up/)
  const page = pageOf(
    resultsOf({ 'thin-link': { kafka: each('time', 40), nats: each('time', 30) } }),
  )
  assert.match(page, '20 Mbit/s | 40 s | has no links | 30 s | – | 0.75 (1 pair) |')
  assert.match(page, '\n- For the catch-up, ')
})

const rates = (kafka: number, samsa: number) => ({
  kafka: each('throughput', kafka),
  samsa: each('throughput', samsa),
})

test('busy partitions replace the plain writes in the README, once they are measured', () => {
  const readmeOf = (runs: Results['runs']) => withSpeed('## Speed\n## Next\n', resultsOf(runs))
  assert.match(readmeOf({ writes: rates(1, 2) }), 'from franz-go')
  const readme = readmeOf({ writes: rates(1, 2), busy: rates(30, 20) })
  assert.match(readme, 'while 3 groups read | 20 thousand/s | 30 thousand/s |  | Kafka |')
  assert.not.match(readme, 'from franz-go')
})

test('an added trial names its commit, shows its warm-up, and keeps the other figures', () => {
  const warmUps = { kafka: [1, 2, 3] }
  const later = { ...resultsOf({ busy: rates(3, 9) }), commit: 'ef567890', machine: 'another' }
  const page = pageOf(withAdded(results, { ...later, warmUps }))
  assert.match(page, '| Samsa | commit abcd1234 |')
  assert.match(page, '| separate run of `busy` | commit ef567890, 2000-01-01, another |')
  assert.match(page, 'reached 1, 2, 3 thousand records a second, which is **not level**')
  assert.match(page, 'is killed | 8 s | 2 s |')
  assert.match(page, '- Kafka in `memory`')
  assert.not.match(pageOf(results), /busy|separate run/)
})

test('a figure without syncs has a mark until its trial is measured again', () => {
  const stored = {
    ...resultsOf({ ...results.runs, busy: rates(30, 90) }),
    withoutSyncs: ['busy', 'failover'],
  }
  const busy = {
    ...rates(30, 60),
    syncingKafka: each('throughput', 5),
    nats: each('throughput', 75),
    unsynced: each('throughput', 100),
  }
  const readmeOf = (all: Results) => withSpeed('## Speed\n## Next\n', all)
  assert.match(readmeOf(stored), 'groups read † | 90 thousand/s | 30 thousand/s |  | Samsa |')
  assert.not.match(pageOf(stored), 'The cost of syncs')

  const later = withAdded(stored, resultsOf({ busy }))
  assert.match(readmeOf(later), 'groups read | 60 thousand/s | 30 thousand/s | 5 thousand/s |  |')
  assert.match(readmeOf(later), /is killed † \|.*† This figure was measured/s)
  assert.match(pageOf(later), '| 100 thousand/s | 2.5 (1 pair) | 15 (1 pair) | 0.75 (1 pair) |')

  const all = withAdded(later, resultsOf({ failover: results.runs['failover'] }))
  assert.not.match(readmeOf(all) + pageOf(all), '†')
})

test('by their estimates, all trials fit into the budget with all their rounds', () => {
  assert.ok(estimateOf(trials) <= BUDGET_SECONDS, `${estimateOf(trials)} s`)
})

test('each row shows a figure of a trial', () => {
  const { sizes } = results
  const rows = [...mockRows(sizes), ...startRows, ...kafkaRows(sizes), ...syncRows(sizes)]
  const unknown = rows.filter(({ source }) => !trials.some(({ name }) => name === source[0]))
  assert.equal(unknown, [])
})

async function scheduled(prepare: Trial['prepare'], limits: Partial<Schedule> = {}) {
  const seconds = { prepare: 0, round: 1 }
  const trial: Trial = {
    name: 'start',
    contenders: ['kafka', 'samsa'],
    rounds: 3,
    seconds,
    prepare,
  }
  const outcome = resultsOf({})
  const patient = { budgetSeconds: NEVER_MS / 1_000, limitSeconds: HANG_MS / 1_000 }
  await runSchedule({ sessions: [[trial]], ...patient, told() {}, ...limits }, outcome)
  return { runs: outcome.runs['start']!, failures: outcome.failures.map(({ why }) => why) }
}

test('the contenders take turns, and a failed run ends its servers and costs only itself', async () => {
  let [turn, ended] = [0, 0]
  const { runs, failures } = await scheduled(async () => async (scope) => {
    scope.defer(async () => ended++)
    if (++turn === 3) throw new Error('ended with 1\n/some/folder/load: no leader')
    return { turn }
  })
  assert.equal(runs, { kafka: each('turn', 1, 4, 5), samsa: each('turn', 2, null, 6) })
  assert.equal([failures, ended], [['load: no leader'], 6])
})

test('a contender that hangs twice leaves the trial, and the other one goes on', async () => {
  const { runs, failures } = await scheduled(
    async (contender) => async () => (contender === 'kafka' ? new Promise(() => {}) : { time: 1 }),
    { limitSeconds: 0.01 },
  )
  assert.equal(runs, { kafka: [null, null, null], samsa: each('time', 1, 1, 1) })
  assert.equal(failures, Array(2).fill('it took more than 0.01 s'))
})

test('a schedule that would take too long ends each trial after two rounds', async () => {
  const { runs } = await scheduled(async () => async () => ({ time: 1 }), { budgetSeconds: 0 })
  assert.equal(runs.samsa, each('time', 1, 1))
})

test('a trial keeps its rounds as long as later trials can save the time', async () => {
  const trialOf = (name: Trial['name'], rounds: number): Trial => ({
    name,
    contenders: ['samsa'],
    rounds,
    seconds: { prepare: 0, round: 1e6 },
    prepare: async () => async () => ({ time: 1 }),
  })
  const outcome = resultsOf({})
  const sessions = [[trialOf('writes', 3)], [trialOf('memory', 20)]]
  const limits = { budgetSeconds: 3_600, limitSeconds: HANG_MS / 1_000 }
  await runSchedule({ sessions, ...limits, told() {} }, outcome)
  assert.is(outcome.runs['writes']?.samsa?.length, 3)
})

test.run()
