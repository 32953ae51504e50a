/** The state of a group that Kafka's protocol does not expose. All times are durations in ms. */

export type GroupTypeName = 'classic' | 'consumer' | 'share' | 'streams'
export type PartitionKey = { topic: string; partition: number }

/** A Fetch names no group, so a member's requests are recognised by these two fields. */
export type ClientKey = { clientId: string; host: string }

export const isSameClient = (a: ClientKey, b: ClientKey): boolean =>
  a.clientId === b.clientId && a.host === b.host

/** A step that the group waits for. The member is removed when `leftMs` have passed. */
export type AwaitedStep = {
  step: 'JoinGroup' | 'SyncGroup' | 'revocation'
  leftMs: number
  waitedMs: number
  /** Those that it must revoke. */
  partitions: PartitionKey[]
}

export type MemberFacts = ClientKey & {
  memberId: string
  /** Its subscription, with regular expressions resolved. */
  topics: string[]
  /** The regular expression of a member of a consumer group, if no topic matches it. */
  unmatched: string | null
  /** Null while the coordinator holds a request of the member, which then sends no heartbeats. */
  session: { timeoutMs: number; leftMs: number } | null
  owes: AwaitedStep | null
}

export type GroupPartition = PartitionKey & {
  /** The start offset in a share group, which its coordinator does not know. Null without one. */
  committed: number | null
  /** When that was last committed, perhaps unchanged. */
  committedAgoMs: number | null
  /** -1 if there is none. */
  leader: number
  replicas: number[]
  /** The members that have it, as indexes into `members`. Only share groups have several. */
  owners: number[]
}

export type GroupFacts = {
  kind: GroupTypeName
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
  /** Compare it with that of a `MemberChange`. */
  offsetsSum: number
  /** The offsets in transactions that have not ended. */
  pending: (PartitionKey & { producerId: number })[]
  /** Why the topology of a streams group cannot run, unless the coordinator mends that itself. */
  topologyProblem: string | null
  /** The topics that `topologyProblem` may name. */
  topologyTopics: string[]
}

/** Something that has happened to a member, or to a client that wanted to become one. */
export type MemberChange = ClientKey & {
  /** `rejoined`: a classic group has a new generation, and its leader was a member before. */
  what: 'joined' | 'rejoined' | 'left' | 'sessionExpired' | 'rebalanceTimeout' | 'refused'
  memberId: string
  agoMs: number
  /** The timeout that has passed. For `joined`, the member's rebalance timeout. */
  timeoutMs: number
  /**
   * The error of `refused`, or the reason that a Java client gives for `left`. For `rejoined`, it is
   * UNKNOWN_SERVER_ERROR if the assignment was too large to be stored.
   */
  detail: string
  /** The sum of the group's committed offsets at that time, which shows whether they have moved since. */
  offsetsSum: number
  /** The member has sent a request after its removal, so its process was not dead. */
  wasAlive: boolean
}

/** A batch of a group that exceeded a limit of `__consumer_offsets`. */
export type OversizedFacts = {
  sizeBytes: number
  /** The name of that configuration. */
  limit: string
  limitBytes: number
  /** Settings of the topic that let the batch pass, each as `name=value`. */
  remedy: string[]
  agoMs: number
}

export type CoordinatorReport = {
  /** The broker's time. */
  nowMs: number
  /** An address at which clients reach the broker. */
  address: string
  /** The offset of the metadata image behind `coordinator`. */
  offset: number
  /** The group's partition of `__consumer_offsets`; null until that topic exists. */
  coordinator: { partition: number; leader: number; replicas: number[] } | null
  /** False at other brokers, and while the coordinator loads. */
  isServing: boolean
  /** Set if that partition has too few in-sync replicas to store commits. */
  shortage: { isr: number[]; minIsr: number } | null
  /** The last one. Absent if it would fit by now. */
  oversized?: OversizedFacts | undefined
  group: GroupFacts | null
  /** The oldest comes first. */
  events: MemberChange[]
}

