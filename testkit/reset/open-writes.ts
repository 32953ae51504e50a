/**
 * Counts the producer requests in progress, so that a reset can wait for their responses.
 *
 * If a topic is deleted during a write, the producer repeats the write in the new topic. If a transaction is
 * saved during a step, the saved state is older than the producer's.
 */
import type { InterceptedRequest } from '../../actors/connection/intercept.ts'
import type { Caller } from '../../actors/requests/handler.ts'
import { type Lifetime, poll } from '../controls/timeout.ts'

const writes = new Set([
  'Produce',
  'InitProducerId',
  'AddPartitionsToTxn',
  'AddOffsetsToTxn',
  'TxnOffsetCommit',
  'EndTxn',
])

/**
 * A producer may write without a break. The reset goes on after this many polls in which no write was held up:
 * more of them once writes may be queued.
 */
const CALM_POLLS = { usually: 2, afterHoldUp: 200 }

export type OpenWrites = ReturnType<typeof openWrites>

export function openWrites(lifetime: Lifetime) {
  const open = new Set<Caller>()
  let begun = 0
  let begunAtReset = 0

  function count({ caller }: InterceptedRequest, response: Promise<unknown>): void {
    const end = () => void open.delete(caller)
    open.add(caller)
    // A request whose connection has ended may never get a response.
    const stopWatching = caller.disconnectSignal?.onDisconnect(end)
    void response.then(end, end).then(stopWatching)
  }

  /** A write runs in slices or on another thread, so more writes may be queued behind it. */
  const isHeldUp = () => [...open].some(({ budget }) => budget?.turn.isSliced)

  async function wait(look: () => boolean): Promise<void> {
    const why = () => {
      const [first] = open
      return `reset() has deleted nothing, because the producer ${first?.clientId ?? ''} still has writes in progress; await them, or stop it before the reset`
    }
    await poll({ look, why }, lifetime)
  }

  return {
    following(call: InterceptedRequest): InterceptedRequest {
      if (!writes.has(call.handler.api.name)) return call
      return {
        ...call,
        handle(request) {
          begun++
          const response = call.handle(request)
          if (response instanceof Promise) count(call, response)
          return response
        },
      }
    },
    /** Call it while clients are paused. @throws UserError if a write takes too long */
    async whenResponded(): Promise<void> {
      if (open.size > 0) await wait(() => open.size === 0)
      begunAtReset = begun
    },
    /**
     * Also waits for writes that are queued in their connections: two polls must find nothing new.
     *
     * @throws UserError if writes are held up for too long
     */
    async whenQuiet(wereDelayed: boolean): Promise<void> {
      if (!wereDelayed && begun === begunAtReset) return
      let left = wereDelayed ? CALM_POLLS.afterHoldUp : CALM_POLLS.usually
      let idleAt: number | undefined
      await wait(() => {
        if (idleAt === begun) return true
        idleAt = open.size === 0 ? begun : undefined
        left = isHeldUp() ? CALM_POLLS.afterHoldUp : left - 1
        return left <= 0
      })
    },
  }
}
