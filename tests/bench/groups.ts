/**
 * Measures the coordinator of a group with 1,000 members on 10,000 partitions: the cost of a heartbeat
 * while nothing changes, and the longest time for which a heartbeat or a timer holds the event loop.
 * The log is in memory, and commits at once. Run it with `npx tsx tests/bench/groups.ts [kind]`.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { type CrowdMember, crowd, type Kind } from '../unit/actors/coordinators/group/crowd.ts'
import { median } from './statistics.ts'

const MEMBERS = 1_000
const PARTITIONS = 10_000
const QUIET_ROUNDS = 30
const RUNS = 3

type Shape = { kind: Kind; assignor: string; topics: number; subscriptions: number; racks: number }
const usual: Shape = {
  kind: 'consumer',
  assignor: 'uniform',
  topics: 10,
  subscriptions: 1,
  racks: 0,
}
const shapes: Shape[] = [
  usual,
  { ...usual, topics: 1_000 },
  { ...usual, topics: 100, subscriptions: 10 },
  { ...usual, racks: 3 },
  { ...usual, assignor: 'range' },
  { ...usual, assignor: 'range', racks: 3 },
  { ...usual, kind: 'share', assignor: 'simple' },
  { ...usual, kind: 'streams', assignor: 'sticky' },
]

const collections: { startTime: number; duration: number }[] = []
new PerformanceObserver((list) => collections.push(...list.getEntries())).observe({ type: 'gc' })

type Stall = { beganAt: number; ms: number }

const withoutCollections = ({ beganAt, ms }: Stall): number =>
  collections
    .filter(({ startTime }) => startTime >= beganAt && startTime < beganAt + ms)
    .reduce((rest, { duration }) => rest - duration, ms)

async function measure({ kind, assignor, topics, subscriptions, racks }: Shape) {
  let totalMs = 0
  const stalls: Stall[] = []
  function around<T>(work: () => T): T {
    const beganAt = performance.now()
    const result = work()
    const ms = performance.now() - beganAt
    totalMs += ms
    if (ms > 1) stalls.push({ beganAt, ms })
    return result
  }
  const group = await crowd(kind, { topics, partitions: PARTITIONS, around })
  const rackOf = (i: number) => (racks === 0 ? null : `rack-${i % racks}`)
  for (const broker of group.brokers.values()) broker.rack = rackOf(broker.id)
  const members = Array.from({ length: MEMBERS }, (_, i) =>
    group.member(`member-${i}`, {
      assignor,
      rackId: rackOf(i),
      topics: group.names.filter((_, topic) => (topic + i) % subscriptions < 3),
    }),
  )
  async function settle(all: CrowdMember[]) {
    await group.rounds(7, all)
    const owned = all.reduce((sum, member) => sum + member.owned().length, 0)
    if (group.state() !== 'Stable' || owned !== PARTITIONS) throw new Error('it did not settle')
  }
  // In a consumer group, the first member gets all partitions, and then gives nearly all of them up.
  await settle(members)
  totalMs = 0
  for (let round = 0; round < QUIET_ROUNDS; round++)
    for (const member of members) await member.keepAlive()
  const heartbeatUs = (1_000 * totalMs) / (QUIET_ROUNDS * MEMBERS)
  for (const leaving of [1, MEMBERS / 2]) {
    for (const member of members.splice(0, leaving)) await member.leave()
    await settle(members)
  }
  // The observer hears of collections in a later turn.
  await sleep(10)
  const stallMs = Math.max(1, ...stalls.map(({ ms }) => ms))
  return { heartbeatUs, stallMs, ownMs: Math.max(1, ...stalls.map(withoutCollections)) }
}

const columns = [
  'group type',
  'assignor',
  'topics',
  'subscriptions',
  'racks',
  'heartbeat (µs)',
  'longest slice (ms)',
  'without GC (ms)',
]
const printRow = (cells: (string | number)[]) =>
  console.log(columns.map((name, at) => String(cells[at]).padStart(name.length)).join('  '))

const chosen = shapes.filter(({ kind }) => kind === (process.argv[2] ?? kind))
console.log(`Each row appears after its ${RUNS} runs, and shows the longest slice of each run.`)
printRow(columns)
for (const shape of chosen) {
  const runs = []
  for (let run = 0; run < RUNS; run++) runs.push(await measure(shape))
  printRow([
    ...Object.values(shape),
    median(runs.map((run) => run.heartbeatUs)).toFixed(1),
    runs.map((run) => run.stallMs.toFixed(1)).join(' '),
    runs.map((run) => run.ownMs.toFixed(1)).join(' '),
  ])
}
