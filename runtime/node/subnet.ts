/**
 * `subnet.listener.name`: one port serves the container's host as `localhost`, and other containers by its
 * name. The client's address decides which listener applies.
 */
import { isIPv4 } from 'node:net'
import { networkInterfaces } from 'node:os'
import type { Accept } from '../../transport/tcp/socket.ts'
import { withoutIpv6Prefix } from '../../util/ip-addresses.ts'
import { ipaddr } from '../../util/libraries.cjs'
import type { NodeConfig } from '../config/types.ts'

/**
 * A connection to a published port comes from the subnet's first address, which is its gateway, from the
 * container's own address, or from another network.
 */
export function isInSubnet(remoteAddress: string, interfaces = networkInterfaces()): boolean {
  const remote = withoutIpv6Prefix(remoteAddress)
  if (!isIPv4(remote)) return false
  const { IPv4 } = ipaddr()
  const client = IPv4.parse(remote)
  return Object.values(interfaces)
    .flatMap((all = []) => all)
    .some(({ internal, family, address, netmask }) => {
      if (internal || family !== 'IPv4' || address === remote) return false
      const bits = IPv4.parse(netmask).prefixLengthFromSubnetMask() ?? 32
      const network = IPv4.networkAddressFromCIDR(`${address}/${bits}`)
      const gateway = network.octets.with(3, (network.octets[3] ?? 0) + 1).join('.')
      return client.match(network, bits) && remote !== gateway
    })
}

/** @returns a function that gets the `accept` of each broker listener, and returns the one for its socket */
export function subnetRoutes({ config, listeners }: NodeConfig) {
  const subnet = config.text('subnet.listener.name')?.toUpperCase()
  let ofSubnet: Accept | undefined
  return (listener: string, accept: Accept): Accept => {
    if (listener === subnet) ofSubnet = accept
    if (!subnet || listeners.protocols.get(listener) !== 'PLAINTEXT') return accept
    return (socket) => (ofSubnet && isInSubnet(socket.remoteAddress) ? ofSubnet : accept)(socket)
  }
}
