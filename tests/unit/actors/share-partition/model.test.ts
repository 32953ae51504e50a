/**
 * Compares a share partition with a model that keeps one entry for each record. Members fetch and
 * acknowledge at random, while locks time out, leaders change, the log loses records, and the share
 * coordinator answers late, out of order or with errors. SEED=<n> plays one history.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { combineStateBatches } from '../../../../actors/coordinators/share-state/combine.ts'
import type { ReadState } from '../../../../actors/coordinators/share-state/types.ts'
import {
  ACCEPT,
  GAP,
  REJECT,
  RELEASE,
  RENEW,
} from '../../../../actors/share-partition/acknowledge.ts'
import { batches } from '../../../../transport/records/batch.ts'
import { batchRecords } from '../../../../transport/records/records.ts'
import { seededRandom } from '../../../support/random.ts'
import { leader, offsetsOf } from './leader.ts'
import { range } from './member.ts'

const LOCK_MS = 30_000
const LOCKS_MAX = 100
const BATCH_MAX = 30

type Entry = {
  count: number
  lock?: { member: number; untilMs: number }
  /** An acknowledgement waits for its response. */
  isPending?: boolean
  /** The acknowledgement that has finished the record. */
  end?: number
  /** It may have been finished without a member learning that. */
  mayBeOver?: boolean
  isRemoved?: boolean
}

function begin(seed: number) {
  const random = seededRandom(seed)
  const limit = random.pick([2, 3, 5, 8])
  const on = leader({
    'share.auto.offset.reset': 'earliest',
    'share.delivery.count.limit': `${limit}`,
    'share.partition.max.record.locks': `${LOCKS_MAX}`,
    'errors.deadletterqueue.topic.name': 'dlq.jobs',
  })
  const stored: ReadState = { stateEpoch: 1, startOffset: -1, stateBatches: [] }
  return { random, limit, on, stored, model: [] as Entry[], sessions: ['0', '1', '2'].map(on.open) }
}
type World = ReturnType<typeof begin>

const holder = ({ on }: World, { lock }: Entry) =>
  lock !== undefined && lock.untilMs > on.clock.monotonic() ? lock.member : undefined

const heldBy = (world: World, member: number): number[] =>
  world.model.flatMap((entry, offset) =>
    holder(world, entry) === member && !entry.isPending && offset >= world.on.content.start
      ? offset
      : [],
  )

async function fetch(world: World, member: number): Promise<void> {
  const { random, on, model, limit, sessions } = world
  const limits = {
    maxRecords: random.pick([1, 5, 40, 500]),
    batchSize: random.pick([1, 500]),
    maxBytes: random.pick([1, 600, 1e6]),
    isExact: random.chance(0.5),
  }
  const { delivery } = (await on.fetch(sessions[member]!, limits)) ?? {}
  if (delivery === undefined) return
  const { records: bytes, acquiredRecords } = delivery
  const sent = [...batches(bytes)].flatMap((at) =>
    [...batchRecords(bytes, at)].map((of) => of.offset),
  )
  const acquired = acquiredRecords.flatMap(offsetsOf)
  assert.equal(
    sent.filter((offset) => acquired.includes(offset)),
    acquired,
    'each is sent once',
  )
  assert.ok(!limits.isExact || acquired.length <= limits.maxRecords, 'an exact limit holds')
  assert.ok(bytes.length <= limits.maxBytes || [...batches(bytes)].length === 1, 'MaxBytes holds')
  for (const { deliveryCount, ...offsets } of acquiredRecords) {
    assert.ok(deliveryCount < limit || limit === 2 || acquired.length === 1, 'the last comes alone')
    for (const offset of offsetsOf(offsets)) {
      const entry = model[offset]!
      const isFree = holder(world, entry) === undefined && !entry.isPending
      assert.ok(isFree && entry.end === undefined && !entry.isRemoved, `${offset} is available`)
      assert.is(deliveryCount, ++entry.count, `the delivery count of ${offset}`)
      assert.ok(deliveryCount <= limit)
      entry.mayBeOver ||= deliveryCount === limit
      entry.lock = { member, untilMs: on.clock.monotonic() + LOCK_MS }
    }
  }
  const locked = sessions.flatMap((_, each) => heldBy(world, each))
  assert.ok(locked.length < LOCKS_MAX + BATCH_MAX, 'the limit of locks holds')
}

function acknowledge(world: World, member: number, typeOf: () => number | undefined): void {
  const { on, model, sessions } = world
  const ranges: ReturnType<typeof range>[] = []
  const changes = new Map<Entry, number>()
  for (const offset of heldBy(world, member)) {
    const [entry, type, last] = [model[offset]!, typeOf(), ranges.at(-1)]
    if (type === undefined) continue
    if (last?.lastOffset === offset - 1) {
      last.lastOffset++
      last.acknowledgeTypes.push(type)
    } else ranges.push(range(offset, offset, type))
    if (type === RENEW) entry.lock = { member, untilMs: on.clock.monotonic() + LOCK_MS }
    else changes.set(entry, type)
    entry.isPending = type !== RENEW
  }
  const responded = on.acknowledge(sessions[member]!, ranges).then((failure) => {
    if (failure !== undefined) assert.is(failure.code, 'COORDINATOR_NOT_AVAILABLE')
    for (const [entry, type] of changes) {
      entry.isPending = false
      if (failure !== undefined) entry.mayBeOver ||= type !== RELEASE
      else Object.assign(entry, { lock: undefined, end: type === RELEASE ? undefined : type })
    }
  })
  responded.catch((why) => on.failures.push(why))
}

