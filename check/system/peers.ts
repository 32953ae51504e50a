/** Decides whether the faults reach a connection of the application. If they miss one, there is no pass. */
import { lookup } from 'node:dns/promises'
import { type HostAndPort, hostAndPort, isLoopback } from '../../util/ip-addresses.ts'
import { UserError } from '../../util/user-error.ts'
import type { TcpProxy } from '../model/ports.ts'
import { variablesWithPort } from './address.ts'

export type IsIgnored = (peer: HostAndPort) => boolean

/** @throws UserError */
async function ignoring(given: string): Promise<IsIgnored> {
  const [, name, port] = /^(?:\[?([\w.:-]+?)\]?:)?(\d{1,5})$/.exec(given) ?? []
  if (port === undefined || Number(port) >= 2 ** 16)
    throw new UserError(
      '--ignore-address: give only a port, or a host with its port, such as localhost:4318',
    )
  const found = await (name === undefined
    ? undefined
    : lookup(name, { all: true }).catch(() => {
        throw new UserError('--ignore-address: a host is unknown; give only its port')
      }))
  const hosts = found?.map(({ address }) => address)
  const isAt = (host: string) =>
    hosts?.some((each) => each === host || [each, host].every(isLoopback)) ?? true
  return (peer) => peer.port === Number(port) && isAt(peer.host)
}

export async function ignoredAddresses(given: readonly string[]): Promise<IsIgnored> {
  const all = await Promise.all(given.map(ignoring))
  return (peer) => all.some((isIgnored) => isIgnored(peer))
}

type Known = {
  /** Those of the cluster and the proxies. */
  ownPorts: readonly number[]
  isIgnored: IsIgnored
  proxies: readonly TcpProxy[]
  /** Before the proxies have replaced their addresses. */
  env: NodeJS.ProcessEnv
}

export const explainingPeers =
  ({ ownPorts, isIgnored, proxies, env }: Known) =>
  (peer: HostAndPort): string | undefined => {
    if (isIgnored(peer) || ownPorts.includes(peer.port)) return undefined
    const address = hostAndPort(peer)
    const bypassed = proxies.find(({ port }) => port === peer.port)?.name
    const other = variablesWithPort(peer.port, env).find(
      (each) => !proxies.some(({ name }) => name === each),
    )
    const remedies = [
      bypassed &&
        `It may bypass the proxy of ${bypassed}. Let the driver stay at that address, as directConnection=true does for MongoDB`,
      (other ?? !bypassed) &&
        `${bypassed ? 'Or give' : 'Give'} --proxy ${other ?? 'with the variable that holds this address'}`,
    ]
    const remedy = remedies.filter(Boolean).join('. ')
    return `no fault reaches its connection to ${address}. ${remedy}. If its work does not depend on that connection, give --ignore-address ${address}`
  }
