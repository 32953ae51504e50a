/** The phases of a site's day. */
import { setTimeout as sleep } from 'node:timers/promises'
import { createTopic } from '../../../runtime/client/topics.ts'
import { openClient } from '../../support/patient/client.ts'
import { cpuSeconds, peakMb, residentMb, secondsOf } from '../gauge.ts'
import { beginLoad, type Flags, load } from '../load.ts'
import { median } from '../statistics.ts'
import { nodeIds } from '../systems/system.ts'
import type { Measures } from '../workloads/workload.ts'
import { type Stage, underLoad, usedTopic } from './stage.ts'

export type Phase = {
  name: string
  title: string
  /** How long it measures by default. */
  seconds: number
  needsProcesses?: true
  writesGigabytes?: true
  /** Between the nodes, if they have links. */
  roundTripMs?: number
  /** The worst that a figure of Samsa may be, whatever other builds do. `peak` is that of one node. */
  limits?: Measures
  properties?: Record<string, string>
  /** Creates `LIVE`, and perhaps `WIDE`. @returns the part in which memory, elections and ISRs count */
  prepare(stage: Stage, seconds: number): Promise<() => Promise<Measures>>
}

export const LIVE = 'live'
export const WIDE = 'wide'

export const BUSY_PARTITIONS = 600
export const KEYED = { t: LIVE, s: 300, keys: 1e9, producers: 10, groups: 3 }
/** One producer with batches of 1 MB. */
const BULK = { t: LIVE, s: 10_000, buffered: 3_000, producers: 1, groups: 0, lead: '1s' }
const SMALL_LOGS = { t: WIDE, p: 300, n: 3_000 }
/** A catch-up that takes longer counts with this time. */
const CATCH_UP_SECONDS_MAX = 20
/** 100 new producers first fill their buffers, which takes the cores from the cluster. */
const FILLING = '5s'
const BEST_RATE_SECONDS_MAX = 30

export const steady = (stage: Stage, flags: Flags, seconds: number): Promise<Measures> =>
  underLoad(stage, flags, () => sleep(seconds * 1_000, {}))

const busy =
  (partitions: number, flags: Flags): Phase['prepare'] =>
  async (stage, seconds) => {
    await usedTopic(stage, LIVE, partitions)
    return () => steady(stage, flags, seconds)
  }

/** Ten producers first show what the same cluster takes at best. */
const overloaded =
  (partitions: number, flags: Flags): Phase['prepare'] =>
  async (stage, seconds) => {
    await usedTopic(stage, LIVE, partitions)
    const bestSeconds = Math.min(BEST_RATE_SECONDS_MAX, seconds / 3)
    const lead = `${Math.max(2, bestSeconds / 2)}s`
    const { throughput: best = 0 } = await steady(stage, { ...flags, lead }, bestSeconds)
    return async () => {
      const measures = await steady(stage, { ...flags, producers: 100, lead: FILLING }, seconds)
      return { ...measures, best, ofBest: (100 * (measures['throughput'] ?? 0)) / best }
    }
  }

const backlog: Phase['prepare'] = async (stage, seconds) => {
  await usedTopic(stage, LIVE, 6)
  await load(stage.bootstrap, 'create', SMALL_LOGS)
  await load(stage.bootstrap, 'fill', SMALL_LOGS)
  const flags = { ...SMALL_LOGS, groups: 4, seconds: CATCH_UP_SECONDS_MAX }
  const read = () => secondsOf(() => load(stage.bootstrap, 'backlog', flags))
  // The first group creates the topic of offsets.
  await read()
  return () =>
    underLoad(stage, BULK, async () => {
      const times: number[] = []
      for (const end = performance.now() + seconds * 1_000; performance.now() < end;) {
        // A build that reads faster must not get more readers, which would lower its rate.
        const [time] = await Promise.all([read(), sleep(1_500)])
        times.push(time)
      }
      return { backlog: median(times) }
    })
}

/** The two nodes that are not the active controller. Stopping one of them needs no election. */
async function quorumFollowers({ bootstrap }: Stage) {
  const { controller } = await load(bootstrap, 'leader', { t: 'first' })
  return nodeIds.filter((id) => id !== controller) as [number, number]
}

const restart: Phase['prepare'] = async (stage, seconds) => {
  await usedTopic(stage, LIVE, 6)
  await usedTopic(stage, WIDE, SMALL_LOGS.p)
  const [away] = await quorumFollowers(stage)
  await stage.stop(away)
  await load(stage.bootstrap, 'fill', SMALL_LOGS)
  const inSync = (t: string) =>
    load(stage.bootstrap, 'insync', { t, seconds: CATCH_UP_SECONDS_MAX })
  return () =>
    underLoad(stage, { ...BULK, groups: 1 }, async () => {
      const [rejoinSmall, rejoin] = await Promise.all([
        secondsOf(() => inSync(WIDE)),
        secondsOf(() => inSync('')),
        stage.restart(away),
        sleep(seconds * 1_000),
      ])
      return { rejoinSmall, rejoin }
    })
}

