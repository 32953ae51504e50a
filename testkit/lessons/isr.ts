/** The lesson on the ISR: a silent follower holds up writes until it is removed, and later joins again. */

import { configResourceCodes } from '../../actors/config/types.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import { IncrementalAlterConfigs } from '../../transport/messages/44-incremental-alter-configs.ts'
import { duration, listed } from '../../util/format.ts'
import { expectResponse, type Lesson, type LessonStage } from './stage.ts'

const MIN_ISR = 'min.insync.replicas'

/** Sends the request to this broker, because any other may be frozen. */
async function demandThree({ partition, topic }: LessonStage, node: number): Promise<void> {
  const configs = [{ name: MIN_ISR, configOperation: 0, value: '3' }]
  const body = {
    resources: [{ resourceType: configResourceCodes.topic, resourceName: topic, configs }],
  }
  const { responses } = await partition.client.request(IncrementalAlterConfigs, body, { node })
  checkErrorCode(responses[0]?.errorCode ?? -1, topic, responses[0]?.errorMessage)
}

async function* play(stage: LessonStage): ReturnType<Lesson['play']> {
  const { partition, topic } = stage
  const brokers = stage.brokers()
  const controller = await stage.controller()
  // The silent node must not be the active controller, or there would be an election, too.
  const [slow = 0] = brokers.filter((id) => id !== controller.id).slice(-1)
  const [leader = 0, other = 0] = brokers.filter((id) => id !== slow)
  const isr = () => stage.isr(topic)
  const write = (value: string) => partition.write(leader, value, -1)
  const produce = (value: string) => `await cluster.produce('${topic}', [{ value: '${value}' }])`
  const timeout = (name: 'broker.session.timeout.ms' | 'replica.lag.time.max.ms') =>
    `${duration(controller.parts.config.int(name))} (${name})`

  await stage.createTopic({ replicas: [[leader, other, slow]], config: { [MIN_ISR]: 2 } })
  await stage.until('the leader to take over', () => partition.replica(leader)?.isLeader)
  expectResponse(await write('first'))
  yield {
    text: `Node ${leader} leads ${topic}-0, and the in-sync replicas (ISR) are ${listed(isr())}. A record with acks=all is acknowledged when all of them have it. The first record has just been written in this way.`,
    button: `Freeze node ${slow}, and write a record`,
    actions: [{ call: 'freeze', node: slow }],
    code: [produce('second')],
    next: `The write waits, because node ${slow} is still in the ISR and does not fetch.`,
  }
  const frozenAt = stage.clock.monotonic()
  expectResponse(await write('second'))
  const waited = duration(stage.clock.monotonic() - frozenAt)
  await stage.until('the ISR to shrink', () => !isr().includes(slow))
  const why = stage.isFenced(slow)
    ? `The controller fenced it when its last heartbeat was ${timeout('broker.session.timeout.ms')} ago. If it had sent heartbeats but not caught up, the leader would have asked for its removal after ${timeout('replica.lag.time.max.ms')}.`
    : `It had not caught up for ${timeout('replica.lag.time.max.ms')}, so the leader asked the controller to remove it.`
  yield {
    text: `The write waited ${waited}, until node ${slow} left the ISR. ${why} The ISR is now ${listed(isr())}, which is enough for ${MIN_ISR}=2.`,
    button: `Set ${MIN_ISR}=3, and write a record`,
    next: "Waiting for the leader's response.",
  }
  await demandThree(stage, leader)
  const configs = () => stage.node(leader)?.loader.image().configs({ type: 'topic', name: topic })
  await stage.until('the leader to reject a record', async () => {
    return configs()?.get(MIN_ISR) === '3' && (await write('third')).error === 'NOT_ENOUGH_REPLICAS'
  })
  yield {
    text: `Node ${leader} rejected the record with NOT_ENOUGH_REPLICAS and did not store it: the ISR has ${isr().length} members, and the topic demands 3. With ${MIN_ISR} as high as the number of replicas, one silent broker stops all writes with acks=all.`,
    button: `Thaw node ${slow}, and write again`,
    actions: [{ call: 'thaw', node: slow }],
    code: [`await cluster.until.inSync('${topic}')`, produce('third')],
    next: `Waiting for node ${slow} to catch up and join the ISR.`,
  }
  const offset = await stage.until('the ISR to grow', async () => {
    const written = isr().length === 3 ? await write('third') : undefined
    // The leader may get the new ISR a moment after the controller.
    return written?.error === 'NONE' && written.offset
  })
  return {
    text: `Node ${slow} fetched what it had missed. The leader proposed it for the ISR with AlterPartition, and the controller agreed. The ISR is ${listed(isr())} again, and the same write has now got offset ${offset}.`,
  }
}

export const isrLesson: Lesson = { needs: { controller: 1, broker: 3 }, play }
