/**
 * A broker that coordinates transactions over a log in memory. Commits can succeed at once or be delayed or
 * rejected. The leaders of the partitions answer markers as the test says.
 */
import { layeredConfig } from '../../../../../actors/config/layered-config.ts'
import { createTransactionCoordinator } from '../../../../../actors/coordinators/transaction/coordinator.ts'
import { partitionSetOf } from '../../../../../actors/coordinators/transaction/partitions.ts'
import {
  readTransactionRecord,
  transactionRecord,
} from '../../../../../actors/coordinators/transaction/records.ts'
import type {
  MetadataDelta,
  MetadataImage,
  TopicView,
} from '../../../../../actors/metadata/image.ts'
import { TRANSACTION_TOPIC } from '../../../../../actors/metadata/topic-names.ts'
import type { BrokerReplicas } from '../../../../../actors/replica/replica-manager.ts'
import type { PartitionView } from '../../../../../actors/replica/state/types.ts'
import type { Transaction } from '../../../../../machines/transaction-rules.ts'
import { silentLogger } from '../../../../../runtime/system/logging.ts'
import { LinkError } from '../../../../../transport/links/link.ts'
import type { WriteTxnMarkers } from '../../../../../transport/messages/27-write-txn-markers.ts'
import type { Request, Response } from '../../../../../transport/protocol/api.ts'
import { type ErrorName, errorCodes, KafkaError } from '../../../../../transport/protocol/errors.ts'
import { producedBatch } from '../../../../support/bytes.ts'
import { type FakeClock, fakeClock } from '../../../../support/clock.ts'
import { type OffsetsLog, offsetsLog } from '../../../../support/groups/coordinator.ts'

export const id = 'transfers'
export const orders = (partition: number) => ({ topic: 'orders', partition })

type MarkersRequest = Request<typeof WriteTxnMarkers>
type Marker = MarkersRequest['markers'][number]
/** The error of each partition, or no response at all. */
type Verdict = ErrorName | 'no answer' | ((topic: string, partition: number) => ErrorName)
export type MarkerRequest = { leader: number; markers: Marker[]; answer(verdict: Verdict): void }

const idOf = (name: string) => Buffer.from(name.padEnd(16, '-')).toString('base64url')

export type World = {
  clock: FakeClock
  /** The one partition of `__transaction_state`, which all brokers of a test share. */
  log: OffsetsLog
  /** For each topic, the leaders of its partitions; -1: there is none now. */
  leaders: Map<string, number[]>
  nextProducerId: number
  /** How long the controller takes to give a producer id. */
  idDelayMs: number
  /** The finalized transaction.version. */
  level: number
  /** How leaders answer markers; undefined: the test answers them. */
  verdict: Verdict | undefined
  /** All requests with markers. */
  asked: MarkerRequest[]
}

export const world = (): World => ({
  clock: fakeClock(1_700_000_000_000),
  log: offsetsLog(),
  leaders: new Map([
    ['orders', [1, 2, 1, 2]],
    ['audit', [2]],
  ]),
  nextProducerId: 1_000,
  idDelayMs: 0,
  level: 2,
  verdict: 'NONE',
  asked: [],
})

function imageOf({ log, leaders, level }: World): MetadataImage {
  const view = (name: string): TopicView | undefined => {
    const all = name === TRANSACTION_TOPIC ? [log.leader] : leaders.get(name)
    if (all === undefined) return undefined
    const partition = (index: number) => {
      const leader = all[index]
      return leader === undefined ? undefined : { leader, leaderEpoch: log.leaderEpoch }
    }
    return { name, id: idOf(name), partitionCount: () => all.length, partition } as TopicView
  }
  const features = new Map([['transaction.version', level]])
  return { topicByName: view, features: () => features } as Partial<MetadataImage> as MetadataImage
}

function replicasOf({ log }: World, nodeId: number): BrokerReplicas {
  const result = (error: ErrorName, baseOffset = -1) => ({
    error,
    message: null,
    baseOffset,
    logAppendTimeMs: -1,
    logStartOffset: -1,
  })
  const view = {
    isLeader: () => log.leader === nodeId,
    logStartOffset: () => 0,
    logEndOffset: () => log.end,
    highWatermark: () => log.highWatermark,
    readCommitted: log.read,
  }
  return {
    get: () => view as Partial<PartitionView> as PartitionView,
    append(_, batch) {
      if (log.leader !== nodeId) return result('NOT_LEADER_OR_FOLLOWER')
      return log.refusal === null ? result('NONE', log.append(batch)) : result(log.refusal)
    },
    whenCommitted(_, offset, then) {
      if (log.leader !== nodeId) then(false)
      else log.whenCommitted(offset, then)
    },
  } as Partial<BrokerReplicas> as BrokerReplicas
}

