/** Long Metadata answers, which are built in slices from the encoded topics of earlier ones. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { handleMetadata } from '../../../../actors/apis/03-metadata.ts'
import type { BrokerHost } from '../../../../actors/apis/hosts/broker.ts'
import { createEncodedTopics } from '../../../../actors/apis/hosts/encoded-topics.ts'
import { createImage } from '../../../../actors/metadata/create-image.ts'
import { createDeltaBuilder } from '../../../../actors/metadata/delta.ts'
import { createBudgets, openBudget } from '../../../../actors/requests/budget.ts'
import type { Caller } from '../../../../actors/requests/handler.ts'
import { systemClock } from '../../../../runtime/system/clock.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { Metadata } from '../../../../transport/messages/03-metadata.ts'
import { decodeResponse, encodeResponse } from '../../../../transport/protocol/api.ts'
import { errorCodesOf } from '../../../../transport/protocol/error-codes.ts'
import { ZERO_UUID } from '../../../../transport/protocol/schema.ts'
import type { MetadataRecord } from '../../../../transport/records/metadata.ts'
import { authorizerOf } from '../../../support/authorizer.ts'
import { caller } from '../../../support/caller.ts'
import {
  partitionChange,
  partitionRecord,
  registerBrokerRecord,
} from '../../../support/metadata-records.ts'
import { countingRandom } from '../../../support/storage.ts'
import { directoryOf, fencing } from '../replica/changes.ts'

const test = suite('long Metadata answers')

type Question = { version?: number; names?: string[]; operations?: boolean } & Partial<Caller>

const registration = (brokerId: number, listeners: string[], dirs: string[]): MetadataRecord =>
  registerBrokerRecord({
    brokerId,
    brokerEpoch: 1,
    incarnationId: ZERO_UUID,
    endPoints: listeners.map((name) => ({ name, host: 'h', port: brokerId, securityProtocol: 0 })),
    logDirs: dirs.map(directoryOf),
  })

function placedPartition(topicId: string, partitionId: number): MetadataRecord {
  const replicas = [1 + (partitionId % 3), 1 + ((partitionId + 1) % 3)]
  return partitionRecord({
    topicId,
    partitionId,
    replicas,
    directories: replicas.map(() => directoryOf(partitionId % 2 ? 'a' : 'b')),
  })
}

/** The parts of a broker that Metadata uses. */
function brokerWith(bytesMax?: number) {
  const image = createImage()
  const random = countingRandom()
  const encodedTopics = createEncodedTopics(() => image, bytesMax)
  const seen = { reads: 0, pauses: 0, betweenSlices: () => {} }
  const topicById = (id: string) => {
    seen.reads++
    return image.topicById(id)
  }
  const counted = { ...image, topicById }
  const host = {
    nodeId: 1,
    clusterId: 'c',
    encodedTopics,
    cutOff: { redirects: () => false },
    image: () => counted,
    succession: () => undefined,
    activeControllerId: () => 1,
  } as unknown as BrokerHost
  const budgets = createBudgets({
    ...systemClock,
    setTimeout(then, ms) {
      seen.pauses++
      seen.betweenSlices()
      return systemClock.setTimeout(then, ms)
    },
  })

  function apply(...records: MetadataRecord[]): void {
    const changes = createDeltaBuilder()
    for (const record of records) image.apply(record, changes)
    encodedTopics.onMetadata(changes.delta(false))
  }

  function grow(name: string, more: number): void {
    const topicId = image.topicByName(name)?.id ?? random.uuid()
    if (!image.topicById(topicId)) apply({ type: 'TopicRecord', name, topicId })
    const from = image.topicById(topicId)!.partitionCount()
    apply(...Array.from({ length: more }, (_, at) => placedPartition(topicId, from + at)))
  }

  /** Without a budget, the response is built at once and from nothing but the image. */
  async function ask({ version = 12, names, operations, ...more }: Question, isFresh = false) {
    const request = {
      topics: names?.map((name) => ({ name, topicId: ZERO_UUID })) ?? null,
      allowAutoTopicCreation: false,
      includeClusterAuthorizedOperations: false,
      includeTopicAuthorizedOperations: version >= 8 && operations === true,
    }
    const now = systemClock.monotonic()
    const budget = isFresh ? undefined : openBudget(budgets, { isBlocking: false }, now)
    const from = caller(version, { ...more, budget })
    const response = await handleMetadata.handle(request, from, host, silentLogger)
    const codes: Record<number, number> = {}
    errorCodesOf(Metadata, version)(response, (code, times) => {
      if (times > 0) codes[code] = (codes[code] ?? 0) + times
    })
    return { bytes: Buffer.concat(encodeResponse(Metadata, version, 1, response as never)), codes }
  }

  async function assertFresh(question: Question, why?: string): Promise<void> {
    const [kept, fresh] = [await ask(question), await ask(question, true)]
    assert.ok(kept.bytes.equals(fresh.bytes), why)
    assert.equal(kept.codes, fresh.codes, why)
  }

  for (const id of [1, 2, 3]) apply(registration(id, ['PLAINTEXT', 'OTHER'], ['a', 'b']))
  return { image, encodedTopics, seen, apply, grow, ask, assertFresh }
}

