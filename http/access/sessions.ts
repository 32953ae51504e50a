/**
 * Sessions of the console and the Schema Registry. A page logs in once and gets a token. The credentials
 * that programs send with each request are cached in the same way.
 */

import type { Client } from '../../runtime/client/client.ts'
import type { SaslCredentials } from '../../runtime/client/sasl.ts'
import { backgroundClock as clock } from '../../runtime/system/clock.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { sleep } from '../../util/timers.ts'
import { warnLimited } from '../../util/warnings.ts'
import { HttpError } from '../errors.ts'
import {
  authenticateHeader,
  type HttpLogin,
  isAccepted,
  type LoginPorts,
  storedMechanisms,
  textDigest,
} from './authentication.ts'
import { userMechanisms } from './brokers.ts'
import { clientOf } from './clients.ts'
import { SESSION_SCHEME } from './model.ts'

export type HttpSession = {
  /** Undefined without a login. */
  readonly login: HttpLogin | undefined
  /** Connects on first use. @throws HttpError */
  client(): Client
  /** False after a logout, and once the brokers reject its password or token. */
  isValid(): Promise<boolean>
  /** `isValid` waits only briefly for the brokers. This waits for their response or failure. */
  isConfirmed(): Promise<boolean>
}

type Kept = HttpSession & { end(): void }

const SESSIONS_MAX = 200
const SESSION_MS = 12 * 3_600_000
/** A user whose password has changed, or whose token has expired, is logged out within this time. */
const RECHECK_MS = 60_000
const FAILURE_DELAY_MS = 500
const ATTEMPTS_MAX = { ofAddress: 4, inAll: 64 }

type SessionPorts = LoginPorts & { recheckMs?: number }

function sessionOf(ports: SessionPorts, login: HttpLogin | undefined): Kept {
  const { recheckMs = RECHECK_MS } = ports
  let opened: Client | undefined
  let isOver = false
  let isRejected = false
  const begunAt = clock.monotonic()
  let check = { at: begunAt, done: Promise.resolve() }
  function end(): void {
    isOver = true
    opened?.close()
  }
  function reject(): void {
    isRejected = true
    end()
  }
  /** The node's metadata may lag behind that of the brokers, so they have the last word. */
  const seemsDeleted = ({ mechanism, username }: SaslCredentials): boolean =>
    mechanism.startsWith('SCRAM') && !storedMechanisms(ports, username).includes(mechanism)
  return {
    login,
    end,
    client() {
      if (isOver) throw new HttpError(401, 'The session has ended. Log in again.')
      opened ??= clientOf(ports, login ?? {})
      return opened
    },
    async isValid() {
      const now = clock.monotonic()
      if (login !== undefined && now - begunAt > SESSION_MS) end()
      const { credentials } = login ?? {}
      if (!isOver && credentials && (now - check.at > recheckMs || seemsDeleted(credentials))) {
        // While all brokers are down, the console is needed most, so only a rejection counts.
        const accepted = isAccepted(ports, credentials).catch(() => true)
        check = { at: now, done: accepted.then((is) => (is ? undefined : reject())) }
      }
      // A healthy broker responds at once. A hanging one must not make a scrape time out.
      await Promise.race([check.done, sleep(clock, Math.max(0, check.at + 1_000 - now))])
      return !isOver
    },
    isConfirmed: () => check.done.then(() => !isRejected),
  }
}

function whyRejected(ports: LoginPorts): string {
  const causes = [
    ...(ports.password() === undefined ? [] : ['the password is not console.password']),
    ...(userMechanisms(ports.node()).length > 0
      ? ['the brokers reject the credentials, and log why']
      : []),
  ]
  return causes.join('; ') || 'there is neither console.password nor a listener with SASL'
}

/** Each address gets one line a minute for each cause. */
export function rejectionLog({ warn }: Pick<LoginPorts, 'warn'>) {
  type Fields = { address?: string; why?: string }
  const log = {
    warn: ({ address, why }: Fields, text: string) => warn?.(`${text} from ${address}: ${why}`),
  }
  return (address: string, why: string): void =>
    warnLimited({ log, clock }, { address, why }, 'HTTP authentication failed', address + why)
}

/** Wrong logins wait, and few may wait at once. That limits how fast a password can be guessed. */
function createLoginChecks(ports: LoginPorts) {
  /** The addresses of the logins that are being checked. */
  const attempts: string[] = []
  const logRejection = rejectionLog(ports)

  function checkCapacity(address: string): void {
    const own = attempts.filter((each) => each === address).length
    if (own < ATTEMPTS_MAX.ofAddress && attempts.length < ATTEMPTS_MAX.inAll) return
    throw new HttpError(429, 'Too many logins are being checked. Try again in a moment.')
  }

  async function verified(header: string, address: string): Promise<HttpLogin> {
    checkCapacity(address)
    attempts.push(address)
    try {
      const login = await authenticateHeader(ports, header)
      if (login !== undefined) return login
      logRejection(address, whyRejected(ports))
      await sleep(clock, FAILURE_DELAY_MS)
      throw new HttpError(401, 'The name, the password or the token is wrong.')
    } finally {
      attempts.splice(attempts.indexOf(address), 1)
    }
  }

  return { checkSpace: checkCapacity, verified }
}

export function createSessions(ports: SessionPorts) {
  /** By the hash of the header, in the order of their last use. */
  const kept = new Map<string, Kept>()
  const { checkSpace: checkCapacity, verified } = createLoginChecks(ports)
  const anonymous = sessionOf(ports, undefined)
  const keyOf = (header: string): string => textDigest(header).toString('base64')

  function end(key: string): void {
    kept.get(key)?.end()
    kept.delete(key)
  }

  function keep(header: string, login: HttpLogin): HttpSession {
    const session = kept.get(keyOf(header)) ?? sessionOf(ports, login)
    kept.set(keyOf(header), session)
    const [oldest] = kept.keys()
    if (kept.size > SESSIONS_MAX && oldest !== undefined) end(oldest)
    return session
  }

  async function find(header: string): Promise<HttpSession | undefined> {
    const key = keyOf(header)
    const session = kept.get(key)
    if (session === undefined) return undefined
    kept.delete(key)
    kept.set(key, session)
    if (await session.isValid()) return session
    if (kept.get(key) === session) end(key)
    return undefined
  }

  /** A program that sends many requests at once has its login checked once. */
  const checking = new Map<string, Promise<HttpSession>>()

  function check(header: string, address: string): Promise<HttpSession> {
    // Otherwise a fast response for cached credentials would reveal a correct guess.
    checkCapacity(address)
    const session = find(header)
      .then(async (found) => found ?? keep(header, await verified(header, address)))
      .finally(() => checking.delete(header))
    checking.set(header, session)
    return session
  }

  function endAll(): void {
    for (const key of [...kept.keys()]) end(key)
  }

  return {
    /** @returns the token of a new session. @throws HttpError */
    async logIn(header: string, address: string): Promise<string> {
      const token = `${systemRandom.uuid()}${systemRandom.uuid()}`
      keep(`${SESSION_SCHEME} ${token}`, await verified(header, address))
      return token
    },
    logOut: (header: string): void => end(keyOf(header)),
    /** A token whose session has ended counts as no login. @throws HttpError for a wrong login */
    async of(header: string | undefined, address: string): Promise<HttpSession> {
      if (header === undefined) return anonymous
      if (header.startsWith(`${SESSION_SCHEME} `)) return (await find(header)) ?? anonymous
      return checking.get(header) ?? check(header, address)
    },
    endAll,
    close(): void {
      anonymous.end()
      endAll()
    },
  }
}
