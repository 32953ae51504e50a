/**
 * `--host` and `--advertised-host`. A client continues at the address that a broker advertises, so each
 * name under which applications know the cluster needs a listener of its own.
 */

import { isIP } from 'node:net'
import { LOOPBACK } from '../../runtime/config/console.ts'
import type { NodeParts } from '../../runtime/observe/sources/node-parts.ts'
import type { ClusterOptions } from '../../testkit/cluster/options.ts'
import { isLoopback } from '../../util/ip-addresses.ts'
import { UserError } from '../../util/user-error.ts'

export type HostArguments = { host?: string; advertisedHost?: string[] }

/** The second name gets port 19092 and the third 29092, as in many Compose files. */
const PORTS_APART = 10_000

export const ALLOWED_HOSTS = 'console.allowed.hosts'

export const isAny = (host: string): boolean => host === '0.0.0.0' || host === '::'
const bracketed = (host: string): string => (host.includes(':') ? `[${host}]` : host)

function addressOf(option: string, text: string): { host: string; port: number | undefined } {
  if (isIP(text) !== 0) return { host: text, port: undefined }
  const [, name, ip, port] = /^(?:(\w[\w.-]*)|\[([\da-f:.]+)\])(?::(\d{1,5}))?$/i.exec(text) ?? []
  const host = name ?? ip
  const isOfHost = option === '--host'
  if (host === undefined || /^\d+$/.test(host) || Number(port) > 65_535 || (isOfHost && port)) {
    const advice = isOfHost
      ? 'an address without port, such as 0.0.0.0'
      : 'a name or name:port, such as kafka:19092, and repeat the option for another'
    throw new UserError(`${option} ${text}: write ${advice}`)
  }
  return { host: host.toLowerCase(), port: port === undefined ? undefined : Number(port) }
}

/** The console also accepts the host names of the brokers. */
export function allowNames(config: Map<string, string>, hosts: readonly string[]): void {
  const names = hosts.filter((host) => /^[\w.-]+$/.test(host) && !isLoopback(host) && !isIP(host))
  if (names.length > 0)
    config.set(ALLOWED_HOSTS, [config.get(ALLOWED_HOSTS) ?? [], names].flat().join())
}

function listenersOf(host: string, names: readonly string[], options: ClusterOptions) {
  const { ports: first = 0, brokers = 3, security = 'PLAINTEXT' } = options
  return names.map((text, index) => {
    const { host: advertised, port: given } = addressOf('--advertised-host', text)
    if (isAny(advertised)) {
      throw new UserError(
        `--advertised-host ${text}: clients cannot connect to this address; give it to --host, and a name such as localhost here`,
      )
    }
    const port = given ?? (first === 0 ? 0 : first + index * PORTS_APART)
    if (port + brokers > 65_536) {
      throw new UserError(
        `--advertised-host ${text}: no ports are left; write ${advertised}:PORT with a lower one`,
      )
    }
    // Applications on this machine would not find a listener on another of its addresses.
    const bound = isLoopback(advertised) && !isAny(host) && !isLoopback(host) ? LOOPBACK : host
    return { name: index === 0 ? security : `${security}_${index + 1}`, bound, advertised, port }
  })
}

/** @param isConsoleRequested - false for the default console, which stays on the loopback address */
export function withHosts(
  options: ClusterOptions,
  given: HostArguments,
  isConsoleRequested: boolean,
): ClusterOptions {
  const { config: before = {}, security = 'PLAINTEXT' } = options
  const config = new Map(Object.entries(before).map(([name, value]) => [name, String(value)]))
  const own = ['listeners', 'advertised.listeners', 'listener.security.protocol.map'].find((name) =>
    config.has(name),
  )
  if (own !== undefined) {
    throw new UserError(
      `${given.host ? '--host' : '--advertised-host'} and the configuration ${own} exclude each other; give one of them. A listener can name its host, as in PLAINTEXT://localhost:9092`,
    )
  }
  const { host } = addressOf('--host', given.host ?? LOOPBACK)
  const listeners = listenersOf(
    host,
    given.advertisedHost ?? [isAny(host) ? 'localhost' : host],
    options,
  )
  const list = (key: 'bound' | 'advertised') =>
    listeners.map((each) => `${each.name}://${bracketed(each[key])}:${each.port}`).join()
  config.set('listeners', list('bound')).set('advertised.listeners', list('advertised'))
  config.set(
    'listener.security.protocol.map',
    listeners.map(({ name }) => `${name}:${security}`).join(),
  )
  if (isConsoleRequested)
    allowNames(
      config,
      listeners.map(({ advertised }) => advertised),
    )
  const isPort = (at: unknown) => /^\d+$/.test(String(at))
  const { console: consoleAt, schemaRegistry } = options
  return {
    ...options,
    ports: 0,
    config: Object.fromEntries(config),
    ...(isConsoleRequested && isPort(consoleAt) && { console: `${bracketed(host)}:${consoleAt}` }),
    ...(isPort(schemaRegistry) && { schemaRegistry: `${bracketed(host)}:${schemaRegistry}` }),
  }
}

function audienceOf(advertised: string, bound: string, isContainer: boolean): string {
  if (isLoopback(advertised)) {
    if (!isContainer) return 'applications on this machine'
    return isLoopback(bound)
      ? 'applications in this container'
      : 'applications on the host, if it publishes these ports'
  }
  const who = /^host\.(docker|containers)\.internal$/.test(advertised)
    ? 'applications in containers'
    : `applications that reach this ${isContainer ? 'container' : 'machine'} as ${advertised}`
  return isLoopback(bound) ? `${who}, but it listens on ${bound} only (see --host)` : who
}

/** Tells for each listener which applications can use it. */
export function servedAddresses(nodes: readonly NodeParts[], isContainer: boolean) {
  const subnet = nodes[0]?.node.config.text('subnet.listener.name')?.toUpperCase()
  const all = nodes
    .flatMap(({ listeners }) => listeners())
    .filter(({ isController }) => !isController)
  return all
    .filter(({ name }, at) => all.findIndex((each) => each.name === name) === at)
    .map(({ name, advertised, bound }) => ({
      'bootstrap.servers': all
        .filter((each) => each.name === name)
        .map(({ advertised: { host, port } }) => `${bracketed(host)}:${port}`)
        .join(),
      for:
        name === subnet
          ? 'containers of the same network'
          : audienceOf(advertised.host, bound.host, isContainer),
    }))
}
