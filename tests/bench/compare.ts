/**
 * Runs a workload alternately on Kafka and on one or both forms of Samsa, and keeps every figure.
 *
 * - cold: each run uses a cluster that was started for it.
 * - warm: all clusters run, and each has done the work until its throughput no longer rises. Only
 *   one at a time is measured; the others are idle.
 * - Workloads that start clusters themselves run as they are.
 *
 * Before each run, the data of the previous one is deleted and written back, and memory is touched.
 */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { freemem, tmpdir } from 'node:os'
import { join } from 'node:path'
import { cpuSeconds, forgetPeak, peakMb } from './gauge.ts'
import { load } from './load.ts'
import { median } from './statistics.ts'
import type { Cluster, Form, System } from './systems/system.ts'
import { produceSmall } from './workloads/produce.ts'
import type { Bench, Heat, Measures, OnCluster, OnSystem, Workload } from './workloads/workload.ts'

export type Comparison = {
  workload: string
  title: string
  form: Form
  heat: Heat | 'own'
  theirs: Measures[]
  ours: Measures[]
}

export type Plan = {
  /** One for each form. All are compared with the same runs of Kafka. */
  ours: readonly System[]
  theirs: System
  pairs: number
  scale: number
  isHour: boolean
  /**
   * Warm clusters that several workloads use one after the other. If absent, each gets new ones.
   */
  shared?: WarmClusters
  /** Called with each line of progress. */
  told(line: string): void
}

type Size = Pick<Plan, 'scale' | 'isHour'>

/** Rounds are noisy, so compare three with the three before. A smaller rise does not count. */
const noRise = 1.03
const roundsMin = 6
const roundsMax = 24
/**
 * For a Kafka that was just started. It needs a dozen rounds to write 900,000 records/s instead
 * of 250,000, and may seem to stagnate for three of them.
 */
const roundsMinOfJvm = 12
/** For work without a throughput, on a warm cluster. */
const roundsWithout = 2

/** @returns one for each form of Samsa */
export async function compare(workload: Workload, heat: Heat, plan: Plan): Promise<Comparison[]> {
  const run =
    workload.kind === 'system'
      ? runOnSystem(workload, plan)
      : heat === 'cold'
        ? runCold(workload, plan)
        : runWarm(workload, plan)
  const measured = await run
  return plan.ours.map((ours) => ({
    workload: workload.name,
    title: workload.title,
    form: ours.form,
    heat: workload.kind === 'system' ? 'own' : heat,
    theirs: measured.get(plan.theirs)!,
    ours: measured.get(ours)!,
  }))
}

const systemsOf = ({ ours, theirs }: Plan): readonly System[] => [theirs, ...ours]

const titleOf = ({ name, form }: System): string => (name === 'Kafka' ? name : `${name} ${form}`)

async function alternate(
  plan: Plan,
  workload: Workload,
  heat: Heat | 'own',
  measure: (system: System, round: number) => Promise<Measures>,
): Promise<Map<System, Measures[]>> {
  const name = heat === 'own' ? workload.name : `${workload.name} ${heat}`
  const writes = heat !== 'warm' || workload.kind === 'system' || !workload.onlyReads
  const systems = systemsOf(plan)
  const measured = new Map(systems.map((system): [System, Measures[]] => [system, []]))
  for (let round = 0; round < plan.pairs; round++) {
    // Alternate the order, so that no system always follows the same one.
    const first = round % systems.length
    for (const system of [...systems.slice(first), ...systems.slice(0, first)]) {
      writeBack()
      if (writes) touchMemory(plan.scale)
      const measures = await measure(system, round)
      measured.get(system)!.push(measures)
      plan.told(`${name} ${round + 1}/${plan.pairs} ${titleOf(system)}: ${words(measures)}`)
    }
  }
  return measured
}

const runOnSystem = (workload: OnSystem, plan: Plan) =>
  alternate(plan, workload, 'own', (system) =>
    inFolder((folder) => workload.measure({ system, folder, scale: plan.scale })),
  )

const runCold = (workload: OnCluster, plan: Plan) =>
  alternate(plan, workload, 'cold', (system, round) =>
    inFolder(async (folder) => {
      const cluster = await system.create(join(folder, 'nodes'), workload.properties?.[system.name])
      try {
        await load(cluster.bootstrap, 'first', { t: 'first' })
        return await runsOf(workload, cluster, plan).next(`bench-${round}`)
      } finally {
        await cluster.close()
      }
    }),
  )

const runWarm = (workload: OnCluster, plan: Plan) =>
  plan.shared !== undefined
    ? runOnWarm(workload, plan, plan.shared)
    : withClusters((clusters) => runOnWarm(workload, plan, clusters))

async function runOnWarm(workload: OnCluster, plan: Plan, clusters: WarmClusters) {
  const runs = new Map<System, Runs>()
  for (const system of systemsOf(plan)) {
    const cluster = await clusters.of(system, workload.properties?.[system.name])
    const needsWarmUp = (work: OnCluster) =>
      plan.scale >= 1 &&
      !workload.endsNodes &&
      !work.isWarmAnyway &&
      clusters.isNewTo(cluster, work.family ?? work.name)
    // A new cluster is also cold in all parts that this workload does not use.
    if (needsWarmUp(produceSmall)) await warmUp(system, cluster, plan.told)
    runs.set(system, runsOf(workload, cluster, plan))
    if (needsWarmUp(workload))
      await repeat(workload, system, runs.get(system)!, plan.told, roundsMin)
  }
  const measured = await alternate(plan, workload, 'warm', (system, round) =>
    runs.get(system)!.next(`${workload.name}-${round}`),
  )
  for (const { end } of runs.values()) await end()
  return measured
}

