/**
 * Plays one history: a cluster, its clients and its faults, with one scheduler. During the faults,
 * no rule may be broken (safety). Then all faults end, and the cluster must recover in time
 * (liveness).
 */

import { playBulkWork } from './bulk/story.ts'
import { uncompacted } from './checkers/cleanup.ts'
import { misplaced } from './checkers/log-moves.ts'
import { areMoved } from './checkers/reassignment.ts'
import { playColdReaders } from './clients/cold-readers.ts'
import { playFlood } from './clients/flood.ts'
import { startSchemaUsers } from './clients/schema-users.ts'
import { type Clients, createClients } from './clients/workload.ts'
import { type DrawOptions, drawScript } from './draw/draw.ts'
import { useDamagedLogs } from './faults/damage.ts'
import { migrate } from './migration/story.ts'
import type { MessageFault } from './world/paths.ts'
import type { Action, Fault, Operation, Script } from './world/script.ts'
import type { TraceEvent } from './world/trace.ts'
import {
  createWorld,
  haveEqualImages,
  isHealthy,
  isReady,
  statesOf,
  type World,
} from './world/world.ts'

export type SimulationOptions = DrawOptions & { onTrace?: (event: TraceEvent) => void }

export type Summary = {
  seed: number
  hash: string
  simulatedMs: number
  steps: number
  elections: number
  isrChanges: number
  metadataEnd: number
  ackedRecords: number
  unknownRecords: number
  consumedRecords: number
  faults: Record<string, number>
  races: number
  /** The number of messages that were lost, repeated or stalled at random. */
  messages: Record<MessageFault, number>
}

export type Failure = {
  why: Error
  recent: TraceEvent[]
  /** The state of the nodes, as they saw it. */
  states: object
  /** The time since the start of the faults, ms. */
  atMs: number
}

export type Result = Summary & { failure?: Failure }

/**
 * The time limits of the second phase, ms (L rules): several times what the configuration promises.
 */
const bounds = {
  leaderMs: 60_000,
  replicasMs: 120_000,
  produceMs: 60_000,
  readMs: 60_000,
  lagMs: 2_000,
  restMs: 5_000,
  // A slow sync may outlast the faults.
  compactionMs: 60_000,
  stopMs: 30_000,
  filesMs: 300_000,
}

export const simulate = ({ onTrace, ...options }: SimulationOptions): Promise<Result> =>
  play(drawScript(options), onTrace)

/** Plays a script, whether it was drawn or written. */
export async function play(script: Script, onTrace?: (event: TraceEvent) => void): Promise<Result> {
  const world = createWorld(script, onTrace)
  let begunAt = 0
  if (script.migration)
    return settle(
      script,
      world,
      () => begunAt,
      () => migrate(world, script),
    )
  let elections: number | undefined
  const result = await settle(
    script,
    world,
    () => begunAt,
    async () => {
      const clients = await prepare(world, script)
      const schemas = script.workload.registersSchemas ? await startSchemaUsers(world) : undefined
      begunAt = world.scheduler.now()
      if (script.coldReaders) await playColdReaders(world, clients, script.coldReaders)
      if (script.flood) await playFlood(world, clients, script.flood)
      const faults = () => playFaults(world, clients, script)
      if (script.bulk === undefined) await faults()
      else await playBulkWork(world, clients, script.bulk, script.faultyMs > 0 ? faults : undefined)
      await comeRight(world, clients)
      await schemas?.comeRight()
      await comeToRest(world, clients)
      // If the leader is the first to stop, it hands over. That election says nothing about the run.
      elections = world.checker.quorum.elections()
      await stopAll(world)
    },
  )
  return { ...result, elections: elections ?? result.elections }
}

