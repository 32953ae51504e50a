import { HIGH_WATERMARKS } from '../../../runtime/storage/files/checkpoints.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { produceTo, takeProducerId } from '../clients/raw-produce.ts'
import type { SimNode } from './cluster.ts'
import { keyedWriter, topic, valuesOn } from './compacted-setup.ts'
import type { Harness } from './harness.ts'
import { restarts } from './restart-setup.ts'

/** Broker 1 compacts away a producer's second batch, at offset 1, because of its third one, at offset 3. */
export async function compactBatchAway(harness: Harness) {
  const { until, stop } = restarts(harness)
  const { put } = keyedWriter(harness)
  const client = harness.client('careful')
  const first = harness.node(1)
  const asked = takeProducerId(client, first.address)
  const { producerId, producerEpoch } = await harness.within(9_000, 'it gets an id', asked)
  async function send(to: number, baseSequence: number, key: string) {
    const records = [{ key, value: `${baseSequence}` }]
    const batch = { topic, partition: 0, records, producerId, producerEpoch, baseSequence }
    const sent = produceTo(client, harness.node(to).address, batch)
    const { error } = await harness.within(9_000, 'the batch is answered', sent)
    harness.require(error === errorCodes.NONE, 'the batch is stored', { error })
  }
  const stored = () => String(first.disk.file(`${first.directory}/${HIGH_WATERMARKS}`)?.data)
  await stop(3)
  await send(1, 0, 'stays')
  await send(1, 1, 'replaced')
  await put('other', 'a')
  await until('the high watermark is stored', () => stored().includes(`${topic} 0 3`))
  await send(1, 2, 'replaced')
  await harness.pass(200)
  await put('replaced', 'b')
  await until('broker 1 has compacted', () => !valuesOn(first, 'replaced').includes('1'))
  await harness.pass(200)
  return send
}

/**
 * For `startInGapScript`. Broker 1 removes a producer's second batch, and crashes with a stored high
 * watermark below the third. Its next leader cannot compare the logs, so it truncates to that offset.
 * In the end it leads, and must accept the producer's next batch.
 */
export async function cutCompactedBatches(harness: Harness, crash: (node: SimNode) => void) {
  const { until, stop, start, deleteBefore } = restarts(harness)
  const { put } = keyedWriter(harness)
  const [first, second] = [harness.node(1), harness.node(2)]
  const state = () => harness.partition(topic)
  const send = await compactBatchAway(harness)
  crash(first)

  await until('broker 2 leads', () => state().leader === 2)
  await send(2, 3, 'replaced')
  await put('other', 'c', 2)
  await harness.pass(200)
  await put('last', 'd', 2)
  await until('its log is compacted', () => valuesOn(second, 'replaced').length === 1)
  await deleteBefore(second, 1, topic)
  start(3)
  await until('broker 3 has copied the log', () => state().isr.includes(3))
  await stop(2)
  start(1)
  await until('broker 1 is in sync', () => state().isr.includes(1))
  await stop(3)
  await send(1, 4, 'next')
  start(2, 3)
}
