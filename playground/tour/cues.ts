/**
 * The words in which lessons are written. A lesson only takes the actions that a visitor can take, and
 * waits for their effects. So its link replays like any other, and its numbers are those of the run.
 */
import { present } from '../../actors/common/invariant.ts'
import { type Action, NODES } from '../model/actions.ts'
import type { Focus } from '../model/exchange.ts'
import type { Run } from '../run/run.ts'

export type Cue =
  | { say: string; button: string }
  | { act: Action }
  | { until(): unknown; speed: number; text?: string }
  | { focus: Focus }

/** It returns its result, which stays on the page together with the logs and charts that show it. */
export type Lesson = (run: Run) => Generator<Cue, string>

export const SLOWLY = 0.1
export const TOPIC = 'orders'

/** The time stands still until the visitor presses the button. */
export const say = (text: string, button = 'Go on'): Cue => ({ say: text, button })
export const act = (action: Action): Cue => ({ act: action })
export const show = (chart: Focus['chart'], log: Focus['log']): Cue => ({ focus: { chart, log } })
export const watch = (text: string, speed: number, until: () => unknown): Cue => ({
  text,
  speed,
  until,
})
/** For the preparations of a lesson. */
export const skipTo = (until: () => unknown): Cue => ({ until, speed: Number.POSITIVE_INFINITY })

/** The node whose quorum replica is in this state. */
export const nodeThatIs = ({ nodes }: Run, state: string): number | undefined =>
  NODES.find((id) => nodes.role(id)?.state === state)

export const activeController = ({ nodes }: Run): number | undefined =>
  NODES.find((id) => nodes.node(id)?.controller?.isActive())

/** The active controller, and the two other nodes. */
export function cast(run: Run) {
  const controller = present(activeController(run), 'a cluster starts with an active controller')
  const [second = 0, third = 0] = NODES.filter((id) => id !== controller)
  return { controller, second, third }
}

export function* pass(run: Run, ms: number): Generator<Cue> {
  const endMs = run.nowMs() + ms
  yield skipTo(() => run.nowMs() >= endMs)
}

export function* createTopic(run: Run, leader: number, partitions = 1): Generator<Cue> {
  yield act({ do: 'topic', topic: TOPIC, partitions, leader })
  yield skipTo(() => run.nodes.partitionState(TOPIC, 0))
  // The charts then no longer mark the way by which they started.
  yield* pass(run, 3_000)
}

export const producer = (run: Run, id: number) =>
  present(
    run.clients().flatMap((each) => (each.id === id && each.kind === 'producer' ? each : []))[0],
    'the lesson has added this producer',
  )
