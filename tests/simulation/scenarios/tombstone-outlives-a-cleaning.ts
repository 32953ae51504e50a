import { errorCodes } from '../../../transport/protocol/errors.ts'
import { batches } from '../../../transport/records/batch.ts'
import { records } from '../../../transport/records/records.ts'
import { produceTo } from '../clients/raw-produce.ts'
import type { SimNode } from '../world/cluster.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const topic = 'compacted'
const key = 'k'
const retentionMs = 10_000

const compacted = {
  name: topic,
  partitions: 1,
  configs: {
    'cleanup.policy': 'compact',
    'segment.ms': '300',
    'min.cleanable.dirty.ratio': '0.01',
    'delete.retention.ms': String(retentionMs),
  },
  replicas: [[1, 2, 3]],
}
const script = quietScript(59, { controllers: 3, config: { 'log.cleaner.backoff.ms': '500' } })

/** All values of the key on the disk of this node, in order. Null is a tombstone. */
function valuesOn({ disk }: SimNode): (string | null)[] {
  const found: (string | null)[] = []
  for (const path of [...disk.files()].sort()) {
    if (!path.includes(`/${topic}-0/`) || !path.endsWith('.log')) continue
    const bytes = Buffer.from(disk.file(path)!.data)
    for (const at of batches(bytes)) {
      for (const record of records(bytes, at)) {
        if (String(record.key) === key) found.push(record.value && String(record.value))
      }
    }
  }
  return found
}

export const scenario: Scenario = {
  lesson:
    'S15, KIP-534: a key is deleted in a compacted topic. The cleaner removes its value, but must ' +
    'keep the tombstone for delete.retention.ms, so that a consumer that was away learns of the ' +
    'deletion.',
  script: {
    ...script,
    workload: { ...script.workload, topics: [...script.workload.topics, compacted] },
  },
  async play(harness) {
    const { cluster } = harness
    const client = harness.client('keyed')
    let others = 0
    async function put(named: string, value: string | null): Promise<void> {
      const batch = { topic, partition: 0, records: [{ key: named, value }] }
      const sent = produceTo(client, cluster.node(1).address, batch)
      const { error } = await harness.within(9_000, 'the record is answered', sent)
      harness.require(error === errorCodes.NONE, 'the record is stored', { error })
    }
    /**
     * The cleaner only cleans closed segments, and a segment is closed when a later record is
     * written.
     */
    async function roll(forMs: number): Promise<void> {
      for (let ms = 0; ms < forMs; ms += 400) {
        await put(`other-${others}`, `other value ${others++}`)
        await harness.pass(400)
      }
    }
    const stored = () => [1, 2, 3].map((id) => valuesOn(cluster.node(id)))
    const haveOnly = (values: (string | null)[]) =>
      stored().every((found) => JSON.stringify(found) === JSON.stringify(values))
    await put(key, 'value')
    await put(key, null)
    await roll(3_000)
    harness.require(haveOnly([null]), 'the value is removed, but the tombstone is kept', stored())
    await roll(retentionMs - 5_000)
    harness.require(haveOnly([null]), 'the tombstone is kept for delete.retention.ms', stored())
    await roll(12_000)
    harness.require(haveOnly([]), 'the tombstone is removed afterwards', stored())
  },
}
