/**
 * Compares what transactional producers were told with what `read_committed` consumers and groups see, and at the
 * end with the logs: T1, T2, T4, T6, T8, T9, T10, T12.
 */
import { partitionForId } from '../../../actors/coordinators/base/partition.ts'
import { OFFSETS_TOPIC } from '../../../actors/metadata/topic-names.ts'
import { errorCodes, errorName, KafkaError } from '../../../transport/protocol/errors.ts'
import { batchRecords } from '../../../transport/records/records.ts'
import type { ProducerName } from '../clients/transaction-requests.ts'
import type { TransactionEvents, TransactionOutcome } from '../clients/transactional-producer.ts'
import { lastEpoch } from '../clients/worn-ids.ts'
import type { SimCluster } from '../world/cluster.ts'
import { bytesOf, type Entry } from './log-entries.ts'
import type { Logs, PartitionOf } from './logs.ts'
import { must } from './violation.ts'

type Known = {
  name: string
  transactionalId: string
  producer: ProducerName
  /** The producer has asked for the commit, so it may happen at any time. */
  isCommitAsked: boolean
  outcome: TransactionOutcome
  /** The offsets that it has sent for its group, in order. */
  offsets: { partitions: number[]; offset: number }[]
  /** By partition: after the commit, the group has this offset or a higher one. */
  least: Map<number, number>
  /** The address of that group's coordinator when the producer learned the outcome. */
  coordinator?: string | undefined
}

/** One transaction, as its producer knows it. */
export type Tracked = {
  flown: TransactionEvents['flown']
  committingOffset: TransactionEvents['committingOffset']
  ending(isCommit: boolean): void
  ended(outcome: TransactionOutcome): void
  endedAgain: TransactionEvents['endedAgain']
}

export type TransactionChecker = {
  /** Each value of the transaction begins with its name and a `-`. */
  began(name: string, transactionalId: string, producer: ProducerName): Tracked
  /** A process got its epoch, so nothing of an older one may count any more. */
  took(transactionalId: string, producer: ProducerName): void
  /** A producer asks the coordinator at this address. @returns a function for the error of the response */
  asking(transactionalId: string, at: string, producer: ProducerName): (error: number) => void
  /** A `read_committed` consumer got this record. */
  read(partition: PartitionOf, offset: number, value: string): void
  /** A client asks at this address for the offsets that this id committed. @returns a function for the response */
  fetchingOffsets(transactionalId: string, at: string): (partition: number, offset: number) => void
  /** The transactions that have no marker in the log of a leader. */
  open(): object[]
  /** All transactions are over, and everything was read. */
  end(): void
}

type Read = { offset: number; value: string }

const keyOf = ({ topicId, partition }: PartitionOf) => `${topicId}-${partition}`
const nameIn = (value: string) => value.slice(0, value.lastIndexOf('-'))

/** A leader gives these errors before the append, after it has seen the sequence number of the batch. */
const unverified: ReadonlySet<number | undefined> = new Set([
  errorCodes.NOT_ENOUGH_REPLICAS,
  errorCodes.CONCURRENT_TRANSACTIONS,
  errorCodes.INVALID_TXN_STATE,
  errorCodes.TRANSACTION_ABORTABLE,
])

/** A retry of the rejected batch would be out of order for ever. */
function checkFlight(name: string, partition: number, errors: (number | undefined)[]): void {
  const rejected = errors.findIndex((error) => unverified.has(error))
  must(
    rejected < 0 || !errors.includes(errorCodes.NONE, rejected),
    'T10',
    'no batch is stored ahead of an earlier one that its leader has refused',
    () => ({ name, partition, errors }),
  )
}

/** Clients give up after these errors. */
const fatal: ReadonlySet<number> = new Set([
  errorCodes.PRODUCER_FENCED,
  errorCodes.INVALID_PRODUCER_EPOCH,
  errorCodes.INVALID_PRODUCER_ID_MAPPING,
])

/** Whether this is the last epoch that the coordinator at this address has given out for the id. */
function isLatest(cluster: SimCluster, id: string, at: string, producer: ProducerName): boolean {
  const host = cluster.nodes.find(({ address }) => address === at)?.parts?.broker?.host
  try {
    const known = host?.transactions.describe(id)?.transaction
    if (known === undefined || producer.producerId < 0) return false
    const { producerId, producerEpoch, nextProducerId } = known
    if (producer.producerId === nextProducerId) return producer.producerEpoch === 0
    return producer.producerId === producerId && producer.producerEpoch === producerEpoch
  } catch (why) {
    if (why instanceof KafkaError) return false
    throw why
  }
}

