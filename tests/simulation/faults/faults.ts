/**
 * Performs the faults of a script. A fault that lasts ends by itself, or when all faults heal. A
 * fault without a target does nothing, for example because its node is dead or no leader is known.
 *
 * A disk loses data only in a calm moment, and only if an intact copy of each record remains in the
 * ISR. No other fault happens until its broker has registered again, which tells the controller of
 * the loss. The ISR might otherwise shrink to the replica that lost its data, and the eligible
 * replicas be killed. `last-replica.ts` and `change-files.ts` take the data of an
 * ISR's last member.
 */

import type { Checker } from '../checkers/checker.ts'
import type { Client } from '../clients/client.ts'
import { sendInvalidRequests } from '../clients/invalid-requests.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { calmCheck, calmSyncMs } from '../world/disk.ts'
import { type NetworkFaults, quietNetwork } from '../world/paths.ts'
import type { Scheduler } from '../world/scheduler.ts'
import type { Fault, Target } from '../world/script.ts'
import type { Trace } from '../world/trace.ts'
import { createChangeFilesFault } from './change-files.ts'
import { createClientFaults } from './client-faults.ts'
import { createDiskFaults } from './disk-faults.ts'
import { createLastReplicaFault } from './last-replica.ts'
import { createLinkFaults } from './link-faults.ts'
import { HEALED, markOfFault } from './marks.ts'
import { expectReorderedWrites } from './reordered-writes.ts'
import { endDuplicates } from './second-process.ts'
import { createOperator } from './voter-faults.ts'
import { createZombieFaults } from './zombie-faults.ts'

export type Faults = {
  /** Sets the faults of the links from now on. */
  setNetwork(faults: NetworkFaults): void
  /** @returns false if the fault had no target, or is not allowed now */
  perform(fault: Fault): boolean
  /** Ends all faults and starts all nodes that are down. */
  heal(): void
  isHealed(): boolean
  /** Some fault has not ended yet. */
  isLasting(): boolean
  /** An operator changes files. The faults must not heal before that has ended. */
  isChangingFiles(): boolean
  /** Counts a fault that was performed elsewhere. */
  happened(name: string): void
  injected(): ReadonlyMap<string, number>
}

export type FaultPorts = {
  scheduler: Scheduler
  trace: Trace
  cluster: SimCluster
  checker: Checker
  client(name: string): Client
  /** Reports a violation that is found later. */
  fail(why: unknown): void
}

export type Performed = { [K in Fault['do']]: (fault: Extract<Fault, { do: K }>) => boolean }

/** The node that the target stands for at present. Undefined if there is none. */
export function resolve(cluster: SimCluster, target: Target): SimNode | undefined {
  if (typeof target === 'number') return cluster.nodes[target - 1]
  if (target === 'controller') {
    const led = cluster.nodes
      .map((node) => ({ node, epoch: node.parts?.quorum.rpc.leadership()?.epoch ?? -1 }))
      .reduce((newest, each) => (each.epoch > newest.epoch ? each : newest))
    return led.epoch < 0 ? undefined : led.node
  }
  const [, topic, partition] = /^leader of (.+)-(\d+)$/.exec(target) ?? []
  if (topic === undefined) throw new Error(`no node is called ${JSON.stringify(target)}`)
  const state = cluster.newestImage()?.topicByName(topic)?.partition(Number(partition))
  return state === undefined || state.leader < 0 ? undefined : cluster.node(state.leader)
}

