/** Assembles a node: quorum replica, controller and broker, as `process.roles` says. */

import type { BrokerHost } from '../../actors/apis/hosts/broker.ts'
import { brokerTable } from '../../actors/apis/tables/broker.ts'
import { controllerTable } from '../../actors/apis/tables/controller.ts'
import type { Broker } from '../../actors/broker/broker.ts'
import type { Intercept } from '../../actors/connection/intercept.ts'
import type { MetadataLoader } from '../../actors/metadata/loader.ts'
import type { HandlerTable } from '../../actors/requests/dispatch.ts'
import type { CheckPassword } from '../../actors/security/plain.ts'
import { createTap } from '../../util/tap.ts'
import { sleep } from '../../util/timers.ts'
import { migrates, migrationLacks } from '../config/zookeeper.ts'
import { createMemberHistory } from '../observe/history/member-history.ts'
import { serveQuestions } from '../observe/inbox.ts'
import type { NodeParts } from '../observe/sources/node-parts.ts'
import { brokerAuthorizer } from './authorizers.ts'
import { type BaseOptions, type NodeBase, openBase } from './base.ts'
import { openBroker } from './broker.ts'
import { watchClock } from './clock-watch.ts'
import {
  joinControllers,
  loadMigration,
  type MigrationCode,
  type NodeController,
  openController,
} from './controller.ts'
import { checkControllerAuthorizers } from './controller-authorizers.ts'
import { createIpLimits, type IpLimits } from './ip-limits.ts'
import { type BoundListener, openListeners } from './listeners.ts'
import { type NodeMetadata, openMetadata } from './metadata.ts'
import { raiseMinIsr, shouldRaiseMinIsr } from './min-isr.ts'
import { refuseOlderReleases } from './older-releases.ts'
import { otherClocks } from './other-clocks.ts'
import { serveVersion, versionResponse } from './versions.ts'

export type NodeOptions = BaseOptions & {
  /** Gets the parts of the node after they are created and before they start. */
  observe?: (parts: NodeParts) => void
  migrationCode?: MigrationCode | undefined
  /** Sees the requests of clients before their handlers. */
  intercept?: Intercept
  /** Checks the passwords of PLAIN. */
  checkPassword?: CheckPassword | undefined
  /** Changes which APIs and versions a broker offers to clients. */
  offer?: (table: HandlerTable<BrokerHost>) => HandlerTable<BrokerHost>
}

export type RunningNode = {
  readonly nodeId: number
  /** The advertised addresses, with the ports that the operating system chose. */
  readonly listeners: { name: string; host: string; port: number }[]
  /** Where they listen. Behind a port mapping, that is not what they advertise. */
  readonly bound: { name: string; host: string; port: number }[]
  /**
   * Resolves when clients can use the node: a broker is unfenced and knows of this many unfenced
   * brokers, including itself; a controller knows the leader. Rejects if the node halts before.
   */
  ready(brokers?: number): Promise<void>
  /** For stopping the whole cluster: the controller makes no more decisions, and seeks no successor. */
  stopController(): void
  /** The first part of `stop`: the broker shuts down, and the controller continues. */
  leave(handOverMs: number): Promise<void>
  /**
   * Controlled shutdown: hands over for at most `handOverMs`, then closes everything cleanly. A kill
   * interrupts it. Rejects if the node fails meanwhile.
   */
  stop(handOverMs?: number): Promise<void>
  /** Stops as after `kill -9`. */
  kill(): void
  /** Resolves with the reason if the node halts by itself; never rejects. */
  readonly failed: Promise<Error>
}

/** Kafka's broker also limits its hand-over. Tests and Ctrl-C should not wait longer than this. */
const SHUTDOWN_DEADLINE_MS = 10_000
const KAFKA_LISTENERS_DRAIN_MS = 1_000

/** @throws UserError with one line that says what to do */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const base = await openBase(options)
  const { lifecycle } = base
  try {
    return await startParts(base, options)
  } catch (why) {
    // If the node halted during the start, that is the reason. Close what was opened since, too.
    const reason = lifecycle.isOver() ? await lifecycle.failed : why
    lifecycle.kill()
    lifecycle.tearDown()
    throw reason
  }
}

type Parts = {
  metadata: NodeMetadata
  controller: NodeController | undefined
  broker: Broker | undefined
  listeners: BoundListener[]
}

function spaceAt({ disk }: NodeBase, directory: string) {
  try {
    return disk.space(directory)
  } catch {
    // A directory that has failed has a metric of its own.
    return undefined
  }
}

