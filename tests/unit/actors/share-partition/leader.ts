/**
 * The share partitions of one leader, without a cluster. The test owns the log and the clock, and answers
 * for the share coordinator when it chooses to.
 */

import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import type { ReadState, StateWrite } from '../../../../actors/coordinators/share-state/types.ts'
import { createTransitions } from '../../../../actors/hosting/transitions.ts'
import { createImage } from '../../../../actors/metadata/create-image.ts'
import type { MetadataImage } from '../../../../actors/metadata/image.ts'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { newReplica } from '../../../../actors/replica/state/replica.ts'
import {
  wakeAllFetches,
  wakeConsumerFetches,
} from '../../../../actors/replica/state/wake-fetches.ts'
import { ownCaller } from '../../../../actors/requests/node-caller.ts'
import type { AcknowledgementBatch } from '../../../../actors/share-partition/acknowledge.ts'
import type { ShareFetchOptions } from '../../../../actors/share-partition/fetch.ts'
import { createSharePartitionManager } from '../../../../actors/share-partition/manager.ts'
import { addToSession } from '../../../../actors/share-partition/sessions.ts'
import type { ShareSession } from '../../../../actors/share-partition/types.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { type ErrorName, KafkaError } from '../../../../transport/protocol/errors.ts'
import { fakeClock } from '../../../support/clock.ts'
import { batchOf, of, topicId } from '../../../support/storage.ts'

/** A request to the share coordinator. Without `write`, it is a read. */
export type StateRequest = {
  write?: StateWrite
  answer(state: ReadState): void
  fail(code: ErrorName): void
}
export type Leader = ReturnType<typeof leader>

/** A log from which a test can remove any batch. */
function looseLog() {
  const content = { start: 0, batches: [] as { first: number; end: number; bytes: Buffer }[] }
  const log: Pick<Log, 'startOffset' | 'endOffset' | 'read' | 'isCold'> = {
    isCold: () => false,
    startOffset: () => content.start,
    endOffset: () => content.batches.at(-1)?.end ?? 0,
    read(from, maxBytes) {
      const parts: Buffer[] = []
      let left = maxBytes
      for (const { bytes } of content.batches.filter(({ end }) => end > from)) {
        left -= bytes.length
        if (left >= 0 || parts.length === 0) parts.push(bytes)
      }
      return Buffer.concat(parts)
    },
  }
  return { content, log: log as Log }
}

const imageWith = (configs: Record<string, string>): MetadataImage => ({
  ...createImage(),
  features: () => new Map([['share.version', 2]]),
  configs: () => new Map(Object.entries(configs)),
  topicById: (id) => ({ id, name: of.topic, partitionCount: () => 1, partition: () => undefined }),
})

/** @param aheadMs - how far the node's clock is ahead of the cluster's time */
export function leader(
  configs: Record<string, string>,
  onAsked = (_: StateRequest) => {},
  aheadMs = 0,
) {
  const clock = fakeClock()
  const { content, log } = looseLog()
  const replica = newReplica(of, topicId, log, 0)
  replica.role = 'leader'
  const image = imageWith(configs)
  const requested: StateRequest[] = []
  const letters: number[] = []
  const failures: unknown[] = []
  const callCoordinator = (write?: StateWrite) =>
    new Promise<ReadState>((response, reject) => {
      requested.push({
        write,
        answer: response,
        fail: (code) => reject(new KafkaError(code, 'refused')),
      })
      onAsked(requested.at(-1)!)
    })
  const transitions = createTransitions({ node: 1, clock, log: silentLogger })
  const shares = createSharePartitionManager({
    transitions,
    clock,
    dataClock: clock,
    expiryNow: () => clock.now() - aheadMs,
    config: layeredConfig(new Map()),
    log: silentLogger,
    image: () => image,
    replicas: { find: () => replica },
    persister: {
      read: () => callCoordinator(),
      write: async (_, write) => void (await callCoordinator(write)),
    },
    writeDeadLetters: async (_, spans) => void letters.push(...spans.flatMap(offsetsOf)),
    halt: (why) => failures.push(why),
  })
  const client = ownCaller(1, 2)
  const limits = { maxWaitMs: 0, minBytes: 1, maxBytes: 1e6, maxRecords: 500, batchSize: 500 }
  return {
    clock,
    content,
    replica,
    asked: requested,
    letters,
    failures,
    transitions,
    close: shares.sessions.close,
    open(memberId: string): ShareSession {
      const session = shares.sessions.open({ groupId: 'jobs', memberId }, undefined)!
      addToSession(session, replica)
      return session
    },
    fetch: async (session: ShareSession, options: Partial<ShareFetchOptions> = {}) =>
      (await shares.fetch(session, { ...limits, isExact: false, client, ...options }))[0],
    acknowledge: (session: ShareSession, batches: AcknowledgementBatch[]) =>
      shares.acknowledge(session, { topicId, partition: 0, batches, isRenewAck: true }, client),
    append(count: number): void {
      const first = log.endOffset()
      const bytes = batchOf(Array(count).fill('job'), { baseOffset: first })
      content.batches.push({ first, end: first + count, bytes })
      replica.highWatermark = first + count
      wakeConsumerFetches(replica)
    },
    /** After more than one epoch, another broker may have led meanwhile. */
    raiseEpoch(by: number): void {
      replica.context = { ...replica.context, leaderEpoch: replica.context.leaderEpoch + by }
      wakeAllFetches(replica)
    },
  }
}

export const offsetsOf = (range: { firstOffset: number; lastOffset: number }): number[] =>
  Array.from(
    { length: range.lastOffset - range.firstOffset + 1 },
    (_, at) => range.firstOffset + at,
  )

export async function loadedLeader() {
  const at = leader({}, ({ answer }) => answer({ stateEpoch: 1, startOffset: 0, stateBatches: [] }))
  const session = at.open('a')
  await at.fetch(session)
  await at.clock.advance(1)
  return { ...at, session }
}
