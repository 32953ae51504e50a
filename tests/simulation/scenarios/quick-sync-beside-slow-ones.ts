import { produceTo } from '../clients/raw-produce.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { syncedCommits } from '../world/quiet-script.ts'
import { delayEachSync } from '../world/synced-commits-setup.ts'

const SYNC_MS = 10
const BROKERS = [1, 2, 3]
const USED = Array.from({ length: 50 }, (_, partition) => partition)
const NEW = USED.length

export const scenario: Scenario = {
  lesson:
    'P29: a follower fetches records of 50 partitions that share one sync of the journal, and the first record of ' +
    'another partition, which needs several syncs. The 50 writes do not wait for those.',
  script: quietScript(1138, { controllers: 1, config: syncedCommits }),
  async play(harness) {
    const { scheduler } = harness
    const replicas = [...USED, NEW].map(() => BROKERS)
    await harness.within(5_000, 'a topic is created', harness.createTopic('wide', 0, replicas))
    await harness.pass(2_000)
    async function write(partition: number, value: string) {
      const startMs = scheduler.now()
      const batch = { topic: 'wide', partition, records: [{ value }] }
      const client = harness.client(`writer ${partition}`)
      const { error } = await produceTo(client, harness.node(1).address, batch)
      harness.require(error === 0, 'the write is acknowledged', { partition, error })
      return scheduler.now() - startMs
    }
    async function medianMs(value: string) {
      const writes = Promise.all(USED.map((partition) => write(partition, value)))
      const times = await harness.within(10_000, 'the writes are answered', writes)
      return times.toSorted((a, b) => a - b)[USED.length / 2]!
    }
    for (const value of ['one', 'two']) await medianMs(value)
    for (const id of BROKERS) delayEachSync(harness, id, SYNC_MS)
    await harness.pass(1_000)
    const aloneMs = await medianMs('alone')
    await harness.pass(1_000)
    const first = write(NEW, 'first')
    const besideMs = await medianMs('beside')
    const firstMs = await harness.within(10_000, 'the first record is answered', first)
    harness.require(besideMs <= aloneMs + 2 * SYNC_MS, 'a quick sync is reported at once', {
      aloneMs,
      besideMs,
      firstMs,
    })
  },
}
