/**
 * Runs random steps on one log on a simulated disk, and remembers the states of the log since its
 * last flush. A power cut may leave any of these states, a kill or a stop only the last one.
 */
import * as assert from 'uvu/assert'
import type { LogManager } from '../../../../actors/ports/log-store.ts'
import type { Log, LogConfig } from '../../../../actors/ports/partition-log.ts'
import type { SeededRandom } from '../../../support/random.ts'
import { checkEpochs, logConfig, logIn, of, topicId } from '../../../support/storage.ts'
import { limits, type Pairs, put, rowsOf } from './compacted.ts'
import { type Found, type Moment, momentOf, whyNot } from './log-past.ts'
import { type SimulatedStorage, simulatedStorage } from './simulated-storage.ts'

/** Segments of a few batches, whose files are deleted soon after they were removed. */
const small = { ...logConfig, segmentBytes: 700, indexIntervalBytes: 150, fileDeleteDelayMs: 1 }

export type LogLife = {
  chance: SeededRandom
  storage: SimulatedStorage
  config: LogConfig
  store: LogManager
  log: Log
  /** The states since the last flush. The last one is the present state. */
  moments: Moment[]
  /** All records below it are certainly on disk. */
  durableEnd: number
  /**
   * Where the log was emptied and begun again, if there was no flush since. After a power cut, some
   * of the earlier records may be back.
   */
  emptiedAt: number | undefined
  /** Records below it may have been compacted. */
  cleanedTo: number
  /** Cleanings also take closed segments that the cleaner has to sync first. */
  cleansUnsynced: boolean
  leaderEpoch: number
  values: number
}

export async function beginLogLife(
  chance: SeededRandom,
  cleanupPolicy: LogConfig['cleanupPolicy'],
  flushesBeforeCommit = false,
): Promise<LogLife> {
  const storage = simulatedStorage(chance, small)
  const config: LogConfig = { ...small, cleanupPolicy, flushesBeforeCommit }
  const store = await storage.start()
  const log = store.create(of, topicId, config)
  await storage.until(log.flush())
  return {
    chance,
    storage,
    config,
    store,
    log,
    moments: [{ start: 0, end: 0, batches: [] }],
    emptiedAt: undefined,
    durableEnd: 0,
    cleanedTo: 0,
    cleansUnsynced: true,
    leaderEpoch: 0,
    values: 0,
  }
}

const now = ({ moments }: LogLife) => moments.at(-1)!

function become(life: LogLife, next: Partial<Moment>) {
  life.moments.push({ ...now(life), ...next })
}

/** Waits for the work, or lets the next steps happen meanwhile. */
async function mayWaitFor({ chance, storage }: LogLife, work: Promise<unknown>) {
  if (chance.chance(0.6)) await storage.until(work)
}

