/** Records the transitions of a node's charts. */
import type { Recorder } from '../common/observed.ts'
import { changesState } from '../model/events.ts'

export const recordTransitions: Recorder = ({ transitions, history }) =>
  transitions.listen(({ node: _, timeMs, ...transition }) => {
    const shelf = changesState(transition) ? transition.chart : `${transition.chart}, unchanged`
    history.record(shelf, timeMs, { kind: 'transition', ...transition })
  })
