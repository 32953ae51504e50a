/** The facts about a group that Kafka's protocol does not tell. All times are durations in ms. */

export type GroupKind = 'classic' | 'consumer' | 'share' | 'streams'
export type TopicPartition = { topic: string; partition: number }

/** A Fetch names no group, so a member's requests are recognised by these two fields. */
export type ClientName = { clientId: string; host: string }

export const isSameClient = (a: ClientName, b: ClientName): boolean =>
  a.clientId === b.clientId && a.host === b.host

/** A step that the group waits for. The member is removed when `leftMs` have passed. */
export type Debt = {
  step: 'JoinGroup' | 'SyncGroup' | 'revocation'
  leftMs: number
  /** Those that it must revoke. */
  partitions: TopicPartition[]
}

export type MemberFacts = ClientName & {
  memberId: string
  /** Its subscription, with regular expressions resolved. */
  topics: string[]
  /** Null while the coordinator holds a request of the member, which then sends no heartbeats. */
  session: { timeoutMs: number; leftMs: number } | null
  owes: Debt | null
}

export type GroupPartition = TopicPartition & {
  /** The start offset in a share group, which its coordinator does not know. Null without one. */
  committed: number | null
  /** -1 if there is none. */
  leader: number
  replicas: number[]
  /** The members that have it, as indexes into `members`. Only share groups have several. */
  owners: number[]
}

/** A group as its coordinator knows it. */
export type GroupFacts = {
  kind: GroupKind
  state: string
  /** The generation of a classic group, or the group epoch. */
  epoch: number
  /** Its members subscribe to topics. */
  isSubscribed: boolean
  members: MemberFacts[]
  partitions: GroupPartition[]
  /** The group has too many partitions or members, so some are left out. */
  isCut: boolean
  missingTopics: string[]
  /** Null if nothing was committed. */
  committedAgoMs: number | null
  /** The offsets in transactions that have not ended. */
  pending: (TopicPartition & { producerId: number })[]
  /** Why the topology of a streams group cannot run. */
  topologyProblem: string | null
  /** The topics that `topologyProblem` may name. */
  topologyTopics: string[]
}

export type CoordinatorAnswer = {
  /** The offset of the metadata image behind `coordinator`. */
  offset: number
  /** The group's partition of `__consumer_offsets`; null until that topic exists. */
  coordinator: { partition: number; leader: number; replicas: number[] } | null
  /** False at other brokers, and while the coordinator loads. */
  isServing: boolean
  /** Set if that partition has too few in-sync replicas to store commits. */
  shortage: { isr: number[]; minIsr: number } | null
  group: GroupFacts | null
}

/** A null offset stands for the first record. */
export type Position = TopicPartition & { committed: number | null }

export type ShareFacts = {
  isReadCommitted: boolean
  /** The records from the start offset to the last delivered one. */
  inFlight: number
  inFlightMax: number
  /** Some of them can be delivered again. */
  hasAvailable: boolean
  locks: { memberId: string; records: number; leftMs: number }[]
}

/** A partition as its leader knows it. */
export type LeaderFacts = TopicPartition & {
  logStart: number
  lastStable: number
  highWatermark: number
  logEnd: number
  isr: number[]
  minIsr: number
  /** The first unread offset that is neither a transaction marker nor aborted. */
  next: number
  /** For how long records have waited at `next`, as far as somebody has looked. */
  stillMs: number
  /** When `next` has last risen; null if nobody has seen that. */
  movedAgoMs: number | null
  /** Records have arrived while somebody looked. */
  hasGrown: boolean
  /** The transaction that holds the last stable offset. */
  heldBy: number | null
  /** Null unless a share session reads the partition. */
  share: ShareFacts | null
}

/** The fetches of one client at one broker, since somebody looks at its group. */
export type FetchFacts = ClientName & {
  agoMs: number
  isReadCommitted: boolean
  /** It has a fetch session, so its requests do not name all partitions that it reads. */
  hasSession: boolean
  /** `deliveries`: how many fetches in a row have got records from that offset. */
  positions: (TopicPartition & { offset: number; deliveries: number; agoMs: number })[]
}

/** An ACL, with the names that `kafka-acls` takes. */
export type DenyRule = {
  principal: string
  host: string
  operation: string
  name: string
  isPrefixed: boolean
}

type Met = ClientName & { principal: string; agoMs: number }

export type DenialFacts = Met & {
  resource: 'Group' | 'Topic'
  operation: string
  name: string
  rule: DenyRule | null
}

export type ThrottleFacts = Met & {
  quota: string
  throttleMs: number
  /** Null if the quota was removed since. A null name stands for the default. */
  limit: { value: number; entity: { entityType: string; entityName: string | null }[] } | null
}

export type FaultFacts = Met & {
  api: string
  groups: string[]
  topic: string | null
  effect: string
}

/** The obstacles that clients have met at a broker, and that are still there. */
export type ObstacleFacts = {
  denials: DenialFacts[]
  throttles: ThrottleFacts[]
  faults: FaultFacts[]
}

/** The latest attempt of a client to join has failed with this error. */
export type RefusalFacts = ClientName & { api: string; error: string; agoMs: number }

export type ReadingAnswer = {
  partitions: LeaderFacts[]
  fetches: FetchFacts[]
  refusals: RefusalFacts[]
  /** A member of another group has the client id and the host of a member of this one. */
  sharesClientId: boolean
}

export type TransactionFacts = {
  producerId: number
  transactionalId: string
  state: string
  ageMs: number
  timeoutMs: number
}

export type GroupQuestions = {
  group: { input: { group: string }; answer: CoordinatorAnswer }
  /** Also lets the broker note the requests of these clients for a while. */
  groupReading: {
    /** `stillMs` begins anew when `phase` changes. */
    input: { group: string; phase: string; clients: ClientName[]; partitions: Position[] }
    answer: ReadingAnswer
  }
  obstacles: { input: object; answer: ObstacleFacts }
  /** Null while the broker loads transactions. */
  transactionsOf: { input: { producerIds: number[] }; answer: TransactionFacts[] | null }
  /** Those of the partitions that have nothing left but transaction markers and aborted records. */
  readToMarkers: { input: { partitions: Position[] }; answer: Position[] }
}

export const keyOf = ({ topic, partition }: TopicPartition): string => `${topic}-${partition}`
