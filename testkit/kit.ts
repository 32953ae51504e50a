/**
 * Everything that a test can do to an embedded cluster apart from starting and stopping its nodes. The
 * faults are in the ports of the nodes: clock, disk, network and sockets, as in the simulation.
 */

import type { BrokerHost } from '../actors/apis/hosts/broker.ts'
import {
  blockLater,
  type Intercept,
  type InterceptedRequest,
} from '../actors/connection/intercept.ts'
import { partitionForId } from '../actors/coordinators/base/partition.ts'
import type { MetadataImage } from '../actors/metadata/image.ts'
import { OFFSETS_TOPIC } from '../actors/metadata/topic-names.ts'
import type { Clock } from '../actors/ports/clock.ts'
import type { Logger } from '../actors/ports/logger.ts'
import { asNode } from '../actors/requests/node-caller.ts'
import type { Requester } from '../actors/security/authorizer/authorization.ts'
import { type Client, type ClientOptions, openClient } from '../runtime/client/client.ts'
import type { LocalRegistry } from '../runtime/client/registry/rest.ts'
import type { LocalNodes } from '../runtime/diagnosis/brokers.ts'
import type { World } from '../runtime/node/world.ts'
import { CONSOLE_CLIENT_ID, KIT_CLIENT_PREFIX } from '../runtime/observe/model/console-client.ts'
import type { EachNode, NodeParts } from '../runtime/observe/sources/node-parts.ts'
import type { MemoryNetwork } from '../transport/links/memory/memory.ts'
import { createTap, type Tap } from '../util/tap.ts'
import { UserError } from '../util/user-error.ts'
import type { KitOperation, ReportOperation } from './controls/operation.ts'
import { type Lifetime, poll } from './controls/timeout.ts'
import { createFaults, type Faults } from './faults/faults.ts'
import type { NetworkFaults } from './ports/network.ts'
import { type FaultyPorts, faultyPorts } from './ports/ports.ts'
import { type ShiftedClock, shiftedClock } from './ports/shifted-clock.ts'
import { createVoters, type Voters } from './quorum/voters.ts'
import { metadataWriter, type WriteMetadata } from './quorum/write-metadata.ts'
import { awaitingCoordinators } from './requests/first-coordinator.ts'
import { awaitingNewTopics, type NewTopics, watchingNewTopics } from './requests/new-topics.ts'
import { type Requests, recordRequests } from './requests/requests.ts'
import { type LiveConsumers, liveConsumers } from './reset/live-consumers.ts'
import { type LiveTransactions, liveTransactions } from './reset/live-transactions.ts'
import { type OpenWrites, openWrites } from './reset/open-writes.ts'
import { type TopicUsers, topicUsers } from './reset/topic-users.ts'
import { informedClient } from './until/informed-client.ts'
import { createUntil, type Until } from './until/until.ts'

export type NodeKit = FaultyPorts & {
  intercept: Intercept
  observe(parts: NodeParts): void
  report: ReportOperation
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
  /** Sees each client request before the faults do. Its `handle` runs if the broker handles the request. */
  watch?: (call: InterceptedRequest, node: number) => InterceptedRequest
  faults: Faults
  consumers: LiveConsumers
  transactions: LiveTransactions
  writes: OpenWrites
  topicUsers: TopicUsers
  newTopics: NewTopics
  /** Reports clients that cannot keep up with a control, such as a reset. */
  readonly warnings: Tap<string>
  running(): readonly number[]
  requests: Requests
  network: NetworkFaults
  showMessagesWhile: MemoryNetwork['showMessagesWhile']
  clock: ShiftedClock
  /**
   * Pauses new requests of all clients except the kit's and the console's.
   *
   * @param which - 'all': also those with the console's client id, which any client can choose
   * @returns a function that resumes them
   */
  pauseClients(which?: 'all'): () => void
  whenResumed(): Promise<void>
  /** Reports each node that starts, after its parts are created and before they start. */
  readonly starts: Tap<NodeParts>
  eachNode: EachNode
  /** Reports everything that is done to the cluster, before it takes effect. */
  readonly operations: Tap<KitOperation>
  /** The latest incarnation of each node, running or not. */
  nodes(): NodeParts[]
  images(): MetadataImage[]
  /** The newest image of all nodes. */
  image(): MetadataImage | undefined
  /** The latest incarnation of each broker, running or not. */
  brokers(): BrokerHost[]
  hasAuthorizer(): boolean
  /** Whether a broker that is not frozen compacts a log. */
  isCompacting(): boolean
  /** Whether a running follower in the ISR still has records that its leader has deleted. */
  isDeleting(): boolean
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
  chance(): number
  /** Whether `requests` remembers the requests of clients. */
  keepsRequests: boolean
  waitsForNewTopics: boolean
  /** @param except - ids of brokers to leave out */
  bootstrapServers(except?: readonly number[]): string
  running(): readonly number[]
  /** How the kit's own client connects and authenticates. */
  login: Pick<ClientOptions, 'credentials' | 'dial'>
}

