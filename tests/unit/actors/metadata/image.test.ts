/**
 * The metadata image equals its records: after replay, after a revert, and after loading a
 * snapshot.
 */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { ApplyError } from '../../../../actors/metadata/apply.ts'
import { createImage, type MutableImage } from '../../../../actors/metadata/create-image.ts'
import type { PartitionGroup, PartitionRef } from '../../../../actors/metadata/image.ts'
import { imageHash, imageRecords } from '../../../../actors/metadata/snapshot.ts'
import type { MetadataRecord } from '../../../../transport/records/metadata.ts'
import { choices, history } from './histories.ts'
import { leaderChange, topicRecords, wideTopicId } from './wide-topics.ts'

function replay(image: MutableImage, batches: readonly MetadataRecord[][]): void {
  for (const batch of batches) {
    for (const record of batch) image.apply(record)
    image.advance(image.offset + batch.length, 1, 0)
    image.settle()
  }
}

const bytes = (records: Iterable<MetadataRecord[]>) => JSON.stringify([...records].flat())

test('M2: loading a snapshot gives the same image as replaying its records, and writes the same snapshot again', async () => {
  await fc.assert(
    fc.property(choices(120), (of) => {
      const replayed = createImage()
      replay(replayed, history(of))
      const snapshot = [...imageRecords(replayed)]
      const loaded = createImage()
      for (const slice of snapshot) for (const record of slice) loaded.apply(record)
      assert.is(imageHash(loaded), imageHash(replayed))
      assert.is(bytes(imageRecords(loaded)), bytes(snapshot))
    }),
    { numRuns: 150 },
  )
})

test('the census counts as a walk through all partitions does, after each batch', async () => {
  await fc.assert(
    fc.property(choices(60), (of) => {
      const image = createImage()
      for (const batch of history(of)) {
        replay(image, [batch])
        const all = [...image.topics()].flatMap((topic) =>
          Array.from({ length: topic.partitionCount() }, (_, index) => topic.partition(index)!),
        )
        const led = all.filter(({ leader }) => leader >= 0)
        const short = led.filter(
          ({ isr, replicas, addingReplicas }) =>
            isr.length < replicas.length - addingReplicas.length,
        )
        const { replicas, offline, underReplicated, outOfSync } = image.census()
        assert.equal([offline, underReplicated], [all.length - led.length, short.length])
        assert.is(outOfSync.length, Math.min(100, offline + underReplicated))
        const ids = [...replicas].flatMap(([id, count]) => Array<number>(count).fill(id))
        assert.equal(ids.sort(), all.flatMap((each) => each.replicas).sort())
      }
    }),
    { numRuns: 30 },
  )
})

test('M4: reverting uncommitted records leaves the committed image, including its indexes', async () => {
  await fc.assert(
    fc.property(choices(120), fc.nat(100), fc.nat(100), (of, at, behind) => {
      const batches = history(of)
      const split = Math.floor((batches.length * at) / 101)
      const committed = split + Math.floor(((batches.length - split) * behind) / 101)
      const image = createImage()
      replay(image, batches.slice(0, split))
      image.openJournal()
      replay(image, batches.slice(split))
      const expected = createImage()
      replay(expected, batches.slice(0, committed))
      image.commitJournal(expected.offset)
      image.revertJournal()
      assert.is(imageHash(image), imageHash(expected))
      assert.is(image.offset, expected.offset)
      assert.equal(indexes(image), indexes(expected))
      replay(image, batches.slice(committed))
      replay(expected, batches.slice(committed))
      assert.is(imageHash(image), imageHash(expected))
    }),
    { numRuns: 200 },
  )
})

test('a snapshot has the state from its beginning, even if records are applied between its slices', async () => {
  await fc.assert(
    fc.property(choices(120), fc.nat(100), (of, at) => {
      const batches = history(of)
      const split = Math.floor((batches.length * at) / 101)
      const image = createImage()
      replay(image, batches.slice(0, split))
      const expected = bytes(imageRecords(image))
      const slices = imageRecords(image)
      replay(image, batches.slice(split))
      assert.is(bytes(slices), expected)
    }),
    { numRuns: 150 },
  )
})

