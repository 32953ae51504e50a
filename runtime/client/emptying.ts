/** Deletes all records of a topic, as `kafka-delete-records` does with the offset -1. */

import { authorizationError } from '../../actors/security/authorizer/authorization.ts'
import { DeleteRecords } from '../../transport/messages/21-delete-records.ts'
import { errorCodes, KafkaError, reject } from '../../transport/protocol/errors.ts'
import { errorMessage } from '../../util/error-message.ts'
import type { Client } from './client.ts'
import { whyCompactedStays } from './descriptions.ts'
import { kafkaErrorOf, noLeaderError } from './failures.ts'
import { leadersOf } from './leaders.ts'

const HIGH_WATERMARK = -1

/** A DeleteRecords response has only an error code, and no message. */
function reasonFor(errorCode: number, topic: string): string | undefined {
  if (errorCode === errorCodes.POLICY_VIOLATION) return whyCompactedStays(topic)
  const isDenied = errorCode === errorCodes.TOPIC_AUTHORIZATION_FAILED
  return isDenied ? authorizationError('Topic:Delete').message : undefined
}

/** Removes emptied partitions from `left`, so that a retry does not delete their new records. */
async function emptyAt(
  client: Client,
  topic: string,
  node: number,
  led: number[],
  left: Set<number>,
) {
  if (node < 0) throw noLeaderError(topic, led[0] ?? 0)
  const partitions = led.map((partitionIndex) => ({ partitionIndex, offset: HIGH_WATERMARK }))
  const body = { topics: [{ name: topic, partitions }], timeoutMs: client.requestTimeoutMs / 2 }
  const { topics } = await client.request(DeleteRecords, body, { node })
  const responses = topics.flatMap((each) => each.partitions)
  for (const { partitionIndex, errorCode } of responses) {
    if (errorCode === 0) left.delete(partitionIndex)
  }
  const failed = responses.find(({ errorCode }) => errorCode !== 0)
  if (failed)
    throw kafkaErrorOf(failed.errorCode, `topic ${topic}`, reasonFor(failed.errorCode, topic))
}

/** @throws KafkaError, whose message says whether some partitions were emptied */
export async function emptyTopic(client: Client, topic: string): Promise<void> {
  const partitions = [...(await leadersOf(client, topic)).keys()]
  const left = new Set(partitions)
  // The response waits for the followers, which would hold up the other calls of the user.
  const own = client.fork()
  try {
    await own.retrying(async () => {
      const leaders = await leadersOf(own, topic)
      const byLeader = Map.groupBy(left, (partition) => leaders.get(partition) ?? -1)
      const requests = [...byLeader].map(([node, led]) => emptyAt(own, topic, node, led, left))
      await Promise.allSettled(requests)
      await Promise.all(requests)
    })
  } catch (why) {
    const emptied = partitions.length - left.size
    if (emptied === 0) throw why
    const code = why instanceof KafkaError ? why.code : 'UNKNOWN_SERVER_ERROR'
    reject(code, `${emptied} of ${partitions.length} partitions were emptied; ${errorMessage(why)}`)
  } finally {
    own.close()
  }
}
