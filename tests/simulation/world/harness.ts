/**
 * The harness for a named scenario: a simulated cluster with its clients, control of each message,
 * and functions that state what must hold. Faults use the same actions as in a script.
 */
import type { PartitionState } from '../../../actors/metadata/image.ts'
import type { Replica } from '../../../actors/replica/state/replica.ts'
import { CreateTopics } from '../../../transport/messages/19-create-topics.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { Entry } from '../checkers/log-entries.ts'
import { must, Violation } from '../checkers/violation.ts'
import type { Outcome } from '../clients/producer.ts'
import type { Clients } from '../clients/workload.ts'
import { resolve } from '../faults/faults.ts'
import { type MigrationScenario, migrate, springAll } from '../migration/story.ts'
import { comeRight, comeToRest, isOperation, prepare, type Result, settle } from '../simulate.ts'
import type { SimNode } from './cluster.ts'
import { survivors } from './disk-tree.ts'
import { type Fencing, watchFencings } from './fencings.ts'
import type { Message } from './network.ts'
import { quietScript } from './quiet-script.ts'
import type { Action, Script, Target } from './script.ts'
import type { TraceEvent } from './trace.ts'
import { createWorld, type World } from './world.ts'

export type Scenario = {
  /** Describes the original bug with its source, the events of the scenario, and the expected result. */
  lesson: string
  script: Script
  /** Called before the first node starts. */
  prepare?(world: World): void
  play(harness: Harness): Promise<void>
}

export type Harness = World & {
  clients: Clients
  act(action: Action): void
  node(target: Target): SimNode
  /** Sends one batch to a partition, with the producer of the script. */
  send(values: string[], partition?: number, topic?: string): Promise<Outcome>
  /** Sends one batch as `send` does. @throws Violation unless it is acknowledged within `ms` */
  write(ms: number, values: string[], partition?: number, topic?: string): Promise<void>
  /** Sends one record after the other until it is stopped. */
  keepSending(everyMs: number): { stop(): void; acked(): number }
  /** Lets time pass until the condition holds. @throws Violation if that takes longer than `ms` */
  waitFor(ms: number, words: string, holds: () => boolean, details?: () => object): Promise<void>
  /** Waits for the promise. @throws Violation if it takes longer than `ms` */
  within<T>(ms: number, words: string, promise: Promise<T>): Promise<T>
  /**
   * Cuts the power of a node. All of its unsynced changes survive, none, or the last one of each
   * file. The node stays off.
   */
  cutPower(node: SimNode, unsynced: 'kept' | 'lost' | 'last'): void
  start(node: SimNode): void
  /** The partition in the newest image. */
  partition(topic?: string, index?: number): PartitionState
  /** The replica on a running broker. */
  replica(node: SimNode, topic?: string, partition?: number): Replica
  /** The entries of a log on the disk of the node. */
  entries(node: SimNode, log?: string): readonly Entry[]
  /** States what must hold in the scenario. */
  require(holds: boolean, words: string, details?: object): void
  /** Gets each message between nodes. If `take` returns true, the message is not delivered. */
  intercept(take: (message: Message) => boolean): void
  /** The brokers that were fenced so far, after they had been unfenced in the same life. */
  fencings(): readonly { id: number; ms: number }[]
  requireNoFencing(): void
  isUnfenced(node: SimNode): boolean
  /** The epoch of the current leader of the quorum. -1 if there is none. */
  ledEpoch(): number
  /** The newest epoch of the quorum that any running node knows. */
  quorumEpoch(): number
  /** Sends one request. @returns whether the topic was created */
  createTopic(name: string, partitions: number, replicas?: number[][]): Promise<boolean>
  /** Like `createTopic`. @throws Violation if the response takes longer than 9 s */
  createInTime: Harness['createTopic']
}

export { cutMetadata, lastingZombies, quietScript } from './quiet-script.ts'

/** A quiet script with a separate controller. The topic `first` has one partition on these replicas. */
export function replicaScript(
  seed: number,
  replicas: number[],
  config: Record<string, string> = {},
  topicConfig: Record<string, string> = {},
): Script {
  const script = quietScript(seed, { controllers: 1, replicas, config })
  script.workload.topics[0]!.configs = topicConfig
  return script
}

export function playOnHarness(
  scenario: Scenario | MigrationScenario,
  onTrace?: (event: TraceEvent) => void,
): Promise<Result> {
  const { script } = scenario
  const world = createWorld(script, onTrace)
  const begunAt = () => 0
  return settle(script, world, begunAt, async () => {
    if (!('play' in scenario)) return migrate(world, script, scenario.migrate ?? springAll)
    const fencings = watchFencings(world)
    scenario.prepare?.(world)
    const clients = await prepare(world, script)
    await scenario.play(createHarness(world, clients, fencings))
    await comeRight(world, clients)
    await comeToRest(world, clients)
  })
}