export function createKit(given: Ports): Kit {
  const { network, running } = given
  const base = baseOf(given)
  const { clock, operations, view, observed, lifetime, ports, own, whyUnavailable } = base
  const { client } = own
  const { admit, ...pauses } = admission(own.clientId)
  const ofClients = clientWatchers(given, base)
  const awaitCoordinator = awaitingCoordinators(given.timers, view.brokers)
  const registry = () => kit.registry
  const isFrozen = (id: number) => ports.ofNode(id).isFrozen()
  const diagnose = diagnosing({ nodes: view.nodes, isFrozen })
  const informed = informedClient({ ...given, ...view, client })
  const seen = {
    client: informed.client,
    image: view.image,
    registry,
    running,
    whyUnavailable,
    diagnose,
  }

  function nodeKit(id: number): NodeKit {
    const intercept = kit.faults.intercept(id)
    return {
      ...ports.ofNode(id),
      intercept: admit(id, (call) => {
        kit.topicUsers.note(call, id)
        const watched = awaitCoordinator(kit.watch?.(call, id) ?? call)
        const served = kit.newTopics.following(watched, observed.get(id)?.broker?.host)
        const counted = kit.writes.following(kit.transactions.following(served))
        return intercept(kit.consumers.following(counted, id))
      }),
      observe(parts) {
        observed.set(id, parts)
        if (parts.broker) parts.broker.host.registryUrl = () => kit.registry?.advertisedUrl
        if (parts.broker) parts.broker.host.diagnoseGroup = diagnose
        view.starts.report(parts)
      },
      report: operations.report,
      checkOpen: kit.checkOpen,
    }
  }

  const kit: Kit = {
    world: { ...given.world, clock: given.timers },
    ...view,
    ...pauses,
    ...ofClients,
    ...base.end,
    nodeKit,
    client,
    running,
    network: ports.network,
    showMessagesWhile: network.showMessagesWhile,
    clock,
    isCompacting: () =>
      view.brokers().some(({ nodeId, replicas }) => replicas.isCompacting() && !isFrozen(nodeId)),
    isDeleting: () =>
      hasLateFollower(
        view.brokers().filter(({ nodeId }) => running().includes(nodeId) && !isFrozen(nodeId)),
      ),
    operations,
    writeMetadata: metadataWriter({ nodes: observed, running, lifetime }),
    voters: createVoters({ nodes: observed, canTalk: network.canTalk, lifetime }),
    until: createUntil(
      { ...seen, groups: base.groups, requests: ofClients.requests.find },
      lifetime,
    ),
    close() {
      base.end.close()
      kit.registry?.close()
      informed.close()
      own.close()
    },
  }
  return kit
}

function hasLateFollower(brokers: BrokerHost[]): boolean {
  return brokers.some(({ nodeId, replicas }) =>
    [...replicas.loaded()].some((replica) => {
      const { leader, isr } = replica.context
      const led = brokers.find((each) => each.nodeId === leader)?.replicas.get(replica)
      const own = replica.log?.startOffset() ?? Infinity
      return led !== undefined && isr.includes(nodeId) && own < led.logStartOffset()
    }),
  )
}

/** All other parts of the kit use these: the time, the nodes with their ports, and a client. */
function baseOf(given: Ports) {
  const { world, timers, network, log, chance, running } = given
  const clock = shiftedClock(world.clock)
  const operations = createTap<KitOperation>(log)
  const end = closing()
  const lifetime = { clock: timers, closed: end.closed }
  const own = ownClient(given, clock, awaitingRestart(operations, running, lifetime))
  const { report } = operations
  const ports = faultyPorts({ world, network, clock, timers, chance, report, closed: end.closed })
  const whyUnavailable = (id: number) =>
    running().includes(id) ? ports.whyUnreachable(id) : 'is dead'
  return { ...observedNodes(), clock, operations, end, lifetime, own, ports, whyUnavailable }
}

