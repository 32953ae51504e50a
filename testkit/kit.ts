/**
 * Everything that a test can do to an embedded cluster apart from starting and stopping its nodes. The
 * faults are in the ports of the nodes: clock, disk, network and sockets, as in the simulation.
 */

import type { BrokerHost } from '../actors/apis/hosts/broker.ts'
import { createTap, type Tap } from '../actors/common/tap.ts'
import { blockLater, type Intercept, type Intercepted } from '../actors/connection/intercept.ts'
import { partitionOf } from '../actors/coordinators/base/partition.ts'
import type { MetadataImage } from '../actors/metadata/image.ts'
import { OFFSETS_TOPIC } from '../actors/metadata/topic-names.ts'
import type { Clock } from '../actors/ports/clock.ts'
import type { Logger } from '../actors/ports/logger.ts'
import { asNode } from '../actors/requests/node-caller.ts'
import type { Requester } from '../actors/security/authorizer/rights.ts'
import { type Client, type ClientOptions, openClient } from '../runtime/client/client.ts'
import type { LocalNodes } from '../runtime/diagnosis/brokers.ts'
import type { World } from '../runtime/node/world.ts'
import { CONSOLE_CLIENT_ID, KIT_CLIENT_PREFIX } from '../runtime/observe/common/console-client.ts'
import type { EachNode, NodeParts } from '../runtime/observe/common/parts.ts'
import type { LocalRegistry } from '../runtime/schemas/common/rest.ts'
import { UserError } from '../runtime/system/user-error.ts'
import type { MemoryNetwork } from '../transport/links/memory/memory.ts'
import { deferred } from './common/deferred.ts'
import type { Operation, Report } from './common/operation.ts'
import { createFaults, type Faults } from './faults/faults.ts'
import { type LiveConsumers, liveConsumers } from './faults/live-consumers.ts'
import { type LiveTransactions, liveTransactions } from './faults/live-transactions.ts'
import { type OpenWrites, openWrites } from './faults/open-writes.ts'
import { type TopicUsers, topicUsers } from './faults/topic-users.ts'
import type { NetworkFaults } from './ports/network.ts'
import { faultyPorts, type NodePorts } from './ports/ports.ts'
import { type ShiftedClock, shiftedClock } from './ports/shifted-clock.ts'
import { createVoters, type Voters } from './quorum/voters.ts'
import { metadataWriter, type WriteMetadata } from './quorum/write-metadata.ts'
import { awaitingCoordinators } from './requests/first-coordinator.ts'
import { type Requests, recordRequests } from './requests/requests.ts'
import { createUntil, type Until } from './until/until.ts'

export type NodeKit = NodePorts & {
  intercept: Intercept
  observe(parts: NodeParts): void
  report: Report
  /** @throws UserError if the cluster is closed */
  checkOpen(): void
}

export type Kit = {
  /** The world of the nodes, without faults. Its timers do not keep the process alive. */
  world: World
  nodeKit(id: number): NodeKit
  client(): Client
  /** With the option `schemaRegistry`. It is there before the topics of the options are created. */
  registry?: LocalRegistry & { reset(): Promise<void>; close(): void }
  /** Sees each request of a client before the faults do. Its `handle` runs if the broker carries it out. */
  watch?: (asked: Intercepted, node: number) => Intercepted
  faults: Faults
  consumers: LiveConsumers
  transactions: LiveTransactions
  writes: OpenWrites
  topicUsers: TopicUsers
  /** Reports the clients that cannot follow a control. */
  readonly warnings: Tap<string>
  /** The nodes whose disk a button of the console has broken. Their failure does not settle `cluster.failed`. */
  readonly mayFail: Set<number>
  /** The brokers that run. */
  running(): readonly number[]
  requests: Requests
  network: NetworkFaults
  showMessagesWhile: MemoryNetwork['showMessagesWhile']
  clock: ShiftedClock
  /** Lets new requests of clients wait, except the kit's own. @returns a function that ends this */
  pauseClients(): () => void
  /** Resolves when clients are not paused. */
  whenResumed(): Promise<void>
  /** Reports each node that starts, after its parts are created and before they start. */
  readonly starts: Tap<NodeParts>
  eachNode: EachNode
  /** Reports everything that is done to the cluster, before it takes effect. */
  readonly operations: Tap<Operation>
  /** The latest incarnation of each node, running or not. */
  nodes(): NodeParts[]
  /** The image of each node. */
  images(): MetadataImage[]
  /** The newest image of all nodes. */
  image(): MetadataImage | undefined
  /** The latest incarnation of each broker, running or not. */
  brokers(): BrokerHost[]
  hasAuthorizer(): boolean
  /** Whether a broker that is not frozen compacts a log. */
  isCompacting(): boolean
  writeMetadata: WriteMetadata
  voters: Voters
  until: Until
  /** Settles when the cluster is closed. */
  closed: Promise<void>
  /** @throws UserError if the cluster is closed */
  checkOpen(): void
  close(): void
}