/** Runs a story to its end or to its failure, and stops all nodes. */
export async function settle(
  { seed }: Script,
  world: World,
  begunAt: () => number,
  story: () => Promise<void>,
): Promise<Result> {
  const { scheduler, trace, cluster, checker } = world
  const summary = (): Summary => ({
    seed,
    hash: trace.hash(),
    simulatedMs: Math.round(scheduler.now()),
    steps: scheduler.steps(),
    elections: checker.quorum.elections(),
    isrChanges: checker.partitions.isrChanges(),
    metadataEnd: checker.quorum.committedEnd(),
    ackedRecords: checker.partitions.ackedRecords(),
    unknownRecords: checker.partitions.unknownRecords(),
    consumedRecords: checker.partitions.consumedRecords(),
    faults: Object.fromEntries(world.faults.injected()),
    races: trace.count('race'),
    messages: { ...cluster.network.struck },
  })
  const onRejection = (why: unknown) => world.fail(why)
  process.on('unhandledRejection', onRejection)
  try {
    await story()
    world.film?.end()
    return summary()
  } catch (thrown) {
    const why = thrown instanceof Error ? thrown : new Error(String(thrown))
    world.film?.end(why)
    const atMs = Math.round(scheduler.now() - begunAt())
    const failure = { why, recent: trace.recent(), states: statesOf(cluster), atMs }
    return { ...summary(), failure }
  } finally {
    for (const node of cluster.nodes) if (node.end !== undefined) cluster.kill(node)
    process.off('unhandledRejection', onRejection)
  }
}

/** Starts the cluster and creates its topics. */
export async function prepare(world: World, { workload }: Script): Promise<Clients> {
  const { cluster, trace, until } = world
  for (const node of cluster.nodes) cluster.start(node)
  await until('L1', 'the cluster starts', bounds.leaderMs, () => isReady(cluster))
  const clients = createClients(world, workload)
  await until('L2', 'topics can be created', bounds.leaderMs, clients.isReady)
  trace.note('workload', {
    ...workload,
    nodes: cluster.nodes.map(({ isBroker, isController }) => ({ isBroker, isController })),
  })
  clients.begin()
  return clients
}

async function playFaults(world: World, clients: Clients, script: Script): Promise<void> {
  const { scheduler, faults } = world
  const tasks = script.actions.map((action) =>
    scheduler.after(action.at, () => perform(world, clients, action)),
  )
  faults.setNetwork(script.network)
  await world.pass(script.faultyMs)
  for (const task of tasks) scheduler.cancel(task)
  const isDone = () => !faults.isChangingFiles()
  if (!isDone()) await world.until('S22', 'the changed broker is back', bounds.filesMs, isDone)
}

const operations: readonly string[] = [
  'produce',
  'createTopic',
  'deleteTopic',
  'createPartitions',
  'alterConfig',
  'electLeader',
  'reassign',
  'moveLog',
  'race',
  'deleteRecords',
  'joinGroup',
  'leaveGroup',
  'killMember',
  'growTopic',
  'transact',
  'replaceTransactor',
  'killTransactor',
  'denyTransactor',
  'takeProducerIds',
  'unregisterBroker',
  'commitAsOldProducer',
  'transactOnce',
] satisfies Operation['do'][]

export const isOperation = (action: Action): action is Operation => operations.includes(action.do)

export function perform(world: World, clients: Clients, action: Action): void {
  // A broker does not wait for the records of one that is unregistered.
  if (action.do === 'unregisterBroker' && world.faults.isChangingFiles()) return
  if (isOperation(action)) clients.perform(action)
  else world.faults.perform(action satisfies Fault)
}

/** A low rate would keep followers from catching up in time. A request may fail, so repeat it. */
async function liftThrottles({ cluster, pass, until }: World, clients: Clients): Promise<void> {
  // A request that still waits for its turn may set a throttle.
  await until('L3', 'each operation ends', bounds.replicasMs, clients.isAdminIdle)
  for (let attempt = 0; attempt < 20; attempt++) {
    const image = cluster.newestImage()
    const lists = [...(image?.configResources() ?? [])].flatMap((resource) =>
      [...image!.configs(resource)]
        .filter(([key, value]) => key.endsWith('.throttled.replicas') && value !== '')
        .map(([key]) => ({ topic: resource.name, key })),
    )
    if (lists.length === 0) return
    for (const list of lists) clients.perform({ do: 'alterConfig', ...list, value: '' })
    await pass(2_000)
  }
}

