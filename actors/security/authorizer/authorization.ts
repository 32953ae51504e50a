/**
 * Authorization checks. An action is a resource type and an operation, such as `Topic:Read`. Without
 * an authorizer, every action is allowed.
 */
import { type ErrorName, reject } from '../../../transport/protocol/errors.ts'

/** Kafka's AclOperation. */
export const operationCodes = {
  All: 2,
  Read: 3,
  Write: 4,
  Create: 5,
  Delete: 6,
  Alter: 7,
  Describe: 8,
  ClusterAction: 9,
  DescribeConfigs: 10,
  AlterConfigs: 11,
  IdempotentWrite: 12,
  CreateTokens: 13,
  DescribeTokens: 14,
  TwoPhaseCommit: 15,
} as const
export type AclOperation = keyof typeof operationCodes

const onConfigs = ['DescribeConfigs', 'AlterConfigs'] as const

/** Kafka's ResourceType, each with its operations and the error of a denial. */
export const resourceOperations = {
  Topic: {
    code: 2,
    operations: ['Read', 'Write', 'Create', 'Delete', 'Alter', 'Describe', ...onConfigs],
    error: 'TOPIC_AUTHORIZATION_FAILED',
    message: 'Topic authorization failed.',
  },
  Group: {
    code: 3,
    operations: ['Read', 'Delete', 'Describe', ...onConfigs],
    error: 'GROUP_AUTHORIZATION_FAILED',
    message: 'Group authorization failed.',
  },
  Cluster: {
    code: 4,
    operations: ['Create', 'Alter', 'Describe', 'ClusterAction', 'IdempotentWrite', ...onConfigs],
    error: 'CLUSTER_AUTHORIZATION_FAILED',
    message: 'Cluster authorization failed.',
  },
  TransactionalId: {
    code: 5,
    operations: ['Write', 'Describe', 'TwoPhaseCommit'],
    error: 'TRANSACTIONAL_ID_AUTHORIZATION_FAILED',
    message: 'Transactional Id authorization failed.',
  },
  DelegationToken: {
    code: 6,
    operations: ['Describe'],
    error: 'DELEGATION_TOKEN_AUTHORIZATION_FAILED',
    message: 'Delegation Token authorization failed.',
  },
  User: {
    code: 7,
    operations: ['CreateTokens', 'DescribeTokens'],
    error: 'DELEGATION_TOKEN_AUTHORIZATION_FAILED',
    message: 'Delegation Token authorization failed.',
  },
} as const
export type AclResource = keyof typeof resourceOperations

/** Kafka does not list Delete among the operations on the cluster, but DeleteTopics accepts it. */
export type AclAction =
  | 'Cluster:Delete'
  | {
      [R in AclResource]: `${R}:${(typeof resourceOperations)[R]['operations'][number]}`
    }[AclResource]

export const splitAction = (action: AclAction) => action.split(':') as [AclResource, AclOperation]

/** The only name of a resource of type Cluster. */
export const CLUSTER_NAME = 'kafka-cluster'

export type Requester = {
  /** From SASL or the client's certificate, otherwise `User:ANONYMOUS`. */
  principal: string
  /** In Kafka's format for a host: `/127.0.0.1`. */
  clientAddress: string
  /** Absent if the node has none, and for requests between nodes, which are always allowed. */
  authorizer?: Authorizer | undefined
  /** How many more denials of this request are logged. Absent: all. */
  budget?: { denialsLeft: number } | undefined
}

export type Authorizer = {
  allows(requester: Requester, action: AclAction, name: string): boolean
  /**
   * Whether the action is allowed on any resource of its type (Kafka's authorizeByResourceType).
   */
  allowsSome(requester: Requester, action: AclAction): boolean
  logDenial(requester: Requester, action: AclAction, name: string): void
  /** With `allow.everyone.if.no.acl.found`: the same authorizer without it. */
  denyingByDefault?: Authorizer
}

export const deniesByDefault = (authorizer: Authorizer | undefined): boolean =>
  authorizer !== undefined && authorizer.denyingByDefault === undefined

/** A copy that may be kept after the request, because it does not refer to the connection. */
export const requesterOf = ({ principal, clientAddress, authorizer }: Requester): Requester => ({
  principal,
  clientAddress,
  authorizer,
})

/** Logs no denial. Use it to filter a list, or if another ACL would also allow the request. */
export const maySee = (requester: Requester, action: AclAction, name = CLUSTER_NAME): boolean =>
  requester.authorizer === undefined || requester.authorizer.allows(requester, action, name)

/** Logs a denial. Use it for the resources that a request names. */
export function isAuthorized(
  requester: Requester,
  action: AclAction,
  name = CLUSTER_NAME,
): boolean {
  if (maySee(requester, action, name)) return true
  if (requester.budget === undefined || requester.budget.denialsLeft-- > 0) {
    requester.authorizer?.logDenial(requester, action, name)
  }
  return false
}

export const mayCreateTopic = (requester: Requester, name: string): boolean =>
  maySee(requester, 'Cluster:Create') || isAuthorized(requester, 'Topic:Create', name)

/** Kafka's error for a denied action. The message begins with Kafka's, and names the action. */
export function authorizationError(action: AclAction): { error: ErrorName; message: string } {
  const [resource, operation] = splitAction(action)
  const { error, message } = resourceOperations[resource]
  const permission = operation.replace(/\B[A-Z]/g, '_$&').toUpperCase()
  return { error, message: `${message} The request needs ${permission} permission.` }
}

/** @throws KafkaError with the resource type's ..._AUTHORIZATION_FAILED */
export function authorize(requester: Requester, action: AclAction, name = CLUSTER_NAME): void {
  if (isAuthorized(requester, action, name)) return
  const { error, message } = authorizationError(action)
  reject(error, message)
}

/** The operations that the requester may perform on a resource, one bit for each code (KIP-430). */
export function authorizedOperations(
  requester: Requester,
  resource: AclResource,
  name = CLUSTER_NAME,
): number {
  let bits = 0
  for (const operation of resourceOperations[resource].operations) {
    if (maySee(requester, `${resource}:${operation}` as AclAction, name))
      bits |= 1 << operationCodes[operation]
  }
  return bits
}