type Ports = {
  world: World
  /** The same time as that of `world`, with timers that do not keep the process alive. */
  timers: Clock
  network: MemoryNetwork
  log: Logger
  warn(text: string): void
  /** A number in [0, 1). */
  chance(): number
  /** Whether `requests` remembers the requests of clients. */
  keepsRequests: boolean
  bootstrapServers(): string
  /** The brokers that run. */
  running(): readonly number[]
  /** How the kit's own client gets in. */
  login: Pick<ClientOptions, 'credentials' | 'dial'>
}

export function createKit({ world, timers, network, log, chance, ...cluster }: Ports): Kit {
  const warnings = createTap<string>()
  warnings.listen(cluster.warn)
  const warn = warnings.report
  const clock = shiftedClock(world.clock)
  const operations = createTap<Operation>(log)
  const { report } = operations
  const { observed, topicNameOf, coordinatorOf, groups, ...view } = observedNodes()
  const { closed, checkOpen, close } = closing()
  const lifetime = { clock: timers, closed }
  const requests = recordRequests(clock.steady.now, topicNameOf)
  if (!cluster.keepsRequests) requests.note = () => {}
  const faults = createFaults({
    clock: timers,
    log,
    chance,
    topicNameOf,
    requests,
    closed,
    report,
    onObstacle: (node, obstacle) => observed.get(node)?.obstacles.report(obstacle),
    onHit: (node, faulted) => observed.get(node)?.faulted?.report(faulted),
  })
  const ownWorld = { ...world, clock: timers }
  const own = ownClient(ownWorld, clock, cluster)
  const { admit, ...pauses } = admission(own.clientId)
  const awaitCoordinator = awaitingCoordinators(timers, view.brokers)
  const ports = faultyPorts({ world, network, clock, timers, chance, report })
  const { client } = own
  const { running } = cluster
  const whyUnavailable = (id: number) =>
    running().includes(id) ? ports.whyUnreachable(id) : 'is dead'
  const isAvailable = (id: number) => whyUnavailable(id) === undefined
  const { refuse } = faults
  const consumers = liveConsumers({
    clock: timers,
    refuse,
    topicNameOf,
    coordinatorOf,
    isAvailable,
    warn,
  })
  const transactions = liveTransactions({
    coordinators: () =>
      view.brokers().flatMap((each) => (running().includes(each.nodeId) ? each.transactions : [])),
    client,
    image: view.image,
    isConnected: (id) => kit.topicUsers.hasProducer(id),
    lifetime,
    now: clock.data.now,
    warn,
  })
  const registry = () => kit.registry
  const isFrozen = (id: number) => ports.ofNode(id).isFrozen()
  const diagnose = diagnosing({ nodes: view.nodes, isFrozen })
  const seen = { client, image: view.image, groups, registry, running, whyUnavailable, diagnose }

  const kit: Kit = {
    world: ownWorld,
    ...view,
    ...pauses,
    nodeKit(id) {
      const intercept = faults.intercept(id)
      return {
        ...ports.ofNode(id),
        intercept: admit(id, (asked) => {
          kit.topicUsers.note(asked, id)
          const watched = awaitCoordinator(kit.watch?.(asked, id) ?? asked)
          const counted = kit.writes.following(transactions.following(watched))
          return intercept(consumers.following(counted, id))
        }),
        observe(parts) {
          observed.set(id, parts)
          if (parts.broker) parts.broker.host.registryUrl = () => kit.registry?.toldUrl
          if (parts.broker) parts.broker.host.diagnoseGroup = diagnose
          kit.starts.report(parts)
        },
        report,
        checkOpen,
      }
    },
    client,
    faults,
    consumers,
    transactions,
    writes: openWrites(lifetime),
    topicUsers: topicUsers({ isAvailable, topicNameOf, warn }),
    warnings,
    mayFail: new Set(),
    running,
    requests,
    network: ports.network,
    showMessagesWhile: network.showMessagesWhile,
    clock,
    isCompacting: () =>
      view.brokers().some(({ nodeId, replicas }) => replicas.isCompacting() && !isFrozen(nodeId)),
    starts: createTap(),
    eachNode(visit) {
      for (const node of kit.nodes()) visit(node)
      kit.starts.listen(visit)
    },
    operations,
    writeMetadata: metadataWriter({ nodes: observed, running, lifetime }),
    voters: createVoters({ nodes: observed, canTalk: network.canTalk, lifetime }),
    until: createUntil({ ...seen, requests: requests.find }, lifetime),
    closed,
    checkOpen,
    close() {
      close()
      kit.registry?.close()
      own.close()
    },
  }
  return kit
}

