/**
 * Hosts the chart `lesson`, on a live cluster for the console or in simulated time for the playground.
 */

import { type ChartPorts, hostChart } from '../../actors/hosting/host-chart.ts'
import type { Clock } from '../../actors/ports/clock.ts'
import { lesson } from '../../machines/lesson.ts'
import { invariant } from '../../util/invariant.ts'
import { UserError } from '../../util/user-error.ts'

export type LessonStep<Action> = {
  /** Describes what the cluster shows now, and why. */
  text: string
  button?: string
  /** The button does this to the cluster. */
  actions?: Action[]
  /** Describes what happens after the button. */
  next?: string
}

/** It returns undefined or false while it is too early. */
export type LessonCheck<T> = () => T | undefined | false | Promise<T | undefined | false>

type Ports<Action> = Partial<ChartPorts> & {
  clock: Clock
  perform(actions: Action[]): Promise<unknown>
  /** Ends the waits and requests of the step that is under way. */
  interrupt?(): void
  restore?(): Promise<void>
  /** Called when a step is ready, or the lesson has failed. */
  onRest?(): void
}

/** The longest wait, for a lagging follower to leave the ISR, takes 45 s with Kafka's defaults. */
export const PATIENCE_MS = 60_000

/** @param pause - resolves when it is time to look again */
export const waiter =
  (clock: Clock, pause: () => Promise<void>, signal?: AbortSignal) =>
  async <T>(what: string, look: LessonCheck<T>): Promise<T> => {
    for (const end = clock.monotonic() + PATIENCE_MS; ; await pause()) {
      signal?.throwIfAborted()
      const found = await look()
      if (found !== undefined && found !== false) return found
      if (clock.monotonic() > end) throw new UserError(`it waited a minute for ${what}, in vain`)
    }
  }

/** Only a bug can fail the chart, so no node is halted. */
export function halt(why: unknown): never {
  throw why
}

/** @param script - yields a step, goes on after that step's button and actions, and returns the last step */
export function playLesson<Action, Shown extends LessonStep<Action>>(
  script: AsyncIterator<Shown, Shown>,
  { perform, interrupt, restore = async () => {}, onRest, ...ports }: Ports<Action>,
) {
  const steps: Shown[] = []
  const { promise: ended, resolve: onEnd } = Promise.withResolvers<void>()
  const fail = (why: Error) => actor.send({ type: 'failed', problem: why.message })

  async function takeStep(): Promise<void> {
    const actions = steps.at(-1)?.actions
    if (actions !== undefined) await perform(actions)
    const { done = false, value } = await script.next()
    // A step that ends after the user has left is not shown.
    if (actor.getSnapshot().matches('working')) steps.push(value)
    actor.send({ type: 'reached', isLast: done })
  }

  const actor = hostChart({ halt, ...ports }, lesson, {
    actions: {
      takeStep: (): void => void takeStep().catch(fail).then(onRest),
      interrupt: () => interrupt?.(),
      restore: (): void => void restore().then(() => actor.send({ type: 'restored' }), fail),
      unexpected: ({ event }) =>
        invariant(false, 'X1: the chart of a lesson handles each event', event),
    },
  }).create({ id: 'lesson', entity: {}, onEnd })

  return {
    actor: actor.start(),
    ended,
    /** A double click or a second page must not take one step twice. */
    isReadyAt: (step: number) => actor.getSnapshot().matches('ready') && steps.length === step + 1,
    progress() {
      const { value, context } = actor.getSnapshot()
      return { state: typeof value === 'string' ? value : 'restoring', steps, ...context } as const
    },
  }
}
