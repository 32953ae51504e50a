/** Plays a lesson. The lesson and the run's time alternate, so that a lesson is deterministic. */

import { playLesson, waiter } from '../../testkit/lessons/engine.ts'
import type { PlayAction } from '../model/actions.ts'
import type { LessonView } from '../model/exchange.ts'
import type { PlayRun } from '../run/run.ts'
import { electionTour, fencing, metadataLogLesson, standby } from './quorum.ts'
import { rebalanceLesson } from './rebalance.ts'
import { acks, shrinkingIsr, zombieTour } from './replicas.ts'

/** In the order of `LESSONS`. */
const lessons = [
  metadataLogLesson,
  electionTour,
  standby,
  fencing,
  shrinkingIsr,
  zombieTour,
  acks,
  rebalanceLesson,
]

export const TOUR_SEED = 1

export type Guide = ReturnType<typeof guideThrough>

export function guideThrough(lesson: number, run: PlayRun) {
  let [lessonRests, timeHasPassed] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  let speed = 1
  const until = waiter(run.clock, () => {
    timeHasPassed = Promise.withResolvers<void>()
    lessonRests.resolve()
    return timeHasPassed.promise
  })
  const script = (lessons[lesson] ?? metadataLogLesson)(run, (wanted, look) => {
    speed = wanted
    return until('a moment that the cluster has run past', look)
  })
  const { actor, isReadyAt, progress } = playLesson(script, {
    clock: run.clock,
    onRest: () => lessonRests.resolve(),
    async perform(actions: PlayAction[]) {
      for (const action of actions) await run.perform(action)
    },
  })

  /** Resolves when the lesson waits again, for the cluster or for the visitor. */
  async function giveTurn(wake: () => void): Promise<void> {
    lessonRests = Promise.withResolvers<void>()
    wake()
    await lessonRests.promise
  }

  return {
    isReadyAt,
    begun: lessonRests.promise,
    proceed: () => giveTurn(() => actor.send({ type: 'continue' })),
    /** While the lesson works, call it whenever the time has passed. */
    look: () => giveTurn(timeHasPassed.resolve),
    /** How fast the time should pass; undefined while the visitor reads. */
    speed: () => (progress().state === 'working' ? speed : undefined),
    view(): LessonView {
      const { state, steps, problem } = progress()
      const failure = { text: `The lesson has ended early: ${problem}.`, lit: {} }
      const shown = (!problem && steps.at(-1)) || failure
      const step = steps.length - (problem ? 0 : 1)
      return { ...shown, lesson, step, state: state === 'restoring' ? 'over' : state }
    },
  }
}
