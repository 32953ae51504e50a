/**
 * The last in-sync replica loses its unsynced data, which eligible leader replicas make harmless
 * (KIP-966). The heartbeats of all other brokers are lost, so that they leave the ISRs without a
 * restart. The heartbeats arrive again only when the last replica is back and could be elected.
 */
import { isElrEnabled } from '../../../actors/metadata/elr-version.ts'
import type { SimNode } from '../world/cluster.ts'
import type { Message } from '../world/network.ts'
import type { Fault } from '../world/script.ts'
import type { DiskFaultPorts } from './disk-faults.ts'
import type { Performed } from './faults.ts'

type Ports = Omit<DiskFaultPorts, 'isHealed' | 'happened' | 'operator'> & {
  happened(name: string): void
}

const LOOK_MS = 100
/** Longer than a session, a restart and a registration. */
const LASTS_MS_MAX = 20_000

export function createLastReplicaFault(ports: Ports) {
  const { scheduler, cluster, checker, find, mayLose, lasting, startLater, happened } = ports
  const { network } = cluster
  let running: object | undefined
  let cannotCopy: SimNode | undefined

  const partitionsOf = ({ id }: SimNode) =>
    Array.from(
      cluster.newestImage()?.walkPartitions({ by: 'replica', brokerId: id }) ?? [],
      ({ partition }) => partition,
    )

  /** It is alone in an ISR, and each of its partitions has a complete replica elsewhere. */
  function isLast(node: SimNode): boolean {
    const partitions = partitionsOf(node)
    return (
      partitions.some(({ isr }) => isr.join() === `${node.id}`) &&
      partitions.every(({ isr, elr }) => isr.length < 2 && elr.some((id) => id !== node.id))
    )
  }

  const isBack = ({ id, parts }: SimNode): boolean => {
    const known = cluster.newestImage()?.brokers().get(id)
    return known?.fenced === false && known.incarnationId === parts?.endpoint.incarnationId
  }

  const perform: Performed['lastReplicaLoses'] = ({ node: target, forMs }) => {
    const node = find(target)
    const image = cluster.newestImage()
    if (!node?.isBroker || !image || !isElrEnabled(image) || !mayLose(node)) return false
    const own = {}
    running = own
    network.intercept = ({ from, what }: Message) => what === 'BrokerHeartbeat' && from !== node.id
    function end(): void {
      if (running !== own) return
      running = undefined
      network.intercept = undefined
    }
    function when(holds: () => boolean, then: () => void): void {
      if (running !== own) return
      if (holds()) then()
      else scheduler.after(LOOK_MS, () => when(holds, then))
    }
    lasting(LASTS_MS_MAX, end)
    when(
      () => isLast(node),
      () => {
        cluster.powerCut(node)
        checker.lost(node.id)
        if (cluster.isOverTcp) cannotCopy = node
        happened('lastReplicaLoses')
        startLater(node, forMs)
        when(() => isBack(node), end)
      },
    )
    // The fault is counted when the power is cut.
    return false
  }

  /** Over TCP, as in Kafka, the records are lost if the eligible replicas crash before one of them leads. */
  function forbids(fault: Fault): boolean {
    const waiting = cannotCopy ? partitionsOf(cannotCopy).filter(({ leader }) => leader < 0) : []
    if (waiting.length === 0) cannotCopy = undefined
    if (['stopAll', 'sitePowerCut', 'changeFiles'].includes(fault.do)) return waiting.length > 0
    return waiting.some(({ elr }) => 'node' in fault && elr.includes(find(fault.node)?.id ?? -1))
  }

  return { perform, forbids, isRunning: () => running !== undefined }
}
