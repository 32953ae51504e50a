/** Reads the present states of a chart's entities from the node's census. */
import { nextTurn } from '../../system/clock.ts'
import type { Answering, Observed } from '../common/observed.ts'
import { type Collector, collectReplicas, collectStates } from '../model/states.ts'

const SLICE_ENTITIES = 2_000

async function collect<Answer>(
  { transitions }: Observed,
  chart: string,
  collector: Collector<Answer>,
): Promise<Answer> {
  let seen = 0
  for (const { entity, state } of transitions.census.of(chart)) {
    collector.add(entity, state)
    // The timers of the node's own clock do not fire while it is frozen.
    if (++seen % SLICE_ENTITIES === 0) await nextTurn()
  }
  return collector.answer()
}

export const chartStates: Answering<'chartStates'> = (observed, query) =>
  collect(observed, query.chart, collectStates(query))

export const replicaMap: Answering<'replicaMap'> = (observed, { search }) =>
  collect(observed, 'replica', collectReplicas(search))
