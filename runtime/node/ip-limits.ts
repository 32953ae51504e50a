/** The limit of connections for each address: `max.connections.per.ip` and its overrides. */
import { ipAddressOf } from '../../actors/common/addresses.ts'
import type { Config } from '../../actors/config/config.ts'
import type { Logger } from '../../actors/ports/logger.ts'
import type { World } from './world.ts'

const OVERRIDES = 'max.connections.per.ip.overrides'

type Ports = { config: Config; log: Logger; resolveHost: World['resolveHost'] }

export type IpLimits = ReturnType<typeof createIpLimits>

/** Parses `host:connections,...`. */
const entriesOf = (text: string) =>
  text
    .split(',')
    .filter((entry) => entry.includes(':'))
    .map((entry) => {
      const at = entry.lastIndexOf(':')
      return { host: entry.slice(0, at).trim(), max: Number(entry.slice(at + 1)) }
    })

export function createIpLimits({ config, log, resolveHost }: Ports) {
  let text = ''
  /** The addresses of the host names. A name keeps its address while it is looked up again. */
  let named = new Map<string, string | undefined>()
  let limits = new Map<string | undefined, number>()
  let resolved = Promise.resolve()

  function apply(): void {
    const addressOf = (host: string) => ipAddressOf(host) ?? named.get(host)
    limits = new Map(entriesOf(text).map(({ host, max }) => [addressOf(host), max]))
  }

  async function lookUp(host: string): Promise<[string, string | undefined]> {
    const found = await resolveHost?.(host)
    if (found === undefined)
      log.warn({ host }, `${OVERRIDES}: the host ${host} is unknown, so its limit has no effect`)
    return [host, found && ipAddressOf(found)]
  }

  /** Like Kafka, looks the names up once for each value of the setting. */
  function refresh(): Promise<void> {
    const now = config.text(OVERRIDES) ?? ''
    if (now === text) return resolved
    text = now
    apply()
    const names = entriesOf(now).flatMap(({ host }) => (ipAddressOf(host) ? [] : host))
    resolved = Promise.all(names.map(lookUp)).then((found) => {
      if (text !== now) return
      named = new Map(found)
      apply()
    })
    return resolved
  }

  return {
    refresh,
    of(address: string): number {
      void refresh()
      const own = limits.size > 0 ? limits.get(ipAddressOf(address) ?? address) : undefined
      return own ?? config.int('max.connections.per.ip')
    },
  }
}