/** A null offset stands for the first record. */
export type GroupReadPosition = PartitionKey & { committed: number | null }

export type ShareFacts = {
  isReadCommitted: boolean
  /** The records from the start offset to the last delivered one. */
  inFlight: number
  inFlightMax: number
  /** Some of them can be delivered again. */
  hasAvailable: boolean
  /** The first unfinished record, if it has come back without an acknowledgement. */
  returned: { deliveries: number; deliveriesMax: number } | null
  lockMs: number
  /** `share.auto.offset.reset` has chosen the end of the log, and no record was delivered since. */
  isAtFirstOffset: boolean
  locks: { memberId: string; records: number; leftMs: number }[]
}

export type LeaderFacts = PartitionKey & {
  logStart: number
  lastStable: number
  highWatermark: number
  logEnd: number
  isr: number[]
  minIsr: number
  /** The first unread offset that is neither a transaction marker nor aborted. */
  next: number
  /** How long records have waited at `next`, as far as samples show. */
  stillMs: number
  /** When `next` has last risen; null if nobody has seen that. */
  movedAgoMs: number | null
  /** The longest time that records have waited before it rose. */
  lastWaitMs: number
  /** The transaction that holds the last stable offset. */
  heldBy: number | null
  /** Null unless a share session reads the partition. */
  share: ShareFacts | null
}

/** The latest response with records of a partition. */
export type LastDelivery = {
  from: number
  /** Exclusive. */
  to: number
  agoMs: number
  /** How many fetches in a row have got records from that offset. */
  times: number
  /** The size of the first batch, if that is more than the fetch had asked for. */
  oversizedBytes: number | null
}

export type FetchFacts = ClientKey & {
  agoMs: number
  isReadCommitted: boolean
  /** It has a fetch session, so its requests do not name all partitions that it reads. */
  hasSession: boolean
  /** `agoMs`: when a fetch last included the partition. */
  positions: (PartitionKey & { offset: number; agoMs: number; delivery: LastDelivery | null })[]
}

/** An ACL, with the names that `kafka-acls` takes. */
export type DenyRule = {
  principal: string
  host: string
  operation: string
  name: string
  isPrefixed: boolean
}

type Met = ClientKey & { principal: string; agoMs: number }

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

/** The denials, throttles and injected faults that still affect clients at a broker. */
export type IncidentFacts = {
  denials: DenialFacts[]
  throttles: ThrottleFacts[]
  faults: FaultFacts[]
}

export type ReadingReport = {
  partitions: LeaderFacts[]
  fetches: FetchFacts[]
  /** The broker's time. */
  nowMs: number
  /** For how long the broker has noted fetches. */
  notedMs: number
  /** It has noted them since its start. */
  isComplete: boolean
  /** A member of another group may read the same topics, under the same client id and host. */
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
  group: { input: { group: string }; answer: CoordinatorReport }
  /** Also lets the broker note the fetches of clients for a while. */
  groupReading: {
    /** `stillMs` begins anew when `phase` changes. */
    input: {
      group: string
      phase: string
      /** All topics of the group. */
      topics: string[]
      clients: ClientKey[]
      partitions: GroupReadPosition[]
    }
    answer: ReadingReport
  }
  /** Null for partitions that have none. It waits for the share coordinators. */
  startOffsets: {
    input: { group: string; partitions: PartitionKey[] }
    answer: (number | null)[]
  }
  /** For each name, a topic with a similar one, of which this broker leads records. */
  similarTopics: { input: { topics: readonly string[] }; answer: [name: string, similar: string][] }
  obstacles: { input: object; answer: IncidentFacts }
  /** Null while the broker loads transactions. */
  transactionsOf: { input: { producerIds: number[] }; answer: TransactionFacts[] | null }
  /** Those of the partitions that have nothing left but transaction markers and aborted records. */
  readToMarkers: { input: { partitions: GroupReadPosition[] }; answer: GroupReadPosition[] }
}

export const topicPartitionKey = ({ topic, partition }: PartitionKey): string =>
  `${topic}-${partition}`