/** One cluster of each system, started on first use. */
export type WarmClusters = {
  of(system: System, properties?: Record<string, string>): Promise<Cluster>
  /** True once for each cluster and kind of work. */
  isNewTo(cluster: Cluster, work: string): boolean
}

export const withClusters = <T>(work: (clusters: WarmClusters) => Promise<T>): Promise<T> =>
  inFolder(async (folder) => {
    const running = new Map<System, Cluster>()
    const warmed = new Set<string>()
    try {
      return await work({
        async of(system, properties) {
          const known = running.get(system)
          if (known !== undefined) return known
          const cluster = await system.create(join(folder, String(running.size)), properties)
          running.set(system, cluster)
          await load(cluster.bootstrap, 'first', { t: 'first' })
          return cluster
        },
        isNewTo({ bootstrap }, work) {
          const isNew = !warmed.has(`${bootstrap} ${work}`)
          warmed.add(`${bootstrap} ${work}`)
          return isNew
        },
      })
    } finally {
      for (const cluster of running.values()) await cluster.close()
    }
  })

/** Warms a new cluster with small records. */
export function warmUp(system: System, cluster: Cluster, told: Plan['told']): Promise<void> {
  const runs = runsOf(produceSmall, cluster, { scale: 1, isHour: false })
  const rounds = system.name === 'Kafka' ? roundsMinOfJvm : roundsMin
  return repeat(produceSmall, system, runs, told, rounds)
}

/**
 * Repeats the work until its throughput no longer rises: the compilers of a JVM need many rounds.
 */
async function repeat(
  workload: OnCluster,
  system: System,
  runs: Runs,
  told: Plan['told'],
  atLeast: number,
) {
  const rates: number[] = []
  const isSteady = () =>
    rates.length >= atLeast && median(rates.slice(-3)) <= median(rates.slice(-6, -3)) * noRise
  while (rates.length < roundsMax && !isSteady()) {
    const topic = `${workload.name}-warm-${rates.length}`
    const { throughput, transactions } = await runs.next(topic)
    const perSecond = throughput === undefined ? transactions : throughput * 1_000
    rates.push(perSecond ?? 0)
    if (perSecond === undefined && rates.length === roundsWithout) return
    const done = `${workload.name} warming ${titleOf(system)} ${rates.length}`
    told(perSecond === undefined ? done : `${done}: ${Math.round(perSecond)} a second`)
  }
}

export type Runs = { next(topic: string): Promise<Measures>; end(): Promise<void> }

/** Each run gets a new topic, unless the workload can use its first one again. */
export function runsOf(workload: OnCluster, cluster: Cluster, plan: Size): Runs {
  let bench: Bench | undefined
  async function end() {
    if (bench !== undefined) await load(cluster.bootstrap, 'delete', { t: bench.topic })
    bench = undefined
  }
  return {
    async next(topic) {
      bench ??= await prepared(workload, cluster, topic, plan)
      const measures = await workload.measure(bench)
      if (!workload.onlyReads) await end()
      return measures
    },
    end,
  }
}

async function prepared(workload: OnCluster, cluster: Cluster, topic: string, plan: Size) {
  await load(cluster.bootstrap, 'create', { t: topic, p: workload.partitions })
  const bench: Bench = {
    cluster,
    topic,
    scale: plan.scale,
    isHour: plan.isHour,
    async used(work) {
      const pids = cluster.pids()
      forgetPeak(pids)
      const before = cpuSeconds(pids)
      const answer = await work()
      return { answer, cpu: cpuSeconds(pids) - before, peak: peakMb(pids) }
    },
  }
  await workload.prepare?.(bench)
  return bench
}

/** Write dirty pages of one run back, since they would slow the next one. */
export const writeBack = () => void spawnSync('sync')

/** More than any run writes to files in memory. */
const touchedBytes = 3 * 2 ** 30

/**
 * The host of a virtual machine may reclaim free memory and return each page on its first use,
 * which makes writing to files five times as slow. So use the memory once before a run.
 */
export function touchMemory(scale: number): void {
  const bytes = Math.floor(Math.min(touchedBytes * scale, freemem() / 2))
  spawnSync(process.execPath, ['-e', `Buffer.alloc(${bytes}, 1)`])
}

export async function inFolder<T>(work: (folder: string) => Promise<T>): Promise<T> {
  const folder = mkdtempSync(join(tmpdir(), 'samsa-bench-'))
  const remove = () => rmSync(folder, { recursive: true, force: true })
  process.on('exit', remove)
  try {
    return await work(folder)
  } finally {
    process.off('exit', remove)
    remove()
  }
}

export const words = (measures: Measures): string =>
  Object.entries(measures)
    .map(([name, value]) => `${name} ${Number(value.toPrecision(3))}`)
    .join(', ')
