/** A client of ZooKeeper: it finds a server, opens one session there, and never opens a second. */

import { hostAndPort } from '../../util/ip-addresses.ts'
import type { Timer, Timers } from '../../util/timers.ts'
import type { Dial } from '../tcp/dial.ts'
import type { Address } from '../tcp/socket.ts'
import { authenticateByDigest, authenticateBySasl, type ZkCredentials } from './authentication.ts'
import { ZkConnection } from './connection.ts'
import {
  existsRequest,
  getAccess,
  getChildren,
  getData,
  inChroot,
  multi,
  sync,
  type ZkRequest,
} from './messages.ts'
import { type ZooKeeper, ZooKeeperError } from './zookeeper.ts'

export type SessionSettings = {
  /** They are tried in this order, again and again. */
  servers: readonly Address[]
  /** Empty, or a path. */
  chroot: string
  sessionTimeoutMs: number
  connectionTimeoutMs: number
  inFlightMax: number
  sasl?: ZkCredentials | undefined
  digest?: ZkCredentials | undefined
}

export type SessionPorts = { dial: Dial; timers: Timers; random: { uuid(): string } }

/** The pause after all servers have failed. */
const BACKOFF_MS = 250

/** Returns at once. Requests wait for the session, and fail if none begins within the connection timeout. */
export function connectZooKeeper(settings: SessionSettings, ports: SessionPorts): ZooKeeper {
  const { servers, chroot, connectionTimeoutMs } = settings
  const { timers } = ports
  /** The latest failure of each server. */
  const failures = new Map<Address, string>()
  let connection: ZkConnection | undefined
  let ended: ZooKeeperError | undefined
  let timer: Timer | undefined
  const { promise: ready, ...settle } = Promise.withResolvers<ZkConnection>()
  // It may fail before anybody waits. Each caller that waits still gets the failure.
  ready.catch(() => {})

  const deadline = timers.setTimeout(() => {
    const reasons = servers.map(
      (server) => failures.get(server) ?? `ZooKeeper at ${hostAndPort(server)}: no response`,
    )
    const advice = `No session began within ${connectionTimeoutMs} ms; check zookeeper.connect`
    end(new ZooKeeperError('ConnectionLoss', [...reasons, advice].join('. ')))
  }, connectionTimeoutMs)

  function end(why: ZooKeeperError): void {
    ended ??= why
    timers.clearTimeout(deadline)
    if (timer !== undefined) timers.clearTimeout(timer)
    connection?.close(why)
    settle.reject(why)
  }

  async function attempt([server, ...others]: readonly Address[]): Promise<void> {
    if (server === undefined) {
      timer = timers.setTimeout(() => void attempt(servers), BACKOFF_MS)
      return
    }
    const tried = new ZkConnection(server, { ...settings, ...ports })
    connection = tried
    // A silent server must leave time for the others.
    timer = timers.setTimeout(() => tried.lose('no response'), connectionTimeoutMs / servers.length)
    const failure = await begin(tried, settings, ports).catch((why: ZooKeeperError) => why)
    timers.clearTimeout(timer)
    if (ended !== undefined) return
    if (failure === undefined) {
      timers.clearTimeout(deadline)
      tried.keepAlive()
      settle.resolve(tried)
    } else if (failure.code === 'ConnectionLoss' || failure.code === 'SessionExpired') {
      tried.close(failure)
      failures.set(server, failure.message)
      void attempt(others)
    } else end(failure)
  }

  void attempt(servers)
  const ask = <T>(request: ZkRequest<T>) => ready.then((opened) => opened.send(request))
  return {
    get: (path) => ask(getData(inChroot(chroot, path))),
    children: (path) => ask(getChildren(inChroot(chroot, path))),
    access: (path) => ask(getAccess(inChroot(chroot, path))),
    multi: (operations) => ask(multi(chroot, operations)),
    close: () => end(new ZooKeeperError('ConnectionLoss', 'the session with ZooKeeper is closed')),
  }
}

async function begin(
  connection: ZkConnection,
  settings: SessionSettings,
  { random }: SessionPorts,
) {
  const { sasl, digest, chroot } = settings
  await connection.open()
  if (sasl !== undefined) await authenticateBySasl(connection, sasl, random.uuid())
  if (digest !== undefined) await authenticateByDigest(connection, digest)
  // A follower may lag behind the writes of earlier sessions.
  await connection.send(sync())
  // Kafka creates a missing chroot. For a migration it can only be a mistake.
  if (chroot !== '' && !(await connection.send(existsRequest(chroot)))) {
    throw new ZooKeeperError(
      'NoNode',
      `ZooKeeper has no znode ${chroot}; use the same chroot as the brokers' zookeeper.connect`,
    )
  }
}
