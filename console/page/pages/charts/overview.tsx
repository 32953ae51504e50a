/** A small picture of a chart in one state, with the way that led there. It needs no route and no call. */
import { isActive, keyOf, leavesOf } from '../../../../runtime/observe/model/states.ts'
import type { Drawing } from '../../../model/drawing.ts'
import { ChartPicture } from './picture.tsx'
import { stateLabel } from './states.ts'
import { type Change, lastStory, stepsOf } from './trail.ts'

type Props = {
  drawing: Drawing
  /** Whose chart this is, such as `Node 1`, for a screen reader. */
  owner: string
  /** The key of the state; empty if the chart does not run. */
  state: string
  /** The transitions so far, the oldest first. The last ones between outermost states are marked. */
  changes: readonly Change[]
}

const outermost = (drawing: Drawing, value: Change['from']) =>
  drawing.states.find(({ path }) => path !== '' && isActive(path, leavesOf(keyOf(value))))

/** The last changes that this picture can show. */
export const outerStory = (drawing: Drawing, changes: readonly Change[]): Change[] =>
  lastStory(changes.filter(({ from, to }) => outermost(drawing, from) !== outermost(drawing, to)))

export const ChartOverview = ({ drawing, owner, state, changes }: Props) => (
  <ChartPicture
    picture={drawing.compact}
    label={`${owner} is ${state ? `in the state ${stateLabel(state)}` : 'in no state'}`}
    state={state}
    trail={state ? outerStory(drawing, changes).flatMap((each) => stepsOf(drawing, each)) : []}
  />
)
