/** Chooses the addresses that the controller writes into the broker list. */

import { createServer } from 'node:net'
import { hostname, networkInterfaces } from 'node:os'
import { interBrokerListenerOf } from '../../../actors/config/config.ts'
import type { NodeConfig } from '../../../runtime/config/types.ts'
import { resolveHost } from '../../../runtime/system/own-name.ts'
import { hostAndPort, isLoopback } from '../../../util/ip-addresses.ts'

const FIRST_PORT = 9190
const PORTS = 100

export const ownAddresses = (): string[] =>
  Object.values(networkInterfaces())
    .flatMap((all = []) => all)
    .filter(({ internal, family }) => !internal && family === 'IPv4')
    .map(({ address }) => address)

/** A name outlasts an IP address. An advertised name may be the host's, where this port is closed. */
export async function controllerHost({ listeners, config }: NodeConfig): Promise<string> {
  const between = listeners.broker.find(({ name }) => name === interBrokerListenerOf(config))
  if (between && !['', '0.0.0.0', '::'].includes(between.host)) return between.host
  const own = ownAddresses()
  const advertised = listeners.advertisedBroker.find(({ name }) => name === between?.name)?.host
  for (const name of [advertised, hostname()]) {
    if (name && own.includes((await resolveHost(name)) ?? '')) return name
  }
  return own[0] ?? '127.0.0.1'
}

/** Other containers reach the inter-broker listener, while `localhost` is for the host. */
export function plaintextAddress({ listeners, config }: NodeConfig): string | null {
  const open = listeners.advertisedBroker
    .filter(({ name }) => listeners.protocols.get(name) === 'PLAINTEXT')
    .map((listener) => ({ ...listener, host: listener.host || hostname() }))
  const remote = open.filter(({ host }) => !isLoopback(host))
  const best =
    remote.find(({ name }) => name === interBrokerListenerOf(config)) ?? remote[0] ?? open[0]
  return best ? hostAndPort(best) : null
}

const isFree = (port: number) =>
  new Promise<boolean>((resolve) => {
    const server = createServer().on('error', () => resolve(false))
    server.listen(port, '127.0.0.1', () => server.close(() => resolve(true)))
  })

/** Containers may share the network of their host. */
export async function controllerPort({ listeners }: NodeConfig): Promise<number> {
  for (let port = FIRST_PORT; port < FIRST_PORT + PORTS; port++) {
    if (!listeners.broker.some((each) => each.port === port) && (await isFree(port))) return port
  }
  return FIRST_PORT
}
