/** Starts clusters, warms them, and runs workloads on them. */
import { join } from 'node:path'
import { cpuSeconds, forgetPeak, peakMb, touchMemory, writeBack } from './gauge.ts'
import { load } from './load.ts'
import { CONTENDERS, type Contender, type Trial } from './schedule.ts'
import type { Scope } from './scope.ts'
import { median } from './statistics.ts'
import type { Cluster, System } from './systems/system.ts'
import { produceSmall } from './workloads/produce.ts'
import type { Bench, Measures, OnCluster } from './workloads/workload.ts'

export type Size = Pick<Bench, 'scale' | 'isHour'>

export const FULL_SIZE: Size = { scale: 1, isHour: false }

let names = 0

/** Resolves when a client has written a record. */
export async function started(system: System, scope: Scope, properties?: OnCluster['properties']) {
  const dir = join(scope.folder, `cluster-${names++}`)
  const cluster = await system.create(dir, properties?.[system.name])
  scope.defer(cluster.close)
  await load(cluster.bootstrap, 'first', { t: 'first' })
  return cluster
}

type Runner = (workload: OnCluster, size: Size) => Promise<Measures>

/** Each run gets a new topic, unless the workload only reads and had the previous run. */
export function runnerOn(cluster: Cluster): Runner {
  let kept: { workload: OnCluster; bench: Bench } | undefined
  async function deleteTopic() {
    if (kept !== undefined) await load(cluster.bootstrap, 'delete', { t: kept.bench.topic })
    kept = undefined
  }
  return async (workload, size) => {
    if (kept?.workload !== workload) await deleteTopic()
    kept ??= { workload, bench: await prepared(workload, cluster, size) }
    const measures = await workload.measure(kept.bench)
    if (!workload.onlyReads) await deleteTopic()
    return measures
  }
}

async function prepared(workload: OnCluster, cluster: Cluster, size: Size): Promise<Bench> {
  const topic = `${workload.name}-${names++}`
  const { partitions: p, replicas: r = 3 } = workload
  await load(cluster.bootstrap, 'create', { t: topic, p, r })
  const bench: Bench = {
    ...size,
    cluster,
    topic,
    async used(work) {
      const pids = cluster.pids()
      forgetPeak(pids)
      const before = cpuSeconds(pids)
      const response = await work()
      return { answer: response, cpu: cpuSeconds(pids) - before, peak: peakMb(pids) }
    },
  }
  await workload.prepare?.(bench)
  return bench
}

/** Rounds are noisy, so compare three with the three before. A smaller rise does not count. */
const NO_RISE = 1.03
const ROUNDS_MIN = 6
const ROUNDS_MAX = 24
/**
 * For a Kafka that was just started. It needs a dozen rounds to write 900,000 records/s instead
 * of 250,000, and may seem to stagnate for three of them.
 */
const ROUNDS_MIN_OF_JVM = 12
/** For work without a throughput, on a warm cluster. */
const ROUNDS_WITHOUT_RATE = 2

/** Repeats the work until its throughput no longer rises: the compilers of a JVM need many rounds. */
async function warmUp(run: () => Promise<Measures>, atLeast: number, tell: (what: string) => void) {
  const rates: number[] = []
  const isSteady = () =>
    rates.length >= atLeast && median(rates.slice(-3)) <= median(rates.slice(-6, -3)) * NO_RISE
  while (rates.length < ROUNDS_MAX && !isSteady()) {
    const { throughput, transactions } = await run()
    const perSecond = throughput === undefined ? transactions : throughput * 1_000
    rates.push(perSecond ?? 0)
    if (perSecond !== undefined) tell(`${rates.length}: ${Math.round(perSecond)} a second`)
    else if (rates.length === ROUNDS_WITHOUT_RATE) return
  }
}

type Warming = {
  systemOf(contender: Contender): System
  size: Size
  /** Warms each new cluster, which is also cold in the parts that a workload does not use. */
  firstLoad?: OnCluster
}

/**
 * The trials of one session share a warm cluster of each contender. Only one at a time is measured,
 * and the others are idle. Loads below their full size get no warm-up.
 *
 * @returns the preparation of a trial. With `unmeasured`, that many runs replace the workload's own warm-up.
 */
export function warmClusters({ systemOf, size, firstLoad = produceSmall }: Warming) {
  const running = new Map<Contender, { run: Runner; warmed: Set<string> }>()
  return (workload: OnCluster, unmeasured?: number): Trial['prepare'] =>
    async (contender, session, tell) => {
      const { run, warmed } = running.get(contender) ?? {
        run: runnerOn(await started(systemOf(contender), session, workload.properties)),
        warmed: new Set<string>(),
      }
      async function warm(work: OnCluster, size: Size, atLeast: number) {
        const family = work.family ?? work.name
        if (work.isWarmAnyway || warmed.has(family)) return
        const what = `warms ${CONTENDERS[contender]} with ${work.name}`
        await warmUp(
          () => run(work, size),
          atLeast,
          (round) => tell(`${what} ${round}`),
        )
        warmed.add(family)
      }
      if (size.scale >= 1 && !workload.endsNodes) {
        await warm(firstLoad, FULL_SIZE, contender === 'kafka' ? ROUNDS_MIN_OF_JVM : ROUNDS_MIN)
        if (unmeasured === undefined) await warm(workload, size, ROUNDS_MIN)
      }
      running.set(contender, { run, warmed })
      for (let round = 0; round < (unmeasured ?? 0); round++) await run(workload, size)
      return () => {
        writeBack()
        if (!workload.onlyReads) touchMemory(size.scale)
        return run(workload, size)
      }
    }
}