async function startParts(base: NodeBase, options: NodeOptions): Promise<RunningNode> {
  const { observe, intercept, offer } = options
  const { node, lifecycle, link, loggers, clock, halt, renewals } = base
  let listeners: BoundListener[] = []
  const canMigrate = migrates(node) && !migrationLacks(node)
  const migrationCode = canMigrate ? (options.migrationCode ?? (await loadMigration())) : undefined
  const metadata = await openMetadata(base)
  const { quorum, loader, config } = metadata
  const controller = node.roles.controller
    ? openController(base, metadata, migrationCode)
    : undefined
  const incidents: NodeParts['incidents'] = createTap(base.log)
  const journal = createMemberHistory({ clock, loader, incidents, host: () => broker?.host })
  const broker: Broker | undefined = node.roles.broker
    ? await openBroker(base, metadata, () => listeners, journal.noteEviction)
    : undefined
  const authorizer = broker && brokerAuthorizer(base, loader, incidents)
  const parts: NodeParts = {
    node,
    config,
    clock,
    link,
    quorum,
    loader,
    broker,
    halt,
    endpoint: base.self,
    clusterId: base.formatting.clusterId,
    startedAtMs: clock.now(),
    isOver: lifecycle.isOver,
    spaceAt: (directory) => spaceAt(base, directory),
    metadataSyncs: metadata.syncs.totals,
    controller: controller?.controller,
    migration: controller?.host.migration,
    authorizer: authorizer ?? controller?.host.authorizer,
    listeners: () => listeners,
    order: base.order,
    renewals,
    transitions: base.transitions,
    served: createTap(base.log),
    incidents,
    journal,
    faulted: intercept && createTap(base.log),
    charged: createTap(base.log),
    messages: base.messages,
    commits: metadata.commits,
  }
  observe?.(parts)
  for (const role of [broker, controller])
    if (role) role.host.describeVersion = (id) => versionResponse(parts, id)
  if (controller === undefined) serveVersion(parts)
  if (options.link === undefined) serveOthers(parts)
  if (broker)
    broker.host.tlsProblem = (changed, named) =>
      [...renewals]
        .filter(([name]) => named.includes(name.toLowerCase()))
        .map(([, renewal]) => renewal.problemWith(changed))
        .find(Boolean)
  const ipLimits = await followIpLimits(base, metadata)
  listeners = await openListeners({
    node,
    clock,
    config,
    halt,
    ipLimits,
    renewals,
    openListener: base.openListener,
    transitions: base.transitions,
    order: base.order,
    served: parts.served,
    onRequest: metadata.noteRequest,
    incidents,
    charged: parts.charged,
    ...(intercept && { intercept }),
    quotas: () => loader.image().quotas(),
    clusterSize: () => loader.image(),
    random: base.random,
    checkPassword: options.checkPassword,
    credentials: () => loader.image().credentials(),
    log: loggers.of('network'),
    requests: loggers.of('request'),
    broker: broker && {
      table: journal.noting(offer?.(brokerTable) ?? brokerTable),
      host: broker.host,
      servedToNodes: broker.served,
      hasSession: broker.hasSession,
      authorizer,
    },
    controller: controller && {
      table: controllerTable,
      host: controller.host,
      authorizer: controller.host.authorizer,
    },
  })
  lifecycle.onKill(() => {
    for (const { destroy } of listeners) destroy()
  })
  broker?.host.cutOff.began.listen(() => {
    for (const { isController, connections } of listeners)
      if (!isController) connections.dropWaitingClients()
  })
  if (!base.keepsDeletedUsers) {
    loader.listen(() => {
      for (const { connections } of listeners) connections.endRevokedSessions()
    })
  }
  if (lifecycle.isOver()) throw await lifecycle.failed
  if (controller) joinControllers(base, metadata, { controller: controller.controller, listeners })
  // Over NATS, this waits for the server as long as necessary: a node may start before it.
  await lifecycle.unlessHalted(link.connect())
  await lifecycle.unlessHalted(quorum.start())
  const isInOwnProcess = options.link === undefined && !base.isEmbedded
  if (isInOwnProcess) refuseOlderReleases(base, metadata)
  if (base.comparesClocks) compareClocks(base, metadata)
  // The nodes of one process share their configuration.
  async function beforeServing(): Promise<void> {
    if (authorizer) await checkControllerAuthorizers(base, metadata, authorizer)
    if (broker && shouldRaiseMinIsr(metadata.config, loader.image()))
      await raiseMinIsr(broker.host, base.log)
  }
  const roles = { metadata, controller, broker, listeners }
  return serve(base, roles, isInOwnProcess ? beforeServing : undefined)
}

/** A node in its own process serves queries over the link, and sends them for DiagnoseGroup. */
function serveOthers(parts: NodeParts): void {
  serveQuestions(parts)
  if (parts.broker === undefined) return
  parts.broker.host.diagnoseGroup = async (groupId, user, bootstrapServer) => {
    const { diagnoseOverLink } = await import('../diagnosis/serve.ts')
    return diagnoseOverLink(parts, { groupId, user, bootstrapServer })
  }
}

function compareClocks(base: NodeBase, metadata: NodeMetadata): void {
  const others = otherClocks(base, metadata)
  base.lifecycle.onEnd(watchClock({ ...base, others, compared: base.expiry.compared }))
}