const diagnosing =
  (local: LocalNodes) => async (groupId: string, user: Requester, bootstrapServer?: string) => {
    const { answerLocally } = await import('../runtime/diagnosis/serve.ts')
    return answerLocally(local, { groupId, user, bootstrapServer })
  }

/** The latest incarnation of each node, and the metadata that these have. */
function observedNodes() {
  const observed = new Map<number, NodeParts>()
  const nodes = () => [...observed.values()]
  const brokers = () => nodes().flatMap(({ broker }) => broker?.host ?? [])
  const images = () => nodes().map(({ loader }) => loader.image())
  const image = () =>
    images().reduce<MetadataImage | undefined>(
      (newest, each) => (newest === undefined || each.offset > newest.offset ? each : newest),
      undefined,
    )
  return {
    observed,
    nodes,
    brokers,
    images,
    image,
    groups: () => brokers().flatMap(({ groups }) => [...groups.overview()]),
    coordinatorOf(group: string) {
      const offsets = image()?.topicByName(OFFSETS_TOPIC)
      return offsets?.partition(partitionOf(group, offsets.partitionCount()))?.leader
    },
    topicNameOf: (topicId: string) => image()?.topicById(topicId)?.name,
    hasAuthorizer: () => brokers().some(({ config }) => config.text('authorizer.class.name')),
  }
}

function closing() {
  const { promise: closed, resolve } = deferred()
  let isClosed = false
  return {
    closed,
    checkOpen() {
      if (isClosed) throw new UserError('the cluster is closed; start another one')
    },
    close() {
      isClosed = true
      resolve()
    },
  }
}

/** The client connects at its first use. */
function ownClient(
  { random, clock: timers }: World,
  clock: ShiftedClock,
  cluster: Pick<Ports, 'bootstrapServers' | 'login'>,
) {
  // The kit's own requests meet no faults and no ACLs, so other clients must not guess this id.
  const clientId = `${KIT_CLIENT_PREFIX}${random.uuid()}`
  let opened: Client | undefined
  function client(): Client {
    opened ??= openClient({
      bootstrapServers: cluster.bootstrapServers(),
      clientId,
      // Records get the date of the cluster, since retention would delete older ones at once.
      clock: { ...timers, now: clock.steady.now },
      random,
      ...cluster.login,
    })
    return opened
  }
  return { clientId, client, close: () => opened?.close() }
}

/** Lets the requests of the kit and of the console pass. Those of other clients can be paused. */
function admission(ownClientId: string) {
  /** Settles when clients may go on. */
  let pause: Promise<void> | undefined
  const admit =
    (node: number, intercept: Intercept): Intercept =>
    (asked) => {
      if (asked.caller.clientId === ownClientId) {
        if (asked.caller.authorizer !== undefined) Object.assign(asked.caller, asNode(node))
        return asked.handle(asked.request)
      }
      // An open page must not use up the faults of a test. ACLs apply to it, so its id is no secret.
      if (asked.caller.clientId === CONSOLE_CLIENT_ID) return asked.handle(asked.request)
      if (pause === undefined) return intercept(asked)
      blockLater(asked)
      return pause.then(() => intercept(asked))
    }
  return {
    admit,
    whenResumed: async () => pause,
    pauseClients() {
      const { promise, resolve } = deferred()
      pause = promise
      return () => {
        pause = undefined
        resolve()
      }
    },
  }
}
