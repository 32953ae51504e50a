/**
 * Kafka's nodes talk through the inter-broker listener and the first controller listener. Over TCP,
 * these listeners must exist. Over NATS, that connection must be as safe as the configuration says
 * they are, and as safe as the listeners for clients.
 */

import { isLoopback } from '../../util/ip-addresses.ts'
import { misconfigured } from './config-error.ts'
import { clientAuthOf, listenerSettingsOf } from './listener-settings.ts'
import { protocolMapOf } from './listeners.ts'
import { brokerChannelOf, controllerChannelOf } from './node-channels.ts'
import type { NodeConfig } from './types.ts'

const ALLOW_ANONYMOUS = 'nats.allow.anonymous'
const OF_CONTROLLERS = 'controller.listener.names'
/** As the first of `controller.listener.names`, it says that nodes talk without TLS. */
const WITHOUT_TLS = 'NATS'

/** Why NATS needs TLS or a login. `otherwise` is advice for running without TLS. It must not open a port. */
type Demand = {
  setting: string
  subject: string
  needsTls: boolean
  needsLogin: boolean
  otherwise: string
}

const hostOf = (url: string): string => url.replace(/^.*(\/\/|@)|:\d+\/?$/g, '')

function needsOf({ config }: NodeConfig, listener: string, protocol = '') {
  const checksCertificates = () =>
    clientAuthOf(listenerSettingsOf(config, listener), 'SSL') === 'required'
  return {
    needsTls: protocol.endsWith('SSL'),
    needsLogin: protocol.startsWith('SASL') || (protocol === 'SSL' && checksCertificates()),
  }
}

function demandsOfNodes(node: NodeConfig): Demand[] {
  const { config, roles } = node
  const protocols = protocolMapOf(config)
  const named = (setting: string, name: string | null | undefined, otherwise: string): Demand[] => {
    if (!name) return []
    const subject = name.toUpperCase()
    const protocol = setting === byProtocol ? subject : protocols.get(subject)
    return [{ setting, subject, otherwise, ...needsOf(node, subject, protocol) }]
  }
  const byProtocol = 'security.inter.broker.protocol'
  const byName = 'inter.broker.listener.name'
  const remove = 'remove this line'
  return [
    ...named(byProtocol, config.text(byProtocol), remove),
    ...(roles.broker ? named(byName, config.text(byName), remove) : []),
    ...named(OF_CONTROLLERS, config.list(OF_CONTROLLERS)[0], `begin this list with ${WITHOUT_TLS}`),
  ]
}

/** Over NATS, a file need not name a listener for other nodes. The records still need the protection that clients get. */
function demandsOfClients(node: NodeConfig): Demand[] {
  const { config, roles, listeners, nats } = node
  const isRemote = !nats.servers.map(hostOf).every(isLoopback)
  const own = roles.broker ? listeners.broker : listeners.controller
  // An open listener on the loopback address does not open the records to other machines. NATS does, even
  // if this node reaches it there, because it listens on all addresses by default.
  const exposed = own.filter(({ host }) => !isLoopback(host))
  const needs = (exposed.length > 0 ? exposed : own).map(({ name }) =>
    needsOf(node, name, listeners.protocols.get(name)),
  )
  if (needs.length === 0) return []
  const isClearMeant = config.list(OF_CONTROLLERS)[0]?.toUpperCase() === WITHOUT_TLS
  return [
    {
      setting: 'listeners',
      subject: 'each listener for clients',
      needsTls: isRemote && !isClearMeant && needs.every(({ needsTls }) => needsTls),
      needsLogin: needs.every(({ needsLogin }) => needsLogin),
      otherwise: `begin ${OF_CONTROLLERS} with ${WITHOUT_TLS}`,
    },
  ]
}

const demandsOf = (node: NodeConfig): Demand[] =>
  [...demandsOfNodes(node), ...demandsOfClients(node)].map((demand) => ({
    ...demand,
    needsLogin: demand.needsLogin && !node.config.bool(ALLOW_ANONYMOUS),
  }))

/** Whether NATS must keep the node's messages from clients without a login. */
export const needsPrivateNats = (node: NodeConfig): boolean =>
  demandsOf(node).some(({ needsLogin }) => needsLogin)

export function checkBetweenNodes(node: NodeConfig): void {
  if (node.links.tcp) checkOverTcp(node)
  if (node.links.nats) checkOverNats(node)
}

function checkOverTcp(node: NodeConfig): void {
  controllerChannelOf(node)
  if (node.roles.broker) brokerChannelOf(node)
  if (node.staticVoters.length === 0 && node.bootstrapServers.length === 0) {
    misconfigured(
      'controller.quorum.bootstrap.servers: over TCP, a node needs the addresses of the controllers; set it to host:port,host:port,...',
    )
  }
  const unreachable = node.staticVoters.find(({ id, port }) => port === 0 && id !== node.nodeId)
  if (unreachable !== undefined) {
    misconfigured(
      `controller.quorum.voters: over TCP, node ${unreachable.id} cannot be reached at port 0; write the address of its controller listener`,
    )
  }
}

function checkOverNats(node: NodeConfig): void {
  const { servers, tls, user, token, credsFile } = node.nats
  const isEncrypted =
    tls.caFile ||
    tls.certFile ||
    tls.handshakeFirst ||
    servers.some((url) => /^tls:\/\//i.test(url))
  const logsIn =
    user || token || credsFile || tls.certFile || servers.every((url) => url.includes('@'))
  for (const { setting, subject, needsTls, needsLogin, otherwise } of demandsOf(node)) {
    const reject = (asked: string, advice: string, waiver: string) =>
      misconfigured(
        `${setting}: ${subject} ${asked}, but nodes talk over NATS, which does not; set ${advice}, or let all nodes talk over TCP with inter.node.link=tcp. To accept unprotected traffic between nodes, ${waiver}`,
      )
    if (needsTls && !isEncrypted)
      reject('uses TLS', 'nats.tls.ca.file or a tls:// address', otherwise)
    if (needsLogin && !logsIn)
      reject('asks who connects', 'nats.user and nats.password', `set ${ALLOW_ANONYMOUS}=true`)
  }
}
