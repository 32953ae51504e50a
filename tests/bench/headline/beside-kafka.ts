/** The trials beside Apache Kafka. Most are workloads that `--workload` also runs. */
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Runs, runsOf, touchMemory, warmUp, writeBack } from '../compare.ts'
import { residentMb } from '../gauge.ts'
import { load } from '../load.ts'
import { TOPIC_PARTITIONS } from '../scale/sized.ts'
import { quiet } from '../scale/steps.ts'
import { kafka } from '../systems/kafka.ts'
import { samsaCommand } from '../systems/samsa-command.ts'
import { samsaProcesses } from '../systems/samsa-processes.ts'
import type { Cluster, System } from '../systems/system.ts'
import { readSmall } from '../workloads/consume.ts'
import { killLeader } from '../workloads/control.ts'
import { javaProduce } from '../workloads/java-clients.ts'
import { memoryUnderLoad } from '../workloads/mixed.ts'
import { atRate, produceSmall } from '../workloads/produce.ts'
import type { Measures, OnCluster } from '../workloads/workload.ts'
import { SINGLE_RATE } from './beside-mocks.ts'
import { needCodeCache } from './programs.ts'
import type { Contender, Sizes, TrialName } from './results.ts'
import type { Scope, Trial } from './schedule.ts'

type Told = (line: string) => void

const ALL = ['kafka', 'samsa', 'nats'] as const

/** A node of Samsa writes its code cache five seconds after its start. */
const CODE_CACHE_MS = 6_000

const systemOf = (contender: Contender, options = {}): System =>
  contender === 'kafka' ? kafka : contender === 'nats' ? samsaProcesses : samsaCommand(options)

let clusters = 0

/** Resolves when a client has written a record. */
async function started(system: System, scope: Scope): Promise<Cluster> {
  const cluster = await system.create(join(scope.folder, `cluster-${clusters++}`))
  scope.defer(cluster.close)
  await load(cluster.bootstrap, 'first', { t: 'first' })
  return cluster
}

async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const beganAt = performance.now()
  await work()
  return (performance.now() - beganAt) / 1e3
}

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

/** Gives each run the name of a new topic. */
function nextOf(runs: Runs, name: TrialName): () => Promise<Measures> {
  let count = 0
  return () => runs.next(`${name}-${count++}`)
}

/** These share one cluster of each contender, which the first of them warms. */
function warmTrials({ scale, singleRecords }: Sizes, told: Told): Trial[] {
  const running = new Map<Contender, Cluster>()
  type Load = { workload: OnCluster; unmeasured: number; scale?: number }
  const warm = (trial: Pick<Trial, 'name' | 'rounds' | 'seconds'>, given: Load): Trial => ({
    ...trial,
    contenders: ALL,
    async prepare(contender, session) {
      const system = systemOf(contender)
      const cluster = running.get(contender) ?? (await started(system, session))
      if (!running.has(contender) && scale === 1) await warmUp(system, cluster, told)
      running.set(contender, cluster)
      const size = { scale: given.scale ?? scale, isHour: false }
      const next = nextOf(runsOf(given.workload, cluster, size), trial.name)
      for (let round = 0; round < given.unmeasured; round++) await next()
      return () => {
        writeBack()
        if (given.workload.onlyReads !== true) touchMemory(scale)
        return next()
      }
    },
  })
  return [
    warm(
      { name: 'writes', rounds: 5, seconds: { prepare: 450, round: 32 } },
      { workload: produceSmall, unmeasured: 0 },
    ),
    warm(
      { name: 'java-writes', rounds: 3, seconds: { prepare: 40, round: 48 } },
      { workload: javaProduce, unmeasured: 1 },
    ),
    warm(
      { name: 'single', rounds: 5, seconds: { prepare: 65, round: 22 } },
      // The workload's full size is ten seconds.
      { workload: atRate(SINGLE_RATE), unmeasured: 4, scale: singleRecords / SINGLE_RATE / 10 },
    ),
    warm(
      { name: 'reads', rounds: 5, seconds: { prepare: 45, round: 7 } },
      { workload: readSmall, unmeasured: 4 },
    ),
  ]
}

const failover = ({ scale }: Sizes): Trial => ({
  name: 'failover',
  contenders: ALL,
  rounds: 3,
  seconds: { prepare: 35, round: 70 },
  async prepare(contender, session) {
    const cluster = await started(systemOf(contender, { hasControl: true }), session)
    return nextOf(runsOf(killLeader, cluster, { scale, isHour: false }), 'failover')
  },
})

const memory = ({ loadSeconds }: Sizes): Trial => ({
  name: 'memory',
  contenders: ['kafka', 'samsa'],
  rounds: 3,
  seconds: { prepare: 0, round: 35 + 2 * loadSeconds },
  prepare: async (contender) => async (scope) => {
    const cluster = await started(systemOf(contender), scope)
    const runs = runsOf(memoryUnderLoad(loadSeconds), cluster, { scale: 1, isHour: false })
    return runs.next('memory')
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
  rounds: 3,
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

export const sessionsBesideKafka = (sizes: Sizes, told: Told): Trial[][] => [
  [start],
  warmTrials(sizes, told),
  ...[failover, memory, partitions, mostPartitions].map((trialOf) => [trialOf(sizes)]),
]