export function createFaults(ports: FaultPorts): Faults {
  const { scheduler, trace, cluster, checker } = ports
  const { nodes, network, sockets } = cluster
  const counts = new Map<string, number>()
  const endings = new Set<() => void>()
  let isHealed = false

  const happened = (name: string) => void counts.set(name, (counts.get(name) ?? 0) + 1)

  function lasting(ms: number, end: () => void): true {
    const once = () => {
      if (endings.delete(once)) end()
    }
    endings.add(once)
    scheduler.after(ms, once)
    return true
  }

  const startLater = (node: SimNode, ms: number) =>
    lasting(ms, () => {
      if (node.end === undefined) cluster.start(node)
    })

  const find = (target: Target) => resolve(cluster, target)
  const operator = createOperator({ ...ports, find })

  function endAll(): void {
    for (const end of [...endings]) end()
  }

  const files = createChangeFilesFault({ ...ports, endOthers: endAll, happened })

  /** Whether the disk of this node may lose unsynced data. */
  function mayLose(node: SimNode): boolean {
    const { lossRate, stallRate } = network.faults
    if (endings.size > 0 || lossRate > 0.05 || stallRate > 0) return false
    const isCalm = nodes.every(({ parts, machine }) => parts !== undefined && !machine.isPaused())
    if (!isCalm) return false
    const image = cluster.newestImage()
    // A broker that restarted and has not registered yet is about to leave each ISR.
    const serves = (id: number) => {
      const known = image?.brokers().get(id)
      const { endpoint } = cluster.node(id).parts!
      return known?.fenced === false && known.incarnationId === endpoint.incarnationId
    }
    for (const topic of image?.topics() ?? []) {
      for (let index = 0; index < topic.partitionCount(); index++) {
        const { replicas, isr } = topic.partition(index)!
        const isHeld = isr.some((id) => id !== node.id && serves(id))
        if (replicas.includes(node.id) && !isHeld) return false
      }
    }
    return true
  }

  function cutPower(node: SimNode): void {
    expectReorderedWrites(ports, node)
    cluster.powerCut(node)
  }

  const lastReplica = createLastReplicaFault({
    ...ports,
    find,
    mayLose,
    lasting,
    startLater,
    happened,
  })

  const performed: Performed = {
    kill({ node: target, forMs }) {
      const node = find(target)
      if (node?.end === undefined) return false
      cluster.kill(node)
      return startLater(node, forMs)
    },
    powerCut({ node: target, forMs }) {
      const node = find(target)
      if (node?.end === undefined || !mayLose(node)) return false
      cutPower(node)
      checker.lost(node.id)
      return startLater(node, forMs)
    },
    sitePowerCut({ forMs }) {
      // A replica that has just lost its disk may still be in an ISR, and could be its last member afterwards.
      const isWhole = ({ parts, isSuspect, offline }: SimNode) =>
        parts !== undefined && !isSuspect && offline.size === 0
      if (!nodes.every(isWhole) || files.isRunning()) return false
      for (const node of nodes) cutPower(node)
      for (const node of nodes) {
        checker.lost(node.id)
        startLater(node, forMs)
      }
      return true
    },
    ...createDiskFaults({
      ...ports,
      find,
      mayLose,
      operator,
      lasting,
      startLater,
      isHealed: () => isHealed || files.isRunning(),
      happened,
    }),
    lastReplicaLoses: lastReplica.perform,
    changeFiles: files.perform,
    stop({ node: target, forMs }) {
      const node = find(target)
      if (node?.running === undefined) return false
      cluster.stop(node)
      return startLater(node, forMs)
    },
    stopAll({ forMs }) {
      const running = nodes.filter(({ running }) => running !== undefined)
      if (running.some(({ machine, isStopping }) => isStopping || machine.isPaused())) return false
      for (const node of running) node.running?.stopController()
      for (const node of running) cluster.stop(node, 0)
      for (const node of running) startLater(node, forMs)
      return running.length > 0
    },
    pause({ node: target, forMs }) {
      const node = find(target)
      if (node?.end === undefined || node.machine.isPaused()) return false
      endDuplicates(node, scheduler.now() + forMs)
      node.machine.pauseUntil(scheduler.now() + forMs)
      return true
    },
    // While the first process starts, either of the two may win. Only a running node certainly
    // holds its directories.
    secondProcess({ node: target }) {
      const node = find(target)
      if (node?.running === undefined || node.isStopping || node.machine.isPaused()) return false
      if (node.isStricken || node.offline.size > 0 || node.disk.faults.check !== calmCheck)
        return false
      const { lives } = node
      cluster.startTwin(node).then(
        (why) => trace.note('second process refused', { node: node.id, why: String(why) }),
        (why: unknown) => {
          if (node.lives === lives && node.running !== undefined) ports.fail(why)
        },
      )
      return true
    },
    // Simulated links have one place for each node id, like the links within one process.
    namesake({ node: target, forMs }) {
      const node = find(target)
      if (!cluster.isOverNats || node?.running === undefined || node.isStopping) return false
      // If two processes start or resume at the same time, either of them may stay.
      if (scheduler.now() - node.awakeSinceMs < 2_000) return false
      return lasting(forMs, cluster.startDuplicate(node).end)
    },
    ...createLinkFaults({ cluster, find, lasting }),
    ...createClientFaults({ ...ports, find, lasting }),
    ...createZombieFaults({ ...ports, lasting }),
    clientCut({ node: target, forMs }) {
      const node = find(target)
      if (node === undefined) return false
      sockets.unreachable.add(node.id)
      return lasting(forMs, () => sockets.unreachable.delete(node.id))
    },
    slowSync({ node: target, syncMs, forMs, how }) {
      const node = find(target)
      if (node === undefined) return false
      const { faults } = node.disk
      faults.syncMs = syncMs
      if (how === 'hangs') {
        faults.hangsUntil = node.machine.monotonic() + forMs
        faults.readsHangUntil = faults.hangsUntil
        // A synchronous call stops the node meanwhile, and its last check may be a second old.
        if (forMs + 2_000 > cluster.sessionMs) endDuplicates(node, scheduler.now() + forMs)
      }
      // Return to the calm value. The value before may come from another fault that has ended
      // since.
      return lasting(forMs, () => {
        faults.syncMs = calmSyncMs
      })
    },
    slowTurns({ node: target, turnMs, forMs }) {
      const node = find(target)
      if (node === undefined) return false
      node.slowTurnMs = turnMs
      return lasting(forMs, () => {
        node.slowTurnMs = 0
      })
    },
    clockStep({ node: target, byMs }) {
      find(target)?.machine.stepClock(byMs)
      return true
    },
    clockDrift({ node: target, rate, forMs }) {
      const node = find(target)
      if (node === undefined) return false
      node.machine.setRate(rate)
      return lasting(forMs, () => node.machine.setRate(1))
    },
    hostile({ node: target, seed, forMs }) {
      const node = find(target)
      return (
        node?.isBroker === true && lasting(forMs, sendInvalidRequests(sockets, node.address, seed))
      )
    },
    changeVoters({ node: target }) {
      const node = find(target)
      return node !== undefined && operator.change(node)
    },
    reset() {
      sockets.resetAll()
      return true
    },
  }

  return {
    setNetwork(faults) {
      network.faults = { ...faults }
    },
    perform(fault) {
      if (lastReplica.isRunning() || lastReplica.forbids(fault) || files.isRunning()) return false
      if (nodes.some(({ isSuspect }) => isSuspect)) return false
      // A fault may change who its target is, so the mark is made first.
      const mark = trace.detail && markOfFault(fault, (target) => find(target)?.id)
      if (!performed[fault.do](fault as never)) return false
      happened(fault.as ?? fault.do)
      trace.note('fault', fault, mark)
      return true
    },
    heal() {
      isHealed = true
      network.faults = { ...quietNetwork }
      endAll()
      network.healAll()
      network.gapMsMax = 0
      network.intercept = undefined
      sockets.unreachable.clear()
      // A node uses a failed directory again only after a restart.
      for (const node of nodes) if (node.offline.size > 0) cluster.kill(node)
      for (const node of nodes) if (node.end === undefined) cluster.start(node)
      trace.note('healed', {}, HEALED)
    },
    isHealed: () => isHealed,
    isChangingFiles: files.isRunning,
    isLasting: () => endings.size > 0,
    happened,
    injected: () => counts,
  }
}
