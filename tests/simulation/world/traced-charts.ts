/** Writes each transition of a node's charts to the trace. */
import type { TransitionListener } from '../../../actors/hosting/transitions.ts'
import type { ChartLine } from '../../../runtime/observe/model/trace.ts'
import { transitionEvent } from '../../../runtime/observe/recorders/transitions.ts'
import type { TraceListener } from './trace.ts'

/** The trace has the true time, so the time of the node's clock is left out. */
export const tracedCharts =
  (tell: TraceListener): TransitionListener =>
  (transition, source) => {
    const { kind: _, chart, entity, event, ...step } = transitionEvent(transition, source)
    const { type: on, ...fields } = event
    const more = Object.keys(fields).length > 0 && { fields }
    tell('chart', {
      node: transition.node,
      chart,
      entity,
      on,
      ...step,
      ...more,
    } satisfies ChartLine)
  }
