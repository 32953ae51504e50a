/** Keeps one ZooKeeper session, and reopens it after a failure. */

import { layeredConfig } from '../../../actors/config/layered-config.ts'
import { ConfigError } from '../../../runtime/config/config-error.ts'
import { systemClock } from '../../../runtime/system/clock.ts'
import { resolveHost } from '../../../runtime/system/own-name.ts'
import { systemRandom } from '../../../runtime/system/random.ts'
import { ensembleOf, zooKeeperOf } from '../../../runtime/zookeeper/settings.ts'
import { dialTcp } from '../../../transport/tcp/dial.ts'
import { type ZooKeeper, ZooKeeperError } from '../../../transport/zookeeper/zookeeper.ts'
import { isLoopback } from '../../../util/ip-addresses.ts'
import { ownAddresses } from './address.ts'

const CONNECT = 'zookeeper.connect'
const JAAS = 'zookeeper.sasl.jaas.config'
const ATTEMPT_MS = 1_000
/** Confluent's image waits as long for ZooKeeper. */
export const STARTING_MS = 40_000
/** A service name does not resolve until its container starts, or ever if it was removed. */
const UNKNOWN_MS = 5_000

export type ZkSession = {
  chroot: string
  setsAcls: boolean
  /** @returns the error if ZooKeeper has failed */
  use<T>(work: (zooKeeper: ZooKeeper) => Promise<T>): Promise<T | ZooKeeperError>
  patienceMs(why: Error): Promise<number>
  close(): void
}

/**
 * @param seemsSingle - the variables are those of a broker that has no others
 * @returns the error if the settings cannot work
 */
export function sessionWith(
  settings: ReadonlyMap<string, string>,
  seemsSingle = false,
): ZkSession | ConfigError {
  try {
    return opened(settings, seemsSingle)
  } catch (why) {
    if (why instanceof ConfigError) return why
    throw why
  }
}

function opened(settings: ReadonlyMap<string, string>, seemsSingle: boolean): ZkSession {
  const address = settings.get(CONNECT) ?? ''
  const { servers, chroot } = ensembleOf(address.replace(/\/$/, ''))
  const properties = new Map(settings)
    // The chroot may not exist yet.
    .set(CONNECT, address.replace(/\/.*/, ''))
    .set('zookeeper.connection.timeout.ms', String(ATTEMPT_MS * servers.length))
  const ports = { dial: dialTcp, clock: systemClock, random: systemRandom }
  const accessWith = (given: Map<string, string>) => zooKeeperOf(layeredConfig(given), ports)
  const withLogin = accessWith(properties)
  const { setsAcls } = withLogin.settings
  // Like Kafka, continue without authentication if ZooKeeper has no users.
  const without = setsAcls ? withLogin : accessWith(new Map(properties).set(JAAS, ''))
  let access = withLogin
  let zooKeeper: ZooKeeper | undefined
  function close(): void {
    zooKeeper?.close()
    zooKeeper = undefined
  }
  return {
    chroot,
    setsAcls,
    async use(work) {
      zooKeeper ??= access.connect()
      try {
        return await work(zooKeeper)
      } catch (why) {
        if (!(why instanceof ZooKeeperError)) throw why
        close()
        access = access === withLogin ? without : withLogin
        return why
      }
    },
    async patienceMs({ message }) {
      const found = await Promise.all(servers.map(({ host }) => resolveHost(host)))
      const known = found.filter((each) => each !== undefined)
      if (known.length === 0) return UNKNOWN_MS
      // Several brokers may share the network of their host with a ZooKeeper that is still starting.
      if (!seemsSingle || !message.includes('ECONNREFUSED')) return STARTING_MS
      // A missing ZooKeeper on this host was part of the previous image.
      return known.every((each) => isLoopback(each) || ownAddresses().includes(each))
        ? 0
        : STARTING_MS
    },
    close,
  }
}
