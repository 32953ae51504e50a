/** Converts transitions to messages of Stately's inspector. A test compares them with its library. */
import type { Shown } from './sampler.ts'

export type StatelyMessage = { type: string; sessionId: string; [field: string]: unknown }

/** The version of `@statelyai/inspect` whose messages these are. */
const VERSION = '0.7.3'

const message = (type: string, { id, transition }: Shown, fields: object): StatelyMessage => ({
  type,
  _version: VERSION,
  createdAt: String(Math.floor(transition.timeMs)),
  id: null,
  rootId: id,
  sessionId: id,
  ...fields,
})

function snapshotOf({ transition: { to: value, status }, source: { chart, context } }: Shown) {
  const snapshot = chart.resolveState({ value, context }).toJSON()
  return Object.assign({}, snapshot, status && { status })
}

const functionsByName = (_: string, value: unknown): unknown =>
  typeof value === 'function' ? { type: value.name } : value

/** Tells the inspector of an actor and its chart. */
export function announcement(shown: Shown): StatelyMessage {
  const { node, chart, entity } = shown.transition
  return message('@xstate.actor', shown, {
    name: [`node ${node}:`, chart, ...Object.values(entity)].join(' '),
    definition: JSON.stringify(shown.source.chart.config, functionsByName),
    snapshot: snapshotOf(shown),
  })
}

/** Tells the inspector of the last event, and of the state after it. */
export function inspectionEvents(shown: Shown): StatelyMessage[] {
  const { event } = shown.transition
  return [
    message('@xstate.event', shown, { event }),
    message('@xstate.snapshot', shown, { event, snapshot: snapshotOf(shown) }),
  ]
}
