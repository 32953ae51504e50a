/** The addresses of the console, from `console.listeners` or from an option. */
import type { Config } from '../../actors/config/config.ts'
import { misconfigured } from './config-error.ts'

/** An empty host means all interfaces; port 0 lets the system choose. */
export type HttpAddress = { isTls: boolean; host: string; port: number }

export const LOOPBACK = '127.0.0.1'

/** @param setting names the option or the configuration, for the error */
export function httpAddressOf(setting: string, given: string | number): HttpAddress {
  const pattern = /^(?:(?:(https?):\/\/)?(\[[\da-f:.]+\]|[\w.-]*):)?(\d{1,5})\/?$/i
  const [, scheme = '', host = LOOPBACK, port] = pattern.exec(String(given).trim()) ?? []
  if (port === undefined || Number(port) > 65_535) {
    misconfigured(
      `${setting}: '${given}' is not an address; write a port, or http://host:port, such as http://127.0.0.1:9404`,
    )
  }
  const isTls = scheme.toLowerCase() === 'https'
  return { isTls, host: host.replace(/^\[(.*)\]$/, '$1'), port: Number(port) }
}

export const consoleAddressesOf = (config: Config): HttpAddress[] =>
  config.list('console.listeners').map((text) => httpAddressOf('console.listeners', text))

/** @returns the names in lower case */
export function hostNamesOf(setting: string, names: readonly string[]): string[] {
  const wrong = names.find((name) => !/^[\w.-]+$/.test(name))
  if (wrong !== undefined) {
    misconfigured(`${setting}: '${wrong}' is not a host name; write it without scheme, port or *`)
  }
  return names.map((name) => name.toLowerCase())
}

/** A shorter one could be guessed within days, although failed logins are slowed down. */
const PASSWORD_LENGTH_MIN = 8

/** @throws ConfigError */
export function checkConsole(config: Config): void {
  consoleAddressesOf(config)
  hostNamesOf('console.allowed.hosts', config.list('console.allowed.hosts'))
  const password = config.text('console.password')
  if (password !== null && password.length < PASSWORD_LENGTH_MIN) {
    misconfigured(`console.password: give at least ${PASSWORD_LENGTH_MIN} characters`)
  }
}
