/** The shape of each query's input. It is checked where it enters a process: by HTTP or by the link. */
import * as v from 'valibot'
import {
  amount,
  either,
  flag,
  list,
  named,
  oneOf,
  options,
  ruled,
  type Shape,
  text,
  whole,
} from '../../util/shape.ts'
import { EVENTS_MAX, type EventQuery, WHOLE_CLUSTER } from './model/events.ts'
import { LOG_RECORDS_MAX } from './model/metadata-log.ts'
import type { InputOf, QueryName } from './model/questions.ts'

const ID_LENGTH_MAX = 64

const nothing = () => options({})
const long = (min = 0) => whole(min, Number.MAX_SAFE_INTEGER)
const names = () => v.optional(list(text(), 'a list of names'))
const entity = () =>
  v.optional(named(either('a text or a number', text(), v.number()), 'an object'))

const id = () =>
  ruled(text(), (given) =>
    given.length > ID_LENGTH_MAX ? `an id has at most ${ID_LENGTH_MAX} characters` : undefined,
  )

const positions = () =>
  v.array(v.object({ topic: text(), partition: whole(), committed: v.nullable(v.number()) }))

export const followedFields = () => ({ id: id(), topic: text(), partition: whole() })

export const logQueryFields = () => ({
  before: v.optional(long()),
  type: v.optional(text()),
  text: v.optional(text()),
  limit: whole(1, LOG_RECORDS_MAX),
})

/** Inputs that only the console's server makes may have more fields, as TypeScript allows. */
export const inputs: { [Name in QueryName]: () => Shape<InputOf<Name>> } = {
  status: nothing,
  events: () =>
    options({
      kinds: list(oneOf('kind', ['transition', 'message', 'request', 'mark']), 'a list of kinds'),
      node: v.optional(whole(WHOLE_CLUSTER)),
      fromMs: v.optional(amount(0)),
      toMs: v.optional(amount(0)),
      charts: names(),
      causes: names(),
      entity: entity(),
      isChange: v.optional(flag()),
      apis: names(),
      clientId: v.optional(text()),
      topic: v.optional(text()),
      group: v.optional(text()),
      isFailed: v.optional(flag()),
      isRoutine: v.optional(flag()),
      seq: v.optional(long()),
      isBrief: v.optional(flag()),
      limit: whole(1, EVENTS_MAX),
    } satisfies Record<keyof EventQuery, unknown>),
  chartStates: () =>
    options({
      chart: text(),
      entity: entity(),
      search: v.optional(text()),
      state: v.optional(text()),
      skip: v.optional(whole()),
    }),
  replicaMap: () => options({ search: text() }),
  follow: () =>
    v.object({
      ...followedFields(),
      offset: v.optional(long()),
      next: v.optional(
        either(
          'a description of a record',
          options({ but: text() }),
          options({ clientId: text(), timestampMs: v.number() }),
        ),
      ),
    }),
  unfollow: () => options({ id: id() }),
  metadataLog: () => options(logQueryFields()),
  metadataChanges: nothing,
  group: () => options({ group: text() }),
  groupReading: () =>
    v.object({
      group: text(),
      phase: text(),
      topics: v.array(text()),
      clients: v.array(v.object({ clientId: text(), host: text() })),
      partitions: positions(),
    }),
  startOffsets: () =>
    v.object({
      group: text(),
      partitions: v.array(v.object({ topic: text(), partition: whole() })),
    }),
  similarTopics: () => options({ topics: list(text(), 'a list of topics') }),
  obstacles: nothing,
  transactionsOf: () => options({ producerIds: v.array(long(-1)) }),
  readToMarkers: () => options({ partitions: positions() }),
  requestSums: nothing,
  clientTelemetry: nothing,
  pushedMetrics: () => options({ instanceId: text() }),
}
