/**
 * A transactional producer for the compacted topic `balances`. Its transactions are long and the segments are small,
 * so most rolls happen inside a transaction. The cleaner must keep the values that it committed (S9).
 */
import { keyOfValue } from '../checkers/cleanup.ts'
import type { PartitionOf } from '../checkers/logs.ts'
import type { Send } from '../checkers/partition.ts'
import { BALANCES } from '../world/script.ts'
import type { World } from '../world/world.ts'
import { createTransactionalProducer, unheard } from './transactional-producer.ts'

export type KeyedTransactor = {
  /** Begins no further transaction. */
  finish(): void
  isOver(): boolean
  stop(): void
}

const transactionalId = 'bookkeeper'
const padding = `-${'x'.repeat(400)}`

export function startKeyedTransactor(
  partitions: readonly PartitionOf[],
  world: World,
): KeyedTransactor {
  const client = world.client(transactionalId)
  const random = world.random.fork('keyed transactions')
  const options = {
    transactionalId,
    protocol: 'classic',
    transactionTimeoutMs: 5_000,
    topic: BALANCES,
    keyOf: keyOfValue,
  } as const
  let producer = createTransactionalProducer(client, options)
  let isFinished = false
  let isOver = false
  let order = 0

  async function transact(number: number): Promise<void> {
    const place = random.pick(partitions)
    const name = `${transactionalId}.${number}`
    const rounds = Array.from({ length: 1 + random.below(6) }, () => ({
      partitions: [place.partition],
      batches: [1 + random.below(3)],
      offsets: [],
    }))
    const stored: [Send, number][] = []
    const end = random.chance(0.7) ? 'commit' : 'abort'
    const holdMs = random.between(0, 500)
    await producer.perform(
      { name, padding, topic: place, group: '', firstOffset: 0, rounds, end, holdMs },
      {
        ...unheard,
        sending: (_, values) => (baseOffset) => {
          const send = { ...place, producer: name, order: order++, values: [...values] }
          if (baseOffset !== undefined) stored.push([send, baseOffset])
        },
        ended(outcome) {
          if (outcome !== 'committed') return
          for (const [send, baseOffset] of stored) world.checker.partitions.acked(send, baseOffset)
        },
      },
    )
  }

  async function run(): Promise<void> {
    await producer.init()
    for (let number = 0; !isFinished; number++) {
      if (producer.isUsable()) await transact(number)
      else {
        producer = createTransactionalProducer(client, options)
        await producer.init()
      }
    }
    isOver = true
  }
  run().catch(world.fail)

  return {
    finish() {
      isFinished = true
    },
    isOver: () => isOver,
    stop() {
      isFinished = true
      producer.die()
    },
  }
}
