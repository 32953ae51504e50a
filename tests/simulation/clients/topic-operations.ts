/** Creates, writes and deletes topics for scenarios. */
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { Harness } from '../world/harness.ts'
import { createTopic } from './client.ts'
import { deleteTopic, produceTo } from './single-requests.ts'

/** Repeats each request until it succeeds, since a leader may not know yet that it is one. */
export async function write(harness: Harness, topic: string, values: string[]): Promise<void> {
  const caller = harness.client(`writer of ${values[0]}`)
  for (const value of values) {
    let errorCode = -1
    for (let tries = 0; errorCode !== errorCodes.NONE && tries < 50; tries++) {
      const { address } = harness.node(`leader of ${topic}-0`)
      const sent = produceTo(caller, { address, topic }, [value])
      errorCode = (await harness.within(9_000, 'a record is answered', sent)).errorCode
      if (errorCode !== errorCodes.NONE) await harness.pass(100)
    }
    harness.require(errorCode === errorCodes.NONE, 'a record is accepted', { topic, errorCode })
  }
}

export async function remove(
  harness: Harness,
  name: string,
  by = harness.cluster.node(1),
): Promise<void> {
  const asked = deleteTopic(harness.client('remover'), by.address, name)
  const errorCode = await harness.within(9_000, 'the deletion is answered', asked)
  harness.require(errorCode === errorCodes.NONE, 'the topic is deleted', { name, errorCode })
}

export async function make(harness: Harness, name: string, replicas: number[]): Promise<void> {
  const topic = { name, partitions: 1, replicationFactor: -1, configs: {}, replicas: [replicas] }
  const asked = createTopic(harness.client('maker'), topic, 20_000)
  harness.require(
    await harness.within(30_000, 'the topic is created', asked),
    'the topic is created',
    {
      name,
    },
  )
}
