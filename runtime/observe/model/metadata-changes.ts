/** Summarizes the metadata log for the timeline. Similar changes in quick succession are merged. */
import type { LogRecord } from './metadata-log.ts'
import { ZK_MIGRATION_STATES } from './migration.ts'

export type MigrationChange = 'preMigration' | 'copyAborted' | 'migration' | 'postMigration'

export type BrokerChange =
  'registered' | 'zkRegistered' | 'unfenced' | 'stopping' | 'fenced' | 'unregistered'

export type MetadataChange = {
  offset: number
  timeMs: number
  what:
    | BrokerChange
    | ('leader' | 'offline' | 'isrShrunk' | 'isrExpanded' | 'isr' | 'reassigned')
    | ('elrExpanded' | 'elrShrunk' | 'leaderFromElr' | 'uncleanLeader')
    | ('topicCreated' | 'topicDeleted' | 'topicCopied')
    | MigrationChange
  /** The broker that has changed, or that has left or joined the ISR or the ELR; -1 if none. */
  broker: number
  /** The change of a broker that was committed in the same batch. */
  cause?: { what: BrokerChange; broker: number }
  count: number
  /** The first partitions, such as `orders-0`, or topics. */
  names: string[]
  /** The new leaders; or the ISR or the replicas of the first partition. */
  brokers: number[]
}

/** While a node's summary is behind, it reports no changes. */
export type ChangesSoFar = { changes: MetadataChange[]; isBehind: boolean }

export type MetadataSummary = {
  /** Takes the records in the order of their offsets. */
  add(record: LogRecord): void
  forgetPartitions(): void
  /** The oldest first. Call it only at the end of a batch. */
  changes(): MetadataChange[]
}

type Found = Pick<MetadataChange, 'what' | 'broker' | 'brokers'> & { name?: string }
export type PartitionFields = {
  partitionId: number
  leader: number
  isr: number[] | null
  replicas: number[] | null
  eligibleLeaderReplicas?: number[] | null
  lastKnownElr?: number[] | null
}
type Known = { leader: number; isr: number[]; elr: number[] }

const CHANGES_MAX = 500
const NAMES_MAX = 3
const BURST_MS = 2_000
const NO_BROKERS: number[] = []
/** In a PartitionChangeRecord, this leader and lists that are null stand for no change. */
export const SAME_LEADER = -2

function brokerChange({ type, fields }: LogRecord): BrokerChange | undefined {
  if (type === 'RegisterBrokerRecord')
    return fields['isMigratingZkBroker'] ? 'zkRegistered' : 'registered'
  if (type === 'UnregisterBrokerRecord') return 'unregistered'
  if (type === 'FenceBrokerRecord') return 'fenced'
  if (type === 'UnfenceBrokerRecord') return 'unfenced'
  if (type !== 'BrokerRegistrationChangeRecord') return undefined
  if (fields['fenced']) return fields['fenced'] === 1 ? 'fenced' : 'unfenced'
  return fields['inControlledShutdown'] ? 'stopping' : undefined
}

function electionOf(
  { leader, replicas }: PartitionFields,
  before: Known | undefined,
): Found['what'] {
  if (leader < 0) return 'offline'
  // At the end of a reassignment, the new leader may join the ISR with the same record.
  if (before === undefined || before.isr.includes(leader) || replicas) return 'leader'
  return before.elr.includes(leader) ? 'leaderFromElr' : 'uncleanLeader'
}

/** @param before - absent if the partition's creation is no longer in the log */
function partitionChanges(change: PartitionFields, before?: Known): Found[] {
  const { leader, isr, replicas, eligibleLeaderReplicas: elr } = change
  const found: Found[] = []
  const note = (what: Found['what'], brokers: number[], broker = -1) =>
    found.push({ what, broker, brokers })
  if (replicas) note('reassigned', replicas)
  if (leader !== SAME_LEADER && leader !== before?.leader)
    note(electionOf(change, before), leader < 0 ? [] : [leader])
  if (elr && before) {
    for (const id of elr) if (!before.elr.includes(id)) note('elrExpanded', elr, id)
    // An ISR change that clears the ELR is reported only as an ISR change.
    for (const id of isr ? [] : before.elr) if (!elr.includes(id)) note('elrShrunk', elr, id)
  }
  if (isr === null) return found
  if (before === undefined) note('isr', isr)
  for (const id of before?.isr ?? []) if (!isr.includes(id)) note('isrShrunk', isr, id)
  // An election explains why the leader is in the ISR.
  const joined = isr.filter((id) => before?.isr.includes(id) === false && id !== leader)
  for (const id of joined) note('isrExpanded', isr, id)
  return found
}