for (const seed of [1, 2, 3]) {
  test(`kept and fresh answers are equal byte for byte, whatever changes (seed ${seed})`, async () => {
    let state = seed
    const below = (count: number) => {
      state = (state * 48_271) % 2_147_483_647
      return state % count
    }
    const oneOf = <T>(...all: T[]): T => all[below(all.length)]!
    const { image, seen, apply, grow, ask, assertFresh } = brokerWith(seed === 3 ? 200_000 : 1e9)
    const names = ['a', 'b', 'c', 'd', 'e', '__consumer_offsets']
    function changeSomething(): void {
      const name = oneOf(...names)
      const topic = image.topicByName(name)
      const kind = below(12)
      if (topic === undefined || kind === 0) grow(name, oneOf(1, 40, 1_000, 2_100))
      else if (kind === 1) apply({ type: 'RemoveTopicRecord', topicId: topic.id })
      else if (kind === 2) apply(fencing(image, 1 + below(3), oneOf(1, -1)))
      else if (kind === 3) {
        const listeners = oneOf(['PLAINTEXT'], ['PLAINTEXT', 'OTHER'])
        apply(registration(1 + below(3), listeners, oneOf(['a'], ['a', 'b'])))
      } else {
        const { partition, replicas } = topic.partition(below(topic.partitionCount()))!
        const leader = oneOf(...replicas)
        apply(partitionChange(topic.id, partition, { leader: oneOf(leader, -1), isr: [leader] }))
      }
    }
    for (const name of names) grow(name, 900)
    const versions = [oneOf(0, 1, 5, 6, 7), oneOf(8, 9, 10, 12, 13)]
    for (let step = 0; step < 40; step++) {
      const hidden = oneOf(...names, '')
      const denied = oneOf('Topic:Read', 'Topic:Write')
      const question: Question = {
        version: oneOf(...versions),
        listenerName: oneOf('PLAINTEXT', 'PLAINTEXT', 'OTHER'),
        operations: below(4) === 0,
        authorizer: authorizerOf((_, right, name) => name !== hidden && right !== denied),
        ...(below(3) === 0 && { names: names.filter(() => below(4) > 0).concat('missing') }),
      }
      changeSomething()
      // A response that is overtaken by changes must leave nothing outdated behind.
      seen.betweenSlices = changeSomething
      if (below(2) === 0) decodeResponse(Metadata, question.version!, (await ask(question)).bytes)
      seen.betweenSlices = () => {}
      await assertFresh(question, `step ${step}`)
    }
  })
}

test('after one more topic, only that topic is read again', async () => {
  const { seen, grow, ask } = brokerWith()
  for (let topic = 0; topic < 20; topic++) grow(`t${topic}`, 1_000)
  await ask({})
  assert.is(seen.pauses, 5)
  grow('more', 3)
  Object.assign(seen, { reads: 0, pauses: 0 })
  await ask({})
  assert.ok(seen.reads <= 5, `${seen.reads} reads`)
  assert.is(seen.pauses, 0)
})

test('a small cluster keeps nothing, and a large one no more than the limit', async () => {
  const { encodedTopics, grow, ask, assertFresh } = brokerWith(100_000)
  grow('first', 1_000)
  await ask({})
  assert.is(encodedTopics.bytes(), 0)
  for (let topic = 0; topic < 5; topic++) grow(`t${topic}`, 1_000)
  for (const version of [4, 9, 12, 12]) {
    await assertFresh({ version })
    assert.ok(encodedTopics.bytes() > 60_000 && encodedTopics.bytes() <= 100_000)
  }
})

test('a topic that is deleted while it is described is left out, or reported as unknown', async () => {
  const { image, seen, apply, grow, ask } = brokerWith()
  const errorsOf = async (question: Question) => {
    grow('large', 5_000)
    const topicId = image.topicByName('large')!.id
    seen.betweenSlices = () => apply({ type: 'RemoveTopicRecord', topicId })
    const { topics } = decodeResponse(Metadata, 12, (await ask(question)).bytes)
    return topics.map(({ errorCode }) => errorCode)
  }
  assert.equal(await errorsOf({}), [])
  assert.equal(await errorsOf({ names: ['large'] }), [3])
})

test.run()