/** These parts record the requests of clients, inject faults into them, and help clients through a reset. */
function clientWatchers(given: Ports, base: ReturnType<typeof baseOf>) {
  const { timers, log, chance, running } = given
  const { clock, view, observed, topicNameOf, coordinatorOf } = base
  const warnings = createTap<string>()
  warnings.listen(given.warn)
  const warn = warnings.report
  const requests = recordRequests(clock.steady.now, topicNameOf)
  if (!given.keepsRequests) requests.note = () => {}
  const faults = createFaults({
    ...base.lifetime,
    log,
    chance,
    topicNameOf,
    requests,
    report: base.operations.report,
    onObstacle: (node, incident) => observed.get(node)?.incidents.report(incident),
    onHit: (node, faulted) => observed.get(node)?.faulted?.report(faulted),
  })
  const isAvailable = (id: number) => base.whyUnavailable(id) === undefined
  const { reject } = faults
  const users = topicUsers({ isAvailable, topicNameOf, warn })
  return {
    warnings,
    requests,
    faults,
    consumers: liveConsumers({
      clock: timers,
      reject,
      topicNameOf,
      coordinatorOf,
      isAvailable,
      warn,
    }),
    transactions: liveTransactions({
      coordinators: () =>
        view
          .brokers()
          .flatMap((each) => (running().includes(each.nodeId) ? each.transactions : [])),
      client: base.own.client,
      image: view.image,
      isConnected: users.hasProducer,
      lifetime: base.lifetime,
      now: clock.data.now,
      warn,
    }),
    writes: openWrites(base.lifetime),
    topicUsers: users,
    newTopics: (given.waitsForNewTopics ? awaitingNewTopics : watchingNewTopics)({
      clock: timers,
      brokers: () => view.brokers().filter(({ nodeId }) => isAvailable(nodeId)),
      warn,
    }),
  }
}

const diagnosing =
  (local: LocalNodes) => async (groupId: string, user: Requester, bootstrapServer?: string) => {
    const { diagnoseLocally } = await import('../runtime/diagnosis/serve.ts')
    return diagnoseLocally(local, { groupId, user, bootstrapServer })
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
  const starts = createTap<NodeParts>()
  const eachNode: EachNode = (visit) => {
    for (const node of nodes()) visit(node)
    starts.listen(visit)
  }
  const hasAuthorizer = () => brokers().some(({ config }) => config.text('authorizer.class.name'))
  return {
    observed,
    view: { nodes, brokers, images, image, starts, eachNode, hasAuthorizer },
    groups: () => brokers().flatMap(({ groups }) => [...groups.overview()]),
    coordinatorOf(group: string) {
      const offsets = image()?.topicByName(OFFSETS_TOPIC)
      return offsets?.partition(partitionForId(group, offsets.partitionCount()))?.leader
    },
    topicNameOf: (topicId: string) => image()?.topicById(topicId)?.name,
  }
}

function closing() {
  const { promise: closed, resolve } = Promise.withResolvers<void>()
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

/**
 * After the last broker fails, the kit's client would retry for a minute and report only a lost connection. The
 * test may still restart the broker, so wait as `until` does, and name the cause.
 */
function awaitingRestart(
  operations: Tap<KitOperation>,
  running: Ports['running'],
  lifetime: Lifetime,
) {
  const failures = new Map<number, string>()
  operations.listen((operation) => {
    if (operation.call === 'start') failures.delete(operation.node)
    if (operation.call !== 'failed') return
    failures.set(operation.node, `node ${operation.node} has failed: ${operation.why.message}`)
  })
  const look = () => failures.size === 0 || running().length > 0
  return async (): Promise<void> => {
    if (look()) return
    const cause = `no broker runs, and ${[...failures.values()].at(-1)}`
    await poll({ look, why: () => cause }, lifetime)
  }
}

/** The client connects at its first use. */
function ownClient(
  { world: { random }, timers, ...cluster }: Ports,
  clock: ShiftedClock,
  beforeRetry: () => Promise<void>,
) {
  // The kit's own requests bypass faults and ACLs, so other clients must not guess this id.
  const clientId = `${KIT_CLIENT_PREFIX}${random.uuid()}`
  let opened: Client | undefined
  function client(): Client {
    opened ??= openClient({
      bootstrapServers: cluster.bootstrapServers(),
      clientId,
      // Records get the date of the cluster, since retention would delete older ones at once.
      clock: { ...timers, now: clock.steady.now },
      random,
      beforeRetry,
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
  let pausesAll = false
  const admit =
    (node: number, intercept: Intercept): Intercept =>
    (call) => {
      if (call.caller.clientId === ownClientId) {
        if (call.caller.authorizer !== undefined) Object.assign(call.caller, asNode(node))
        return call.handle(call.request)
      }
      // An open page must not use up the faults of a test. ACLs apply to it, so its id is no secret.
      if (call.caller.clientId === CONSOLE_CLIENT_ID && !pausesAll) return call.handle(call.request)
      if (pause === undefined) return intercept(call)
      blockLater(call)
      return pause.then(() => intercept(call))
    }
  return {
    admit,
    whenResumed: async () => pause,
    pauseClients(which?: 'all') {
      const { promise, resolve } = Promise.withResolvers<void>()
      pause = promise
      pausesAll = which === 'all'
      return () => {
        pause = undefined
        pausesAll = false
        resolve()
      }
    },
  }
}
