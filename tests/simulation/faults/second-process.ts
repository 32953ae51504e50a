/**
 * Starts a second process beside a running node. It uses the same directories, which it must not
 * get, or only the same node id. The latter happens if an operator copies a configuration and
 * forgets to change `node.id`.
 */

import type { MetadataImage } from '../../../actors/metadata/image.ts'
import { createKillSwitch, killableClock, killableDisk } from '../../../runtime/node/killable.ts'
import { type NodeOptions, type RunningNode, startNode } from '../../../runtime/node/node.ts'
import type { NodeParts } from '../../../runtime/observe/sources/node-parts.ts'
import { dialNobody } from '../../../transport/tcp/failed-socket.ts'
import { UserError } from '../../../util/user-error.ts'
import type { SeededRandom } from '../../support/random.ts'
import { must, Violation } from '../checkers/violation.ts'
import type { Formatted, SimNode } from '../world/cluster.ts'
import { createDisk } from '../world/disk.ts'
import type { SimNetwork } from '../world/network.ts'
import { createMachine, type Scheduler } from '../world/scheduler.ts'
import type { SimSockets } from '../world/sockets.ts'
import type { Trace } from '../world/trace.ts'
import { loggerOf } from '../world/traced-log.ts'

/** A second process with the same node id and with directories of its own. */
export type DuplicateProcess = {
  /** Set when the process has assembled its node. */
  parts: NodeParts | undefined
  /** The error with which it ended by itself. Undefined if it runs, or was ended from outside. */
  endedBy: unknown
  end(): void
}

type Ports = {
  scheduler: Scheduler
  random: SeededRandom
  trace: Trace
  sockets: SimSockets
  network: SimNetwork
  clusterId: string
  configOf(node: Formatted): NodeOptions['node']
  format(node: Formatted): void
  newestImage(): MetadataImage | undefined
}

export function createSecondProcesses(ports: Ports) {
  const { scheduler, random, trace, sockets, network, clusterId, configOf, format } = ports
  let duplicates = 0
  const living = new Set<{ id: number; namesake: DuplicateProcess }>()
  // When the session of the first process has ended, the second one may register in its place, with
  // an empty disk. The fault `wipe` already plays that, so end the second process here. The first
  // process will notice later.
  scheduler.onStep(() => {
    for (const { id, namesake } of living) {
      const known = ports.newestImage()?.brokers().get(id)
      if (known && known.incarnationId === namesake.parts?.endpoint.incarnationId) namesake.end()
    }
  })

  async function startTwin(node: SimNode): Promise<unknown> {
    const { machine, disk, id } = node
    const life = createKillSwitch()
    let spoke: string | undefined
    const none = (what: string) => (): never => {
      spoke = what
      throw new Error(`a second process has no ${what}`)
    }
    try {
      const running = await startNode({
        node: configOf(node),
        link: none('link'),
        log: loggerOf(trace, { node: id, twin: true }),
        world: {
          clock: killableClock(machine, life),
          disk: killableDisk(disk, life),
          random: random.fork(`node ${id} twin`),
          openListener: none('listener'),
          dial: none('connection'),
        },
      })
      running.kill()
    } catch (why) {
      const isRejected = spoke === undefined && why instanceof UserError
      must(isRejected, 'S13', 'a data directory has one process', () => ({ id, why: String(why) }))
      return why
    } finally {
      life.end()
    }
    throw new Violation('S13', 'a data directory has one process', { id })
  }

  function startDuplicate(beside: SimNode): DuplicateProcess {
    const { id, isBroker, isController, directory: path } = beside
    const number = ++duplicates
    const chance = random.fork(`namesake ${number}`)
    const machine = createMachine(scheduler, trace.detail, id)
    const disk = createDisk(machine, chance.fork('disk'))
    const node: Formatted = {
      id,
      isBroker,
      isController,
      address: `namesake-${number}:9092`,
      machine,
      disk,
      directories: [{ path, id: chance.uuid() }],
    }
    format(node)
    const life = createKillSwitch()
    const namesake: DuplicateProcess = { parts: undefined, endedBy: undefined, end }
    const row = { id, namesake }
    let running: RunningNode | undefined
    function end(): void {
      if (life.isOver()) return
      beside.duplicates.delete(end)
      living.delete(row)
      running?.kill()
      life.end()
      trace.note('namesake ended', { node: id, number })
    }
    beside.duplicates.add(end)
    living.add(row)
    trace.note('namesake starts', { node: id, number })
    const ended = (why: unknown) => {
      if (life.isOver()) return
      namesake.endedBy = why
      trace.note('namesake ended by itself', { node: id, number, why: String(why) })
      end()
    }
    startNode({
      node: configOf(node),
      link(self, onHandlerError, onOlderProcess) {
        const link = network.link({
          clusterId,
          self,
          machine,
          onHandlerError,
          onOlderProcess,
          isDuplicate: true,
        })
        life.onEnd(() => void link.close())
        return link
      },
      log: loggerOf(trace, { node: id, namesake: number }),
      world: {
        clock: killableClock(machine, life),
        disk: killableDisk(disk, life),
        random: chance.fork('node'),
        dial: dialNobody,
        openListener(listenerOptions, accept) {
          const listener = sockets.listenerFor(id, machine)(listenerOptions, accept)
          life.onEnd(() => void listener.close())
          return listener
        },
      },
      observe(parts) {
        namesake.parts = parts
        beside.duplicateReplicas.push(parts.quorum.rpc.replica)
      },
    }).then((started) => {
      if (life.isOver()) return started.kill()
      running = started
      void started.failed.then(ended)
    }, ended)
    return namesake
  }

  return { startTwin, startDuplicate }
}

/**
 * Another process with this id may take over while the node stands still, and clients would continue
 * with that one. So end such processes first, and start none until the node runs again.
 */
export function endDuplicates(node: SimNode, untilMs: number): void {
  for (const end of [...node.duplicates]) end()
  node.awakeSinceMs = Math.max(node.awakeSinceMs, untilMs)
}