/** The host names in the node's file are looked up before clients connect, and others as they come. */
async function followIpLimits(base: NodeBase, { config, loader }: NodeMetadata): Promise<IpLimits> {
  const limits = createIpLimits({ config, log: base.log, resolveHost: base.resolveHost })
  loader.listen((image, { fromSnapshot, changedConfigs }) => {
    void limits.followQuotas(image.quotas())
    if (fromSnapshot || changedConfigs.length > 0) void limits.refresh()
  })
  await base.lifecycle.unlessHalted(limits.refresh())
  return limits
}

/** A broker that is stopped during its start has not caught up, so its ACLs may be outdated (A3; KIP-801). */
const mayServe = (broker: Broker | undefined): boolean => broker?.state() !== 'shuttingDown'

function serve(base: NodeBase, parts: Parts, beforeServing?: () => Promise<void>): RunningNode {
  const { lifecycle } = base
  const { metadata, broker, listeners } = parts
  const { nodeId } = base.node
  // Controllers serve at once, since their responses may explain why no broker serves.
  for (const listener of listeners) if (listener.isController) listener.open()
  const unfenced = broker?.start() ?? Promise.resolve()
  const serving = unfenced.then(async () => {
    if (beforeServing && mayServe(broker)) await beforeServing()
    if (mayServe(broker) && !lifecycle.isOver()) for (const listener of listeners) listener.open()
  })
  // `ready` reports this failure, but may be called later or never.
  serving.catch(() => {})
  const knowsLeader = metadata.leader.known()
  const shutdown = shutdownOf(base, parts)
  return {
    nodeId,
    listeners: listeners.map(({ name, advertised: { host, port } }) => ({ name, host, port })),
    bound: listeners.map(({ name, bound }) => ({ name, ...bound })),
    ready: async (brokers = 1) => {
      await lifecycle.untilOver(Promise.all([serving, knowsLeader]))
      if (broker !== undefined) await lifecycle.untilOver(imageShows(metadata.loader, brokers))
      if (lifecycle.isOver()) throw new Error(`node ${nodeId} ended before it served`)
    },
    stopController: shutdown.stopController,
    leave: (handOverMs) => lifecycle.untilOver(shutdown.leave(handOverMs)),
    async stop(handOverMs = SHUTDOWN_DEADLINE_MS) {
      if (!lifecycle.isOver()) await lifecycle.untilOver(shutdown.close(handOverMs))
    },
    kill: lifecycle.kill,
    failed: lifecycle.failed,
  }
}

/** A producer that goes on writing with acks=0 delays a stop by at most this time. */
const PENDING_WRITES_MS = 2_000
const POLL_MS = 10

function shutdownOf(base: NodeBase, { metadata, controller, broker, listeners }: Parts) {
  /** A Kafka broker serves for this long after its hand-over. */
  const afterHandOverMs = metadata.config.int('broker.heartbeat.interval.ms')
  let left: Promise<void> | undefined
  let seeksSuccessor = true

  function leave(handOverMs: number, drainClients?: () => Promise<void>): Promise<void> {
    left ??= stopBroker(handOverMs, drainClients)
    return left
  }

  /** No producer repeats a write with acks=0, so such writes are appended before the hand-over. */
  async function stopBroker(handOverMs: number, drainClients?: () => Promise<void>): Promise<void> {
    const { clock } = base
    const endMs = clock.monotonic() + PENDING_WRITES_MS
    const arePending = () => ofBroker.some((listener) => listener.hasPendingWritesWithoutAcks())
    while (arePending() && clock.monotonic() < endMs) await sleep(clock, POLL_MS)
    await broker?.shutdown(handOverMs, drainClients)
  }

  const ofBroker = listeners.filter(({ isController }) => !isController)
  const ofController = listeners.filter(({ isController }) => isController)

  async function drainClients(): Promise<void> {
    await Promise.all(ofBroker.map((listener) => listener.drainClients(afterHandOverMs)))
  }

  return {
    stopController(): void {
      seeksSuccessor = false
      controller?.controller.stop()
    },
    leave: (handOverMs: number) => leave(handOverMs),
    async close(handOverMs: number): Promise<void> {
      const drainMs = Math.min(handOverMs, KAFKA_LISTENERS_DRAIN_MS)
      await leave(handOverMs, handOverMs > 0 ? drainClients : undefined)
      await Promise.all(ofBroker.map(({ drain }) => drain(drainMs)))
      controller?.controller.stop()
      if (seeksSuccessor) await metadata.quorum.stop()
      else metadata.quorum.abandon()
      // Voters may fetch through these listeners, so they close after the leader has resigned.
      await Promise.all(ofController.map(({ drain }) => drain(drainMs)))
      await metadata.store.closeCleanly()
      base.directories.release()
      base.lifecycle.end()
    },
  }
}

function imageShows(loader: Pick<MetadataLoader, 'listen'>, brokers: number): Promise<void> {
  return new Promise((resolve) => {
    let done = false
    loader.listen((image) => {
      if (done) return
      const serving = [...image.brokers().values()].filter(({ fenced }) => !fenced)
      done = serving.length >= brokers
      if (done) resolve()
    })
  })
}
