/** Judges scripted runs of a day. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Measures } from '../workloads/workload.ts'
import { judge } from './judge.ts'
import { figuresOf, nameOf, visitsOf } from './neighbours.ts'
import { reportOf } from './report.ts'
import { DAY_SECONDS, hasPassed, type Match, playRounds, type Rounds, type Side } from './rounds.ts'
import { type Run, sharedClusters } from './shared-clusters.ts'
import { isLevel, warmUntilLevel } from './warm-up.ts'

const runsOf = (figure: string, values: number[]) => values.map((value) => ({ [figure]: value }))
const verdict = (figure: string, ours: number[], theirs: number[]) =>
  judge(runsOf(figure, ours), runsOf(figure, theirs))[0]?.verdict

test('a longer delay is worse, and so is a lower rate', () => {
  assert.is(verdict('p50', [7_000, 8_000], [2_000, 2_100]), 'worse')
  assert.is(verdict('p50', [2_000], [7_000]), 'better')
  assert.is(verdict('throughput', [0], [30]), 'worse')
  assert.is(verdict('throughput', [30], [20]), 'better')
})

test('a small factor is noise, and so is a large factor of a tiny amount', () => {
  assert.is(verdict('throughput', [28], [30]), 'level')
  assert.is(verdict('ackP50', [3], [0]), 'level')
})

test('runs that overlap prove nothing, unless they count incidents', () => {
  assert.is(verdict('cpu', [70, 100, 100], [70, 75, 80]), 'unclear')
  assert.is(verdict('elections', [0, 1, 2], [0, 0, 0]), 'worse')
  assert.is(verdict('elections', [0], [0]), 'level')
})

/** Each side answers with its next run, which takes that many seconds. */
async function played(
  scripts: [Measures[], Measures[]][],
  seconds = 1,
  plan: Partial<Rounds> = {},
) {
  const order: string[] = []
  const side = (name: string, script: Measures[]): Side => ({
    name,
    runs: [],
    failures: [],
    async play() {
      order.push(name)
      return script.shift() ?? Promise.reject(new Error('a node has ended'))
    },
  })
  const matches = scripts.map(
    ([ours, theirs], at): Match => ({
      phase: `phase${at}`,
      system: 'nats',
      limits: { peak: 400, ofBest: 80 },
      ours: side(`new${at}`, ours),
      others: [side(`old${at}`, theirs)],
    }),
  )
  await playRounds(matches, { ...plan, passedSeconds: () => order.length * seconds, told() {} })
  return { order: order.join(' '), passed: matches.map(hasPassed), report: reportOf(matches) }
}

const cpu = (...values: number[]) => runsOf('cpu', values)

test('only a phase that looks worse is repeated, in changing order', async () => {
  const { order, passed, report } = await played([
    [cpu(70), cpu(70)],
    [cpu(99, 98, 97), cpu(70, 71, 72)],
  ])
  assert.is(order, 'new0 old0 new1 old1 old1 new1 new1 old1')
  assert.equal(passed, [true, false])
  assert.match(report, 'WORSE   phase1 nats: CPU for a record, µs: 98, but 71 on old1')
})

test('repetitions clear a build after one unlucky run', async () => {
  const { passed, report } = await played([[cpu(140, 70, 70), cpu(70, 70, 70)]])
  assert.equal(passed, [true])
  assert.match(report, 'No figure is worse')
})

test('a repetition must fit into the day, unless the rounds are given', async () => {
  const short = await played([[cpu(99, 99), cpu(70, 70)]], DAY_SECONDS / 4)
  assert.equal([short.order, short.passed], ['new0 old0', [false]])
  assert.match(short.report, '(one run only)')
  const long = await played([[cpu(70, 70), cpu(70, 70)]], DAY_SECONDS, { rounds: 2 })
  assert.is(long.order, 'new0 old0 old0 new0')
})

test('a build must keep the limits, even if the earlier one is just as bad', async () => {
  const { passed, report } = await played([
    [runsOf('peak', [580, 580, 580]), runsOf('peak', [580])],
    [runsOf('ofBest', [4, 4, 4]), runsOf('ofBest', [4])],
    [[{ peak: 400, ofBest: 95 }], [{ peak: 580, ofBest: 4 }]],
  ])
  assert.equal(passed, [false, false, true])
  assert.match(report, 'MISSED  phase0 nats: peak memory, MB: 580, but the limit is 400')
  assert.not.match(report, 'FAILED')
})

