import { type HttpAddress, httpAddressOf } from '../../runtime/config/console.ts'
import type { SecurityProtocol } from '../../runtime/config/listeners.ts'
import { isLoopback } from '../../util/ip-addresses.ts'

/** Without a scheme, a server of a cluster with TLS takes no password from another machine in the clear. */
export function serverAddressOf(
  option: 'console' | 'schemaRegistry',
  given: string | number,
  security: SecurityProtocol | undefined,
): HttpAddress {
  const address = httpAddressOf(option, given)
  if (String(given).includes('://') || !security?.endsWith('SSL')) return address
  // At the registry, the users of a cluster with SSL have only certificates.
  const needsCertificates = option === 'schemaRegistry' && security === 'SSL'
  return { ...address, isTls: needsCertificates || !isLoopback(address.host) }
}
