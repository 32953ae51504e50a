/** The trials beside Apache Kafka. Most are workloads that `--workload` also runs. */
import { setTimeout as sleep } from 'node:timers/promises'
import { FULL_SIZE, runnerOn, started, warmClusters } from '../clusters.ts'
import { residentMb, secondsOf, writeBack } from '../gauge.ts'
import { natsServer } from '../go-programs.ts'
import { load } from '../load.ts'
import { TOPIC_PARTITIONS } from '../scale/sized.ts'
import { quiet } from '../scale/steps.ts'
import type { Contender, Trial } from '../schedule.ts'
import type { Scope } from '../scope.ts'
import { kafka } from '../systems/kafka.ts'
import { samsaCommand } from '../systems/samsa-command.ts'
import { samsaProcesses } from '../systems/samsa-processes.ts'
import type { System } from '../systems/system.ts'
import { catchUp } from '../thin-link/catch-up.ts'
import { compaction } from '../workloads/compaction.ts'
import { readSmall } from '../workloads/consume.ts'
import { killLeader } from '../workloads/control.ts'
import { javaProduce } from '../workloads/java-clients.ts'
import { memoryUnderLoad } from '../workloads/mixed.ts'
import { atRate, produceLz4, produceOverTls, produceSmall } from '../workloads/produce.ts'
import type { OnCluster } from '../workloads/workload.ts'
import { SINGLE_RATE } from './beside-mocks.ts'
import { keyedTrials } from './keyed.ts'
import { needCodeCache } from './programs.ts'
import { type Sizes, THIN_MBIT, type WarmUps } from './results.ts'
import { slowSyncs } from './slow-syncs.ts'

const ALL = ['kafka', 'samsa', 'nats'] as const

/** A node of Samsa writes its code cache five seconds after its start. */
const CODE_CACHE_MS = 6_000

const systemOf = (contender: Contender, options = {}): System =>
  contender === 'kafka' ? kafka : contender === 'nats' ? samsaProcesses : samsaCommand(options)

const start: Trial = {
  name: 'start',
  contenders: ALL,
  rounds: 3,
  seconds: { prepare: 20, round: 35 },
  async prepare(contender, session) {
    if (contender !== 'kafka') {
      const cluster = await started(systemOf(contender), session)
      await sleep(CODE_CACHE_MS)
      await cluster.close()
      needCodeCache()
    }
    return async (scope) => {
      writeBack()
      return { time: await secondsOf(() => started(systemOf(contender), scope)) }
    }
  },
}

const atScale = (workload: OnCluster, scale: number): OnCluster => ({
  ...workload,
  measure: (bench) => workload.measure({ ...bench, scale }),
})

const ofAll = (
  name: string,
  rounds: number,
  seconds: Trial['seconds'],
  prepare: Trial['prepare'],
): Trial => ({ name, contenders: ALL, rounds, seconds, prepare })

/** At half their size, the loads of 1 KiB have about as many bytes as the one of 100 B. */
const KIB_PART = 0.5

/** These share one cluster of each contender, which the first of them warms. */
function warmTrials({ scale, singleRecords }: Sizes): Trial[] {
  const warm = warmClusters({ systemOf, size: { scale, isHour: false } })
  // The workload's full size is ten seconds.
  const single = atScale(atRate(SINGLE_RATE), singleRecords / SINGLE_RATE / 10)
  return [
    ofAll('writes', 5, { prepare: 450, round: 32 }, warm(produceSmall, 0)),
    ofAll('java-writes', 3, { prepare: 40, round: 48 }, warm(javaProduce, 1)),
    ofAll('single', 5, { prepare: 65, round: 22 }, warm(single, 4)),
    ofAll('reads', 5, { prepare: 45, round: 7 }, warm(readSmall, 4)),
    ofAll(
      'lz4-writes',
      3,
      { prepare: 30, round: 20 },
      warm(atScale(produceLz4, scale * KIB_PART), 2),
    ),
  ]
}

/** `samsa start` offers either TLS or plain text, so this trial warms clusters of its own. */
function tlsWrites({ scale }: Sizes): Trial {
  const firstLoad = atScale(produceOverTls, scale * KIB_PART)
  const warm = warmClusters({ systemOf, size: { scale, isHour: false }, firstLoad })
  return ofAll('tls-writes', 3, { prepare: 220, round: 20 }, warm(firstLoad, 0))
}

