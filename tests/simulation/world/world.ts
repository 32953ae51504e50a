/** A simulated cluster with its clock, checker and trace, and functions that let time pass. */
import { SCHEMAS_TOPIC, SHARE_STATE_TOPIC } from '../../../actors/metadata/topic-names.ts'
import { type SeededRandom, seededRandom } from '../../support/random.ts'
import { type Checker, createChecker } from '../checkers/checker.ts'
import { type Cleanup, cleanupFor } from '../checkers/cleanup.ts'
import { must, Violation } from '../checkers/violation.ts'
import { type Client, createClient } from '../clients/client.ts'
import { createFaults, type Faults } from '../faults/faults.ts'
import { type ClusterPorts, createCluster, type SimCluster } from './cluster.ts'
import { createFilm, type Film } from './film.ts'
import { chargeWork } from './processor.ts'
import { createMachine, createScheduler, type Scheduler } from './scheduler.ts'
import type { Script, Workload } from './script.ts'
import { createTrace, type Trace, type TraceEvent } from './trace.ts'

export type World = {
  scheduler: Scheduler
  random: SeededRandom
  trace: Trace
  /** Undefined if nobody listens to the trace. */
  film: Film | undefined
  cluster: SimCluster
  checker: Checker
  faults: Faults
  client(name: string): Client
  /** Calls the listener whenever a node is assembled and starts. */
  onStarting(listener: ClusterPorts['onStarting']): void
  /** Reports a violation that was found outside a step. */
  fail(why: unknown): void
  failure(): unknown
  /** Lets time pass. @throws the violation that was found in the meantime */
  pass(ms: number): Promise<void>
  /**
   * Lets time pass until the condition holds. @throws Violation of this rule if it does not in time
   */
  until(
    rule: string,
    words: string,
    ms: number,
    holds: () => boolean,
    details?: () => object,
  ): Promise<void>
}

const sometimesMs = 500
/** message.max.bytes */
const messageBytesMax = 1_048_588
const lookMs = 50

export function createWorld(
  script: Script,
  onTrace: ((event: TraceEvent) => void) | undefined,
): World {
  const random = seededRandom(script.seed)
  const scheduler = createScheduler()
  const trace = createTrace(scheduler.now, scheduler.steps, onTrace)
  let failure: unknown
  const fail = (why: unknown) => {
    failure ??= why
  }
  const listeners: ClusterPorts['onStarting'][] = []
  const { comparesClocks = script.actions.some(isOfClock) } = script.shape
  const cluster = createCluster(
    { ...script.shape, comparesClocks },
    {
      scheduler,
      random,
      trace,
      onStarting(node, parts) {
        checker.starting(node, parts)
        film?.add(parts)
        if (script.shape.costs) chargeWork(node.machine, parts, script.shape.costs)
        for (const listener of listeners) listener(node, parts)
      },
      onFailure(node, why) {
        trace.note('node failed', { node: node.id, why: String(why) })
        fail(why)
      },
    },
  )
  const film: Film | undefined =
    trace.detail && createFilm(script.seed, { scheduler, cluster, tell: trace.detail })
  const checker: Checker = createChecker(cluster, {
    minIsrOf: (topic) => minIsrOf(script, topic),
    bytesMaxOf: (log) =>
      log.startsWith('__')
        ? Number.MAX_SAFE_INTEGER
        : Number(script.shape.config['message.max.bytes'] ?? messageBytesMax),
    cleanupOf: cleanups(script.workload),
    lagMsMax: Number(script.shape.config['replica.lag.time.max.ms'] ?? 30_000),
    intervalBytes: Number(script.shape.config['log.index.interval.bytes'] ?? 4_096),
    nowMs: scheduler.now,
    comparesClocks,
  })
  const addresses = cluster.nodes.filter(({ isBroker }) => isBroker).map(({ address }) => address)
  const machine = createMachine(scheduler, trace.detail)
  const client = (name: string): Client => {
    const { sockets } = cluster
    const isLoyal = script.workload.hasLoyalClients
    return createClient({ name, sockets, machine, random: random.fork(name), addresses, isLoyal })
  }
  const faults = createFaults({ scheduler, trace, cluster, checker, client, fail })
  cluster.network.onViolation = fail
  cluster.network.onChangedInFlight = (api) =>
    fail(new Violation('S12', 'no buffer changes while it is being sent', { api }))
  cluster.sockets.onChangedInFlight = () =>
    fail(new Violation('S12', 'no buffer changes while it is being sent', { to: 'a client' }))
  let nextSometimes = 0
  scheduler.onStep(() => {
    checker.step()
    if (scheduler.now() < nextSometimes) return
    nextSometimes = scheduler.now() + sometimesMs
    checker.sometimes()
  })
  return {
    scheduler,
    random,
    trace,
    film,
    cluster,
    checker,
    faults,
    fail,
    failure: () => failure,
    client,
    onStarting: (listener) => void listeners.push(listener),
    async pass(ms) {
      await scheduler.run(() => failure !== undefined, ms)
      if (failure !== undefined) throw failure
    },
    async until(rule, words, ms, holds, details = () => ({ states: statesOf(cluster) })) {
      let next = 0
      const isThere = () => {
        if (failure !== undefined) return true
        if (scheduler.now() < next) return false
        next = scheduler.now() + lookMs
        return holds()
      }
      const found = await scheduler.run(isThere, ms)
      if (failure !== undefined) throw failure
      must(found || holds(), rule, words, details)
    },
  }
}

