/** Writes each transition of a node's charts to the trace. */
import type { TransitionListener } from '../../../actors/hosting/transitions.ts'
import type { TraceListener } from './trace.ts'

/** The trace has the true time, so the time of the node's clock is left out. */
export const tracedCharts =
  (tell: TraceListener): TransitionListener =>
  ({ node, chart, entity, event, from, to, status }) =>
    tell('chart', { node, chart, entity, on: event.type, from, to, ...(status && { status }) })
