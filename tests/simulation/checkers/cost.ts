/**
 * M7: the cost of an operation depends on what it changes, and not on the size of the cluster. The
 * same operations run in two clusters, one of which has ten times the topics. The cost is the
 * number of records, and the number and bytes of the messages between nodes.
 */
import { type Harness, playOnHarness, quietScript } from '../world/harness.ts'
import { must } from './violation.ts'

type Cost = { records: number; messages: number; bytes: number }

const slopeMax = 0.05
/**
 * Long compared with the intervals of heartbeats and fetches, which take place during every
 * operation.
 */
const windowMs = 6_000
const sends = 40
const seeds = [51, 52, 53]

/** Counts what the cluster does during an operation and for some time after it. */
function meter({ cluster, pass }: Harness) {
  const cost: Cost = { records: 0, messages: 0, bytes: 0 }
  const { network } = cluster
  const { onDelivery } = network
  network.onDelivery = (from, to, api, bytes) => {
    cost.messages++
    cost.bytes += bytes
    onDelivery(from, to, api, bytes)
  }
  cluster.nodes[0]!.parts!.quorum.listen({
    handleCommit({ records }) {
      cost.records += records.filter(({ type }) => type !== 'NoOpRecord').length
    },
    handleLoadSnapshot: () => undefined,
    handleLeaderChange() {},
  })
  return async (work: () => Promise<unknown>): Promise<Cost> => {
    const before = { ...cost }
    await work()
    await pass(windowMs)
    return {
      records: cost.records - before.records,
      messages: cost.messages - before.messages,
      bytes: cost.bytes - before.bytes,
    }
  }
}

/** The highest cost in several histories, since heartbeats and fetches fall differently in each. */
async function costs(topics: number): Promise<Map<string, Cost>> {
  const most = new Map<string, Cost>()
  for (const seed of seeds) {
    for (const [name, { records, messages, bytes }] of await costsOf(seed, topics)) {
      const known = most.get(name) ?? { records: 0, messages: 0, bytes: 0 }
      most.set(name, {
        records: Math.max(known.records, records),
        messages: Math.max(known.messages, messages),
        bytes: Math.max(known.bytes, bytes),
      })
    }
  }
  return most
}

async function costsOf(seed: number, topics: number): Promise<Map<string, Cost>> {
  const found = new Map<string, Cost>()
  const { failure } = await playOnHarness({
    lesson: '',
    script: quietScript(seed, { controllers: 3 }),
    async play(harness) {
      // Deliver messages in the order in which they were sent, as real links do. A fetch that
      // overtakes another one would begin a new fetch session, which names all partitions.
      const { network } = harness.cluster
      network.faults = { ...network.faults, delayMs: 0 }
      for (let index = 0; index < topics; index++) {
        await harness.within(8_000, 'the topic exists', harness.createTopic(`other-${index}`, 1))
      }
      await harness.pass(5_000)
      const metered = meter(harness)
      // A new listener first gets all records that were committed before.
      await harness.pass(1_000)
      const operations: Record<string, () => Promise<unknown>> = {
        nothing: () => harness.pass(2_000),
        produce: async () => {
          for (let index = 0; index < sends; index++) {
            await harness.within(
              5_000,
              'the record is acknowledged',
              harness.send([`value-${index}`]),
            )
          }
        },
        createTopics: async () => {
          for (let index = 0; index < 5; index++) {
            const created = harness.createTopic(`one-${index}`, 1, [[1, 2, 3]])
            await harness.within(5_000, 'the topic exists', created)
          }
        },
        alterConfig: async () =>
          harness.act({
            do: 'alterConfig',
            topic: 'first',
            key: 'segment.bytes',
            value: '2000000',
          }),
        reassign: async () =>
          harness.act({ do: 'reassign', topic: 'first', partition: 0, replicas: [1, 2] }),
      }
      for (const [name, work] of Object.entries(operations)) found.set(name, await metered(work))
    },
  })
  if (failure !== undefined) throw failure.why
  return found
}

/**
 * @param tell called with a line about each operation
 * @throws Violation M7, or the error of a failed history
 */
export async function compareCosts(tell: (words: string) => void): Promise<void> {
  const [few, many] = [await costs(6), await costs(60)]
  for (const [name, one] of few) {
    const ten = many.get(name)!
    tell(`${name}: ${JSON.stringify(one)} of few topics, ${JSON.stringify(ten)} of many`)
    const most = (cost: number) => cost * (1 + slopeMax)
    must(
      ten.records === one.records &&
        ten.messages <= most(one.messages) &&
        ten.bytes <= most(one.bytes),
      'M7',
      'an operation costs the same with ten times the topics',
      () => ({ name, one, ten }),
    )
  }
}