const burst: Phase['prepare'] = async (stage, seconds) => {
  await usedTopic(stage, LIVE, 1)
  const n = 5_000
  const flags = { t: LIVE, n, buffered: n, s: 1_000, groups: 1 }
  const finish = await beginLoad(stage.bootstrap, 'burst', flags)
  return () => sleep(seconds * 1_000).then(finish)
}

/** A longer freeze would end in timeouts, which release the writes. */
const FROZEN_SECONDS_MAX = 60

const frozen: Phase['prepare'] = async (stage, wanted) => {
  const seconds = Math.min(FROZEN_SECONDS_MAX, wanted)
  const [leader, follower] = await quorumFollowers(stage)
  const bootstrapServers = stage.bootstrap.split(',')
  const client = openClient({ bootstrapServers })
  await createTopic(client, { topic: LIVE, assignment: [[leader, follower]] }).finally(() =>
    client.close(),
  )
  await load(stage.bootstrap, 'fill', { t: LIVE, p: 1, n: 1 })
  const pidOf = (id: number) => stage.pids()[id - 1]!
  return async () => {
    const before = { mb: residentMb([pidOf(leader)]), cpu: cpuSeconds(stage.pids()) }
    process.kill(pidOf(follower), 'SIGSTOP')
    const flags = { t: LIVE, s: 1_000_000, producers: 100, lead: `${seconds / 2}s` }
    const finish = await beginLoad(bootstrapServers[leader - 1]!, 'pile', flags)
    await sleep(seconds * 1_000)
    process.kill(pidOf(follower), 'SIGCONT')
    const { records = 0, thaw = 0 } = await finish()
    const growth = peakMb([pidOf(leader)]) - before.mb
    return { growth, thaw, cpu: (1e6 * (cpuSeconds(stage.pids()) - before.cpu)) / records }
  }
}

const CALM = { peak: 400, elections: 0, shrinks: 0 }
const UNDER_OVERLOAD = { ...CALM, ofBest: 80, ackP99: 2_000 }

export const phases: readonly Phase[] = [
  {
    name: 'few',
    title: '10 producers write keyed records of 300 B to 6 partitions, and 3 groups read them',
    seconds: 4,
    writesGigabytes: true,
    prepare: busy(6, KEYED),
  },
  {
    name: 'many',
    title: `the same clients use ${BUSY_PARTITIONS} partitions`,
    seconds: 10,
    prepare: busy(BUSY_PARTITIONS, KEYED),
  },
  {
    name: 'transactions',
    title: 'the same clients use transactions of 100 records on 6 partitions',
    seconds: 4,
    prepare: busy(6, { ...KEYED, commit: 100, lead: '6s' }),
  },
  {
    name: 'backlog',
    title: '4 new groups read 300 small partitions beside a producer at full speed',
    seconds: 4,
    writesGigabytes: true,
    prepare: backlog,
  },
  {
    name: 'restart',
    title: 'a restarted broker catches up on 300 small partitions and on that producer',
    seconds: 4,
    writesGigabytes: true,
    prepare: restart,
  },
  {
    name: 'burst',
    title: 'after a rest, a producer writes 900 kB and then 5 MB; links have a round trip of 80 ms',
    seconds: 10,
    roundTripMs: 80,
    prepare: burst,
  },
  {
    name: 'overload',
    title: `100 producers write keyed records of 300 B to ${BUSY_PARTITIONS} partitions, and 3 groups read them`,
    seconds: 9,
    limits: UNDER_OVERLOAD,
    prepare: overloaded(BUSY_PARTITIONS, KEYED),
  },
  {
    name: 'flood',
    title: '100 producers keep 5 MB each on the way to 6 partitions, and a group reads them',
    // A record waits about 8 s. In less time, the rate tells only which build empties its queues first.
    seconds: 15,
    writesGigabytes: true,
    limits: UNDER_OVERLOAD,
    prepare: overloaded(6, { ...KEYED, s: 10_000, buffered: 500, groups: 1 }),
  },
  {
    name: 'frozen',
    title: 'a follower’s process stands still, and 100 producers send 5 requests of 1 MB each',
    seconds: 6,
    needsProcesses: true,
    properties: { 'broker.session.timeout.ms': '120000', 'replica.lag.time.max.ms': '120000' },
    writesGigabytes: true,
    limits: CALM,
    prepare: frozen,
  },
]
