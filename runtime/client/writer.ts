/** Writes a stream of records. Those that arrive while earlier ones are under way share their requests. */
import type { Client } from './client.ts'
import {
  flush,
  type PlainRecord,
  type ProducerRecord,
  producePlain,
  recordOf,
  type SendRecordsOptions,
  sizeOf,
} from './produce.ts'
import type { Written } from './sender.ts'

/** One call is encoded while the other is under way. */
const CALLS_MAX = 2
const WAITING_BYTES_MAX = 2 * 1024 * 1024

/**
 * After a failure, it waits for the calls under way, so that `onWritten` has got all records that were written.
 *
 * @param records - if this fails, its earlier records are still written
 */
export async function writeAll(
  client: Client,
  topic: string,
  records: AsyncIterable<readonly ProducerRecord[]>,
  { onWritten, ...options }: SendRecordsOptions & { onWritten(places: readonly Written[]): void },
): Promise<void> {
  const calls = new Set<Promise<void>>()
  let [waiting, waitingBytes]: [PlainRecord[], number] = [[], 0]
  let failure: { why: unknown } | undefined
  let mustFlush = false
  const onFailure = (places: readonly (Written | undefined)[]) =>
    onWritten(places.filter((each) => each !== undefined))

  function add(some: readonly ProducerRecord[], nowMs: number): void {
    for (const record of some) {
      const plain = recordOf(record, nowMs)
      waiting.push(plain)
      waitingBytes += sizeOf(plain)
    }
  }

  function send(): void {
    if (waiting.length === 0 || calls.size >= CALLS_MAX || failure !== undefined) return
    mustFlush = options.acks === 0
    const call: Promise<void> = producePlain(client, topic, waiting, {
      ...options,
      stopsAtFailure: true,
      onFailure,
    })
      .then(onWritten)
      .catch((why: unknown) => {
        failure ??= { why }
      })
      .finally(() => {
        calls.delete(call)
        send()
      })
    calls.add(call)
    ;[waiting, waitingBytes] = [[], 0]
  }

  try {
    for await (const some of records) {
      add(some, client.clock.now())
      send()
      if (waitingBytes >= WAITING_BYTES_MAX && calls.size > 0) await Promise.race(calls)
      if (failure !== undefined) break
    }
  } finally {
    send()
    while (calls.size > 0) await Promise.race(calls)
    if (mustFlush && failure === undefined) await flush(client, topic)
  }
  if (failure !== undefined) throw failure.why
}