export const steps = {
  append(life: LogLife) {
    const { chance, log } = life
    const { end, batches } = now(life)
    if (chance.chance(0.08)) life.leaderEpoch++
    const pairs = drawPairs(life)
    const rows = Object.entries(pairs).map(([key, value], i) => ({ offset: end + i, key, value }))
    const producerId = chance.below(4) - 1
    const baseSequence = sequencesOf(log).get(producerId) ?? 0
    put(log, pairs, {
      leaderEpoch: life.leaderEpoch,
      ...(producerId >= 0 ? { producerId, producerEpoch: 0, baseSequence } : {}),
    })
    const next = end + rows.length
    const nextSequence = baseSequence + rows.length
    const epoch = life.leaderEpoch
    const batch = { base: end, next, epoch, producerId, nextSequence, rows }
    become(life, { end: next, batches: [...batches, batch] })
  },

  roll: ({ log }: LogLife) => log.roll(),

  flush: (life: LogLife) => mayWaitFor(life, makeDurable(life, life.log.flush())),

  sync(life: LogLife) {
    const { log } = life
    const synced = log.sync().then(() => log.syncedEnd())
    return mayWaitFor(life, makeDurable(life, synced))
  },

  checkpointRecoveryPoints: (life: LogLife) =>
    mayWaitFor(life, life.store.checkpointRecoveryPoints()),

  checkpointLogStarts: (life: LogLife) => mayWaitFor(life, life.store.checkpointLogStarts()),

  /**
   * Truncates like a follower that has to agree with a new leader, but never in the compacted part.
   */
  truncate(life: LogLife) {
    const { batches, start } = now(life)
    const least = Math.max(life.cleanedTo, start)
    const first = batches.findLast(({ base }) => base >= least && life.chance.chance(0.3))
    if (first === undefined) return
    life.log.truncateTo(first.base)
    life.leaderEpoch++
    life.durableEnd = Math.min(life.durableEnd, first.base)
    become(life, { end: first.base, batches: batches.filter(({ next }) => next <= first.base) })
  },

  advanceStart(life: LogLife) {
    const { start, end } = now(life)
    const next = start + life.chance.below(end - start)
    life.log.advanceStartOffset(next)
    become(life, { start: next })
  },

  /** Empties the log like a follower whose leader starts above the follower's log end. */
  emptyLog(life: LogLife) {
    const offset = now(life).end + 1 + life.chance.below(20)
    life.log.truncateFullyAndStartAt(offset)
    life.leaderEpoch++
    life.durableEnd = 0
    life.emptiedAt = offset
    life.moments = [{ start: offset, end: offset, batches: [] }]
  },

  async clean(life: LogLife) {
    const { log, storage } = life
    const nowMs = storage.clock.now()
    const upTo = life.cleansUnsynced ? storage.activeSegmentOffset() : log.recoveryPoint()
    if (log.cleanable(upTo, nowMs) === undefined) return
    life.cleanedTo = Math.max(life.cleanedTo, upTo)
    await mayWaitFor(life, log.clean(upTo, nowMs, limits))
  },

  /** The first call only notes that the log was used. */
  async closeIdle(life: LogLife) {
    void life.store.closeIdle()
    await life.storage.pass(0.001)
    await mayWaitFor(life, life.store.closeIdle())
  },

  checkpointDirs: (life: LogLife) => mayWaitFor(life, life.store.checkpointDirs()),

  /** Long enough for a few syncs. */
  wait: ({ chance, storage }: LogLife) => storage.pass(chance.next()),

  async cutPower(life: LogLife) {
    const { emptiedAt, moments, storage } = life
    await storage.cutPower()
    await startAgain(life)
    // If some of the earlier records are back, the log ends below the start of its leader. So the
    // follower empties it again.
    const isStillEmptied = emptiedAt === undefined || life.log.startOffset() === emptiedAt
    if (isStillEmptied) checkFound(life, moments)
    else steps.emptyLog(life)
  },

  async kill(life: LogLife) {
    const before = now(life)
    await life.storage.kill()
    await startAgain(life)
    checkFound(life, [before])
    assert.is(now(life).end, before.end, 'a kill costs nothing')
  },

  async stop(life: LogLife) {
    await life.storage.until(life.store.closeCleanly(7, []))
    await steps.kill(life)
  },
}

/** Values for up to three of six keys. No value is used twice. */
function drawPairs(life: LogLife): Pairs {
  const { chance } = life
  const keys = Array.from({ length: 1 + chance.below(3) }, () => `key ${chance.below(6)}`)
  const drawValue = () => `value ${++life.values} ${'x'.repeat(chance.below(60))}`
  return Object.fromEntries(keys.map((key) => [key, drawValue()]))
}

async function makeDurable(life: LogLife, durableEnd: Promise<number>) {
  const begun = now(life)
  const offset = await durableEnd
  const at = life.moments.indexOf(begun)
  // The log was emptied meanwhile.
  if (at < 0) return
  life.emptiedAt = undefined
  life.moments = life.moments.slice(at)
  // Records that were truncated meanwhile do not count (S14).
  const leastEnd = Math.min(offset, ...life.moments.map(({ end }) => end))
  life.durableEnd = Math.max(life.durableEnd, leastEnd)
}

async function startAgain(life: LogLife) {
  life.store = await life.storage.start()
  life.log = logIn(life.store)
  life.log.reconfigure(life.config)
  // After a restart, a node can only lead in a new epoch.
  life.leaderEpoch++
}

/** @param past the states in which the log may be now */
function checkFound(life: LogLife, past: Moment[]) {
  const { cleanedTo, durableEnd, log } = life
  const found = look(log)
  assert.not(log.isSuspect(), 'what was durable is there (S2)')
  assert.ok(found.end >= durableEnd, `${durableEnd} was durable, ${found.end} is the end`)
  assert.ok(found.start <= now(life).start, `nobody moved the log start to ${found.start}`)
  const reasons = past.map((moment) => whyNot(moment, found, cleanedTo))
  const at = reasons.lastIndexOf(undefined)
  const why = [...new Set(reasons)].join('; ')
  assert.ok(at >= 0, `it never was ${found.start}..${found.end}: ${why}`)
  const moment = momentOf(past[at]!, found)
  // Compacted batches no longer show where their epochs ended.
  const least = Math.max(found.start, cleanedTo)
  const held = moment.batches.filter(({ next }) => next > least)
  checkEpochs(log, held)
  life.moments.push(moment)
}

const look = (log: Log): Found => ({
  start: log.startOffset(),
  end: log.endOffset(),
  rows: rowsOf(log).filter(({ offset }) => offset >= log.startOffset()),
  sequences: sequencesOf(log),
})

const sequencesOf = (log: Log) =>
  new Map(log.producers().map(({ producerId, lastSequence }) => [producerId, lastSequence + 1]))