/** Ends all faults. Then everything must recover in time. */
export async function comeRight(world: World, clients: Clients): Promise<void> {
  const { cluster, checker, faults, scheduler, until } = world
  faults.heal()
  const slowMs = cluster.network.drainedAt() - scheduler.now()
  if (slowMs > 0) await world.pass(slowMs)
  const restarted = () => {
    for (const node of cluster.nodes) if (node.end === undefined) cluster.start(node)
    // A node that was asked to stop may take its time, and has to be started again.
    return isReady(cluster) && cluster.nodes.every(({ isStopping }) => !isStopping)
  }
  await until('L1', 'all nodes run and know a leader', bounds.leaderMs, restarted)
  await liftThrottles(world, clients)
  await until(
    'L2',
    'each partition has a leader and all replicas in its ISR',
    bounds.replicasMs,
    () => restarted() && isHealthy(cluster),
  )
  await until('P19', 'reassignments end', bounds.replicasMs, () => areMoved(cluster))
  const moving = () => ({ moving: misplaced(cluster) })
  const areInPlace = () => misplaced(cluster).length === 0
  await until('S19', 'moves between log directories end', bounds.replicasMs, areInPlace, moving)
  await until('L5', 'groups settle', bounds.replicasMs, clients.areSettled)
  await until('L3', 'each operation ends', bounds.produceMs, () => clients.inFlight() === 0)
  // The administrator may have set a throttle or begun a reassignment since the checks above.
  await liftThrottles(world, clients)
  const isDone = () => areMoved(cluster) && isHealthy(cluster)
  if (!isDone()) await until('L2', 'all replicas catch up again', bounds.replicasMs, isDone)
  async function probe(name: string): Promise<void> {
    const { missing } = clients.probe(name)
    const areTaken = () => missing().length === 0
    const details = () => ({ missing: missing() })
    await until('L3', 'each partition accepts a record', bounds.produceMs, areTaken, details)
  }
  await probe('probe')
  await until('O11', 'all acknowledged records are read', bounds.readMs, clients.isRead, () => ({
    positions: clients.positions(),
  }))
  await until('T6', 'every transaction ends, and is read', bounds.readMs, clients.areOver, () => ({
    open: clients.openTransactions(),
    positions: clients.positions(),
  }))
  await clients.shareGroup?.comeRight()
  await clients.checkRemovals()
  await probe('late probe')
  await until('O12', 'an acknowledged record is read soon', bounds.lagMs, clients.isRead, () => ({
    positions: clients.positions(),
    ends: [...checker.partitions.ackedEnds()],
  }))
  await until('L6', 'images become equal', bounds.leaderMs, () => haveEqualImages(cluster))
  await world.pass(3_000)
  // A coordinator may have written in this very moment, for example because a lock has expired.
  const areLevel = () =>
    checker
      .restless()
      .every(({ role, highWatermark, end }) => role !== 'leader' || highWatermark === end)
  if (!areLevel()) await until('L4', 'the last writes are replicated', bounds.restMs, areLevel)
  checker.sometimes()
  checker.partitions.end()
  checker.transactionLogs.end()
  clients.check()
}

/** Stops the clients. Then the partitions must become idle. */
export async function comeToRest(
  { checker, cluster, until }: World,
  clients: Clients,
): Promise<void> {
  clients.stop()
  await until(
    'L4',
    'idle partitions reach last stable = high watermark = log end',
    bounds.restMs,
    () => checker.restless().length === 0,
    () => ({ restless: checker.restless() }),
  )
  const dirty = () => uncompacted(cluster, checker.logs)
  await until(
    'L8',
    'compaction makes progress on every log',
    bounds.compactionMs,
    () => dirty().length === 0,
    () => ({ dirty: dirty() }),
  )
  const leaked = () => cluster.nodes.flatMap(({ disk }) => disk.leaked())
  await until(
    'S29',
    'no deleted file stays open',
    bounds.restMs,
    () => leaked().length === 0,
    () => ({ leaked: leaked() }),
  )
}

/** Stops all nodes, and checks that the files on their disks are complete. */
async function stopAll({ cluster, checker, until }: World): Promise<void> {
  for (const node of cluster.nodes) useDamagedLogs(node)
  for (const node of cluster.nodes) cluster.stop(node)
  const areStopped = () => cluster.nodes.every(({ end }) => end === undefined)
  await until('L1', 'all nodes stop when asked to', bounds.stopMs, areStopped)
  checker.stopped()
}
