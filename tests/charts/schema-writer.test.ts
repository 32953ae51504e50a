/** Walks the chart of the schema writer at its host. The test plays the reader and the leader of `_schemas`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { schemaWriter, type WriterEvent } from '../../machines/schema-writer.ts'
import type { SchemaLogReader } from '../../registry/log/reader.ts'
import type { WriteDecision } from '../../registry/log/write.ts'
import { createSchemaWriter } from '../../registry/log/writer.ts'
import type { Client } from '../../runtime/client/client.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { fakeClock } from '../support/clock.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, type Seen, walk } from './walk.ts'

const TIMEOUT_MS = 15_000
const records = [{ key: 'key', value: 'value' }]
const stored = { responses: [{ partitionResponses: [{ errorCode: 0 }] }] }

const offered: Record<string, WriterEvent[]> = {
  reading: [{ type: 'caughtUp' }],
  deciding: [
    { type: 'decided', isOutdated: true, hasRecords: false },
    { type: 'decided', isOutdated: false, hasRecords: false },
    { type: 'decided', isOutdated: false, hasRecords: true },
  ],
  appending: [{ type: 'sent' }],
  checking: (['own', 'other', 'none', 'unknown'] as const).map((found) => ({
    type: 'checked',
    found,
  })),
  waiting: [],
}

const effects: Record<string, Seen> = {
  readToEnd: { now: ['read'] },
  decide: { now: ['decide'] },
  sendBatch: { now: ['send'] },
  findBatch: { now: ['read'] },
  respond: { later: { answer: 'answered' } },
  respondWithUnknown: { later: { answer: 'failed 50001' } },
}

async function open() {
  const clock = fakeClock()
  const lines: string[] = []
  const log = { position: { offset: 0, leaderEpoch: 0, sequence: 0 } }
  let halted: unknown
  let finish = (_result?: unknown) => {}
  let timeOut = () => {}
  const begin = <T>(line: string) =>
    new Promise<T>((resolve) => {
      lines.push(line)
      finish = resolve as typeof finish
    })
  const writer = createSchemaWriter({
    topic: '_schemas',
    timeoutMs: TIMEOUT_MS,
    random: { ...systemRandom, uuid: () => 'the write' },
    clock: {
      ...clock,
      setTimeout(run, ms) {
        if (ms === TIMEOUT_MS) timeOut = run
        return clock.setTimeout(run, ms)
      },
    },
    halt(why) {
      halted = why
    },
    client: { clock, request: () => begin('send') } as unknown as Client,
    reader: {
      position: () => log.position,
      leader: () => ({ topicId: 'id', node: 1, epoch: 0, replicas: [1] }),
    } as SchemaLogReader,
    catchUp: { caughtUp: () => begin('read'), obstacle: () => undefined, close() {} },
  })
  const write = () =>
    writer
      .write(() => begin<WriteDecision<undefined>>('decide'))
      .then(
        () => lines.push('answered'),
        ({ code }) => lines.push(`failed ${code}`),
      )
  return {
    clock,
    log,
    writer,
    write,
    finish: (result?: unknown) => finish(result),
    timeOut: () => timeOut(),
    take: () => lines.splice(0),
    settle: () => clock.advance(0),
    tick: () => clock.step(),
    halted: () => halted,
    close: writer.close,
  }
}

const adapter: Adapter<Awaited<ReturnType<typeof open>>> = {
  name: 'a writer',
  machine: schemaWriter,
  input: undefined,
  open,
  differs: () => null,
  events: ({ value }) => [
    ...(value === 'idle' ? [{ type: 'write' }] : [{ type: 'failed' }]),
    ...(offered[value.writing] ?? []),
    { type: 'close' },
  ],
  cause({ log, writer, write, finish, timeOut }, event: WriterEvent) {
    if (event.type === 'write') return void write()
    if (event.type === 'failed') return timeOut()
    if (event.type === 'close') return writer.close()
    if (event.type === 'decided') {
      if (event.isOutdated) log.position.offset++
      return finish({ records: event.hasRecords ? records : [] })
    }
    if (event.type === 'checked') {
      if (event.found === 'own') writer.noteStored('the write')
      if (event.found === 'unknown') log.position = { ...log.position }
      if (event.found !== 'none') log.position.sequence++
    }
    finish(stored)
  },
  effect: (_, { type }) => effects[type] ?? {},
  goesOn: (line) => line.startsWith('failed'),
}

listenToGuards(schemaWriter)

test('a writer takes every planned path of its chart', async () => {
  const coverage = coverageOf('schema-writer', schemaWriter)
  await walk(schemaWriter, adapter, coverage)
  coverage.report()
})

test('the late decision of a write that has timed out is dropped, and the next write begins', async () => {
  const { clock, writer, take, finish } = await open()
  let decideLate = (_: WriteDecision<undefined>) => {}
  const late = new Promise<WriteDecision<undefined>>((resolve) => {
    decideLate = resolve
  })
  const first = writer.write(() => late).catch(({ code, message }) => `${code} ${message}`)
  finish()
  await clock.advance(1)
  writer.write(() => late).catch(() => {})
  await clock.advance(TIMEOUT_MS - 1)
  assert.match(`${await first}`, /^50002 the change was not stored/)
  decideLate({ records, result: undefined })
  await clock.advance(0)
  assert.equal(take(), ['read', 'read'])
})

test.run()
