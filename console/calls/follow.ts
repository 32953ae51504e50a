/** Follows one record through all nodes (`observe/questions/follow.ts`). */

import * as v from 'valibot'
import { produce } from '../../runtime/client/produce.ts'
import { followedFields, inputs } from '../../runtime/observe/inputs.ts'
import { CONSOLE_CLIENT_ID } from '../../runtime/observe/model/console-client.ts'
import type { FollowedRecord } from '../../runtime/observe/model/record-spans.ts'
import { oneOf, options, text, whole } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import type { CallContext, CallTable } from '../context/call.ts'
import { pause } from '../context/pause.ts'
import {
  type FollowedPartition,
  type Journey,
  PICK_MS,
  type RecordToFollow,
} from '../model/timeline.ts'

/**
 * Poll often, because the other nodes record every step of the partition until they get the offset.
 */
const POLL_MS = 25
const CLOCK_READINGS = 3

/** @returns -1 if the partition has no leader */
async function leaderOf({ client }: CallContext, { topic, partition }: FollowedPartition) {
  const { topics } = await client.metadata([topic])
  const found = topics[0]?.partitions.find(({ partitionIndex }) => partitionIndex === partition)
  if (found !== undefined) return found.leaderId
  throw new UserError(`there is no partition ${topic}-${partition} that you may describe`)
}

/** Polls the leader until it has appended the record, and passes the offset to the other nodes. */
async function awaitOffset(context: CallContext, following: FollowedRecord, isOver = () => false) {
  const { observer } = context
  const leader = await leaderOf(context, following)
  for (let asks = 0; asks < PICK_MS / POLL_MS; asks++) {
    const isLast = isOver()
    // If the leader has stopped, the next call goes to its successor.
    const response = await observer.query(leader, 'follow', following).catch(() => undefined)
    const offset = response?.offset ?? null
    if (offset !== null) await observer.queryAll('follow', { ...following, offset })
    if (offset !== null || isLast) return offset
    await pause(context, POLL_MS)
  }
  return null
}

/** Returns at the append. The producer may wait much longer for its response, and the page shows that. */
async function send(context: CallContext, where: FollowedPartition, record: RecordToFollow) {
  const { key, value, acks } = record
  const timestamp = context.client.clock.now()
  const following = { ...where, next: { clientId: CONSOLE_CLIENT_ID, timestampMs: timestamp } }
  // Any node may lead by the time of the append.
  await context.observer.queryAll('follow', following)
  const client = context.client.fork()
  let isResponded = false
  const records = [{ key: key || null, value, timestamp, partition: where.partition }]
  const producing = produce(client, where.topic, records, { acks }).finally(() => {
    isResponded = true
    // With acks=0, the request may still be on its way.
    client.clock.setTimeout(client.close, 1_000)
  })
  producing.catch(() => {
    // The loop below awaits it, and reports the failure.
  })
  for (;;) {
    const isLast = isResponded
    const offset = await awaitOffset(context, following, () => isResponded && acks !== 0)
    if (offset !== null) return offset
    if (!isLast) continue
    await producing
    throw new UserError(
      'the leader has not appended the record, or has stopped since; send it again',
    )
  }
}

/**
 * Converts a node's times to the console's clock, using the sample with the shortest round trip.
 */
async function journeyAt(
  { observer, clock }: CallContext,
  node: number,
  following: FollowedRecord,
) {
  let best: Journey | undefined
  for (let readings = 0; readings < CLOCK_READINGS && best?.uncertaintyMs !== 0; readings++) {
    const before = clock.monotonic()
    const { passages, hasGaps, at } = await observer.query(node, 'follow', following)
    const after = clock.monotonic()
    // Monotonic clocks begin with their processes, so two of them do not agree by chance.
    const isSameClock = before <= at && at <= after
    const uncertaintyMs = isSameClock ? 0 : (after - before) / 2
    const aheadMs = isSameClock ? 0 : at - (before + after) / 2
    if (best !== undefined && best.uncertaintyMs <= uncertaintyMs) continue
    const moved = passages.map((span) => ({ ...span, at: span.at - aheadMs }))
    best = { passages: moved, uncertaintyMs, hasGaps }
  }
  return best
}

export const followCalls: CallTable = {
  pickRecord: {
    needs: ['Cluster:ClusterAction'],
    input: () =>
      options({
        ...followedFields(),
        send: v.optional(options({ key: text(), value: text(), acks: oneOf('acks', [-1, 0, 1]) })),
      }),
    async run(context, { send: record, ...where }) {
      await leaderOf(context, where)
      // All nodes must listen before one of them may choose the record.
      await context.observer.queryAll('follow', where)
      try {
        const next = { but: CONSOLE_CLIENT_ID }
        const picking = record
          ? send(context, where, record)
          : awaitOffset(context, { ...where, next })
        return { offset: await picking }
      } catch (why) {
        await context.observer.queryAll('unfollow', { id: where.id })
        throw why
      }
    },
  },
  followRecord: {
    needs: ['Cluster:ClusterAction'],
    input: () => options({ ...followedFields(), offset: whole(0, Number.MAX_SAFE_INTEGER) }),
    async run(context, following) {
      const responses = await context.observer.queryAll('follow', following)
      const asked = responses
        .filter(({ answer }) => answer.passages.length > 0 || answer.hasGaps)
        .map(({ node }) => journeyAt(context, node, following).catch(() => undefined))
      const parts = (await Promise.all(asked)).filter((part) => part !== undefined)
      return {
        passages: parts.flatMap(({ passages }) => passages),
        uncertaintyMs: Math.max(0, ...parts.map(({ uncertaintyMs }) => uncertaintyMs)),
        // A node that has failed to respond leaves a gap, too.
        hasGaps: parts.length < asked.length || parts.some(({ hasGaps }) => hasGaps),
      }
    },
  },
  unfollowRecord: {
    needs: ['Cluster:ClusterAction'],
    input: inputs.unfollow,
    run: ({ observer }, input) => observer.queryAll('unfollow', input).then(() => ({})),
  },
}
