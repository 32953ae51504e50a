/**
 * Sets and removes the replication throttles of a drain, and leaves those of other moves alone.
 *
 * A drain keeps no state of its own. It recognises its partitions, also those of an interrupted run,
 * by the drained broker in their lists. Both lists name it, because the user may have set one to `*`.
 * A rebalance has no such broker, so it adds an id that no broker has.
 */
import type { Client } from '../client.ts'
import { alterConfigs, alterTopicConfigs, topicConfigValues } from '../configs.ts'
import type { ReplicaMove } from './plan.ts'

const LEADERS = 'leader.replication.throttled.replicas'
const FOLLOWERS = 'follower.replication.throttled.replicas'
const LISTS = [LEADERS, FOLLOWERS]
const RATES = ['leader.replication.throttled.rate', 'follower.replication.throttled.rate']
const NO_BROKER = 2 ** 31 - 1

type Changes = Map<string, Map<string, string | null>>

const pairsIn = (list = ''): string[] => list.split(/\s*,\s*/).filter((pair) => pair !== '')
const partitionIn = (pair: string): number => Number(pair.split(':')[0])
const brokerIn = (pair: string): number => Number(pair.split(':')[1])

/** The brokers that get or lose a replica. */
const replaced = ({ from, to }: ReplicaMove): number[] =>
  [...from, ...to].filter((id) => from.includes(id) !== to.includes(id))

/** @param drained - absent in a rebalance */
export function createThrottles(client: Client, drained?: readonly number[]) {
  const marks = drained === undefined ? [NO_BROKER] : []
  /** The topics of the last portion. */
  let listed: readonly string[] = []
  let hasSetRates = false

  /** The changes after which the lists name these moves instead of the drain's earlier ones. */
  async function changesFor(topics: readonly string[], moves: readonly ReplicaMove[]) {
    const movesOf = Map.groupBy(moves, ({ topic }) => topic)
    const changes: Changes = new Map()
    let hasOthers = false
    for (const [topic, values] of await topicConfigValues(client, topics, LISTS)) {
      const pairs = LISTS.flatMap((name) => pairsIn(values.get(name)))
      const own = pairs.filter((pair) => (drained ?? marks).includes(brokerIn(pair)))
      const ownPartitions = new Set(own.map(partitionIn))
      for (const name of LISTS) {
        const before = pairsIn(values.get(name))
        const others = before.filter((pair) => !ownPartitions.has(partitionIn(pair)))
        const added = (movesOf.get(topic) ?? []).flatMap((move) =>
          [...(name === LEADERS ? move.from : replaced(move)), ...marks].map(
            (id) => `${move.partition}:${id}`,
          ),
        )
        const after = (others.includes('*') ? others : [...new Set([...others, ...added])]).join()
        hasOthers ||= others.length > 0
        if (after === before.join()) continue
        changes.set(topic, (changes.get(topic) ?? new Map()).set(name, after || null))
      }
    }
    return { changes, hasOthers }
  }

  async function setRates(brokers: Iterable<number>, rate: string | null): Promise<void> {
    const values = new Map(RATES.map((name) => [name, rate]))
    const setAt = (id: number) => alterConfigs(client, { type: 'broker', name: String(id) }, values)
    await Promise.all([...brokers].map(setAt))
  }

  return {
    /** Throttles this portion instead of the last one. */
    async set(moves: readonly ReplicaMove[], brokers: Iterable<number>, bytesPerSecond: number) {
      const topics = [...new Set(moves.map(({ topic }) => topic))]
      const { changes } = await changesFor([...new Set([...listed, ...topics])], moves)
      // Set the lists first and remove them last, so that the next run can find leftover rates.
      await alterTopicConfigs(client, changes)
      listed = topics
      if (!hasSetRates) await setRates(brokers, String(bytesPerSecond))
      hasSetRates = true
    },
    /**
     * @param topics - all topics of the cluster
     * @returns `ratesKept` if other throttled replicas still need the rates of the brokers
     */
    async remove(topics: readonly string[], brokers: Iterable<number>) {
      const { changes, hasOthers } = await changesFor(topics, [])
      if (changes.size === 0 && !hasSetRates) return 'none'
      if (!hasOthers) await setRates(brokers, null)
      await alterTopicConfigs(client, changes)
      return hasOthers ? 'ratesKept' : 'removed'
    },
  }
}
