/**
 * P22: a broker in controlled shutdown may end only when every active broker knows the new leaders
 * of its partitions. The check runs when the controller lets the broker stop. A broker that was
 * fenced before, even during its controlled shutdown, may stop at once, as in Kafka.
 */
import { brokerRegistration } from '../../../machines/broker-registration.ts'
import type { NodeParts } from '../../../runtime/observe/common/parts.ts'
import { BrokerHeartbeat } from '../../../transport/schemas/63-broker-heartbeat.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { answerOf, requestOf } from './decoded.ts'
import { must } from './violation.ts'

export type HandOverChecker = {
  starting(node: SimNode, parts: NodeParts): void
  /** An answer is being sent. */
  answered(controllerId: number, api: string, request: Buffer, answer: Buffer): void
}

export function checkHandOvers(cluster: SimCluster): HandOverChecker {
  /**
   * Whether the broker was fenced when a controller last let it stop, by the ids of both. The metadata
   * cannot tell that, since the end of a hand-over fences the broker, too.
   */
  const wasFenced = new Map<string, boolean>()

  /**
   * Finds a partition that the stopping broker still leads in this node's image, although another
   * replica is in sync.
   */
  function stillLed({ parts }: SimNode, stoppingId: number): object | undefined {
    const image = parts?.loader.image()
    for (const topic of image?.topics() ?? []) {
      for (let index = 0; index < topic.partitionCount(); index++) {
        const { leader, isr } = topic.partition(index) ?? { leader: -1, isr: [] }
        if (leader === stoppingId && isr.length > 1) return { topic: topic.name, index, isr }
      }
    }
    return undefined
  }

  return {
    starting({ id }, { controller, transitions }) {
      if (controller === undefined) return
      transitions.listen(
        ({ entity, from }) => wasFenced.set(`${id} ${entity.brokerId}`, from === 'fenced'),
        (chart, { from, to }) =>
          chart === brokerRegistration.id && to === 'shutdownNow' && from !== to,
      )
    },
    answered(controllerId, api, request, answer) {
      if (api !== BrokerHeartbeat.name) return
      if (!answerOf(BrokerHeartbeat, request, answer).shouldShutDown) return
      const { brokerId } = requestOf(BrokerHeartbeat, request)
      const brokers = cluster.newestImage()?.brokers()
      if (brokers?.get(brokerId)?.inControlledShutdown !== true) return
      if (wasFenced.get(`${controllerId} ${brokerId}`)) return
      for (const node of cluster.nodes) {
        const broker = brokers?.get(node.id)
        const isActive = broker !== undefined && !broker.fenced && !broker.inControlledShutdown
        // After a restart, the metadata may still describe the earlier process of a broker.
        const isSameProcess = broker?.incarnationId === node.parts?.endpoint.incarnationId
        if (!isActive || !isSameProcess || node.id === brokerId) continue
        const led = stillLed(node, brokerId)
        must(
          led === undefined,
          'P22',
          'a broker hands over its leaderships before it ends',
          () => ({ stopping: brokerId, node: node.id, led }),
        )
      }
    },
  }
}
