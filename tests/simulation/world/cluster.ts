/**
 * The simulated cluster: complete production nodes on simulated machines. A machine outlives its
 * node. It keeps the disk, and its node may crash, restart or pause.
 */

import type { Intercept } from '../../../actors/connection/intercept.ts'
import type { MetadataImage } from '../../../actors/metadata/image.ts'
import type { ReplicaKey } from '../../../actors/quorum/types.ts'
import { createKillSwitch, killableClock, killableDisk } from '../../../runtime/node/killable.ts'
import * as migrationCode from '../../../runtime/node/migration/migration.ts'
import { type RunningNode, startNode } from '../../../runtime/node/node.ts'
import type { TraceMark } from '../../../runtime/observe/model/trace.ts'
import type { NodeParts } from '../../../runtime/observe/sources/node-parts.ts'
import type { Dial } from '../../../transport/tcp/dial.ts'
import { dialNobody } from '../../../transport/tcp/failed-socket.ts'
import { InvariantError } from '../../../util/invariant.ts'
import { UserError } from '../../../util/user-error.ts'
import type { SeededRandom } from '../../support/random.ts'
import { createSecondProcesses, type DuplicateProcess } from '../faults/second-process.ts'
import { dialPeer } from './dial-peer.ts'
import { createDisk } from './disk.ts'
import { type ClusterShape, createFormatting, pathOf } from './formatting.ts'
import { createLine } from './line.ts'
import { createNatsNetwork } from './nats-network.ts'
import { createNetwork, type SimNetwork } from './network.ts'
import type { SimLogDirectory, SimNode } from './node.ts'
import { diskOn } from './platforms.ts'
import { linksOf, releases, wrongVersion } from './releases.ts'
import { createMachine, type Scheduler, withTurns } from './scheduler.ts'
import { createSockets, type SimSockets } from './sockets.ts'
import { createTcpNetwork, isForNodes } from './tcp-network.ts'
import { simulatedThreads } from './threads.ts'
import type { Trace } from './trace.ts'
import { tracedDisk } from './traced-disk.ts'
import { loggerOf } from './traced-log.ts'

export { type ClusterShape, loginAddressOf, rackOf } from './formatting.ts'
export type { Formatted, SimLogDirectory, SimNode } from './node.ts'

export type SimCluster = {
  /** Steps between the requests of clients and their handlers, on nodes that start later. */
  intercept: ((node: number) => Intercept) | undefined
  readonly nodes: readonly SimNode[]
  readonly ignoresCase: boolean
  /** The voters that formatting names. */
  readonly founders: readonly ReplicaKey[]
  readonly network: SimNetwork
  readonly sockets: SimSockets
  readonly clusterId: string
  /** The nodes use the production link, over a simulated NATS server. */
  readonly isOverNats: boolean
  readonly isOverTcp: boolean
  /** `log.flush.before.commit` */
  readonly syncsCommits: boolean
  /** `broker.session.timeout.ms` */
  readonly sessionMs: number
  node(id: number): SimNode
  start(node: SimNode): void
  kill(node: SimNode): void
  stop(node: SimNode, handOverMs?: number): void
  /**
   * Starts a second process of a running node, with the same configuration and directories.
   *
   * @returns the error with which it refuses to start
   * @throws Violation if it starts
   */
  startTwin(node: SimNode): Promise<unknown>
  /**
   * Starts a second process with the same node id, but with its own directories, disk and machine,
   * as if somebody had copied the configuration. It ends together with the current life of the
   * node. This works only over the production link.
   */
  startDuplicate(node: SimNode): DuplicateProcess
  /** @param chance decides which of the unsynced data survives */
  powerCut(node: SimNode, chance?: SeededRandom): void
  /**
   * Replaces the disk by an empty one, formatted for the first voters. A former voter is no longer a
   * voter, since a voter is a node id together with a directory id (KIP-853).
   */
  wipe(node: SimNode): void
  /** Replaces a log directory other than the first by an empty, formatted one. */
  replaceDirectory(node: SimNode, path: string): void
  /**
   * The newest image that any node ever had, also a node that died since. It shows what is
   * committed by now.
   */
  newestImage(): MetadataImage | undefined
}

export const WITHOUT_ELR = 'eligible.leader.replicas.version=0'

export type ClusterPorts = {
  scheduler: Scheduler
  random: SeededRandom
  trace: Trace
  /** A node ended by itself, or could not start. */
  onFailure(node: SimNode, why: unknown): void
  /** A node is assembled and starts now. */
  onStarting(node: SimNode, parts: NodeParts): void
}

/** A broker that finds no controller for too long ends, as its configuration demands. */
const foundNoController = (why: unknown): boolean =>
  why instanceof UserError &&
  /\((initial\.broker\.registration|log\.dir\.failure)\.timeout\.ms\)/.test(why.message)

const markOf = ({ id }: SimNode, what: TraceMark['what'], does: string): TraceMark => ({
  node: id,
  what,
  text: `Node ${id} ${does}.`,
})