test('the indexes equal a search through all partitions', async () => {
  await fc.assert(
    fc.property(choices(150), (of) => {
      const image = createImage()
      replay(image, history(of))
      const all = [...image.topics()].flatMap((topic) =>
        Array.from({ length: topic.partitionCount() }, (_, i) => ({
          name: topic.name,
          ...topic.partition(i)!,
        })),
      )
      const scan = (holds: (p: (typeof all)[number]) => boolean) =>
        all
          .filter(holds)
          .map((p) => `${p.name}-${p.partition}`)
          .sort()
      const { isr, led, moving } = indexes(image)
      for (const id of [1, 2, 3, 4, 5]) {
        assert.equal(
          isr[id],
          scan((p) => p.isr.includes(id)),
        )
        assert.equal(
          led[id],
          scan((p) => p.leader === id),
        )
        assert.is(image.leaderships(id), led[id]!.length)
      }
      assert.equal(
        led[0],
        scan((p) => p.leader === -1),
      )
      assert.equal(
        moving,
        scan((p) => p.addingReplicas.length + p.removingReplicas.length > 0),
      )
      assert.is(image.partitionCount(), all.length)
      const groups: [PartitionGroup, Parameters<typeof scan>[0]][] = [
        [{ by: 'replica', brokerId: 2 }, (p) => p.replicas.includes(2)],
        ['notPreferred', (p) => p.leader !== p.replicas[0]],
        ['withElr', (p) => p.elr.length + p.lastKnownElr.length > 0],
      ]
      for (const [group, holds] of groups) {
        assert.equal(named([...image.walkPartitions(group)]), scan(holds))
        assert.is(image.countPartitions(group), scan(holds).length)
      }
    }),
    { numRuns: 150 },
  )
})

const named = (refs: PartitionRef[]) =>
  refs.map(({ topicName, partition }) => `${topicName}-${partition.partition}`).sort()

function indexes(image: MutableImage) {
  return {
    isr: [0, 1, 2, 3, 4, 5].map((id) =>
      named([...image.walkPartitions({ by: 'isr', brokerId: id })]),
    ),
    led: [-1, 1, 2, 3, 4, 5].map((id) =>
      named([...image.walkPartitions({ by: 'leader', brokerId: id })]),
    ),
    moving: named(image.partitionsInReassignment()),
    like: ['a_b', 'x_y_z'].map((name) => [...image.topicsLike(name)].sort()),
  }
}

test('a record that refers to a missing object is a fault', () => {
  const image = createImage()
  const faults: MetadataRecord[] = [
    { type: 'RemoveTopicRecord', topicId: 'A'.repeat(22) },
    { type: 'UnregisterBrokerRecord', brokerId: 1, brokerEpoch: 7 },
    { type: 'RemoveAccessControlEntryRecord', id: 'A'.repeat(22) },
    { type: 'EndTransactionRecord' },
    { type: 'FutureRecord' } as unknown as MetadataRecord,
  ]
  for (const record of faults) {
    assert.throws(
      () => image.apply(record),
      (why: unknown) => why instanceof ApplyError,
    )
  }
})

test('equal lists of replicas share one array', () => {
  const image = createImage()
  const [batch] = history([{ kind: 2, a: 0, b: 0, c: 3 }])
  replay(image, [batch!])
  const topic = image.topicByName('plain')!
  const lists = Array.from({ length: 4 }, (_, i) => topic.partition(i)!.replicas)
  assert.is(topic.partition(0)!.replicas, topic.partition(0)!.isr)
  assert.ok(Object.isFrozen(lists[0]))
})

test('a walk goes on after changes, and yields the partitions that belong to the group by then', () => {
  const image = createImage()
  replay(image, [topicRecords(0, 3_000), topicRecords(1, 3_000), topicRecords(2, 3_000)])
  const seen: string[] = []
  for (const ref of image.walkPartitions({ by: 'leader', brokerId: 1 })) {
    if (seen.push(...named([ref])) > 1) continue
    const others = Array.from({ length: 2_999 }, (_, index) => leaderChange(0, index + 1, 2))
    replay(image, [others, [{ type: 'RemoveTopicRecord', topicId: wideTopicId(1) }]])
    replay(image, [[leaderChange(2, 2_999, 1)]])
  }
  assert.equal(seen.slice(0, 3), ['wide-0-0', 'wide-2-0', 'wide-2-3'])
  assert.equal([seen.length, seen.at(-1)], [1_002, 'wide-2-2999'])
})

test('a change that breaks a rule is a fault each time, and leaves the partition as it was', () => {
  const image = createImage()
  replay(image, [topicRecords(0, 3)])
  const before = imageHash(image)
  for (const partition of [0, 0, 1]) {
    assert.throws(() => image.apply(leaderChange(0, partition, 9)), /the leader is in the ISR/)
  }
  assert.is(imageHash(image), before)
})

test.run()
