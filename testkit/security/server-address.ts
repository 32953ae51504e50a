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

export type Addresses = {
  config?: Record<string, unknown> | undefined
  console?: boolean | number | string | undefined
  schemaRegistry?: boolean | number | string | undefined
}

export const hasExposedListener = ({ config = {} }: Addresses): boolean =>
  'listeners' in config &&
  String(config['listeners'])
    .split(',')
    .some((listener) => !isLoopback(/:\/\/\[?(.*?)\]?:\d+\s*$/.exec(listener)?.[1] ?? ''))

/** The console and the registry take the passwords of the brokers. */
export const isExposed = (options: Addresses): boolean =>
  hasExposedListener(options) ||
  (['console', 'schemaRegistry'] as const).some((name) => {
    const at = options[name]
    return typeof at === 'string' && !isLoopback(httpAddressOf(name, at).host)
  })
