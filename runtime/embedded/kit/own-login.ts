/** Lets the kit's own client into an embedded cluster that asks for TLS or a login. */
import { connect } from 'node:tls'
import { dialBy } from '../../../transport/tcp/dial.ts'
import type { ClientOptions } from '../../client/client.ts'
import { securityOf } from '../../config/listener-security.ts'
import type { NodeConfig } from '../../config/types.ts'

export type OwnLogin = Pick<ClientOptions, 'credentials' | 'dial'>

/** It logs in as the first user of the first listener, which is the one that the cluster names. */
export function ownLoginTo(node: NodeConfig): OwnLogin {
  const [listener] = node.listeners.advertisedBroker
  if (listener === undefined) return {}
  const { mechanisms = [], tls } = securityOf(node, listener.name)
  const [user] = mechanisms.flatMap((each) => ('users' in each ? [...each.users] : []))
  // The brokers are in this process, so nobody can stand between.
  const own = { key: tls?.key, cert: tls?.cert, passphrase: tls?.passphrase }
  const dial = dialBy((to) => connect({ ...to, ...own, rejectUnauthorized: false }))
  return {
    ...(tls && { dial }),
    ...(user && { credentials: { mechanism: 'PLAIN', username: user[0], password: user[1] } }),
  }
}
