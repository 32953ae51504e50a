/**
 * Decides whose request a busy node handles next, and how much memory its producers may take (W10, W11).
 * Kafka leaves the first to its threads and the operating system, but a node here has one thread.
 *
 * Time. Each kind of request gets `TURN_MS` and `TURN_BYTES` in a turn of the event loop, and its other requests wait
 * for a later turn. So a turn stays short however many clients there are. Messages over NATS or
 * through memory never wait here: the node handles all of them in each turn.
 *
 * Gathering. Short turns have a price if writes bring tiny batches for hundreds of partitions. Each
 * partition in an answer costs a leader and its follower about the same, whether it has one batch or
 * ten. If every turn were followed by answers, the rate would fall to less than half. So while such
 * writes keep a node busy, it answers and sends fetches of many partitions only every `GATHER_MS`.
 *
 * Rests. Flooding writes pause for a consumer that has fallen behind (`rests.ts`).
 *
 * Memory. All producers share one budget (`write-budget.ts`).
 */
import { invariant } from '../common/invariant.ts'
import type { Clock } from '../ports/clock.ts'
import { type FetchKind, type FetchOrder, GATHER_MS } from '../requests/fetch-order.ts'
import { createRests } from './rests.ts'
import { createRoom, createUnanswered } from './write-budget.ts'

/**
 * The kinds of requests, in the order in which a turn serves them. `control` is what nodes send apart
 * from the fetches of partitions, such as votes. `other` has the heartbeats and commits of groups.
 */
export const workKinds = ['control', 'replication', 'other', 'read', 'write'] as const
export type WorkKind = (typeof workKinds)[number]

/**
 * Shorter turns make smaller messages, which cost more for each record. The request that passes this
 * limit is not interrupted before its slice ends.
 */
export const TURN_MS = 30
/**
 * A reader gets one answer in a turn, by default with 1 MiB of each partition. It would fall behind if
 * writers could add more in that time.
 */
const TURN_BYTES = 768 * 1024
/** It takes a timer to notice the end of a turn. Below this much work, a turn just counts as longer. */
const WATCH_FROM_MS = 5

/**
 * A connection waits until each of the others has had as much time as its last request took. That time may
 * include a pause of the whole process, so the wait has this limit.
 */
const PAID_WITHIN_MS = 1_000

/** The time of writes in a turn from which the node counts as busy with them. */
const GATHER_FROM_MS = 10
/** Writes that bring more in a millisecond of work have large batches, so gathering would save nothing. */
const THIN_BYTES_PER_MS = 40 * 1024

/** The state of one connection in the order of service. */
export type Share = {
  /** The kind of its last work, and the time of that kind's queue at which the work is paid off. */
  kind: WorkKind | undefined
  paidAt: number
  /** Its entries in the queues: for its next request, or for the next slice of one. */
  waits: number
}

export const newShare = (): Share => ({ kind: undefined, paidAt: 0, waits: 0 })

type Waiting = { share: Share; dueAt: number; since: number; run(): void }

/**
 * Start-time fair queueing (Goyal, Vin and Cheng, 1996). `time` is how much work each connection
 * would have got if it had always been waiting. So connections share the time equally, whatever
 * their requests cost, and one that asks for little goes before those that flood the node.
 */
type Queue = {
  waiting: Waiting[]
  time: number
  turnMs: number
  turnBytes: number
  /** Another queue took so long in the last turn, so `TURN_BYTES` does not end this one's sooner. */
  owedMs: number
  waitedMs: number
}

const newQueue = (): Queue => ({
  waiting: [],
  time: 0,
  turnMs: 0,
  turnBytes: 0,
  owedMs: 0,
  waitedMs: 0,
})

const dueAtOf = (share: Share, kind: WorkKind, { time }: Queue): number =>
  share.kind === kind ? Math.max(time, share.paidAt) : time

const hasTimeLeft = (queue: Queue): boolean =>
  queue.turnMs < TURN_MS && (queue.turnBytes < TURN_BYTES || queue.turnMs < queue.owedMs)

function enqueue({ waiting }: Queue, one: Waiting): void {
  waiting.splice(waiting.findLastIndex(({ dueAt }) => dueAt <= one.dueAt) + 1, 0, one)
}

function charge(queue: Queue, share: Share, kind: WorkKind, ms: number): void {
  const dueAt = dueAtOf(share, kind, queue)
  const connections = queue.waiting.length + 1
  const debtMs = Math.min(ms, PAID_WITHIN_MS / connections)
  share.kind = kind
  share.paidAt = dueAt + debtMs
  // Time also passes if each request comes over a new connection. These would otherwise always go first.
  queue.time = dueAt + debtMs / (4 * connections)
  queue.turnMs += ms
}

