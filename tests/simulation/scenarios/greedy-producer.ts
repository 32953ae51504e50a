import { errorCodes } from '../../../transport/protocol/errors.ts'
import { must } from '../checkers/violation.ts'
import { setQuota, watchRate } from '../clients/quotas.ts'
import { produceTo } from '../clients/raw-produce.ts'
import type { SimNode } from '../world/cluster.ts'
import { cutMetadata, type Harness, quietScript, type Scenario } from '../world/harness.ts'

const perSecond = 1_000
const batchBytes = 500

/** Sends 13 seconds' worth of batches at once. */
function flood(harness: Harness, clientId: string, leader: SimNode) {
  const client = harness.client(clientId)
  return Array.from({ length: 26 }, async (_, index) => {
    const records = [{ value: `${clientId} ${leader.id} ${index}`.padEnd(batchBytes, '.') }]
    const batch = { topic: 'first', partition: 0, records }
    const { error } = await produceTo(client, leader.address, batch, 60_000)
    must(error === errorCodes.NONE, 'Q2', 'a batch is stored', () => ({ clientId, error }))
  })
}

async function compete(harness: Harness, leader: SimNode): Promise<void> {
  const stored = watchRate(harness, { perSecond, burst: 11 * perSecond + batchBytes })
  const greedy = flood(harness, 'greedy', leader).map((sent) => sent.then(() => stored(batchBytes)))
  const begunAt = harness.scheduler.now()
  const free = Promise.all(flood(harness, 'free', leader)).then(() => {
    must(harness.scheduler.now() - begunAt < 1_000, 'Q2', 'a client without a quota does not wait')
  })
  await harness.within(30_000, 'all batches are stored', Promise.all([free, ...greedy]))
}

export const scenario: Scenario = {
  lesson:
    'KIP-219: a producer sends many batches at once and ignores its throttle times. The broker must ' +
    'hold it to its quota, and delay no other client. So must the next leader, which has restarted ' +
    'and knows the quota only from a snapshot.',
  script: quietScript(71, { replicas: [1, 2, 3], config: cutMetadata }),
  async play(harness) {
    await setQuota(harness, 'greedy', { key: 'producer_byte_rate', value: perSecond })
    await compete(harness, harness.node(1))

    const reaches = (words: string, holds: () => boolean) => harness.waitFor(40_000, words, holds)
    harness.act({ do: 'kill', node: 2, forMs: 3_000 })
    await reaches('broker 2 leaves the ISR', () => !harness.partition().isr.includes(2))
    await reaches('broker 2 is back in the ISR', () => harness.partition().isr.includes(2))
    harness.act({ do: 'kill', node: 1, forMs: 12_000 })
    await reaches('broker 2 leads', () => harness.replica(harness.node(2)).role === 'leader')
    await compete(harness, harness.node(2))
  },
}
