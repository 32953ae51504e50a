/** Takes a visitor through one lesson. */
import type { Focus, LessonView } from '../model/exchange.ts'
import type { Run } from '../run/run.ts'
import type { Cue, Lesson } from './cues.ts'
import { election, fencing, metadataLog, standby } from './quorum.ts'
import { rebalance } from './rebalance.ts'
import { acks, shrinkingIsr, zombie } from './replicas.ts'

/** In the order of `LESSONS`. */
const lessons: Lesson[] = [
  metadataLog,
  election,
  standby,
  fencing,
  shrinkingIsr,
  zombie,
  acks,
  rebalance,
]

export const TOUR_SEED = 1
/** No step takes half of this. */
const PATIENCE_MS = 120_000
const MISSED = 'The cluster has run past this step, so please begin the lesson again.'

export type Guide = ReturnType<typeof guideThrough>

export function guideThrough(lesson: number, run: Run) {
  const cues = (lessons[lesson] ?? metadataLog)(run)
  let focus: Focus = { chart: 'quorum', log: 'metadata' }
  let view: LessonView = { lesson, step: 0, text: '', isOver: false, focus }
  let waiting: (Extract<Cue, { speed: number }> & { deadlineMs: number }) | undefined

  function tell(text: string, rest: Partial<LessonView> = {}): void {
    view = { lesson, step: view.step + 1, text, isOver: false, focus, ...rest }
  }

  /** Goes on to the next sentence or wait. */
  async function proceed(): Promise<void> {
    waiting = undefined
    for (;;) {
      const { done, value: cue } = cues.next()
      if (done) return tell(cue, { isOver: true })
      if ('say' in cue) return tell(cue.say, { button: cue.button })
      if ('act' in cue) await run.perform(cue.act)
      else if ('focus' in cue) focus = cue.focus
      else if (!cue.until()) {
        waiting = { ...cue, deadlineMs: run.nowMs() + PATIENCE_MS }
        return tell(cue.text ?? 'The lesson sets up its cluster.')
      }
    }
  }

  return {
    proceed,
    view: () => view,
    /** How fast the time should pass; undefined while the visitor reads. */
    speed: () => waiting?.speed,
    /** Call it whenever the time has passed. @returns whether the lesson has moved on */
    async look(): Promise<boolean> {
      if (waiting === undefined) return false
      if (waiting.until()) await proceed()
      else if (run.nowMs() > waiting.deadlineMs) {
        waiting = undefined
        tell(MISSED, { isOver: true })
      } else return false
      return true
    },
  }
}
