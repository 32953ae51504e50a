/** One connection and its session. Responses come in the order of the requests. */

import { errorMessage } from '../../util/error-message.ts'
import { hostAndPort } from '../../util/ip-addresses.ts'
import type { Timer, Timers } from '../../util/timers.ts'
import type { ClientSocket, Dial } from '../tcp/dial.ts'
import { failedSocket } from '../tcp/failed-socket.ts'
import { frameReader } from '../tcp/frames.ts'
import type { Address } from '../tcp/socket.ts'
import { frameOf, JuteReader } from './jute.ts'
import type { ZkRequest } from './messages.ts'
import { AUTH_XID, ERROR_CODES, OPCODES, PING_XID, REQUEST_BYTES_MAX } from './protocol.ts'
import { ZooKeeperError } from './zookeeper.ts'

type ConnectionOptions = {
  dial: Dial
  timers: Timers
  sessionTimeoutMs: number
  inFlightMax: number
}

type Pending = {
  xid: number
  frame: Buffer
  respond(error: number, body: JuteReader): void
  reject(why: unknown): void
  next?: Pending
}

/** Enough for the names of a million topics. */
const RESPONSE_BYTES_MAX = 256 * 1024 * 1024
/** The response that opens a session has 37 bytes. A small limit exposes other kinds of servers. */
const GREETING_BYTES_MAX = 64
const PASSWORD_BYTES = 16
/** Like ZooKeeper's own client, ping after a third of the session timeout, and give up after two. */
const PINGS_PER_TIMEOUT = 3
const SILENT_PINGS_MAX = 2

export class ZkConnection {
  readonly #name: string
  readonly #options: ConnectionOptions
  readonly #socket: ClientSocket
  readonly #reader = frameReader(() => (this.#timeoutMs ? RESPONSE_BYTES_MAX : GREETING_BYTES_MAX))
  #first: Pending | undefined
  #firstUnsent: Pending | undefined
  #last: Pending | undefined
  #inFlight = 0
  #lastXid = 0
  #isFlushDue = false
  /** The session timeout that the server has granted; 0 before its first response. */
  #timeoutMs = 0
  #silentPings = 0
  #timer: Timer | undefined
  #ended: ZooKeeperError | undefined

  constructor(address: Address, options: ConnectionOptions) {
    this.#name = hostAndPort(address)
    this.#options = options
    const events = {
      bytes: (chunk: Buffer) => this.#receive(chunk),
      closed: (why?: Error) => this.lose(this.#reasonOf(why)),
    }
    try {
      this.#socket = options.dial(address, events)
    } catch (why) {
      this.#socket = failedSocket(events, why as Error)
    }
  }

  /** Asks for a new session. Requests may follow after it has resolved. */
  open(): Promise<void> {
    const fields = [0, 0n, this.#options.sessionTimeoutMs, 0n, Buffer.alloc(PASSWORD_BYTES), false]
    return this.#enqueue(0, frameOf(fields), (_, body) => {
      const [version, timeoutMs] = [body.int(), body.int()]
      if (version !== 0 || timeoutMs <= 0) throw new RangeError('no session')
      this.#timeoutMs = timeoutMs
    })
  }

  send<T>({ type, fields, read }: ZkRequest<T>): Promise<T> {
    this.#lastXid = (this.#lastXid % 0x7fff_ffff) + 1
    const xid = type === OPCODES.auth ? AUTH_XID : this.#lastXid
    return this.#enqueue(xid, frameOf([xid, type, ...fields]), read)
  }

  /** Starts pinging. Call it after authentication, since a server may reject earlier pings. */
  keepAlive(): void {
    if (this.#ended !== undefined) return
    const intervalMs = Math.ceil(this.#timeoutMs / PINGS_PER_TIMEOUT)
    // Counting pings instead of time keeps a pause of this process from ending the session.
    this.#timer = this.#options.timers.setTimeout(() => {
      if (this.#silentPings++ === SILENT_PINGS_MAX) {
        this.lose(`no response within ${SILENT_PINGS_MAX * intervalMs} ms`)
        return
      }
      this.#socket.write([frameOf([PING_XID, OPCODES.ping])])
      this.keepAlive()
    }, intervalMs)
  }

