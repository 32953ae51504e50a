/** Reads the state of a connection from its chart. These run for each request, and allocate nothing. */
import type { ActorRefFrom } from 'xstate'
import type { connection } from '../../machines/connection.ts'

export type ConnectionChart = { readonly actor: ActorRefFrom<typeof connection> }

/** False after the connection has ended. Late responses are then dropped. */
export const isConnected = ({ actor }: ConnectionChart): boolean =>
  actor.getSnapshot().status === 'active'

/** Until it is authenticated, a client may send only ApiVersions and the SASL requests. */
export const isAuthenticating = ({ actor }: ConnectionChart): boolean =>
  actor.getSnapshot().context.awaitsAuthentication !== false

export const isDraining = ({ actor }: ConnectionChart): boolean =>
  actor.getSnapshot().hasTag('draining')

/** Sends `congested` or `relieved` to the chart, unless the chart is in that state already. */
export function reportLoad({ actor }: ConnectionChart, isCongested: boolean): void {
  const state = actor.getSnapshot()
  const isNews = isCongested ? !state.hasTag('muted') : state.hasTag('paused')
  if (isNews && state.status === 'active')
    actor.send({ type: isCongested ? 'congested' : 'relieved' })
}
