/** Writes a stream of records. Those that arrive while earlier ones are under way share their requests. */
import type { Timer } from '../../util/timers.ts'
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
const WAITING_BYTES_MAX = 4 * 1024 * 1024
/** After this much input at once, more is likely to follow. Waiting for it saves requests, as `linger.ms` does. */
const [LINGER_FROM_BYTES, LINGER_MS] = [16 * 1024, 5]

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
  let lingering: Timer | undefined
  const onFailure = (places: readonly (Written | undefined)[]) =>
    onWritten(places.filter((each) => each !== undefined))

  function add(some: readonly ProducerRecord[], nowMs: number): void {
    for (const record of some) {
      const plain = recordOf(record, nowMs)
      waiting.push(plain)
      waitingBytes += sizeOf(plain)
    }
  }

  function stopLingering(): void {
    if (lingering !== undefined) client.clock.clearTimeout(lingering)
    lingering = undefined
  }

  function sendNow(): void {
    stopLingering()
    send()
  }

  function send(): void {
    if (lingering !== undefined) return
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
      const before = waitingBytes
      add(some, client.clock.now())
      stopLingering()
      if (waitingBytes - before >= LINGER_FROM_BYTES && waitingBytes < WAITING_BYTES_MAX)
        lingering = client.clock.setTimeout(sendNow, LINGER_MS)
      send()
      if (waitingBytes >= WAITING_BYTES_MAX && calls.size > 0) await Promise.race(calls)
      if (failure !== undefined) break
    }
  } finally {
    sendNow()
    while (calls.size > 0) await Promise.race(calls)
    if (mustFlush && failure === undefined) await flush(client, topic)
  }
  if (failure !== undefined) throw failure.why
}
