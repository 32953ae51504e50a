/** Shared by all parts of a node: identity, time, disk, log directories, link and loggers. */

import { createTransitions, type Transitions } from '../../actors/hosting/transitions.ts'
import { createServiceOrder } from '../../actors/overload/service-order.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import { tapMessages } from '../../actors/requests/messages.ts'
import type { Endpoint } from '../../transport/links/link.ts'
import type { NodeConfig } from '../config/types.ts'
import { checkFormatted } from '../storage/format/check-formatted.ts'
import { openDirectories } from '../storage/store/log-dirs.ts'
import type { Renewals } from '../system/certificate-renewal.ts'
import { createExpiryClock } from './expiry-clock.ts'
import { warnOfHangingSyncs } from './hanging-syncs.ts'
import { killableClock, killableDisk } from './killable.ts'
import { createNodeLifecycle } from './lifecycle.ts'
import { type LinkPorts, type LinkTo, linkOf } from './link.ts'
import { nodeLoggers } from './loggers.ts'
import type { KnownCluster } from './tcp/link.ts'
import { systemWorld, type World } from './world.ts'

export type BaseOptions = {
  node: NodeConfig
  /** A bus that replaces NATS. */
  link?: LinkTo
  tcpCode?: LinkPorts['tcpCode']
  linkOver?: LinkPorts['linkOver']
  log: Logger
  /** If absent: the real world. */
  world?: World
  inspect?: Transitions['inspect']
  /** Whether the node compares its clock with those of the others. If absent: if it has a process of its own. */
  comparesClocks?: boolean
}

export type NodeBase = Awaited<ReturnType<typeof openBase>>

/** @throws UserError with one line that says what to do */
export async function openBase(options: BaseOptions) {
  const { node } = options
  const loggers = nodeLoggers(options.log)
  const log = loggers.of('root')
  const { random, openListener, dial, nodesInProcess = 1, ...world } = options.world ?? systemWorld
  const formatting = checkFormatted(node, world.disk, random)
  const lifecycle = createNodeLifecycle(log)
  const own = (shared: World['clock']) =>
    killableClock(shared, lifecycle, world.isEmbedded ? lifecycle.halt : undefined)
  const clock = own(world.clock)
  const dataClock = world.dataClock === undefined ? clock : own(world.dataClock)
  const { comparesClocks = options.link === undefined && !world.isEmbedded } = options
  const expiry = createExpiryClock({ clock: dataClock, log }, comparesClocks)
  const disk = warnOfHangingSyncs(killableDisk(world.disk, lifecycle), { clock, log })
  const directories = openDirectories({
    disk,
    logDirs: node.logDirs,
    metadataLogDir: node.metadataLogDir,
    nodeId: node.nodeId,
    clusterId: formatting.clusterId,
  })
  for (const path of new Set([...node.logDirs, node.metadataLogDir])) world.disk.makePrivate?.(path)
  directories.onFailure(({ id }, why) => {
    if (id === directories.metadata.id) lifecycle.halt(why)
  })
  const self: Endpoint = { nodeId: node.nodeId, incarnationId: random.uuid() }
  let known: KnownCluster | undefined
  const transitions = createTransitions({ node: node.nodeId, clock, log, inspect: options.inspect })
  const renewals: Renewals = new Map()
  const link = await linkOf({
    ...options,
    renewals,
    transitions,
    self,
    clock,
    random,
    dial,
    halt: lifecycle.halt,
    clusterId: formatting.clusterId,
    log: loggers.of('network'),
    known: () => known,
  })
  const messages = tapMessages(link, clock, log)
  lifecycle.onEnd(() => void link.close())
  return {
    node,
    loggers,
    log,
    formatting,
    lifecycle,
    clock,
    dataClock,
    expiry,
    comparesClocks,
    disk,
    random,
    openListener,
    dial,
    resolveHost: world.resolveHost,
    threads: world.threads,
    isEmbedded: world.isEmbedded === true,
    keepsDeletedUsers: world.keepsDeletedUsers === true,
    directories,
    self,
    link,
    renewals,
    messages,
    order: createServiceOrder(clock),
    halt: lifecycle.halt,
    nodesInProcess,
    transitions,
    /** Gives the link its source of node addresses. */
    showCluster(cluster: KnownCluster): void {
      known = cluster
    },
  }
}
