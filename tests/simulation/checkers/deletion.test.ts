/** P23 excuses a replica only from the deletions that it has missed while it was fenced. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { SimCluster } from '../world/cluster.ts'
import { checkDeletions } from './deletion.ts'

const orders = { topicId: 'id', topic: 'orders', partition: 0 }

/** Broker 1 leads, and broker 2 is outside the ISR. */
function twoBrokers() {
  const now = { ms: 0, isFenced: false, leader: 1, start: 0, elr: [] as number[] }
  const state = () => ({
    leader: now.leader,
    leaderEpoch: 0,
    isr: [now.leader],
    elr: now.elr,
    replicas: [1, 2],
  })
  const image = () => ({
    brokers: () => new Map([[2, { fenced: now.isFenced }]]),
    topicById: () => ({ partition: state }),
  })
  const log = { startOffset: () => now.start, storedStartOffset: () => now.start }
  const replicas = { peek: () => ({ role: 'leader', context: { leaderEpoch: 0 }, log }) }
  const parts = { loader: { image }, broker: { host: { replicas } } }
  const nodes = [1, 2].map((id) => ({ id, parts }))
  const cluster = { nodes, node: () => ({ parts }), newestImage: image } as unknown as SimCluster
  const checker = checkDeletions(cluster, () => now.ms)
  return {
    deleteBelow(start: number, second: 'fenced' | 'eligible' | 'live') {
      const elr = second === 'eligible' ? [2] : []
      Object.assign(now, { ms: now.ms + 10_000, isFenced: second !== 'live', start, elr })
      checker.removed(orders, start)
    },
    electSecond() {
      now.leader = 2
    },
    electSecondWith: (start: number) => () => {
      Object.assign(now, { isFenced: false, leader: 2, start })
      checker.sometimes()
    },
  }
}

test('a replica may serve the records that were deleted while it was fenced', () => {
  const { deleteBelow, electSecondWith } = twoBrokers()
  deleteBelow(10, 'live')
  deleteBelow(20, 'fenced')
  assert.not.throws(electSecondWith(10))
})

test('a replica must not serve the records that were deleted before it was fenced', () => {
  const { deleteBelow, electSecondWith } = twoBrokers()
  deleteBelow(10, 'live')
  deleteBelow(20, 'fenced')
  assert.throws(electSecondWith(0), /deleted records do not come back/)
})

test('a replica may serve the records that a deposed leader deleted while it took it for fenced', () => {
  const { deleteBelow, electSecond, electSecondWith } = twoBrokers()
  electSecond()
  deleteBelow(10, 'fenced')
  assert.not.throws(electSecondWith(0))
})

test('a repeated deletion binds a replica that is live again', () => {
  const { deleteBelow, electSecondWith } = twoBrokers()
  deleteBelow(10, 'fenced')
  deleteBelow(10, 'live')
  assert.throws(electSecondWith(0), /deleted records do not come back/)
})

test('an eligible replica must not serve the records that were deleted while it was fenced', () => {
  const { deleteBelow, electSecondWith } = twoBrokers()
  deleteBelow(10, 'eligible')
  assert.throws(electSecondWith(0), /deleted records do not come back/)
})

test.run()
