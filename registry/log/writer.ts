/** Queues the writes of a registry, and hosts the chart that carries out one after the other. */

import { type ChartPorts, hostChart } from '../../actors/hosting/host-chart.ts'
import type { Random } from '../../actors/ports/random.ts'
import { schemaWriter, type WriterEvent } from '../../machines/schema-writer.ts'
import { InvariantError, invariant, present } from '../../util/invariant.ts'
import { SchemaLogError, STORE_FAILED, stopped, TIMED_OUT, timeout } from './failure.ts'
import {
  type Decide,
  decideWrite,
  foundFor,
  type SchemaWrite,
  sendWrite,
  type WritePorts,
} from './write.ts'

type WriterOptions = WritePorts & ChartPorts & { random: Random; timeoutMs: number }

type Writer = {
  write<T>(decide: Decide<T>): Promise<T>
  /** The reader has read a record of this write. */
  noteStored(writeId: string): void
  close(): void
}

const QUEUE_LIMIT = 1_000

export function createSchemaWriter(options: WriterOptions): Writer {
  const { topic, clock, random, timeoutMs, catchUp } = options
  const queue = new Set<SchemaWrite>()
  const chart = hostWriter(options, queue)
  let isClosed = false

  function giveUp(write: SchemaWrite): void {
    const outcome = write.proposal ? 'may still be stored' : 'was not stored'
    const what = `the change ${outcome}, as ${topic} did not take it within ${timeoutMs} ms`
    chart.fail(write, timeout(what, catchUp.obstacle() ?? write.obstacle))
  }

  return {
    write<T>(decision: Decide<T>) {
      return new Promise<T>((resolve, reject) => {
        if (isClosed) throw stopped()
        if (queue.size >= QUEUE_LIMIT) {
          throw new SchemaLogError(TIMED_OUT, `${QUEUE_LIMIT} changes are waiting; try again later`)
        }
        const timer = clock.setTimeout(() => giveUp(write), timeoutMs)
        let result: T
        const write: SchemaWrite = {
          id: random.uuid(),
          async decide() {
            const decided = await decision()
            result = decided.result
            return decided.records
          },
          respond() {
            clock.clearTimeout(timer)
            resolve(result)
          },
          reject(why) {
            clock.clearTimeout(timer)
            reject(why)
          },
        }
        queue.add(write)
        chart.takeNext()
      })
    },
    noteStored(writeId) {
      const write = chart.current()
      if (write?.id === writeId) write.isStored = true
    },
    close() {
      if (isClosed) return
      isClosed = true
      chart.close()
    },
  }
}

function hostWriter(options: WriterOptions, queue: Set<SchemaWrite>) {
  const { topic, reader, catchUp } = options
  let current: SchemaWrite | undefined
  const running = () => present(current, 'the chart of the writer works only for a write')

  function takeNext(): void {
    const [next] = queue
    if (current !== undefined || next === undefined) return
    queue.delete(next)
    current = next
    actor.send({ type: 'write' })
  }

  function fail(write: SchemaWrite, why: unknown): void {
    queue.delete(write)
    write.reject(why)
    if (write === current) actor.send({ type: 'failed' })
  }

  /** The outcome of a step is dropped if its write has timed out meanwhile. */
  const step = (work: (write: SchemaWrite) => Promise<WriterEvent>) => (): void => {
    const write = running()
    work(write).then(
      (event) => write === current && actor.send(event),
      (why) => {
        fail(write, why)
        if (why instanceof InvariantError) options.halt(why)
      },
    )
  }

  const actor = hostChart(options, schemaWriter, {
    actions: {
      readToEnd: step(() => catchUp.caughtUp().then(() => ({ type: 'caughtUp' }))),
      decide: step((write) => decideWrite(options, write)),
      sendBatch: step((write) => sendWrite(options, write)),
      findBatch: step(async (write) => {
        if (!write.isStored) await catchUp.caughtUp()
        return { type: 'checked', found: foundFor(reader, write) }
      }),
      respond: () => running().respond(),
      respondWithUnknown() {
        const message = `${topic} was replaced or compacted during the change, which may be stored or not`
        running().reject(new SchemaLogError(STORE_FAILED, message))
      },
      takeNext() {
        current = undefined
        takeNext()
      },
      unexpected: ({ event }) =>
        invariant(false, 'X1: the chart of the schema writer handles each event', event),
    },
  }).create({ id: 'schemaWriter', entity: { topic } })
  actor.start()

  function close(): void {
    for (const write of [current, ...queue]) write?.reject(stopped())
    queue.clear()
    current = undefined
    actor.send({ type: 'close' })
  }

  return { takeNext, fail, close, current: () => current }
}
