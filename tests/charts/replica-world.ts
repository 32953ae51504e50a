/**
 * One partition among a broker's replicas. Its log knows only epochs and end offsets, its leaders
 * have nothing new, and the controller's responses wait for the test.
 */

import * as assert from 'uvu/assert'
import { layeredConfig } from '../../actors/config/layered-config.ts'
import { createImage } from '../../actors/metadata/create-image.ts'
import { createDeltaBuilder } from '../../actors/metadata/delta.ts'
import { brokerRecord } from '../../actors/metadata/snapshot.ts'
import type { LogDirectory, LogManager } from '../../actors/ports/log-store.ts'
import { type Log, StorageError } from '../../actors/ports/partition-log.ts'
import { type BrokerReplicas, createReplicaManager } from '../../actors/replica/replica-manager.ts'
import type { ReplicaContext } from '../../machines/replica.ts'
import { linkOver } from '../../transport/links/rpc.ts'
import { Fetch } from '../../transport/messages/01-fetch.ts'
import type { AlterPartition } from '../../transport/messages/56-alter-partition.ts'
import type { Request, Response } from '../../transport/protocol/api.ts'
import { decoder, encoder } from '../../transport/protocol/codec.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import type { MetadataRecord } from '../../transport/records/metadata.ts'
import { fakeClock } from '../support/clock.ts'
import { scriptedLink } from '../support/link.ts'
import { loggerTo } from '../support/logger.ts'
import { brokerState, partitionChange, partitionRecord } from '../support/metadata-records.ts'
import { countingRandom } from '../support/storage.ts'
import { batchOf } from '../unit/actors/replica/rig.ts'
import type { World } from './walk.ts'

export const nodeId = 1
export const replicaIds = [1, 2, 3]
export const of = { topic: 'orders', partition: 0 }
const uuid = (name: string) => Buffer.from(name.padEnd(16)).toString('base64url')
export const topicId = uuid(of.topic)
const epochOf = (broker: number) => broker
const fetchVersion = 18

export type Start = {
  name: string
  leader: number
  isr: number[]
  /** When the log directory fails: as the log is created, or as it is first truncated. */
  fails?: 'made' | 'cut'
}

type AlterRequest = Request<typeof AlterPartition>
type AlterResponse = Response<typeof AlterPartition>
type Proposal = {
  leaderEpoch: number
  partitionEpoch: number
  isr: number[]
  answer(how: AlterResponse): void
  lose(): void
}
type Parked = { to: number; answer(partitions: FetchResponse[]): void }
type FetchResponse = Response<typeof Fetch>['responses'][number]['partitions'][number]

export type BrokerWorld = World & {
  replicas: BrokerReplicas
  clock: ReturnType<typeof fakeClock>
  log: Log
  /** The AlterPartition request that has no response yet. */
  proposal: Proposal | undefined
  parked: Parked[]
  /** True if a request waits for a record that will never be committed. */
  waits: boolean
  context(): ReplicaContext
  /** Changes the image. `isTold`: whether the broker hears of it. */
  change(what: { isr?: number[]; leader?: number }, isTold?: boolean): void
  /** Publishes the whole image again, as after a snapshot. */
  tellAll(): void
  followerFetches(id: number): void
  produce(): void
  await(): void
  failDirectory(): void
}

const directory: LogDirectory = { id: uuid('directory'), path: '/data', online: true }

/** A log that has epochs and end offsets but no bytes. */
function paperLog(say: (line: string) => void, whenCut: () => void): Log {
  let end = 0
  let epochs: { epoch: number; startOffset: number }[] = []
  const endOf = (at: number) => epochs[at + 1]?.startOffset ?? end
  const log = {
    ...of,
    topicId,
    directoryId: directory.id,
    startOffset: () => 0,
    storedStartOffset: () => 0,
    endOffset: () => end,
    isSuspect: () => false,
    config: () => ({ flushMessages: 0 }),
    reconfigure() {},
    appendAsLeader: () => {
      const baseOffset = end++
      return { baseOffset, lastOffset: baseOffset, logAppendTimeMs: -1, duplicate: false }
    },
    read: () => Buffer.alloc(0),
    lastStableOffset: (highWatermark: number) => highWatermark,
    latestEpoch: () => epochs.at(-1)?.epoch,
    truncating: () => undefined,
    endOffsetFor(epoch: number) {
      const at = epochs.findLastIndex((each) => each.epoch <= epoch)
      return at < 0 ? undefined : { epoch: epochs[at]!.epoch, endOffset: endOf(at) }
    },
    assignEpoch(epoch: number, startOffset: number) {
      say(`epoch ${epoch}`)
      epochs.push({ epoch, startOffset })
    },
    truncateTo(offset: number) {
      say(`cut to ${offset}`)
      whenCut()
      end = Math.min(end, offset)
      epochs = epochs.filter(({ startOffset }) => startOffset < end)
    },
    isOpen: () => true,
    isCold: () => false,
    isUnused: () => false,
    flushIfDue() {},
    expireProducers() {},
    applyRetention: () => ({ deletedSegments: 0, startOffset: 0 }),
    cleanable: () => undefined,
    bytesBetween: () => 0,
  }
  return log as unknown as Log
}