function cleanups({ topics }: Workload): (topic: string) => Cleanup {
  const known = new Map(topics.map((topic) => [topic.name, cleanupFor(topic)]))
  known.set(SHARE_STATE_TOPIC, 'deletes')
  known.set(SCHEMAS_TOPIC, 'compacts')
  return (topic) => known.get(topic) ?? 'keeps'
}

const isOfClock = (action: Script['actions'][number]): boolean =>
  action.do === 'clockStep' || action.do === 'clockDrift'

function minIsrOf({ shape, workload }: Script, topic: string): number {
  const name = 'min.insync.replicas'
  const own = workload.topics.find((each) => each.name === topic)?.configs[name]
  return Number(own ?? shape.config[name] ?? 1)
}

/** The state of the nodes, as they see it. */
export const statesOf = ({ nodes }: SimCluster) =>
  nodes.map(({ id, parts, end }) => ({
    id,
    runs: end !== undefined,
    broker: parts?.broker?.state(),
    leader: parts?.quorum.leaderAndEpoch(),
    offset: parts?.loader.image().offset,
    partitions: [...(parts?.loader.image().topics() ?? [])].flatMap((topic) =>
      Array.from({ length: topic.partitionCount() }, (_, index) => {
        const { leader, isr, leaderEpoch } = topic.partition(index)!
        return `${topic.name}-${index}: ${leader}@${leaderEpoch} of ${isr.join()}`
      }),
    ),
  }))

export const isReady = ({ nodes }: SimCluster): boolean =>
  nodes.every(
    ({ parts, isBroker }) =>
      parts !== undefined &&
      parts.quorum.leaderAndEpoch().leaderId >= 0 &&
      (!isBroker || parts.broker?.state() === 'running'),
  )

export function isHealthy({ nodes }: SimCluster): boolean {
  return nodes.every(({ parts }) => {
    if (parts === undefined) return false
    for (const topic of parts.loader.image().topics()) {
      for (let index = 0; index < topic.partitionCount(); index++) {
        const { leader, isr, replicas } = topic.partition(index)!
        if (leader < 0 || isr.length < replicas.length) return false
      }
    }
    return true
  })
}

export const haveEqualImages = ({ nodes }: SimCluster): boolean =>
  new Set(nodes.map(({ parts }) => parts!.loader.image().offset)).size === 1
