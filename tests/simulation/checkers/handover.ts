/**
 * P22: a broker in controlled shutdown may end only when every active broker knows the new leaders
 * of its partitions. The check runs when the controller lets the broker stop. A broker that was
 * fenced before has lost its leaderships already, so it may stop at once.
 */
import { BrokerHeartbeat } from '../../../transport/schemas/63-broker-heartbeat.ts'
import type { SimCluster, SimNode } from '../world/cluster.ts'
import { answerOf, requestOf } from './decoded.ts'
import { must } from './violation.ts'

export type HandOverChecker = {
  /** An answer is being sent. */
  answered(api: string, request: Buffer, answer: Buffer): void
}

export function checkHandOvers(cluster: SimCluster): HandOverChecker {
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
    answered(api, request, answer) {
      if (api !== BrokerHeartbeat.name) return
      if (!answerOf(BrokerHeartbeat, request, answer).shouldShutDown) return
      const { brokerId } = requestOf(BrokerHeartbeat, request)
      const brokers = cluster.newestImage()?.brokers()
      if (brokers?.get(brokerId)?.inControlledShutdown !== true) return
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
