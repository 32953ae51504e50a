/** The errors in the answers of a ZooKeeper-mode broker, with advice for the operator. */
import { type ErrorName, errorName } from '../../../transport/protocol/errors.ts'
import type { Answer } from './send.ts'

/** The broker has done nothing with such a request, so the same one can be sent again. */
export const refusals: Partial<Record<ErrorName, string>> = {
  CLUSTER_AUTHORIZATION_FAILED:
    "add the controllers' principal to super.users of the brokers, or allow it ClusterAction on the cluster",
  STALE_CONTROLLER_EPOCH:
    'the broker knows a later controller; if this lasts, check that zookeeper.connect names the ZooKeeper of the brokers',
  STALE_BROKER_EPOCH: 'the broker has restarted; it gets everything again once it is unfenced',
}

export const SEE_ITS_LOG = "the broker's log has the reason"

const PARTITIONS_MAX = 100

/** Remembers some of the replicas whose last request has failed. */
export function failedReplicas() {
  const failed = new Map<string, ErrorName>()
  return {
    /** @returns the errors that are new */
    note({ partitions }: Answer): Set<ErrorName> {
      const fresh = new Set<ErrorName>()
      for (const { topicName, partitionIndex, errorCode } of partitions) {
        if (errorCode === 0 && failed.size === 0) continue
        const name = `${topicName}-${partitionIndex}`
        if (errorCode === 0) failed.delete(name)
        else if (!failed.has(name) && failed.size < PARTITIONS_MAX) {
          failed.set(name, errorName(errorCode))
          fresh.add(errorName(errorCode))
        }
      }
      return fresh
    },
    problem(): string | undefined {
      const [first] = failed
      if (first === undefined) return undefined
      const [name, error] = first
      const advice =
        error === 'KAFKA_STORAGE_ERROR' ? 'repair its log directory and restart it' : SEE_ITS_LOG
      return `it answers ${error} for ${name}${failed.size > 1 ? ' and fails for other replicas' : ''}; ${advice}`
    },
  }
}