const responseOf = (markers: Marker[], verdict: ErrorName | Exclude<Verdict, string>) => ({
  markers: markers.map(({ producerId, topics }) => ({
    producerId,
    topics: topics.map(({ name, partitionIndexes }) => ({
      name,
      partitions: partitionIndexes.map((partitionIndex) => ({
        partitionIndex,
        errorCode:
          errorCodes[typeof verdict === 'string' ? verdict : verdict(name, partitionIndex)],
      })),
    })),
  })),
})

function send(on: World, leader: number, { markers }: MarkersRequest) {
  return new Promise<Response<typeof WriteTxnMarkers>>((resolve, reject) => {
    const requested: MarkerRequest = {
      leader,
      markers,
      answer: (verdict) =>
        verdict === 'no answer'
          ? reject(new LinkError('timeout', 'no answer'))
          : resolve(responseOf(markers, verdict)),
    }
    on.asked.push(requested)
    if (on.verdict !== undefined) requested.answer(on.verdict)
  })
}

export type Settings = Record<string, string | number>

export function coordinatorOn(on: World, nodeId = 1, settings: Settings = {}) {
  const failures: unknown[] = []
  const coordinator = createTransactionCoordinator({
    nodeId,
    config: layeredConfig(new Map(Object.entries(settings).map(([k, v]) => [k, String(v)]))),
    clock: on.clock,
    expiryNow: () => on.clock.now(),
    log: silentLogger,
    replicas: replicasOf(on, nodeId),
    producerIds: {
      next: () =>
        on.idDelayMs === 0
          ? on.nextProducerId++
          : new Promise((resolve) => {
              on.clock.setTimeout(() => resolve(on.nextProducerId++), on.idDelayMs)
            }),
    },
    image: () => imageOf(on),
    writeMarkers: (leader, request) => send(on, leader, request),
    halt: (why) => failures.push(why),
  })
  return {
    ...coordinator,
    failures,
    /** The broker learns who leads `__transaction_state`. */
    async hear() {
      const changedPartitions = new Map([[idOf(TRANSACTION_TOPIC), new Set([0])]])
      const delta = { fromSnapshot: false, changedPartitions } as Partial<MetadataDelta>
      coordinator.onMetadata(imageOf(on), delta as MetadataDelta)
      await on.clock.advance(1)
    },
  }
}
export type Coordinator = ReturnType<typeof coordinatorOn>

/** A world with one coordinator that has loaded its partition. */
export async function coordinated(settings: Settings = {}, more: Partial<World> = {}) {
  const on = Object.assign(world(), more)
  const it = coordinatorOn(on, 1, settings)
  await it.hear()
  return { on, it }
}

/** Writes a record as an earlier coordinator left it. */
export function leave(on: World, transaction: Transaction, partitions = [orders(0)]): void {
  const record = transactionRecord(id, transaction, partitionSetOf(partitions), on.level)
  const records = [{ ...record, timestamp: on.clock.now() }]
  on.log.append(producedBatch({ records }))
}

/** The states of the transactional id in the log, in their order. */
export const history = ({ log }: World) =>
  Array.from(log.entries(), ({ key, value }) => {
    const read = key && readTransactionRecord(key, value)
    return read?.stored ?? undefined
  })

export const states = (on: World): (string | undefined)[] =>
  history(on).map((stored) => stored?.transaction.state)

/** Waits while the clock runs. @returns the result, or the name of the error */
export async function outcome<T>(on: World, inFlight: Promise<T>): Promise<T | ErrorName> {
  let isOver = false
  const result = inFlight
    .catch((error: unknown) => {
      if (error instanceof KafkaError) return error.code
      throw error
    })
    .finally(() => {
      isOver = true
    })
  for (let ms = 0; ms < 1_500 && !isOver; ms += 5) await on.clock.advance(5)
  return result
}