function compacting({ scale }: Sizes): Trial {
  const warm = warmClusters({ systemOf, size: { scale, isHour: false }, firstLoad: compaction })
  return {
    ...ofAll('compaction', 3, { prepare: 70, round: 20 }, warm(compaction, 0)),
    contenders: ['kafka', 'nats'],
  }
}

const CATCH_UP_SECONDS_MAX = 180

const thinLink = ({ scale }: Sizes): Trial => ({
  name: 'thin-link',
  contenders: ['kafka', 'nats'],
  rounds: 2,
  seconds: { prepare: 0, round: 140 },
  prepare: async (contender) => async (scope) => {
    writeBack()
    const setup = contender === 'kafka' ? contender : { natsServer }
    const size = { mbit: THIN_MBIT, scale, limit: CATCH_UP_SECONDS_MAX }
    const measures = await catchUp(scope, setup, size)
    if (measures.p99 === Infinity) throw new Error('writes failed during the catch-up')
    if (measures.copied < 100) throw new Error(`it did not catch up in ${size.limit} s`)
    return measures
  },
})

const failover = ({ scale }: Sizes): Trial => ({
  name: 'failover',
  contenders: ALL,
  rounds: 3,
  seconds: { prepare: 35, round: 70 },
  async prepare(contender, session) {
    const run = runnerOn(await started(systemOf(contender, { hasControl: true }), session))
    return () => run(killLeader, { scale, isHour: false })
  },
})

const memory = ({ loadSeconds }: Sizes): Trial => ({
  name: 'memory',
  contenders: ['kafka', 'samsa'],
  rounds: 2,
  seconds: { prepare: 0, round: 35 + 2 * loadSeconds },
  prepare: async (contender) => async (scope) => {
    const cluster = await started(systemOf(contender), scope)
    return runnerOn(cluster)(memoryUnderLoad(loadSeconds), FULL_SIZE)
  },
})

/** Creates the partitions, and writes a record to every hundredth of them. */
async function fill(contender: Contender, scope: Scope, partitions: number) {
  writeBack()
  const cluster = await started(systemOf(contender), scope)
  await quiet(cluster.pids())
  const all = { t: 'scale', n: partitions, p: TOPIC_PARTITIONS }
  let calmSeconds = 0
  const seconds = await secondsOf(async () => {
    await load(cluster.bootstrap, 'spread', all)
    await load(cluster.bootstrap, 'scatter', all)
    calmSeconds = await quiet(cluster.pids())
  })
  return { cluster, create: seconds - calmSeconds, memory: residentMb(cluster.pids()) }
}

const partitions = (sizes: Sizes): Trial => ({
  name: 'partitions',
  contenders: ['kafka', 'samsa'],
  rounds: 2,
  seconds: { prepare: 0, round: 90 },
  prepare: async (contender) => async (scope) => {
    const { create, memory } = await fill(contender, scope, sizes.partitions)
    return { create, memory }
  },
})

const mostPartitions = (sizes: Sizes): Trial => ({
  name: 'most-partitions',
  contenders: ['samsa'],
  rounds: 2,
  seconds: { prepare: 0, round: 160 },
  prepare: async (contender) => async (scope) => {
    const { cluster, create, memory } = await fill(contender, scope, sizes.mostPartitions)
    await cluster.killAll()
    const recovery = await secondsOf(async () => {
      await cluster.start()
      await load(cluster.bootstrap, 'scatter', { t: 'scale', n: 1, kept: 1 })
    })
    return { create, memory, recovery }
  },
})

export const sessionsBesideKafka = (sizes: Sizes, warmUps: WarmUps): Trial[][] => [
  [start],
  warmTrials(sizes),
  // Tiny batches run other code than large ones, so these loads warm clusters of their own.
  keyedTrials(sizes, warmUps),
  ...[slowSyncs, compacting, tlsWrites, failover, thinLink, memory, partitions, mostPartitions].map(
    (trialOf) => [trialOf(sizes)],
  ),
]
