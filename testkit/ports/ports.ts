/** Gives each node a disk, clocks and sockets that a test can break or freeze. */
import type { Clock } from '../../actors/ports/clock.ts'
import type { World } from '../../runtime/node/world.ts'
import type { MemoryNetwork } from '../../transport/links/memory/memory.ts'
import type { ReportOperation } from '../controls/operation.ts'
import { type DiskFaults, faultyDisk } from './faulty-disk.ts'
import { createGate, gatedClock } from './gate.ts'
import { networkFaults } from './network.ts'
import { reservingPorts } from './reserved-ports.ts'
import type { ShiftedClock } from './shifted-clock.ts'
import { type ClientSockets, clientSockets } from './sockets.ts'

export type FaultyPorts = {
  world: World
  disk: DiskFaults
  isFrozen(): boolean
  freeze(): void
  thaw(): void
}

type Ports = {
  world: World
  network: MemoryNetwork
  clock: ShiftedClock
  /** For the delays of faults. They do not keep the process alive. */
  timers: Clock
  chance(): number
  report: ReportOperation
  /** Settles when the cluster is closed. */
  closed: Promise<void>
}

export function faultyPorts({ world, network, clock, timers, chance, report, closed }: Ports) {
  const openListener = reservingPorts(world, closed)
  const nodes = new Map<number, FaultyPorts>()
  const sockets = new Map<number, ClientSockets>()

  function create(node: number): FaultyPorts {
    const gate = createGate()
    const { disk, faults } = faultyDisk(world.disk, { node, clock: timers, report })
    const ofClients = clientSockets({ openListener, gate, clock: timers, chance })
    const created: FaultyPorts = {
      world: {
        ...world,
        disk,
        clock: gatedClock(clock.steady, gate),
        dataClock: gatedClock(clock.data, gate),
        openListener: ofClients.openListener,
      },
      disk: faults,
      isFrozen: gate.isFrozen,
      freeze() {
        gate.freeze()
        network.freeze(node)
      },
      thaw() {
        gate.thaw()
        network.thaw(node)
      },
    }
    sockets.set(node, ofClients)
    nodes.set(node, created)
    return created
  }

  return {
    /** A node keeps its ports when it restarts. */
    ofNode: (id: number): FaultyPorts => nodes.get(id) ?? create(id),
    network: networkFaults({ network, sockets, report }),
    whyUnreachable(id: number): string | undefined {
      if (nodes.get(id)?.isFrozen()) return 'is frozen'
      return sockets.get(id)?.isCutOff() ? 'is cut off from clients' : undefined
    },
  }
}
