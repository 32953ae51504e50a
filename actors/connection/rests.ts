/**
 * Lets flooding writes rest for a moment, as `machines/write-rest.ts` decides (W10).
 *
 * A consumer has one fetch at a time, so it is in no queue while its answer travels. Many producers
 * always are, and would take each such moment. A consumer that has fallen behind would never catch up.
 * So after a turn in which one was several answers behind, the writes rest for a part of that turn's
 * time. If the consumer does not use the rest, they lose a third at most.
 */
import { type WriteRestState, writeRest } from '../../machines/write-rest.ts'
import { plainTableOf } from '../hosting/table.ts'
import type { Clock } from '../ports/clock.ts'

const FLOOD_FROM_WRITERS = 3
/** Writes rest for this share of the whole turn, since the nodes of one process also wait for each other. */
const REST_SHARE = 1 / 2
const [REST_MS_MIN, REST_MS_MAX] = [1, 30]

const next = plainTableOf(writeRest)

export function createRests(clock: Clock, onEnd: () => void) {
  let state: WriteRestState = 'calm'
  let turnBeganAt = 0
  /** The last rest was this much too long, so the next ones are shorter. On Windows, a timer may take 15 ms. */
  let excessMs = 0

  function rest(dueMs: number, now: number): void {
    const restMs = Math.min(dueMs - excessMs, REST_MS_MAX)
    excessMs = Math.max(0, -restMs)
    state = next(state, restMs < REST_MS_MIN ? 'shortTurn' : 'floodedTurn')
    if (state !== 'resting') return
    clock.setTimeout(() => {
      state = next(state, 'restOver')
      excessMs = Math.min(REST_MS_MAX / 2, Math.max(0, clock.monotonic() - now - restMs))
      onEnd()
    }, restMs)
  }

  return {
    state: (): WriteRestState => state,
    holdsWrites: (): boolean => state === 'resting' || state === 'rested',
    expectReader(): void {
      state = next(state, 'readerBehind')
    },
    afterTurn(waitingWriters: number): void {
      const now = clock.monotonic()
      if (waitingWriters < FLOOD_FROM_WRITERS) state = next(state, 'calmTurn')
      else if (state === 'restDue') rest((now - turnBeganAt) * REST_SHARE, now)
      else state = next(state, 'floodedTurn')
      turnBeganAt = now
    },
  }
}