/** Finds what a record changes. It remembers the leader, ISR and ELR of each partition. */
function findChanges(topics: Map<unknown, Known[]>, record: LogRecord): Found[] {
  const { type, fields, topic = String(fields['topicId']) } = record
  const ofTopic = { broker: -1, brokers: [], name: topic }
  if (type === 'TopicRecord') return [{ what: 'topicCreated', ...ofTopic }]
  if (type === 'RemoveTopicRecord') {
    topics.delete(fields['topicId'])
    return [{ what: 'topicDeleted', ...ofTopic }]
  }
  if (type !== 'PartitionRecord' && type !== 'PartitionChangeRecord') return []
  const change = fields as PartitionFields
  const partitions = topics.get(fields['topicId']) ?? []
  const before = partitions[change.partitionId]
  const isr = change.isr ?? before?.isr
  const leader = change.leader === SAME_LEADER ? (before?.leader ?? SAME_LEADER) : change.leader
  const elr = change.eligibleLeaderReplicas ?? before?.elr ?? NO_BROKERS
  if (isr) partitions[change.partitionId] = { leader, isr, elr }
  topics.set(fields['topicId'], partitions)
  if (type === 'PartitionRecord') return []
  const name = `${topic}-${change.partitionId}`
  return partitionChanges(change, before).map((found) => ({ ...found, name }))
}

/** @param isBeforeCopy - only the copy from ZooKeeper creates topics and aborts a transaction then */
function migrationChange({ type, fields }: LogRecord, isBeforeCopy: boolean) {
  if (type === 'AbortTransactionRecord' && isBeforeCopy) return 'copyAborted'
  if (type !== 'ZkMigrationStateRecord') return undefined
  const state = ZK_MIGRATION_STATES[Number(fields['zkMigrationState'])]
  return state === 'none' ? undefined : state
}

function merge(into: MetadataChange, more: Pick<MetadataChange, 'count' | 'names' | 'brokers'>) {
  into.count += more.count
  if (into.names.length < NAMES_MAX) into.names = [...into.names, ...more.names].slice(0, NAMES_MAX)
  if (!['leader', 'leaderFromElr', 'uncleanLeader'].includes(into.what)) return
  for (const id of more.brokers) if (!into.brokers.includes(id)) into.brokers.push(id)
}

const sortOf = ({ what, broker, cause }: MetadataChange): string =>
  `${what} ${broker} ${cause?.what} ${cause?.broker}`

export function createSummary(): MetadataSummary {
  const topics = new Map<unknown, Known[]>()
  const changes: MetadataChange[] = []
  /** The cause may be the last record of a batch, so its changes wait for its end. */
  let open = { batch: -1, changes: new Map<string, MetadataChange>() }
  let cause: MetadataChange['cause']
  /** The newest change of each sort, and the time of the last one that was merged into it. */
  const bursts = new Map<string, { first: MetadataChange; lastMs: number }>()
  let isBeforeCopy = false

  function changesIn(record: LogRecord): Found[] {
    const what = migrationChange(record, isBeforeCopy)
    if (what !== undefined) {
      isBeforeCopy = what === 'preMigration' || what === 'copyAborted'
      return [{ what, broker: -1, brokers: [] }]
    }
    const found = findChanges(topics, record)
    const isCopied = isBeforeCopy && record.type === 'TopicRecord'
    return isCopied ? found.map((each) => ({ ...each, what: 'topicCopied' })) : found
  }

  function endBatch(batch: number): void {
    for (const change of open.changes.values()) {
      const [name] = change.names
      if (cause && name !== undefined) change.cause = cause
      const { first, lastMs = 0 } = bursts.get(sortOf(change)) ?? {}
      const isBurst =
        first &&
        name !== undefined &&
        !first.names.includes(name) &&
        change.timeMs - lastMs < BURST_MS
      if (isBurst) merge(first, change)
      else if (changes.push(change) > CHANGES_MAX) changes.shift()
      bursts.set(sortOf(change), { first: isBurst ? first : change, lastMs: change.timeMs })
    }
    open = { batch, changes: new Map() }
    cause = undefined
  }

  return {
    add(record) {
      const { offset, timeMs, batch, fields } = record
      if (batch !== open.batch) endBatch(batch)
      const what = brokerChange(record)
      const broker = Number(fields['brokerId'] ?? fields['id'])
      if (what) cause = { what, broker }
      const all: Found[] = what ? [{ what, broker, brokers: [] }] : changesIn(record)
      for (const { name, ...found } of all) {
        const change = { ...found, offset, timeMs, count: 1, names: name ? [name] : [] }
        const former = open.changes.get(sortOf(change))
        if (former) merge(former, change)
        else open.changes.set(sortOf(change), change)
      }
    },
    forgetPartitions: () => topics.clear(),
    changes() {
      endBatch(-1)
      return changes
    },
  }
}
