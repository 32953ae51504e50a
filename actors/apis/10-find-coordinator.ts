/**
 * FindCoordinator v0-6: names the broker that coordinates a group or a transactional id; from v4 on for several keys
 * (KIP-699).
 *
 * - The first request creates the internal topic of the coordinators. The response is COORDINATOR_NOT_AVAILABLE until
 *   that partition has a leader that the client's listener can reach.
 * - If the process of a coordinator has just exited, the response waits for the new coordinator.
 * - From v6 on, a key may name a share partition: `groupId:topicId:partition` (KIP-932).
 */

import { FindCoordinator } from '../../transport/messages/10-find-coordinator.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { type ErrorName, errorCodes, KafkaError, reject } from '../../transport/protocol/errors.ts'
import {
  createOffsetsTopic,
  createShareStateTopic,
  createTransactionTopic,
  whyMissing,
} from '../coordinators/base/create-topic.ts'
import { OFFSETS_TOPIC, SHARE_STATE_TOPIC, TRANSACTION_TOPIC } from '../metadata/topic-names.ts'
import { type Caller, handler } from '../requests/handler.ts'
import { authorize, type Requester } from '../security/authorizer/authorization.ts'
import type { BrokerHost } from './hosts/broker.ts'

const SEVERAL_SINCE = 4
const SHARE_SINCE = 6
const shareKey = /.:[\w-]{22}(==)?:[+-]?\d+$/s
const keyTypes = { group: 0, transaction: 1, share: 2 } as const

type Reply = Response<typeof FindCoordinator>
type Coordinator = Reply['coordinators'][number]

export const handleFindCoordinator = handler<typeof FindCoordinator, BrokerHost>(
  FindCoordinator,
  {
    versions: [0, 6],
    needs: {
      'Group:Describe': 'inHandler',
      'TransactionalId:Describe': 'inHandler',
      'Cluster:ClusterAction': 'inHandler',
    },
  },
  (request, caller, host) => {
    const { apiVersion } = caller
    const locate = (key: string): Coordinator => {
      try {
        const kind = kindOf(request.keyType, apiVersion)
        authorizeKey(caller, request.keyType, key)
        const node = coordinatorOf(host, { kind, key }, caller)
        const errorMessage = apiVersion < SEVERAL_SINCE ? null : ''
        return { key, ...node, errorCode: errorCodes.NONE, errorMessage }
      } catch (error) {
        if (error instanceof KafkaError) return unknown(key, error.code, error.message)
        throw error
      }
    }
    const keys = apiVersion < SEVERAL_SINCE ? [request.key] : request.coordinatorKeys
    const respond = () =>
      apiVersion < SEVERAL_SINCE ? responseOfOne(locate(request.key)) : responseOf(keys.map(locate))
    const known = kinds.get(request.keyType)
    const settled = known && host.succession(leadersOf(host, known, keys))
    return settled === undefined ? respond() : settled.then(respond)
  },
  failed,
)

function authorizeKey(caller: Requester, keyType: number, key: string): void {
  if (keyType === keyTypes.group) authorize(caller, 'Group:Describe', key)
  else if (keyType === keyTypes.transaction) authorize(caller, 'TransactionalId:Describe', key)
  else authorize(caller, 'Cluster:ClusterAction')
}

/** The coordinators of one internal topic. */
type Kind = {
  topic: string
  create(host: BrokerHost): void
  partitionFor(host: BrokerHost, key: string): number
}

const kinds: ReadonlyMap<number, Kind> = new Map([
  [
    keyTypes.group,
    {
      topic: OFFSETS_TOPIC,
      create: createOffsetsTopic,
      partitionFor: ({ groups }, key) => groups.partitionFor(key),
    },
  ],
  [
    keyTypes.transaction,
    {
      topic: TRANSACTION_TOPIC,
      create: createTransactionTopic,
      partitionFor: ({ transactions }, key) => transactions.partitionFor(key),
    },
  ],
  [
    keyTypes.share,
    {
      topic: SHARE_STATE_TOPIC,
      create: createShareStateTopic,
      partitionFor: ({ shareState }, key) => shareState.partitionFor(key),
    },
  ],
])

function kindOf(keyType: number, apiVersion: number): Kind {
  const kind = kinds.get(keyType)
  if (kind !== undefined && (keyType !== keyTypes.share || apiVersion >= SHARE_SINCE)) return kind
  reject('INVALID_REQUEST', `unknown coordinator type ${keyType}`)
}

function leadersOf(host: BrokerHost, kind: Kind, keys: string[]): number[] {
  const topic = host.image().topicByName(kind.topic)
  if (topic === undefined) return []
  return keys.map((key) => topic.partition(kind.partitionFor(host, key))?.leader ?? -1)
}

function coordinatorOf(
  host: BrokerHost,
  { kind, key }: { kind: Kind; key: string },
  caller: Caller,
) {
  if (kind.topic === SHARE_STATE_TOPIC && !shareKey.test(key)) {
    reject('INVALID_REQUEST', 'Invalid key format: expected groupId:topicId:partition')
  }
  const image = host.image()
  const topic = image.topicByName(kind.topic)
  if (topic === undefined) {
    kind.create(host)
    reject('COORDINATOR_NOT_AVAILABLE', whyMissing(kind.topic))
  }
  const partition = kind.partitionFor(host, key)
  const state = topic.partition(partition)
  const leaderId =
    state && host.cutOff.redirects(caller) ? host.cutOff.likelyLeader(state) : state?.leader
  const leader = image.brokers().get(leaderId ?? -1)
  const endpoint = leader?.endpoints.find(({ name }) => name === caller.listenerName)
  if (leader === undefined || leader.fenced || endpoint === undefined) {
    reject('COORDINATOR_NOT_AVAILABLE', `${kind.topic}-${partition} has no available leader`)
  }
  return { nodeId: leader.id, host: endpoint.host, port: endpoint.port }
}

const unknown = (key: string, error: ErrorName, errorMessage: string | null): Coordinator => ({
  key,
  nodeId: -1,
  host: '',
  port: -1,
  errorCode: errorCodes[error],
  errorMessage,
})

const unusedFields = {
  errorCode: errorCodes.NONE,
  errorMessage: null,
  nodeId: 0,
  host: '',
  port: 0,
}

const responseOf = (coordinators: Coordinator[]): Reply => ({
  throttleTimeMs: 0,
  ...unusedFields,
  coordinators,
})

const responseOfOne = ({ key: _, ...node }: Coordinator): Reply => ({
  throttleTimeMs: 0,
  ...node,
  coordinators: [],
})

function failed(
  { key, coordinatorKeys }: Request<typeof FindCoordinator>,
  error: ErrorName,
  message: string | null,
): Reply {
  if (coordinatorKeys.length === 0) return responseOfOne(unknown(key, error, message))
  return responseOf(coordinatorKeys.map((each) => unknown(each, error, message)))
}