export function createCluster(shape: ClusterShape, ports: ClusterPorts): SimCluster {
  const { scheduler, random, trace } = ports
  const chance = random.fork('network')
  const line = shape.line && createLine(shape.line, scheduler)
  const tcp = shape.link === 'tcp' ? createTcpNetwork(scheduler, chance, trace, line) : undefined
  const network =
    tcp ??
    (shape.nats === undefined
      ? createNetwork(scheduler, chance, trace, shape.link === 'direct')
      : createNatsNetwork(shape.nats, scheduler, chance, trace, line))
  const sockets = createSockets(scheduler, random.fork('sockets'), trace.detail)
  const ids = random.fork('ids')
  const clusterId = ids.uuid()
  const { brokers, controllers, platform = 'linux' } = shape
  const nodes = Array.from({ length: brokers + controllers }, (_, index) => {
    const id = index + 1
    const machine = createMachine(scheduler, trace.detail, id)
    const directories = Array.from(
      { length: shape.directories?.[index] ?? 1 },
      (_, at): SimLogDirectory => ({ path: pathOf(at), id: ids.uuid() }),
    )
    const node: SimNode = {
      id,
      isBroker: id <= brokers,
      isController: controllers === 0 || id > brokers,
      address: `node-${id}:9092`,
      machine,
      disk: createDisk(machine, random.fork(`disk ${id}`), shape.disk),
      directory: pathOf(0),
      directoryId: directories[0]!.id,
      directories,
      offline: new Set(),
      running: undefined,
      end: undefined,
      parts: undefined,
      lives: 0,
      awakeSinceMs: 0,
      isStricken: false,
      refused: undefined,
      duplicates: new Set(),
      duplicateReplicas: [],
      endedBy: undefined,
      isStopping: false,
      isSuspect: false,
    }
    return node
  })

  const { founders, configOf, format, formatDirectory } = createFormatting(shape, nodes, clusterId)
  for (const node of nodes) format(node)

  function ended(node: SimNode): void {
    node.machine.touch()
    node.running = undefined
    node.end = undefined
    node.parts = undefined
    node.isStricken = false
    node.isStopping = false
    node.offline.clear()
    node.disk.processEnded()
    for (const end of [...node.duplicates]) end()
  }

  /** The node ended by itself, which is correct if its disk failed. */
  function failed(node: SimNode, isCurrent: boolean, why: unknown): void {
    const { isStricken, refused = node.mayRefuse } = node
    node.endedBy = why
    if (isCurrent) ended(node)
    // No fault excuses a broken invariant.
    if (why instanceof InvariantError) ports.onFailure(node, why)
    else if (isCurrent && refused !== undefined && !isStricken) {
      node.refused = undefined
      trace.note(
        'refused to start',
        { node: node.id, why: String(why) },
        markOf(node, 'kill', 'refuses to start'),
      )
      refused(why)
    } else if (isCurrent && isStricken) {
      trace.note(
        'stopped by its disk',
        { node: node.id },
        markOf(node, 'kill', 'ends, since its disk failed'),
      )
    } else if (isCurrent && foundNoController(why)) {
      trace.note(
        'found no controller',
        { node: node.id },
        markOf(node, 'kill', 'ends without a controller'),
      )
      // Start the node again, as a service manager does.
      scheduler.after(1_000, () => {
        if (node.end === undefined) start(node)
      })
    } else ports.onFailure(node, why)
  }

  function start(node: SimNode): void {
    const { machine } = node
    const { detail } = trace
    const number = ++node.lives
    machine.touch()
    node.awakeSinceMs = scheduler.now()
    trace.note('start', { node: node.id, life: number }, markOf(node, 'start', 'starts'))
    // A node that is still starting has no `kill` yet, so end the clock, the disk and the sockets
    // that it uses.
    const life = createKillSwitch()
    let running: RunningNode | undefined
    const end = () => {
      running?.kill()
      life.end()
    }
    node.end = end
    const isCurrent = () => node.end === end
    const own = {
      clock: killableClock(withTurns(machine, node, shape.turnMs), life),
      random: random.fork(`node ${node.id} life ${number}`),
      onEnd: life.onEnd,
    }
    const modelled = node.model && { nodeId: node.id, incarnationId: own.random.uuid() }
    const overTcp = tcp?.portsOf({
      id: node.id,
      machine,
      onEnd: life.onEnd,
      self: () => (isCurrent() ? (modelled ?? node.parts?.endpoint) : undefined),
    })
    if (modelled && overTcp) {
      node.model?.({ ...own, ...overTcp, ...modelled })
      return
    }
    const [inside, outside] = [overTcp?.dial ?? dialNobody, node.dialOutside?.(own)]
    const dial: Dial = (address, events) => {
      const peer = nodes.find((each) => each.address === `${address.host}:${address.port}`)
      if (peer?.refusesPeers) return dialNobody(address, events)
      if (peer !== undefined) {
        const path = { from: node.id, to: peer.id, network, isOver: () => !isCurrent() }
        return dialPeer(sockets, machine, path, life.onEnd)(address, events)
      }
      return (outside && !address.host.startsWith('node-') ? outside : inside)(address, events)
    }
    const disk = diskOn(platform, node.disk, {
      ...own,
      fail: (violation) => ports.onFailure(node, violation),
    })
    if (shape.mixesReleases) {
      node.release = random.fork(`release ${node.id} life ${number}`).pick(releases)
      trace.note('release', { node: node.id, release: node.release })
    }
    const starting = startNode({
      linkOver: linksOf[node.release ?? 'current'],
      tcpCode: overTcp?.code,
      migrationCode,
      comparesClocks: shape.comparesClocks === true,
      node: configOf(node, node.isController && shape.autoJoin),
      link(self, onHandlerError, onOlderProcess, charts) {
        const link = network.link({
          clusterId,
          self,
          machine,
          onHandlerError(api, error) {
            const violation = wrongVersion(error)
            if (violation !== undefined) network.onViolation(violation)
            onHandlerError(api, error)
          },
          onOlderProcess,
          charts,
        })
        life.onEnd(() => void link.close())
        return link
      },
      log: loggerOf(trace, { node: node.id }),
      world: {
        clock: own.clock,
        disk: killableDisk(detail ? tracedDisk(disk, detail, node.id) : disk, life),
        random: own.random,
        threads:
          shape.threads &&
          simulatedThreads(shape.threads, { ...own, random: own.random.fork('threads') }),
        dial,
        openListener(listenerOptions, accept) {
          const open =
            overTcp && isForNodes(listenerOptions)
              ? overTcp.openListener
              : sockets.listenerFor(node.id, machine)
          const listener = open(listenerOptions, accept)
          life.onEnd(() => void listener.close())
          return listener
        },
      },
      ...(cluster.intercept && { intercept: cluster.intercept(node.id) }),
      observe(parts) {
        if (!isCurrent()) return
        node.parts = parts
        ports.onStarting(node, parts)
      },
    })
    starting.then(
      (started) => {
        if (!isCurrent()) return started.kill()
        running = started
        node.running = started
        if (node.refused !== undefined) {
          const serves = () => {
            if (isCurrent()) node.refused = undefined
          }
          started.ready().then(serves, () => {})
        }
        void started.failed.then((why) => {
          failed(node, isCurrent(), why)
        })
      },
      (why: unknown) => {
        if (!isCurrent()) return
        failed(node, true, why)
      },
    )
  }

  function kill(node: SimNode): void {
    trace.note('kill', { node: node.id, life: node.lives }, markOf(node, 'kill', 'is killed'))
    const { end } = node
    ended(node)
    end?.()
  }

  function renew(node: SimNode, directory: SimLogDirectory): void {
    directory.id = ids.uuid()
    node.directoryId = node.directories[0]!.id
  }

  let newest: MetadataImage | undefined
  function newestImage(): MetadataImage | undefined {
    for (const { parts } of nodes) {
      const image = parts?.loader.image()
      if (image !== undefined && image.offset > (newest?.offset ?? -1)) newest = image
    }
    return newest
  }

  const seconds = createSecondProcesses({
    scheduler,
    random,
    trace,
    sockets,
    network,
    clusterId,
    configOf,
    format,
    newestImage,
  })

  const cluster: SimCluster = {
    intercept: undefined,
    nodes,
    ignoresCase: platform !== 'linux',
    founders,
    network,
    sockets,
    clusterId,
    isOverNats: shape.nats !== undefined,
    isOverTcp: tcp !== undefined,
    syncsCommits: shape.config['log.flush.before.commit'] === 'true',
    sessionMs: Number(shape.config['broker.session.timeout.ms'] ?? 9_000),
    node: (id) => nodes[id - 1]!,
    start,
    kill,
    startTwin: seconds.startTwin,
    startDuplicate: seconds.startDuplicate,
    stop(node, handOverMs) {
      trace.note('stop', { node: node.id, life: node.lives }, markOf(node, 'stop', 'shuts down'))
      const { running, end } = node
      node.machine.touch()
      node.isStopping = running !== undefined
      void running?.stop(handOverMs).then(
        () => {
          if (node.end !== end) return
          ended(node)
          trace.note('stopped', { node: node.id })
        },
        (why: unknown) => {
          // Ignore the error of a node that was killed while it stopped.
          if (node.end === end) failed(node, true, why)
        },
      )
    },
    newestImage,
    wipe(node) {
      kill(node)
      node.isSuspect = node.isBroker
      node.disk.wipe()
      for (const directory of node.directories) renew(node, directory)
      format(node)
      trace.note('wipe', { node: node.id, directoryId: node.directoryId })
    },
    replaceDirectory(node, path) {
      kill(node)
      node.isSuspect = node.isBroker
      node.disk.wipe(path)
      const directory = node.directories.find((each) => each.path === path)!
      renew(node, directory)
      formatDirectory(node, directory)
      trace.note('replaceDirectory', { node: node.id, ...directory })
    },
    powerCut(node, chance = random.fork(`power ${node.id} ${node.lives}`)) {
      kill(node)
      // The quorum counts only synced data. Only a broker has to report that it may have lost data.
      node.isSuspect = node.isBroker
      const { lost } = node.disk.powerCut(chance, platform !== 'linux')
      trace.note('powerCut', { node: node.id, lost })
    },
  }
  return cluster
}