/** An expectation may begin with the rule that it checks, as in `G4: the offset is returned`. */
function withRule(expectation: string): [rule: string, words: string] {
  const [, rule = 'scenario', words = expectation] = /^([A-Z]\d+): (.*)/.exec(expectation) ?? []
  return [rule, words]
}

/** From now on, the node breaks this expectation if it ends by itself or refuses to start. */
export function mustKeepRunning({ fail }: World, node: SimNode, expectation: string): void {
  node.mayRefuse = (why) =>
    fail(new Violation(...withRule(expectation), { node: node.id, why: String(why) }))
}

function createHarness(world: World, clients: Clients, fencings: readonly Fencing[]): Harness {
  const { cluster, scheduler, client, fail } = world
  const admin = client('stage admin')
  let values = 0

  const require: Harness['require'] = (holds, words, details = {}) =>
    must(holds, ...withRule(words), () => details)
  const send: Harness['send'] = (sent, partition = 0, topic = 'first') =>
    clients.send('producer', topic, partition, sent)

  const harness: Harness = {
    ...world,
    clients,
    act(action) {
      if (isOperation(action)) clients.perform(action)
      else require(world.faults.perform(action), 'the fault has a target', action)
    },
    node(target) {
      const found = resolve(cluster, target)
      must(found !== undefined, 'scenario', 'a node matches the target', () => ({ target }))
      return found
    },
    send,
    async write(ms, ...batch) {
      const { acked } = await harness.within(ms, 'the batch is answered', send(...batch))
      require(acked, 'the batch is acknowledged', { batch })
    },
    keepSending(everyMs) {
      let acked = 0
      let isOn = true
      const one = () => {
        if (!isOn) return
        send([`kept-${values++}`]).then(({ acked: isAcked }) => {
          if (isAcked) acked++
        }, fail)
        scheduler.after(everyMs, one)
      }
      one()
      return {
        stop() {
          isOn = false
        },
        acked: () => acked,
      }
    },
    waitFor: (ms, words, holds, details) => world.until(...withRule(words), ms, holds, details),
    async within<T>(ms: number, words: string, promise: Promise<T>): Promise<T> {
      let found: { value: T } | undefined
      promise.then((value: T) => {
        found = { value }
      }, fail)
      await world.until(...withRule(words), ms, () => found !== undefined)
      return found!.value
    },
    cutPower(node, unsynced) {
      cluster.powerCut(node, survivors[unsynced]())
      world.checker.lost(node.id)
      world.checker.logs.refresh()
    },
    start: cluster.start,
    partition(topic = 'first', index = 0) {
      const found = cluster.newestImage()?.topicByName(topic)?.partition(index)
      must(found !== undefined, 'scenario', 'the partition exists', () => ({ topic, index }))
      return found
    },
    replica({ id, parts }, topic = 'first', index = 0) {
      const replicas = [...(parts?.broker?.host.replicas.loaded() ?? [])]
      const found = replicas.find(
        (replica) => replica.topic === topic && replica.partition === index,
      )
      must(found !== undefined, 'scenario', 'the replica exists', () => ({ id, topic, index }))
      return found
    },
    entries: ({ id }, log = 'first-0') => world.checker.logs.view(id, log)?.entries ?? [],
    require,
    intercept(take) {
      cluster.network.intercept = take
    },
    fencings: () => fencings,
    requireNoFencing: () =>
      require(fencings.length === 0, 'no broker is fenced', { fenced: fencings }),
    isUnfenced({ id, parts }) {
      const known = cluster.newestImage()?.brokers().get(id)
      return (
        parts !== undefined &&
        known?.fenced === false &&
        known.incarnationId === parts.endpoint.incarnationId
      )
    },
    ledEpoch: () =>
      Math.max(...cluster.nodes.map(({ parts }) => parts?.quorum.rpc.leadership()?.epoch ?? -1)),
    quorumEpoch: () =>
      Math.max(...cluster.nodes.map(({ parts }) => parts?.quorum.leaderAndEpoch().epoch ?? -1)),
    createInTime: (...topic) =>
      harness.within(9_000, 'the creation is answered', harness.createTopic(...topic)),
    async createTopic(name, partitions, replicas = []) {
      const { topics } = await admin.request(
        admin.anyAddress(),
        CreateTopics,
        7,
        {
          topics: [
            {
              name,
              numPartitions: replicas.length > 0 ? -1 : partitions,
              replicationFactor: -1,
              assignments: replicas.map((brokerIds, partitionIndex) => ({
                partitionIndex,
                brokerIds,
              })),
            },
          ],
          timeoutMs: 5_000,
        },
        8_000,
      )
      return topics[0]?.errorCode === errorCodes.NONE
    },
  }
  return harness
}