/** Holds fetches back while writes of tiny batches keep the node busy. */
function createGathering(clock: Clock, release: FetchOrder['answerLater']) {
  const held: Record<FetchKind, { since: number; answer(): void }[]> = { replication: [], read: [] }
  let isGathering = false
  return {
    isGathering: (): boolean => isGathering,
    answerLater(kind: FetchKind, answer: () => void): void {
      if (isGathering) held[kind].push({ since: clock.monotonic(), answer })
      else release(kind, answer)
    },
    afterTurn(writes: Queue): void {
      isGathering =
        writes.turnMs >= GATHER_FROM_MS && writes.turnBytes < writes.turnMs * THIN_BYTES_PER_MS
      for (const kind of ['replication', 'read'] as const) {
        const [first] = held[kind]
        if (first === undefined) continue
        // All go together, because a write is committed only when its last follower has it.
        if (isGathering && clock.monotonic() - first.since < GATHER_MS) continue
        for (const { answer } of held[kind].splice(0)) release(kind, answer)
      }
    },
  }
}

function serve(queue: Queue, clock: Clock): void {
  while (hasTimeLeft(queue)) {
    const next = queue.waiting.shift()
    if (next === undefined) return
    next.share.waits--
    queue.waitedMs += clock.monotonic() - next.since
    next.run()
  }
}

function createTurns(clock: Clock, waitingForRoom: () => number) {
  // biome-ignore format: one line for each kind would hide the rest
  const queues: Record<WorkKind, Queue> = { control: newQueue(), replication: newQueue(), other: newQueue(), read: newQueue(), write: newQueue() }
  const { afterTurn, ...gathering } = createGathering(clock, answerFetch)
  const rests = createRests(clock, watchTurn)
  let isWatched = false

  function watchTurn(): void {
    if (isWatched) return
    isWatched = true
    clock.setTimeout(beginTurn, 0)
  }

  function beginTurn(): void {
    // A turn of rest does not mean that the writes have ended.
    if (!rests.holdsWrites()) afterTurn(queues.write)
    rests.afterTurn(queues.write.waiting.length + waitingForRoom())
    queues.write.owedMs = Math.max(queues.read.turnMs, queues.other.turnMs)
    isWatched = false
    if (gathering.isGathering() && !rests.holdsWrites()) watchTurn()
    for (const kind of workKinds) {
      const queue = queues[kind]
      queue.turnMs = 0
      queue.turnBytes = 0
      if (kind === 'write' && rests.holdsWrites()) continue
      serve(queue, clock)
      invariant(isWatched || queue.waiting.length === 0, 'W10: a turn follows while work waits')
    }
  }

  /** Calls `run` when the connection may begin one request or slice. */
  function wait(share: Share, kind: WorkKind, run: () => void): void {
    const queue = queues[kind]
    share.waits++
    enqueue(queue, { share, dueAt: dueAtOf(share, kind, queue), since: clock.monotonic(), run })
    watchTurn()
  }

  function worked(share: Share, kind: WorkKind, ms: number, bytes = 0): void {
    const queue = queues[kind]
    charge(queue, share, kind, ms)
    queue.turnBytes += bytes
    if (queue.turnMs >= WATCH_FROM_MS || queue.turnBytes >= TURN_BYTES / 2) watchTurn()
  }

  function answerFetch(kind: FetchKind, answer: () => void): void {
    const share = newShare()
    wait(share, kind, () => {
      const begunAt = clock.monotonic()
      answer()
      worked(share, kind, clock.monotonic() - begunAt)
    })
  }

  return {
    ...gathering,
    expectReader: rests.expectReader,
    wait,
    worked,
    /** Whether a request of this kind may begin without waiting. */
    isFree: (kind: WorkKind): boolean =>
      hasTimeLeft(queues[kind]) &&
      queues[kind].waiting.length === 0 &&
      !(kind === 'write' && rests.holdsWrites()),
    waitedMs: (kind: WorkKind): number => queues[kind].waitedMs,
  }
}

export type ServiceOrder = ReturnType<typeof createServiceOrder>

/** All listeners of a node share one order. */
export function createServiceOrder(clock: Clock) {
  const { waitingForRoom, ...room } = createRoom(clock, (): boolean => !turns.isFree('write'))
  const turns = createTurns(clock, waitingForRoom)
  return {
    ...turns,
    ...room,
    ...createUnanswered(),
    /** How long all requests of this kind have waited for their turn, or for room, so far. */
    waitedMs: (kind: WorkKind): number =>
      turns.waitedMs(kind) + (kind === 'write' ? room.waitedMs() : 0),
  }
}