test('a failed run fails the day, and the other phases still run', async () => {
  const { passed, report } = await played([
    [[], cpu(70)],
    [cpu(70), cpu(70)],
  ])
  assert.equal(passed, [false, true])
  assert.match(report, 'FAILED  phase0 nats on new0: a node has ended')
})

test('a quiet median is worse only above both 1.25 times and 10 ms more', () => {
  assert.is(verdict('smallLeader', [11], [2]), 'level')
  assert.is(verdict('smallLeader', [124], [100]), 'level')
  assert.is(verdict('smallLeader', [51], [40]), 'worse')
  assert.is(verdict('writeAfter', [51], [40]), 'worse')
})

const writes = (...values: number[]) => runsOf('smallLeader', values)

test('a noisy client in doubt is repeated until it is decided, however late it is', async () => {
  const { order, passed, report } = await played(
    [
      [writes(5), writes(5)],
      [writes(90, 90, 90), writes(40, 40, 40)],
      [writes(90, 30, 90, 90, 90), writes(40, 40, 40, 40, 40)],
      [writes(90, 30, 90, 30, 30), writes(40, 40, 40, 40, 40)],
    ],
    DAY_SECONDS,
    { isUnhurried: true },
  )
  const runs = [0, 1, 2, 3].map((at) => order.split(`new${at}`).length - 1)
  assert.equal(runs, [1, 3, 5, 5])
  assert.equal(passed, [true, false, false, true])
  assert.not.match(report, /perhaps|FAILED/)
})

test('options select noisy clients and a condition', () => {
  assert.equal(visitsOf(['uploads', 'gzip'], ['busy']).map(nameOf), [
    'neighbours gzip busy',
    'neighbours uploads busy',
  ])
  assert.equal(visitsOf(['idle']).map(nameOf), ['neighbours idle free', 'neighbours idle busy'])
})

test('a starved noisy client has a rate of 0, and an idle one has no rate', () => {
  const figures = (name: string, own: number) =>
    figuresOf(visitsOf([name])[0]!.client, {
      during: { cores: 1 },
      rates: { own, beside: 0 },
      after: { smallLeader: 2, smallFollower: 3, cores: 0.5 },
    })
  const common = { cores: 1, writeAfter: 3, coresAfter: 0.5 }
  assert.equal(figures('bulk', 500), { ...common, ownRate: 500, ownCpu: 2 })
  assert.equal(figures('bulk', 0), { ...common, ownRate: 0 })
  assert.equal(figures('idle', 0), common)
})

/** Its clusters are numbers, in the order of their starts. */
function numberedClusters() {
  const clusters = sharedClusters<number>()
  const running = new Set<number>()
  let started = 0
  const play = (run: Partial<Run>, work = async (cluster: number) => cluster) =>
    clusters.play(
      { system: 'nats', build: 'new', name: 'gzip', isLast: false, ...run },
      async ({ defer }) => {
        const cluster = ++started
        running.add(cluster)
        defer(async () => running.delete(cluster))
        return cluster
      },
      work,
    )
  return { play, closeAll: clusters.closeAll, running: () => [...running] }
}

test('the noisy clients of a build share a cluster, but a repetition gets a new one', async () => {
  const { play, closeAll, running } = numberedClusters()
  assert.is(await play({ name: 'gzip' }), 1)
  assert.is(await play({ name: 'gzip', build: 'old' }), 2)
  assert.is(await play({ name: 'idle' }), 1)
  assert.is(await play({ name: 'gzip' }), 3)
  assert.equal(running(), [2, 3])
  await play({ system: 'embedded' })
  assert.equal(running(), [4])
  await closeAll()
  assert.equal(running(), [])
})

test('a cluster ends after a failed run, and after a client that leaves state', async () => {
  const { play, running } = numberedClusters()
  const failure = await play({}, () => Promise.reject(new Error('a node has ended'))).catch(String)
  assert.equal([failure, running()], ['Error: a node has ended', []])
  assert.equal([await play({ isLast: true }), running()], [2, []])
})

function warmed(rateAt: (step: number) => number) {
  let step = 0
  return warmUntilLevel(
    async () => ({ throughput: rateAt(step++) }),
    () => {},
  )
}

test('a JVM that stays slow for two minutes is warmed until its rate is level', async () => {
  const rates = await warmed((step) => Math.min(8, Math.max(2, step - 8)))
  assert.equal(rates.slice(-5), [8, 8, 8, 8, 8])
  assert.ok(isLevel(rates))
})

test('a warm-up also ends if the rate keeps rising, and does not count as level', async () => {
  assert.not.ok(isLevel(await warmed((step) => step)))
})

test.run()
