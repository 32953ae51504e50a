/** The recorded events of all nodes. */
import * as v from 'valibot'
import {
  amount,
  either,
  flag,
  list,
  named,
  oneOf,
  options,
  text,
  whole,
} from '../../config/shape.ts'
import { EVENTS_MAX, WHOLE_CLUSTER } from '../../observe/model/events.ts'
import type { CallTable } from '../common/call.ts'

const names = () => v.optional(list(text(), 'a list of names'))

export const entityFields = () =>
  named(either('a text or a number', text(), v.number()), 'an object')

export const eventCalls: CallTable = {
  events: {
    needs: ['Cluster:ClusterAction'],
    input: () =>
      options({
        kinds: list(oneOf('kind', ['transition', 'message', 'request', 'mark']), 'a list of kinds'),
        node: v.optional(whole(WHOLE_CLUSTER)),
        fromMs: v.optional(amount(0)),
        toMs: v.optional(amount(0)),
        charts: names(),
        causes: names(),
        entity: v.optional(entityFields()),
        isChange: v.optional(flag()),
        apis: names(),
        clientId: v.optional(text()),
        topic: v.optional(text()),
        group: v.optional(text()),
        isFailed: v.optional(flag()),
        isRoutine: v.optional(flag()),
        seq: v.optional(whole(0, Number.MAX_SAFE_INTEGER)),
        isBrief: v.optional(flag()),
        limit: whole(1, EVENTS_MAX),
      }),
    run: ({ observer }, query) => observer.events(query),
  },
}
