/**
 * Counts the producer requests in progress, so that a reset can wait for their responses.
 *
 * If a topic is deleted during a write, the producer repeats the write in the new topic. If a transaction is
 * saved during a step, the saved state is older than the producer's.
 */
import type { InterceptedRequest } from '../../actors/connection/intercept.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import type { Caller } from '../../actors/requests/handler.ts'
import { Produce } from '../../transport/messages/00-produce.ts'
import { type Lifetime, poll } from '../controls/timeout.ts'

const writes = new Set([
  'Produce',
  'InitProducerId',
  'AddPartitionsToTxn',
  'AddOffsetsToTxn',
  'TxnOffsetCommit',
  'EndTxn',
])

/** A producer may write without a break, so the reset goes on after this many polls. */
const POLLS = { usually: 2, afterDelays: 200 }
/** Writes that have not started after this many polls wait for something else, such as a quota. */
const STALLED_POLLS = 200
/**
 * A broker does not read a socket while writes are queued, so more of them may be in it. If the queue never
 * empties, the reset waits for as many more as Java has in flight, and at least for this time.
 */
const UNREAD = { writes: 5, ms: 1_000 }

/** A connection that has written. */
type Writer = { clientId: string | null; begun: number; open: number; queued(): number }

/** @returns a function for each poll. It tells whether the writes that were sent until now have begun. */
function backlogOf(writer: Writer, clock: Pick<Clock, 'monotonic'>): () => boolean {
  const last = writer.begun + writer.queued() + UNREAD.writes
  const untilMs = clock.monotonic() + UNREAD.ms
  let [seen, stillPolls, hadQueue] = [writer.begun, 0, false]
  return () => {
    const hasQueue = writer.queued() > 0
    const isWorking = writer.begun > seen || (hasQueue && writer.open > 0)
    stillPolls = isWorking ? 0 : stillPolls + 1
    seen = writer.begun
    hadQueue ||= hasQueue
    if (stillPolls >= (hasQueue ? STALLED_POLLS : POLLS.usually)) return true
    return writer.begun >= last && (!hadQueue || clock.monotonic() >= untilMs)
  }
}

export type OpenWrites = ReturnType<typeof openWrites>

export function openWrites(lifetime: Lifetime & { clock: Clock }) {
  const writers = new Map<Caller['disconnectSignal'], Writer>()
  let begun = 0
  let begunAtReset = 0

  function writerOf({ caller, queuedKeys }: InterceptedRequest): Writer {
    const { clientId, disconnectSignal: signal } = caller
    const known = writers.get(signal)
    if (known !== undefined) return known
    const queued = () => queuedKeys?.().filter((key) => key === Produce.key).length ?? 0
    const writer = { clientId, begun: 0, open: 0, queued }
    writers.set(signal, writer)
    // A request whose connection has ended may never get a response.
    signal?.onDisconnect(() => void writers.delete(signal))
    return writer
  }

  const busyWriter = () => [...writers.values()].find(({ open }) => open > 0)

  async function wait(look: () => boolean): Promise<void> {
    const why = () =>
      `reset() has not emptied the topics, because the producer ${busyWriter()?.clientId ?? ''} still has writes in progress; await them, or stop it before the reset`
    await poll({ look, why }, lifetime)
  }

  return {
    following(call: InterceptedRequest): InterceptedRequest {
      if (!writes.has(call.handler.api.name)) return call
      const writer = writerOf(call)
      const end = () => void writer.open--
      return {
        ...call,
        handle(request) {
          begun++
          writer.begun++
          const response = call.handle(request)
          if (!(response instanceof Promise)) return response
          writer.open++
          void response.then(end, end)
          return response
        },
      }
    },
    /** Call it while clients are paused. @throws UserError if a write takes too long */
    async whenResponded(): Promise<void> {
      if (busyWriter()) await wait(() => !busyWriter())
      begunAtReset = begun
    },
    /**
     * Waits until the writes that are queued in their connections have begun.
     *
     * @param wereDelayed - by a fault, so clients may have queued more writes themselves
     * @throws UserError if writes are held up for too long
     */
    async whenQuiet(wereDelayed: boolean): Promise<void> {
      if (!wereDelayed && begun === begunAtReset) return
      let backlogs = Array.from(writers.values(), (each) => backlogOf(each, lifetime.clock))
      let left = wereDelayed ? POLLS.afterDelays : POLLS.usually
      let idleAt: number | undefined
      await wait(() => {
        backlogs = backlogs.filter((hasBegun) => !hasBegun())
        const isQuiet = idleAt === begun
        idleAt = busyWriter() ? undefined : begun
        left--
        return backlogs.length === 0 && (isQuiet || left <= 0)
      })
    },
  }
}
