/** In a large cluster, the changes that follow from a broker's life are written in slices. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { SLICE_PARTITIONS } from '../../../../actors/controller/cluster.ts'
import { UNUSED_REPLICAS } from '../../../../actors/metadata/features.ts'
import type { PartitionState } from '../../../../actors/metadata/image.ts'
import { CreateTopics } from '../../../../transport/messages/19-create-topics.ts'
import { DeleteTopics } from '../../../../transport/messages/20-delete-topics.ts'
import { AlterPartition } from '../../../../transport/messages/56-alter-partition.ts'
import { UnregisterBroker } from '../../../../transport/messages/64-unregister-broker.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { assigned } from './requests.ts'
import { active, incarnation, registration, settle, type World } from './world.ts'

const COUNT = 6 * SLICE_PARTITIONS
const features = [
  ...registration(7).features,
  { name: UNUSED_REPLICAS.name, minSupportedVersion: 0, maxSupportedVersion: UNUSED_REPLICAS.max },
]

async function create(it: World, name: string, replicas: number[][]): Promise<void> {
  const topics = [assigned(name, ...replicas)]
  const response = await it.ask(CreateTopics, { topics, timeoutMs: 1_000, validateOnly: false })
  assert.is(response.topics[0]!.errorCode, 0)
}

/** With this, a job has more slices than may be uncommitted. */
const SMALL_SLICE = 250
const inTurn = (at: number) => [0, 1, 2].map((n) => 7 + ((at + n) % 3))

/** Brokers 7, 8 and 9 each lead a third of the topic `t`, and follow the rest. */
async function large(replicasOf = inTurn, slice = SLICE_PARTITIONS) {
  const it = await active({ 'internal.slice.partitions': String(slice) })
  const epochs = await it.brokers(7, 8, 9)
  for (const id of epochs.keys()) await it.register(id, { features })
  await create(
    it,
    't',
    Array.from({ length: COUNT }, (_, at) => replicasOf(at)),
  )
  return { it, epochs }
}

function partitions(it: World, name = 't'): PartitionState[] {
  const topic = it.committed().topicByName(name)!
  return Array.from({ length: topic.partitionCount() }, (_, at) => topic.partition(at)!)
}

const inIsrs = (it: World, id: number) =>
  partitions(it).filter(({ isr }) => isr.includes(id)).length
const isFenced = (it: World, id: number) => it.committed().brokers().get(id)?.fenced
const changes = (it: World) =>
  it.records().filter(({ type }) => type === 'PartitionChangeRecord').length

async function dies(it: World, brokerId: number): Promise<void> {
  it.controller.brokerGone(brokerId, registration(brokerId).incarnationId)
  await settle()
}

async function failOver(it: World): Promise<void> {
  await it.quorum.depose('kept')
  await it.quorum.lead(it.quorum.leaderAndEpoch().epoch + 1)
}

/** The new controller has never heard the brokers, and its probes find them dead. */
async function restartAll(it: World): Promise<void> {
  for (const id of [7, 8, 9]) it.neverHeard.add(id)
  await failOver(it)
  for (const id of [7, 8, 9]) await dies(it, id)
}

const comesBack = (it: World, id: number, more: Parameters<World['register']>[1] = {}) =>
  it.register(id, { incarnationId: incarnation(`next${id}`), features, ...more })

test('a fencing moves the leaderships first, and waits for the commit of its slices', async () => {
  const { it } = await large(inTurn, SMALL_SLICE)
  it.quorum.commits = 'when told'
  await dies(it, 7)
  assert.ok(changes(it) <= SMALL_SLICE)
  await it.clock.advance(1_000)
  assert.ok(changes(it) <= 16 * SMALL_SLICE)
  await it.quorum.commit()
  assert.equal([it.committed().leaderships(7), isFenced(it, 7)], [0, false])
  await it.clock.advance(1)
  await it.quorum.commit()
  assert.equal([inIsrs(it, 7), isFenced(it, 7), changes(it)], [0, true, COUNT])
})

test('P9: between two slices, a leaving broker gets no new partition and joins no ISR', async () => {
  const { it, epochs } = await large()
  await dies(it, 7)
  await create(it, 'later', [[7, 8]])
  assert.equal(partitions(it, 'later')[0]!.isr, [8])
  const { leader, leaderEpoch, partitionEpoch, isr } = partitions(it)[0]!
  const newIsrWithEpochs = [...isr, 7].map((id) => ({ brokerId: id, brokerEpoch: epochs.get(id)! }))
  const asked = { partitionIndex: 0, leaderEpoch, partitionEpoch, leaderRecoveryState: 0 }
  const response = await it.ask(AlterPartition, {
    brokerId: leader,
    brokerEpoch: epochs.get(leader)!,
    topics: [
      {
        topicId: it.committed().topicByName('t')!.id,
        partitions: [{ ...asked, newIsr: [], newIsrWithEpochs }],
      },
    ],
  })
  assert.is(errorName(response.topics[0]!.partitions[0]!.errorCode), 'INELIGIBLE_REPLICA')
})

