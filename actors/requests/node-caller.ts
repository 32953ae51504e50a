/**
 * The callers that are nodes of the cluster. Only nodes can reach the link, so they are allowed
 * everything and have no authorizer. The callers of clients are made in `actors/connection/calls.ts`.
 */
import type { CallInfo } from '../../transport/links/link.ts'
import type { Caller } from './handler.ts'

/** The principal of a client that has authenticated neither by SASL nor by a certificate. */
export const ANONYMOUS = 'User:ANONYMOUS'

/** SASL and certificates give principals of the type `User`, so no client has this one. */
const NODE = 'Node:'

/** A client may name the owner of a delegation token, so a token never stands for a node. */
export const isNode = (who: Pick<Caller, 'principal' | 'isTokenAuthenticated'>): boolean =>
  who.principal.startsWith(NODE) && !who.isTokenAuthenticated

/** The fields that give a caller the permissions of a node, also at the controller. */
export const asNode = (nodeId: number) => ({ principal: NODE + nodeId, authorizer: undefined })

/** Another node, over the link. Its incarnation id serves as the connection id. */
export const nodeCaller = (
  { version, from }: Pick<CallInfo, 'version' | 'from'>,
  listenerName: string,
): Caller => ({
  apiVersion: version,
  correlationId: 0,
  clientId: `node-${from.nodeId}`,
  principal: NODE + from.nodeId,
  clientAddress: '',
  listenerName,
  connectionId: from.incarnationId,
  incarnationId: from.incarnationId,
})

/** A broker that forwards a request for itself, for example to create an internal topic. */
export const ownCaller = (nodeId: number, apiVersion: number): Caller => ({
  apiVersion,
  correlationId: 0,
  clientId: String(nodeId),
  principal: NODE + nodeId,
  clientAddress: '/127.0.0.1',
  listenerName: '',
  connectionId: '',
})
