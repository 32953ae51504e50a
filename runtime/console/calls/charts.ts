/** The present states of the charts of all nodes. */
import * as v from 'valibot'
import { options, text, whole } from '../../config/shape.ts'
import type { CallTable } from '../common/call.ts'
import { entityFields } from './events.ts'

export const chartCalls: CallTable = {
  chartStates: {
    needs: ['Cluster:ClusterAction'],
    input: () =>
      options({
        chart: text(),
        entity: v.optional(entityFields()),
        search: v.optional(text()),
        state: v.optional(text()),
        skip: v.optional(whole()),
      }),
    run: ({ observer }, query) => observer.askAll('chartStates', query),
  },
  replicaMap: {
    needs: ['Cluster:ClusterAction'],
    input: () => options({ search: text() }),
    run: ({ observer }, query) => observer.askAll('replicaMap', query),
  },
}
