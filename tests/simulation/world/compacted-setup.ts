/** A compacted topic for scenarios that write its keys one by one. */
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { batches } from '../../../transport/records/batch.ts'
import { records } from '../../../transport/records/records.ts'
import { produceTo } from '../clients/raw-produce.ts'
import type { SimNode } from './cluster.ts'
import type { Harness } from './harness.ts'
import type { Script } from './script.ts'

export const topic = 'compacted'

/** Adds the topic, with one partition on these brokers. */
export function withCompacted(script: Script, replicas: number[], more: Record<string, string>) {
  const configs = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01', ...more }
  script.shape.config['log.cleaner.backoff.ms'] = '500'
  script.workload.topics.push({ name: topic, partitions: 1, configs, replicas: [replicas] })
  return script
}

/** All values of a key in the log on the disk of this node, in order. Null is a tombstone. */
export function valuesOn({ disk }: SimNode, key: string): (string | null)[] {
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

/** Writes to broker 1. */
export function keyedWriter(harness: Harness) {
  const client = harness.client('keyed')
  let others = 0
  async function put(key: string, value: string | null): Promise<void> {
    const batch = { topic, partition: 0, records: [{ key, value }] }
    const sent = produceTo(client, harness.node(1).address, batch)
    const { error } = await harness.within(9_000, 'the record is answered', sent)
    harness.require(error === errorCodes.NONE, 'the record is stored', { error })
  }
  return {
    put,
    /** The cleaner only cleans closed segments, and a later record closes a segment. */
    async roll(forMs: number): Promise<void> {
      for (let ms = 0; ms < forMs; ms += 400) {
        await put(`other-${others}`, `other value ${others++}`)
        await harness.pass(400)
      }
    },
  }
}
