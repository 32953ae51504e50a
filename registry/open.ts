import { hostname } from 'node:os'
import type { LayeredConfig } from '../actors/config/config.ts'
import type { BrokerAccess } from '../http/access/brokers.ts'
import { checkOrigin } from '../http/hosts.ts'
import { type HttpExchange, httpTlsOf, openServer } from '../http/server.ts'
import type {
  LocalRegistry,
  RegistryRequest,
  RegistryResponse,
} from '../runtime/client/registry/rest.ts'
import { type HttpAddress, hostNamesOf } from '../runtime/config/console.ts'
import type { ListenerSecurity } from '../runtime/config/listener-security.ts'
import type { EachNode } from '../runtime/observe/sources/node-parts.ts'
import type { TlsSettings } from '../transport/tcp/tls.ts'
import { createRegistry, type RegistryPorts, type SchemaRegistry } from './registry.ts'
import { certifyingListener, createAccess } from './server/access.ts'
import { requestOf, sendError, sendRegistryResponse } from './server/exchange.ts'

/** Runs before each HTTP request. @returns undefined to close the connection without a response */
export type InterceptRegistry = (
  request: RegistryRequest,
  handle: () => Promise<RegistryResponse>,
) => Promise<RegistryResponse | undefined>

type OpenPorts = RegistryPorts & {
  addresses: readonly HttpAddress[]
  brokers: BrokerAccess
  eachNode: EachNode
  warn(text: string): void
  intercept?: InterceptRegistry
}

export type RunningRegistry = LocalRegistry &
  Omit<SchemaRegistry, 'ask'> & {
    /** Drops cached credentials, so that the brokers check them again. */
    forgetLogins(): void
  }

const NAME = 'the Schema Registry'

function guardsOf({ addresses, brokers, warn }: OpenPorts) {
  let certifying: ListenerSecurity | undefined
  const allowed = brokers.node().node.config.list('console.allowed.hosts')
  const own = [hostname(), ...addresses.map(({ host }) => host)].filter(Boolean)
  const access = createAccess({
    brokers,
    warn,
    certifying: () => certifying,
    allowedHosts: [...hostNamesOf('console.allowed.hosts', allowed), ...own].map((each) =>
      each.toLowerCase(),
    ),
    hostAdvice: (name) =>
      `add ${name} to console.allowed.hosts${brokers.isEmbedded ? ` (--allow-host ${name})` : ''}`,
  })
  function tls(changed?: LayeredConfig): TlsSettings {
    // A change may replace a listener's store that can no longer be read.
    if (changed === undefined) certifying = certifyingListener(brokers.node())
    return {
      ...httpTlsOf(changed ?? brokers.node().config, 'SCHEMA_REGISTRY'),
      ca: certifying?.tls?.ca,
      // A client without a certificate may have a password, or gets a response that says why not.
      clientAuth: certifying === undefined ? 'none' : 'requested',
    }
  }
  return { ...access, tls }
}

/** It does not wait for the brokers, and never keeps the process alive. @throws UserError */
export async function openRegistry(ports: OpenPorts): Promise<RunningRegistry> {
  const { addresses, warn, intercept = (_request, handle) => handle() } = ports
  const { askerOf, forgetLogins, tls } = guardsOf(ports)
  const { clusterId, node } = ports.brokers.node()
  const validatesNewSchemas = node.config.bool('schema.registry.validate.new.schemas')
  const registry = createRegistry({ clusterId, validatesNewSchemas, ...ports })

  async function serve(exchange: HttpExchange): Promise<void> {
    const { request: http, response, share } = exchange
    // The client may go long before the response is ready.
    response.once('close', share.release)
    checkOrigin(http, NAME)
    const asker = await askerOf(exchange)
    const request = await requestOf(exchange)
    const takesNewFields = /^true$/i.test(`${http.headers['confluent-accept-unknown-properties']}`)
    const reply = await intercept(request, () =>
      registry.ask(request, { ...asker, takesNewFields }),
    )
    if (reply === undefined) response.destroy()
    else sendRegistryResponse(exchange, reply)
  }

  const listening = await openServer({
    name: NAME,
    addresses,
    connectionsMax: 4_096,
    // A request fails if the server closes its connection at that moment, so clients should close first.
    idleMs: 120_000,
    tls,
    warn,
    serve,
    reject: sendError,
  }).catch((why) => {
    registry.close()
    throw why
  })
  const { renewal } = listening
  if (renewal) ports.eachNode(({ renewals }) => renewals.set('SCHEMA_REGISTRY', renewal))
  const { broker, protocols } = ports.brokers.node().node.listeners
  const isEncrypted = broker.some(({ name }) => protocols.get(name) === 'SASL_SSL')
  if (listening.isExposed && isEncrypted && addresses.every(({ isTls }) => !isTls)) {
    warn(`${NAME} gets passwords without TLS; begin its address with https://`)
  }
  return {
    ...registry,
    urls: listening.urls,
    advertisedUrl: listening.urls[0]?.replace(/\/\/127\.0\.0\.1:/, (own) =>
      listening.isExposed ? '//0.0.0.0:' : own,
    ),
    send: (request) => registry.ask(request),
    sendAs: (user) => (request) => registry.ask(request, { user }),
    forgetLogins,
    close() {
      void listening.close()
      forgetLogins()
      registry.close()
    },
  }
}