export function checkTransactions(cluster: SimCluster, logs: Logs): TransactionChecker {
  const transactions = new Map<string, Known>()
  const newest = new Map<string, ProducerName>()
  const reads = new Map<string, { partition: PartitionOf; records: Read[] }>()

  const of = (transactionalId: string) =>
    [...transactions.values()].filter((each) => each.transactionalId === transactionalId)

  /** Without another process, a producer id changes only when its epochs are used up. */
  const isFenced = ({ transactionalId, producer }: Known): boolean => {
    const now = newest.get(transactionalId)
    return now?.producerId === producer.producerId && producer.producerEpoch < now.producerEpoch
  }

  /** The group of a transactional id has the same name. */
  function coordinatorOf(groupId: string): string | undefined {
    const topic = cluster.newestImage()?.topicByName(OFFSETS_TOPIC)
    const leader = topic?.partition(partitionForId(groupId, topic.partitionCount()))?.leader
    return cluster.nodes.find(({ id }) => id === leader)?.address
  }

  function entriesOf(partition: PartitionOf): { node: number; entries: Entry[] } | undefined {
    const state = cluster
      .newestImage()
      ?.topicById(partition.topicId)
      ?.partition(partition.partition)
    const view = state && state.leader > 0 ? logs.viewOf(state.leader, partition) : undefined
    return view && { node: view.nodeId, entries: view.entries }
  }

  function* recordsIn(node: number, entry: Entry): Generator<Read> {
    const bytes = bytesOf(cluster.node(node).disk, entry)
    for (const { offset, value } of batchRecords(bytes, 0)) yield { offset, value: String(value) }
  }

  /** @returns the plain and the committed records of a log, in order */
  function committedIn(partition: PartitionOf, outcomes: Map<string, string>): Read[] {
    const committed: Read[] = []
    const open = new Map<number, Read[]>()
    const ended = new Set<string>()
    const { node, entries } = entriesOf(partition) ?? { node: 0, entries: [] }
    for (const entry of entries) {
      const { producerId, marker } = entry
      if (marker !== undefined) {
        const ending = open.get(producerId) ?? []
        open.delete(producerId)
        if (marker.type === 'commit') committed.push(...ending)
        for (const name of new Set(ending.map(({ value }) => nameIn(value)))) {
          ended.add(name)
          const before = outcomes.get(name) ?? marker.type
          const details = () => ({ name, partition, before, marker, entry })
          must(
            before === marker.type,
            'T1',
            'a transaction has one outcome in all partitions',
            details,
          )
          outcomes.set(name, marker.type)
        }
        continue
      }
      const written = [...recordsIn(node, entry)]
      if (!entry.isTransactional) {
        committed.push(...written)
        continue
      }
      open.set(producerId, [...(open.get(producerId) ?? []), ...written])
      for (const { value, offset } of written) {
        const isOpen = !ended.has(nameIn(value))
        const details = () => ({ partition, offset, value })
        must(isOpen, 'T1', 'no record of a transaction follows its marker', details)
      }
    }
    return committed.sort((a, b) => a.offset - b.offset)
  }

  return {
    began(name, transactionalId, producer) {
      const known: Known = {
        name,
        transactionalId,
        producer,
        isCommitAsked: false,
        outcome: 'unknown',
        offsets: [],
        least: new Map(),
      }
      transactions.set(name, known)
      must(
        producer.producerEpoch <= lastEpoch,
        'T9',
        'a producer can always be fenced',
        () => known,
      )
      if (isFenced(known)) known.outcome = 'aborted'
      return {
        flown: (partition, errors) => checkFlight(name, partition, errors),
        committingOffset(partitions, offset) {
          known.offsets.push({ partitions, offset })
          return (hasStray) => {
            // A late copy of an earlier request may replace this offset.
            const least = hasStray ? known.offsets[0]!.offset : offset
            for (const partition of partitions) known.least.set(partition, least)
          }
        },
        ending(isCommit) {
          known.isCommitAsked = isCommit
        },
        endedAgain(first, again) {
          const isSame =
            first.producerId === again.producerId && first.producerEpoch === again.producerEpoch
          must(isSame, 'T9', 'a repeated EndTxn gets the same answer', () => ({
            known,
            first,
            again,
          }))
        },
        ended(outcome) {
          const isRight = known.outcome !== 'aborted' || outcome !== 'committed'
          must(isRight, 'T4', 'a fenced producer commits nothing', () => ({
            known,
            newest: newest.get(transactionalId),
          }))
          if (known.outcome === 'unknown') known.outcome = outcome
          known.coordinator = coordinatorOf(transactionalId)
        },
      }
    },
    took(transactionalId, producer) {
      const before = newest.get(transactionalId)
      const isNewer =
        before?.producerId !== producer.producerId || before.producerEpoch < producer.producerEpoch
      if (isNewer) newest.set(transactionalId, producer)
      for (const each of of(transactionalId)) {
        if (!each.isCommitAsked && each.outcome === 'unknown' && isFenced(each)) {
          each.outcome = 'aborted'
        }
      }
    },
    asking(transactionalId, at, producer) {
      const wasLatest = isLatest(cluster, transactionalId, at, producer)
      return (error) =>
        must(
          !(wasLatest && fatal.has(error) && isLatest(cluster, transactionalId, at, producer)),
          'T12',
          'a producer with the latest epoch is never fenced',
          () => ({ transactionalId, at, producer, error: errorName(error) }),
        )
    },
    read(partition, offset, value) {
      const key = keyOf(partition)
      const found = reads.get(key) ?? { partition, records: [] }
      reads.set(key, found)
      found.records.push({ offset, value })
      const known = transactions.get(nameIn(value))
      must(
        known === undefined || (known.isCommitAsked && known.outcome !== 'aborted'),
        'T2',
        'a read_committed consumer gets only plain and committed records',
        () => ({ partition, offset, value, known }),
      )
    },
    fetchingOffsets(transactionalId, at) {
      // A former coordinator that has seen no commit of the group does not know that it uses transactions.
      const all = of(transactionalId).filter(({ outcome }) => outcome === 'committed')
      const mustKnow =
        coordinatorOf(transactionalId) === at ||
        all.some(({ coordinator, least }) => coordinator === at && least.size > 0)
      const committed = mustKnow ? all : []
      const leasts = committed.map(({ least }) => new Map(least))
      return (partition, offset) => {
        const least = Math.max(-1, ...leasts.map((each) => each.get(partition) ?? -1))
        const known = of(transactionalId).find(({ offsets }) =>
          offsets.some((each) => each.offset === offset && each.partitions.includes(partition)),
        )
        const isVisible =
          offset === -1 || (known?.isCommitAsked === true && known.outcome !== 'aborted')
        must(
          isVisible && offset >= least,
          'T8',
          'the offsets of a transaction count from its commit on',
          () => ({
            partition,
            offset,
            least,
            known,
          }),
        )
      }
    },
    open: () =>
      [...reads.values()].flatMap(({ partition }) => {
        const open = new Map<number, number>()
        for (const { producerId, isTransactional, marker, base } of entriesOf(partition)?.entries ??
          []) {
          if (marker !== undefined) open.delete(producerId)
          else if (isTransactional && !open.has(producerId)) open.set(producerId, base)
        }
        return [...open].map(([producerId, base]) => ({ ...partition, producerId, base }))
      }),
    end() {
      const outcomes = new Map<string, string>()
      for (const { partition, records: got } of reads.values()) {
        const wanted = committedIn(partition, outcomes)
        const at = wanted.findIndex(
          ({ offset, value }, index) => got[index]?.offset !== offset || got[index].value !== value,
        )
        must(
          at < 0 && got.length === wanted.length,
          'T2',
          'a read_committed consumer gets all plain and committed records, in order',
          () => ({ partition, got: got.slice(at, at + 3), wanted: wanted.slice(at, at + 3) }),
        )
      }
      for (const { name, outcome } of transactions.values()) {
        const marked = outcomes.get(name)
        const isRight = marked === undefined || outcome === 'unknown' || outcome.startsWith(marked)
        must(isRight, 'T1', 'a transaction ends as its producer was told', () => ({
          name,
          outcome,
          marked,
        }))
      }
    },
  }
}
