/** Compares a log with its simplest model, a list of batches, over random steps and restarts. */
import * as fc from 'fast-check'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import {
  append,
  batchOf,
  checkEpochs,
  logConfig,
  logIn,
  of,
  temporaryStorage,
  topicId,
} from '../../../support/storage.ts'

const config = { segmentBytes: 3000, indexIntervalBytes: 150, retentionBytes: 6000 }
const cached = { tailBytesMax: 5000, openFilesMax: 4 }

type Batch = { base: number; next: number; epoch: number; bytes: Buffer }
type Model = { batches: Batch[]; start: number; end: number; epoch: number }

type Step =
  | { kind: 'append'; count: number; size: number; newEpoch: boolean }
  | { kind: 'cut' | 'advance'; share: number }
  | { kind: 'retain' | 'roll' | 'flush' | 'stop' | 'crash' }
  | { kind: 'read'; share: number; upTo: number; maxBytes: number; minOne: boolean }

const share = fc.double({ min: 0, max: 1, noNaN: true })
const only = (...kinds: ('retain' | 'roll' | 'flush' | 'stop' | 'crash')[]) =>
  fc.constantFrom(...kinds.map((kind) => ({ kind })))
const step: fc.Arbitrary<Step> = fc.oneof(
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('append' as const),
      count: fc.integer({ min: 1, max: 5 }),
      size: fc.nat(300),
      newEpoch: fc.boolean(),
    }),
  },
  {
    weight: 8,
    arbitrary: fc.record({
      kind: fc.constant('read' as const),
      share,
      upTo: share,
      maxBytes: fc.nat(5000),
      minOne: fc.boolean(),
    }),
  },
  {
    weight: 2,
    arbitrary: fc.record({ kind: fc.constantFrom('cut' as const, 'advance' as const), share }),
  },
  { weight: 2, arbitrary: only('retain', 'roll', 'flush') },
  { weight: 1, arbitrary: only('stop', 'crash') },
)

const between = (model: Model, part: number) =>
  model.start + Math.round(part * (model.end - model.start))

function checkRead(log: Log, model: Model, step: Step & { kind: 'read' }) {
  const from = between(model, step.share)
  const upTo = between(model, step.upTo)
  const got = log.read(from, step.maxBytes, upTo, step.minOne)
  const run = model.batches.filter(({ next }) => next > from && next <= upTo)
  const first = from < upTo ? run[0] : undefined
  if (first === undefined || (first.bytes.length > step.maxBytes && !step.minOne)) {
    assert.is(got.length, 0)
    return
  }
  assert.ok(got.length >= first.bytes.length, 'at least the first batch is returned')
  assert.ok(got.length <= Math.max(step.maxBytes, first.bytes.length), 'no more than requested')
  const expected = Buffer.concat(run.map(({ bytes }) => bytes)).subarray(0, got.length)
  assert.equal(got, expected)
}

function checkAll(log: Log, model: Model) {
  assert.equal([log.startOffset(), log.endOffset()], [model.start, model.end])
  const held = model.batches.filter(({ next }) => next > model.start)
  checkEpochs(log, held)
  for (const part of [0, 0.3, 0.7, 1]) {
    checkRead(log, model, { kind: 'read', share: part, upTo: 1, maxBytes: 2000, minOne: true })
  }
}

test('random steps', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 20, maxLength: 80 }), async (steps) => {
      await using bench = temporaryStorage(cached)
      const model: Model = { batches: [], start: 0, end: 0, epoch: 0 }
      let log = (await bench.start(config)).create(of, topicId, { ...logConfig, ...config })
      for (const step of steps) {
        if (step.kind === 'append') {
          model.epoch += step.newEpoch ? 1 : 0
          const bytes = batchOf(Array(step.count).fill('x'.repeat(step.size)))
          append(log, bytes, model.epoch)
          const { end: base, epoch } = model
          model.end += step.count
          model.batches.push({ base, next: model.end, epoch, bytes: Buffer.from(bytes) })
        } else if (step.kind === 'read') {
          checkRead(log, model, step)
        } else if (step.kind === 'cut') {
          const offset = between(model, step.share)
          log.truncateTo(offset)
          model.batches = model.batches.filter(({ next }) => next <= offset)
          // A batch is removed as a whole, so the log ends where the last remaining batch ends.
          // If the model has none left, ask the log.
          model.end = Math.min(offset, model.batches.at(-1)?.next ?? log.endOffset())
          model.start = Math.min(model.start, model.end)
        } else if (step.kind === 'advance') {
          model.start = between(model, step.share)
          log.advanceStartOffset(model.start)
        } else if (step.kind === 'retain') {
          model.start = log.applyRetention(model.end, bench.clock.now()).startOffset
        } else if (step.kind === 'roll') {
          log.roll()
        } else if (step.kind === 'flush') {
          assert.is(await log.flush(), model.end)
        } else {
          if (step.kind === 'stop') await bench.stop()
          else bench.crash()
          const again = logIn(await bench.start(config), config)
          assert.is(again.damage(), undefined)
          // Only the checkpoint has a log start inside a segment, and a crash may come before it
          // is written.
          if (step.kind === 'crash') again.advanceStartOffset(model.start)
          log = again
        }
        checkAll(log, model)
      }
    }),
    { numRuns: 60 },
  )
})

test.run()