export async function world({ leader, isr, fails }: Start): Promise<BrokerWorld> {
  const clock = fakeClock()
  const lines: string[] = []
  const say = (line: string) => void lines.push(line)
  const image = createImage()
  let offset = -1
  let halted: unknown
  let tellFailure: (of: LogDirectory) => void = () => {}

  const log = paperLog(say, () => {
    if (fails !== 'cut') return
    on.failDirectory()
    throw new StorageError(directory.path, 'EIO')
  })
  const store = {
    directories: () => [directory],
    logs: () => [],
    get: () => undefined,
    create() {
      if (fails === 'made') throw new StorageError(directory.path, 'EIO')
      return log
    },
    checkpointedHighWatermark: () => 0,
    unreadablePaths: () => [],
    settleCopies() {},
    sinceLastRun: () => ({ found: 'unchanged' }),
    previousBrokerEpoch: () => -1,
    acceptChanges() {},
    lostStarts: () => [],
    acceptLostStarts() {},
    failedLogs: () => [],
    failedDirectoryOf: () => undefined,
    mayBeOffline: () => false,
    onDirectoryFailure(listener: typeof tellFailure) {
      tellFailure = listener
    },
    checkpointHighWatermarks: async () => {},
    checkpointRecoveryPoints: async () => {},
    checkpointLogStarts: async () => {},
    checkpointDirs: async () => {},
    closeIdle: async () => {},
  } as unknown as LogManager

  // Leaders that open a fetch session at once and then have nothing new.
  const link = scriptedLink({
    self: { nodeId, incarnationId: uuid('first') },
    request(to, api, message) {
      assert.is(api, 'Fetch')
      const whole = Buffer.concat(message)
      const request = decoder(Fetch.request, fetchVersion)(whole, 2) as Request<typeof Fetch>
      const named = request.topics.flatMap(({ partitions }) => partitions)
      for (const { currentLeaderEpoch } of named) say(`fetch from ${to} in ${currentLeaderEpoch}`)
      const encode = (partitions: FetchResponse[]): Buffer[] =>
        encoder(
          Fetch.response,
          fetchVersion,
        )({
          throttleTimeMs: 0,
          errorCode: errorCodes.NONE,
          sessionId: 1,
          responses: partitions.length === 0 ? [] : [{ topic: '', topicId, partitions }],
          nodeEndpoints: [],
        })
      for (const each of on.parked.filter((one) => one.to === to)) each.answer([])
      if (request.maxWaitMs === 0) return Promise.resolve(encode([]))
      return new Promise<Buffer[]>((resolve) => {
        const timer = clock.setTimeout(() => parked.answer([]), request.maxWaitMs)
        const parked: Parked = {
          to,
          answer(partitions) {
            clock.clearTimeout(timer)
            on.parked = on.parked.filter((one) => one !== parked)
            resolve(encode(partitions))
          },
        }
        on.parked.push(parked)
      })
    },
  })

  const replicas = createReplicaManager({
    nodeId,
    clock,
    dataClock: clock,
    expiryNow: clock.now,
    random: countingRandom(),
    config: layeredConfig(new Map()),
    link: linkOver(link),
    store,
    log: loggerTo(({ message, fields }) => {
      if (message === 'ISR committed') say(`${message} ${fields['isr']}`)
    }),
    image: () => image,
    brokerEpoch: () => epochOf(nodeId),
    controller: {
      call: (_: unknown, __: number, request: AlterRequest) =>
        new Promise((resolve, reject) => {
          const [asked] = request.topics[0]!.partitions
          const { leaderEpoch, partitionEpoch, newIsrWithEpochs } = asked!
          const isr = newIsrWithEpochs.map(({ brokerId }) => brokerId)
          say(proposalLine({ leaderEpoch, partitionEpoch, proposedIsr: isr }))
          const lose = () => reject(new Error('no answer'))
          on.proposal = { leaderEpoch, partitionEpoch, isr, answer: resolve, lose }
        }),
    } as never,
    halt(why) {
      halted = why
    },
    giveUp() {},
    directoryFailed() {},
  })

  const tell = (records: MetadataRecord[], isTold = true) => {
    const changes = createDeltaBuilder()
    for (const record of records) image.apply(record, changes)
    image.advance(++offset, 1, clock.now())
    if (isTold) replicas.onMetadata(image, changes.delta(false), () => {})
  }
  const on: BrokerWorld = {
    replicas,
    clock,
    log,
    proposal: undefined,
    parked: [],
    waits: false,
    context: () => replicas.findByName(of)!.context,
    change: (what, isTold) => tell([partitionChange(topicId, of.partition, what)], isTold),
    tellAll: () => replicas.onMetadata(image, createDeltaBuilder().delta(true), () => {}),
    followerFetches(id) {
      const { leaderEpoch: currentLeaderEpoch } = on.context()
      void replicas.fetch({
        sessionId: 0,
        sessionEpoch: -1,
        replicaId: id,
        replicaEpoch: epochOf(id),
        usesTopicIds: true,
        reads: 'replica',
        partitions: [
          {
            ...of,
            topicId,
            fetchOffset: log.endOffset(),
            currentLeaderEpoch,
            lastFetchedEpoch: -1,
            logStartOffset: 0,
            highWatermark: log.endOffset(),
            syncedOffset: log.endOffset(),
            isSyncSlow: false,
            partitionMaxBytes: 1_000,
          },
        ],
        forgotten: [],
        maxWaitMs: 0,
        minBytes: 1,
        maxBytes: 1_000,
        leaderOnly: true,
      })
    },
    produce: () =>
      void replicas.append(of, batchOf(['a']), {
        requiredAcks: 1,
        timeoutMs: 1_000,
        origin: 'client',
      }),
    await() {
      if (on.waits || replicas.findByName(of)!.role !== 'leader') return
      on.waits = true
      replicas.whenCommitted(of, 1_000_000, (isCommitted) => {
        on.waits = false
        say(`told whether committed: ${isCommitted}`)
      })
    },
    failDirectory: () => tellFailure(directory),
    take: () => lines.splice(0),
    settle: () => clock.advance(0),
    tick: () => clock.step(),
    halted: () => halted,
    close: () => replicas.abandon(),
  }
  replicas.start()
  tell([
    ...replicaIds.map((id) =>
      brokerRecord(
        brokerState({
          id,
          epoch: epochOf(id),
          incarnationId: uuid(`broker${id}`),
          logDirs: [directory.id],
        }),
      ),
    ),
    { type: 'TopicRecord', name: of.topic, topicId },
    partitionRecord({
      partitionId: of.partition,
      topicId,
      replicas: replicaIds,
      isr,
      leader,
      directories: replicaIds.map(() => directory.id),
    }),
  ])
  await clock.advance(0)
  on.await()
  return on
}
export const proposalLine = ({
  leaderEpoch,
  partitionEpoch,
  proposedIsr,
}: Pick<ReplicaContext, 'leaderEpoch' | 'partitionEpoch' | 'proposedIsr'>): string =>
  `propose ${proposedIsr} in ${leaderEpoch}/${partitionEpoch}`

export const divergedAt = (divergingEpoch: FetchResponse['divergingEpoch']): FetchResponse => ({
  partitionIndex: of.partition,
  errorCode: errorCodes.NONE,
  highWatermark: 0,
  lastStableOffset: 0,
  logStartOffset: 0,
  divergingEpoch,
  currentLeader: { leaderId: -1, leaderEpoch: -1 },
  snapshotId: { endOffset: -1, epoch: -1 },
  abortedTransactions: [],
  preferredReadReplica: -1,
  records: Buffer.alloc(0),
})