  lose(why: string): void {
    this.#end(new ZooKeeperError('ConnectionLoss', `ZooKeeper at ${this.#name}: ${why}`), 'reset')
  }

  /** With requests under way, a reset drops those that are still on this machine, and the session expires. */
  close(why: ZooKeeperError): void {
    const isIdle = this.#ended === undefined && this.#timeoutMs > 0 && this.#inFlight === 0
    if (isIdle) this.#socket.write([frameOf([this.#lastXid + 1, OPCODES.close])])
    this.#end(why, isIdle ? undefined : 'reset')
  }

  #end(why: ZooKeeperError, how?: 'reset'): void {
    if (this.#ended !== undefined) return
    this.#ended = why
    if (this.#timer !== undefined) this.#options.timers.clearTimeout(this.#timer)
    this.#socket.destroy(how)
    for (let pending = this.#first; pending !== undefined; pending = pending.next)
      pending.reject(why)
    this.#first = this.#firstUnsent = this.#last = undefined
  }

  #enqueue<T>(xid: number, frame: Buffer, read: ZkRequest<T>['read']): Promise<T> {
    if (this.#ended !== undefined) return Promise.reject(this.#ended)
    return new Promise((resolve, reject) => {
      const pending: Pending = {
        xid,
        frame,
        reject,
        respond: (...response) => resolve(read(...response)),
      }
      if (this.#last !== undefined) this.#last.next = pending
      this.#last = pending
      this.#first ??= pending
      this.#firstUnsent ??= pending
      if (this.#isFlushDue) return
      this.#isFlushDue = true
      // Requests that are made together leave in one write.
      void Promise.resolve().then(() => this.#flush())
    })
  }

  #flush(): void {
    this.#isFlushDue = false
    const frames: Buffer[] = []
    while (this.#firstUnsent !== undefined && this.#inFlight < this.#options.inFlightMax) {
      frames.push(this.#firstUnsent.frame)
      this.#firstUnsent = this.#firstUnsent.next
      this.#inFlight++
    }
    if (frames.length > 0) this.#socket.write(frames)
  }

  #receive(chunk: Buffer): void {
    if (this.#ended !== undefined) return
    this.#silentPings = 0
    try {
      this.#reader.push(chunk)
      for (let frame = this.#reader.next(); frame !== undefined; frame = this.#reader.next()) {
        this.#take(new JuteReader(frame))
      }
    } catch (why) {
      this.lose(
        this.#timeoutMs === 0
          ? 'this is no ZooKeeper, or its port expects TLS (zookeeper.ssl.client.enable)'
          : `its response cannot be read (${errorMessage(why)})`,
      )
    }
    this.#flush()
  }

  #take(body: JuteReader): void {
    // The first response has no header. The others have the request's id, a zxid and an error.
    const [xid, , error] =
      this.#timeoutMs === 0 ? [0, 0n, 0] : [body.int(), body.long(), body.int()]
    if (xid === PING_XID) return
    const pending = this.#first
    if (pending?.xid !== xid || this.#inFlight === 0) throw new RangeError('it fits no request')
    try {
      pending.respond(error, body)
    } catch (why) {
      if (!(why instanceof ZooKeeperError)) throw why
      pending.reject(why)
      // The server closes the connection after these errors, so report them as the cause.
      if (why.code === 'AuthFailed' || error === ERROR_CODES.SessionExpired) this.#end(why)
    }
    this.#inFlight--
    this.#first = this.#first?.next
    if (this.#first === undefined) this.#last = undefined
  }

  #reasonOf(why: (Error & { code?: string }) | undefined): string {
    const reason = why?.message || why?.code || 'the server closed the connection'
    if (this.#timeoutMs === 0) {
      const hasConnected = why === undefined || why.code === 'ECONNRESET'
      const causes = 'it may have no quorum, or zookeeper.ssl.client.enable may not fit its port'
      return hasConnected ? `${reason}; ${causes}` : reason
    }
    // The server drops the connection at a request that is too large, without a response.
    for (let sent = this.#first; sent && sent !== this.#firstUnsent; sent = sent.next) {
      const bytes = sent.frame.readInt32BE()
      if (bytes <= REQUEST_BYTES_MAX) continue
      return `${reason} at a request of ${bytes} bytes; raise jute.maxbuffer on all its servers`
    }
    return reason
  }
}