test('a heartbeat is answered as fenced only after the last slice', async () => {
  const { it, epochs } = await large()
  const ask = async () => (await it.beat(7, epochs.get(7)!, { wantFence: true })).isFenced
  await dies(it, 7)
  assert.is(await ask(), false)
  await it.clock.advance(1)
  assert.is(await ask(), true)
})

test('M8: a topic can be deleted between two slices', async () => {
  const { it } = await large()
  await dies(it, 7)
  const topics = [{ name: 't', topicId: 'A'.repeat(22) }]
  await it.ask(DeleteTopics, { topics, topicNames: [], timeoutMs: 1_000 })
  await it.clock.advance(1)
  assert.equal([isFenced(it, 7), it.faults], [true, []])
})

for (const [how, interrupt] of [
  ['sends a heartbeat', (it: World, epoch: number) => it.beat(7, epoch)],
  [
    'registers again and sends a heartbeat',
    async (it: World) => it.beat(7, (await it.register(7)).epoch),
  ],
  ['outlives the controller', failOver],
] as const) {
  test(`a broker that ${how} during its fencing gets its partitions back`, async () => {
    const { it, epochs } = await large(() => [7])
    await dies(it, 7)
    assert.ok(it.committed().leaderships(-1) > 0)
    it.heard.add(7)
    await interrupt(it, epochs.get(7)!)
    await it.clock.advance(1)
    assert.equal([isFenced(it, 7), it.committed().leaderships(7)], [false, COUNT])
  })
}

test('M6: a late registration of a dead broker does not cancel its fencing', async () => {
  const { it } = await large()
  await dies(it, 7)
  assert.is((await it.register(7)).error, 'NONE')
  await it.clock.advance(1)
  assert.equal([isFenced(it, 7), inIsrs(it, 7)], [true, 0])
})

test('a broker whose session ends during its hand-over may stop when it is in no ISR', async () => {
  const { it, epochs } = await large()
  const mayStop = async () =>
    (await it.beat(7, epochs.get(7)!, { wantShutDown: true })).shouldShutDown
  assert.is(await mayStop(), false)
  await dies(it, 7)
  assert.equal([await mayStop(), inIsrs(it, 7) > 0], [false, true])
  assert.is((await comesBack(it, 7)).error, 'DUPLICATE_BROKER_REGISTRATION')
  await it.clock.advance(1)
  assert.equal([await mayStop(), inIsrs(it, 7)], [true, 0])
  assert.is((await comesBack(it, 7)).error, 'NONE')
})

test('P22: a broker may stop when it is in no ISR any more, and the others know that', async () => {
  const { it, epochs } = await large()
  const mayStop = async () =>
    (await it.beat(7, epochs.get(7)!, { wantShutDown: true })).shouldShutDown
  assert.equal([await mayStop(), await mayStop()], [false, false])
  for (const id of [8, 9]) await it.beat(id, epochs.get(id)!)
  await it.clock.advance(1)
  assert.equal([inIsrs(it, 7), changes(it), await mayStop()], [0, COUNT, false])
  for (const id of [8, 9]) await it.beat(id, epochs.get(id)!)
  assert.is(await mayStop(), true)
})

test('a broker that only follows may stop when it is in no ISR any more', async () => {
  const { it, epochs } = await large(() => [8, 7])
  const stop = () => it.beat(7, epochs.get(7)!, { wantShutDown: true })
  assert.is((await stop()).shouldShutDown, false)
  await it.clock.advance(1)
  assert.equal([inIsrs(it, 7), (await stop()).shouldShutDown], [0, true])
})

test('the replicas of a failed directory leave the ISRs, however often it is reported', async () => {
  const { it, epochs } = await large()
  const [failed, other] = [registration(7).logDirs[0]!, incarnation('other')]
  await it.register(7, { logDirs: [failed, other] })
  const report = () => it.beat(7, epochs.get(7)!, { offlineLogDirs: [failed] })
  await report()
  const first = changes(it)
  await report()
  assert.is(changes(it), first)
  await create(it, 'later', [[7], [7]])
  assert.equal(
    partitions(it, 'later').flatMap(({ directories }) => directories),
    [other, other],
  )
  await it.clock.advance(1)
  assert.equal([inIsrs(it, 7), it.committed().brokers().get(7)?.logDirs], [0, [other]])
})

test('P2: a replica in a failed directory does not stay as the last member', async () => {
  const { it, epochs } = await large(() => [8, 7])
  const failed = registration(7).logDirs[0]!
  await it.register(7, { logDirs: [failed, incarnation('other')] })
  await it.beat(7, epochs.get(7)!, { offlineLogDirs: [failed] })
  await dies(it, 8)
  await it.clock.advance(1)
  assert.equal([inIsrs(it, 7), inIsrs(it, 8)], [0, COUNT])
})

test('UnregisterBroker gets a response after its last slice, or when the leadership is lost', async () => {
  const { it } = await large()
  const interrupted = it.ask(UnregisterBroker, { brokerId: 7 })
  await failOver(it)
  assert.is(errorName((await interrupted).errorCode), 'NOT_CONTROLLER')
  const response = it.ask(UnregisterBroker, { brokerId: 7 })
  await it.clock.advance(1)
  assert.equal([(await response).errorCode, inIsrs(it, 7), isFenced(it, 7)], [0, 0, undefined])
})

