/** The queries that a node serves, in this process or over the link. All are plain JSON. */

import type { EventQuery, Recorded } from './events.ts'
import type { GroupQuestions } from './groups.ts'
import type { ChangesSoFar } from './metadata-changes.ts'
import type { LogPage, LogQuery } from './metadata-log.ts'
import type { Followed, FollowedRecord } from './record-spans.ts'
import type { ClientTelemetry, PushedMetrics, RequestSum } from './requests.ts'
import type { ReplicaMap, StateList, StateQuery } from './states.ts'
import type { NodeStatus } from './status.ts'

export type NodeQueries = GroupQuestions & {
  status: { input: object; answer: NodeStatus }
  follow: { input: FollowedRecord; answer: Followed }
  unfollow: { input: { id: string }; answer: object }
  metadataLog: { input: LogQuery; answer: LogPage }
  metadataChanges: { input: object; answer: ChangesSoFar }
  events: { input: EventQuery; answer: Recorded[] }
  chartStates: { input: StateQuery; answer: StateList }
  replicaMap: { input: { search: string }; answer: ReplicaMap }
  requestSums: { input: object; answer: RequestSum[] }
  clientTelemetry: { input: object; answer: ClientTelemetry }
  pushedMetrics: { input: { instanceId: string }; answer: PushedMetrics }
}

export type QueryName = keyof NodeQueries
export type InputOf<Name extends QueryName> = NodeQueries[Name]['input']
export type ResultOf<Name extends QueryName> = NodeQueries[Name]['answer']

/** The NATS inbox for queries. Kafka has no API of this name. */
export const OBSERVE_INBOX = 'Observe'

/** A query over the link. With `watch`, the node also records its frequent events for a while. */
export type NodeQuery = { name: QueryName; input: object; watch?: boolean }
export type QueryReply<Name extends QueryName = QueryName> =
  { answer: ResultOf<Name> } | { error: string }