/** Answers one request. A write that fails may have been stored nevertheless. */
async function coordinate({ on, random, stored }: World, failureRate: number): Promise<void> {
  if (on.asked.length === 0) return
  const [requested] = on.asked.splice(on.asked.indexOf(random.pick(on.asked)), 1)
  const { write, answer, fail } = requested!
  const fails = random.chance(failureRate)
  if (write !== undefined && (!fails || random.chance(0.5))) {
    stored.startOffset = Math.max(stored.startOffset, write.startOffset)
    stored.stateBatches = combineStateBatches(
      [...stored.stateBatches, ...write.stateBatches],
      stored.startOffset,
    )
  }
  if (fails) fail('COORDINATOR_NOT_AVAILABLE')
  else answer(structuredClone(stored))
  await on.clock.settled()
}

async function responseAll(world: World, failureRate: number): Promise<void> {
  while (world.on.asked.length > 0) await coordinate(world, failureRate)
}

/** Without the share partition in memory, only the stored delivery counts remain. */
function noteUnloaded({ model, stored }: World): void {
  for (const entry of model) Object.assign(entry, { count: 0, lock: undefined })
  for (const batch of stored.stateBatches) {
    for (const offset of offsetsOf(batch)) model[offset]!.count = batch.deliveryCount
  }
}

const types = [ACCEPT, ACCEPT, RELEASE, RELEASE, RELEASE, REJECT, GAP, RENEW, undefined]

const steps: Record<string, (world: World, member: number) => unknown> = {
  fetch,
  coordinate: (world) => coordinate(world, 0.2),
  catchUp: (world) => responseAll(world, 0),
  wait: ({ on, random }) => on.clock.advance(random.pick([1_000, 15_000, LOCK_MS])),
  reassign: ({ on }) => on.raiseEpoch(1),
  append({ on, random, model }) {
    const count = random.pick([1, 1, 4, BATCH_MAX])
    on.append(count)
    model.push(...Array.from({ length: count }, () => ({ count: 0 })))
  },
  acknowledge(world, member) {
    const chosen = world.random.chance(0.5) ? types : [world.random.pick(types)]
    acknowledge(world, member, () => world.random.pick(chosen))
  },
  async acknowledgeForeign(world, member) {
    const [foreign] = heldBy(world, (member + 1) % 3)
    if (foreign === undefined) return
    const offsets = [...heldBy(world, member), foreign].sort((a, b) => a - b)
    const ranges = offsets.map((offset) => range(offset, offset, ACCEPT))
    const failure = await world.on.acknowledge(world.sessions[member]!, ranges)
    assert.is(failure?.code, 'INVALID_RECORD_STATE')
  },
  reconnect(world, member) {
    for (const offset of heldBy(world, member)) world.model[offset]!.lock = undefined
    world.on.close(world.sessions[member]!)
    world.sessions[member] = world.on.open(`${member}`)
  },
  async changeLeader(world) {
    world.on.raiseEpoch(2)
    await world.on.clock.settled()
    await responseAll(world, 0.5)
  },
  loseRecords({ on: { content }, random, model }) {
    const batch = random.pick(content.batches)
    if (batch === content.batches.at(-1)) return
    const isCompacted = random.chance(0.7)
    if (isCompacted) content.batches.splice(content.batches.indexOf(batch), 1)
    else content.start = Math.max(content.start, batch.first + 1)
    const lost = isCompacted ? model.slice(batch.first, batch.end) : model.slice(0, content.start)
    for (const entry of lost) entry.isRemoved = true
  },
}
const frequent = ['fetch', 'fetch', 'acknowledge', 'coordinate', 'catchUp', 'append']

async function play(seed: number): Promise<void> {
  const world = begin(seed)
  const { random, on, model } = world
  const step = async (work: unknown) => {
    await work
    await on.clock.settled()
    if (on.failures.length > 0) throw on.failures[0]
    if (!on.replica.sharePartitions?.length) noteUnloaded(world)
  }
  steps['append']!(world, 0)
  for (let count = 0; count < 300; count++) {
    const name = random.pick(random.chance(0.7) ? frequent : Object.keys(steps))
    await step(steps[name]!(world, random.pick([0, 1, 2])))
  }
  await step(responseAll(world, 0))
  await step(on.clock.advance(LOCK_MS))
  for (let quiet = 0; quiet < 3; quiet = on.asked.length > 0 ? 0 : quiet + 1) {
    await step(responseAll(world, 0))
    await step(fetch(world, 0))
    await step(acknowledge(world, 0, () => ACCEPT))
  }
  model.forEach(({ end, mayBeOver, isRemoved }, offset) => {
    if (isRemoved) return
    assert.ok(end !== undefined || mayBeOver, `${offset} is finished`)
    if (!mayBeOver)
      assert.is(on.letters.includes(offset), end === REJECT, `the letter of ${offset}`)
  })
  await step(world.sessions.map(on.close))
  assert.is(on.replica.sharePartitions?.length, 0, 'an unused share partition is unloaded')
  assert.is(on.clock.pendingTimers(), 0)
}

const { SEED } = process.env
for (const seed of SEED === undefined ? Array(30).keys() : [Number(SEED)]) {
  test(`a share partition agrees with its model (SEED=${seed})`, () => play(seed))
}

test.run()