for (const slice of [1, 2, 3, 4]) {
  test(`M6: a broker's session ends with its registration, in slices of ${slice}`, async () => {
    const it = await active({ 'internal.slice.partitions': String(slice) })
    const epochs = await it.brokers(7, 8)
    await create(it, 't', [[7, 8]])
    const response = it.ask(UnregisterBroker, { brokerId: 7 })
    const isRegistered = () => it.records().every(({ type }) => type !== 'UnregisterBrokerRecord')
    await settle()
    while (isRegistered()) await it.clock.step()
    assert.not(it.controller.hasSession(7, epochs.get(7)!))
    assert.equal([(await response).errorCode, it.faults], [0, []])
  })
}

test('after a crash of all brokers, one record leaves each ISR to its leader, and one elects it', async () => {
  const { it } = await large()
  await restartAll(it)
  assert.is(changes(it), 0)
  for (const id of [7, 8, 9]) assert.is((await comesBack(it, id)).error, 'REQUEST_TIMED_OUT')
  await it.clock.advance(1)
  for (const id of [7, 8, 9]) await it.beat(id, (await comesBack(it, id)).epoch)
  await it.clock.advance(1)
  assert.ok(partitions(it).every(({ leader, isr }) => isr.length === 1 && leader === isr[0]))
  // The first slices of 7 and 8 are written before the others register.
  assert.ok(changes(it) <= 2 * COUNT + 2 * SLICE_PARTITIONS)
  assert.ok([7, 8, 9].every((id) => it.committed().leaderships(id) >= SLICE_PARTITIONS / 2))
})

test('P2: if all members of an ISR leave, the one that left last stays', async () => {
  const { it } = await large(() => [7, 8], SMALL_SLICE)
  it.quorum.commits = 'when told'
  await dies(it, 7)
  await it.clock.advance(1)
  await dies(it, 8)
  it.quorum.commits = 'at once'
  await it.quorum.commit()
  await it.clock.advance(1)
  assert.equal([inIsrs(it, 7), inIsrs(it, 8)], [0, COUNT])
})

test('P2: a broker that comes back with another disk does not stay as the last member', async () => {
  const { it } = await large(() => [7, 8])
  await restartAll(it)
  await comesBack(it, 7, { logDirs: [incarnation('empty')] })
  await comesBack(it, 8)
  await it.clock.advance(1)
  assert.equal([inIsrs(it, 7), inIsrs(it, 8)], [0, COUNT])
})

test('after a clean stop of all brokers, they resume without a change of any partition', async () => {
  const { it, epochs } = await large()
  await restartAll(it)
  for (const [id, previousBrokerEpoch] of epochs) {
    const { epoch } = await comesBack(it, id, { previousBrokerEpoch })
    assert.ok(epoch > previousBrokerEpoch)
    epochs.set(id, epoch)
  }
  await it.live(20_000, epochs)
  assert.equal([changes(it), ...[7, 8, 9].map((id) => isFenced(it, id))], [0, false, false, false])
})

test('M6: brokers that do not come back, or fall silent after they resumed, are fenced', async () => {
  const { it, epochs } = await large()
  await restartAll(it)
  await comesBack(it, 8, { previousBrokerEpoch: epochs.get(8)! })
  const { epoch } = await comesBack(it, 9, { previousBrokerEpoch: epochs.get(9)! })
  await it.live(10_000, new Map([[9, epoch]]))
  assert.equal(
    [isFenced(it, 7), isFenced(it, 8), it.committed().leaderships(9)],
    [true, true, COUNT],
  )
})

test('a broker that the controller has begun to fence does not resume', async () => {
  const { it, epochs } = await large(inTurn, SMALL_SLICE)
  await restartAll(it)
  it.quorum.commits = 'when told'
  await it.clock.advance(10_000)
  const response = comesBack(it, 7, { previousBrokerEpoch: epochs.get(7)! })
  await settle()
  it.quorum.commits = 'at once'
  await it.quorum.commit()
  await it.clock.advance(1)
  assert.is((await response).error, 'REQUEST_TIMED_OUT')
  assert.equal([it.committed().leaderships(7), isFenced(it, 7)], [0, true])
})

for (const [why, more] of [
  ['an older clean stop', (epoch: number) => ({ previousBrokerEpoch: epoch - 1 })],
  ['other log directories', () => ({ logDirs: [incarnation('other')] })],
  ['other features', () => ({ features: registration(7).features })],
] as const) {
  test(`a broker with ${why} does not resume`, async () => {
    const { it, epochs } = await large()
    await restartAll(it)
    const request = { previousBrokerEpoch: epochs.get(7)!, ...more(epochs.get(7)!) }
    await comesBack(it, 7, request)
    await it.clock.advance(1)
    assert.is((await comesBack(it, 7, request)).error, 'NONE')
    assert.equal([inIsrs(it, 7), isFenced(it, 7)], [0, true])
  })
}

test.run()
