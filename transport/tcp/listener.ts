/**
 * A TCP listener that turns the bytes of sockets into Kafka's frames, within the configured limits. It
 * rejects clients while few file descriptors are free, because the node needs them for its logs.
 */
import { once } from 'node:events'
import { createServer, type Socket as NetSocket, type Server } from 'node:net'
import type { LinkClock } from '../../util/timers.ts'
import { warnLimited } from '../../util/warnings.ts'
import { FrameError, frameReader } from './frames.ts'
import { fileDescriptorOf, unsentBytes } from './handle.ts'
import { idleSweep } from './idle-sweep.ts'
import { hostToBind, printedAddress } from './ip.ts'
import { decryptInto, readingInto } from './reading-into.ts'
import type { PartialSender, ReceiveBudget } from './receiving.ts'
import type { Accept, Address, Admission, Listener, Socket, SocketEvents } from './socket.ts'
import type { Handshakes } from './tls.ts'

export type ListenerLimits = {
  requestBytesMax: number // socket.request.max.bytes
  connectionsMax: number // max.connections
  /** max.connections.per.ip and its overrides. */
  connectionsPerIpMax(address: string): number
  idleMs: number // connections.max.idle.ms; below 0 means forever
}

export type ListenerOptions = Address & {
  backlog?: number // socket.listen.backlog.size
  /** Otherwise `0.0.0.0` and an empty host also accept IPv6. */
  isIpv4Only?: boolean
  clock: LinkClock
  /** Read for each connection, since they may change. */
  limits(): ListenerLimits
  log: { warn(fields: object, message: string): void }
  /** The listener and its clients do not keep the process alive. */
  isBackground?: boolean
  /** Absent: connections are accepted at any rate. */
  admission?: Admission
  /** Shared by all listeners of the node. Absent: no limit for requests that have arrived in part. */
  receiving?: ReceiveBudget | undefined
  /** Absent: connections are not encrypted. */
  handshakes?: Handshakes | undefined
  /** The limit of open files, and the log message for a client that is rejected because of it. */
  openFiles?: { max(): number | undefined; tooFew(): string }
}

/** Descriptors that are kept free for the nodes' own files, but at most an eighth of the limit. */
const FREE_FILES = 64
/** Below this many open files, do not query the limit, which is slow on macOS. */
const FEW_FILES = 48

type Connection = { net: NetSocket; address: string; readonly activeAt: number; expire(): void }

export function tcpListener(options: ListenerOptions, accept: Accept): Listener {
  const { clock, limits, openFiles, handshakes } = options
  let openFilesMax: number | undefined
  const open = new Set<Connection>()
  const perIp = new Map<string, number>()
  /** Log only the first rejection, not each connection of a flood. */
  let rejecting = false
  let admitted = 0
  const sweep = idleSweep(open, clock, () => limits().idleMs)
  const server = createServer({ noDelay: true, keepAlive: true, pauseOnConnect: true }, arrive)
  if (options.isBackground) server.unref()

  function leavesNoFiles(accepted: NetSocket): boolean {
    // The system gives out the lowest free number: all below are in use.
    const inUse = fileDescriptorOf(accepted)
    if (inUse >= FEW_FILES) openFilesMax ??= openFiles?.max()
    const max = openFilesMax ?? Number.POSITIVE_INFINITY
    return inUse >= max - Math.min(FREE_FILES, max / 8)
  }

  /** Checks the connection rate before the TLS handshake, which is the expensive part. */
  function arrive(accepted: NetSocket): void {
    // The peer has already reset it, as the checks of some load balancers do.
    if (accepted.remoteAddress === undefined) {
      accepted.destroy()
      return
    }
    if (options.admission === undefined || leavesNoFiles(accepted)) {
      admit(accepted)
      return
    }
    accepted.on('error', () => {})
    options.admission.ask(printedAddress(accepted.remoteAddress), (isAdmitted) => {
      if (isAdmitted && !accepted.destroyed) admit(accepted)
      else accepted.destroy()
    })
  }

  function admit(accepted: NetSocket): void {
    const address = printedAddress(accepted.remoteAddress)
    const { connectionsMax, connectionsPerIpMax, requestBytesMax } = limits()
    const fromIp = perIp.get(address) ?? 0
    const isOneTooMany = open.size >= connectionsMax || fromIp >= connectionsPerIpMax(address)
    if (isOneTooMany || leavesNoFiles(accepted)) {
      const why = isOneTooMany
        ? 'too many connections: refusing this one (max.connections, max.connections.per.ip)'
        : openFiles?.tooFew()
      if (!rejecting) warnLimited(options, { address, connections: open.size, fromIp }, why ?? '')
      rejecting = true
      accepted.on('error', () => {})
      accepted.destroy()
      return
    }
    rejecting = false
    const local = `${printedAddress(accepted.localAddress)}:${accepted.localPort}`
    const id = `${local}-${address}:${accepted.remotePort}-${admitted++}`
    const of = { address, id, requestBytesMax, clock, receiving: options.receiving }
    if (handshakes === undefined) {
      keep(connect(accepted, of, accept))
      return
    }
    const expire = () => void accepted.destroy()
    const shaking: Connection = { net: accepted, address, activeAt: clock.monotonic(), expire }
    keep(shaking)
    handshakes.begin(accepted, (secured, certifiedName) => {
      forget(shaking)
      keep(connect(secured, { ...of, isEncrypted: true, certifiedName }, accept))
    })
  }

  function keep(connection: Connection): void {
    if (options.isBackground) connection.net.unref()
    open.add(connection)
    countFrom(connection.address, 1)
    connection.net.once('close', () => forget(connection))
  }

  function forget(connection: Connection): void {
    if (open.delete(connection)) countFrom(connection.address, -1)
  }

  function countFrom(address: string, change: 1 | -1): void {
    const now = (perIp.get(address) ?? 0) + change
    if (now === 0) perIp.delete(address)
    else perIp.set(address, now)
  }

  function stop(): Promise<void> {
    sweep.end()
    options.admission?.rejectWaiting()
    return new Promise((resolve) => server.close(() => resolve()))
  }

  return {
    async listen() {
      const address = await listening(server, options)
      sweep.begin()
      return address
    },
    connections: () => open.size,
    stopAccepting() {
      options.admission?.rejectWaiting()
      server.close()
    },
    async close() {
      const closed = [...open].map(({ net }) => once(net, 'close'))
      for (const { net } of open) net.destroy()
      await Promise.all([stop(), ...closed])
    },
  }
}

type Admitted = {
  id: string
  address: string
  requestBytesMax: number
  clock: LinkClock
  receiving: ReceiveBudget | undefined
  isEncrypted?: boolean
  certifiedName?: string | undefined
}

/** Passes received frames to the socket's owner, and batches its writes. */
function connect(accepted: NetSocket, of: Admitted, accept: Accept): Connection {
  const { id, address, requestBytesMax, clock, isEncrypted, receiving } = of
  const reader = frameReader(() => events.frameBytesMax?.() ?? requestBytesMax)
  let paused = false
  /** The node has no memory for the rest of the current frame. */
  let held = false
  let corked = false
  let over = false
  let activeAt = clock.monotonic()
  /** The unsent bytes at the last check. */
  let unsent = 0
  function received(take: () => void): true {
    activeAt = clock.monotonic()
    if (over) return true
    const completed = reader.completed()
    take()
    if (reader.completed() > completed) receiving?.end(sender)
    handOn()
    report()
    if (paused) reader.shrink()
    return true
  }

  function report(): void {
    if (paused || over) return
    const large = reader.begunLarge()
    if (large !== undefined) events.receivingLarge?.(large)
    if (receiving === undefined) return
    const { declared = 0, arrived = 0 } = reader.progress() ?? {}
    if (declared > 0 && !paused) receiving.progress(sender, declared, arrived)
  }

  const sender: PartialSender = {
    id,
    hold(isHeld) {
      held = isHeld
      if (held) net.pause()
      else if (!paused) net.resume()
    },
    destroy: () => socket.destroy(),
  }

  const onread = {
    buffer: reader.freeSpace,
    callback: (bytes: number, space: Uint8Array) => received(() => reader.filled(space, bytes)),
  }
  const direct = isEncrypted ? decryptInto(accepted, onread) : readingInto(accepted, onread)
  const net =
    direct ?? accepted.on('data', (bytes: Buffer) => received(() => reader.push(bytes))).resume()
  const connection: Connection = {
    net,
    address,
    get activeAt() {
      const before = unsent
      unsent = unsentBytes(net)
      if (unsent !== before) activeAt = clock.monotonic()
      return activeAt
    },
    expire: () => void net.destroy(),
  }

  function handOn(): void {
    try {
      while (!paused && !over) {
        const frame = reader.next()
        if (frame === undefined) return
        events.frame(frame, reader.hasNext())
      }
    } catch (error) {
      if (!(error instanceof FrameError)) throw error
      over = true
      events.malformed(error.message)
    }
  }

  /** Ends the connection once the client has ended its side, and the owner has taken all frames. */
  function endIfRead(): void {
    if (!net.readableEnded || (paused && !over)) return
    net.end()
    if (over || !reader.isWithinFrame()) return
    over = true
    events.malformed('it ended within a frame')
  }

  function uncork(): void {
    corked = false
    net.uncork()
  }

  const socket: Socket = {
    id,
    remoteAddress: address,
    certifiedName: of.certifiedName,
    write(chunks, done) {
      if (!net.writable) return
      activeAt = clock.monotonic()
      if (!corked) {
        corked = true
        net.cork()
        endOfTurn.then(uncork)
      }
      const parts = compact(chunks)
      parts.forEach((part, at) => void net.write(part, at === parts.length - 1 ? done : undefined))
    },
    pendingBytes: () => net.writableLength,
    unsentBytes: () => unsentBytes(net),
    pause() {
      paused = true
      net.pause()
      // The pause is not the client's fault, so stop counting its partial request.
      receiving?.end(sender)
    },
    resume() {
      if (!paused) return
      paused = false
      endOfTurn.then(() => {
        handOn()
        report()
        if (!paused && !held) net.resume()
        endIfRead()
      })
    },
    end() {
      over = true
      net.end()
      // A paused socket would not notice that the client closes its side, too.
      net.resume()
    },
    destroy() {
      over = true
      net.destroy()
    },
  }
  const events: SocketEvents = accept(socket)
  // TLS reports the client's end although the socket is paused. Closing then would drop writes with acks=0.
  net.allowHalfOpen = true
  net.on('end', endIfRead)
  net.on('drain', () => events.drained())
  net.on('error', () => {}) // a 'close' event follows
  net.on('close', () => {
    over = true
    receiving?.end(sender)
    events.closed()
  })
  return connection
}

const endOfTurn = Promise.resolve()
const JOIN_BELOW = 4 * 1024

/** Joining small neighbouring chunks costs less than writing them one by one. */
function compact(chunks: Buffer[]): Buffer[] {
  const total = chunks.reduce((sum, { length }) => sum + length, 0)
  if (total <= JOIN_BELOW) return [Buffer.concat(chunks, total)]
  return chunks
}

function listening(server: Server, options: ListenerOptions): Promise<Address> {
  const { host, port, backlog = 50, isIpv4Only } = options
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException) => reject(cannotListen(error, { host, port }))
    server.once('error', onError)
    server.listen({ host: hostToBind(host, isIpv4Only), port, backlog }, () => {
      server.off('error', onError)
      const bound = { host, port: (server.address() as { port: number }).port }
      // Node on Linux reports no error if it has no file left: it closes the connection. So
      // `leavesNoFiles` warns before that.
      server.on('error', ({ message: why }) => {
        const warning =
          'a connection could not be accepted; check the limit of open files and the free memory'
        warnLimited(options, { port: bound.port, why }, warning, why)
      })
      resolve(bound)
    })
  })
}

/** Keeps the operating system's error as the cause. */
function cannotListen(cause: NodeJS.ErrnoException, { host, port }: Address): Error {
  const { code, message } = cause
  const where = `${host === '' ? '*' : host}:${port}`
  if (code === 'EADDRINUSE') {
    return new Error(`${where} is in use: stop what listens there, or choose another port`, {
      cause,
    })
  }
  if (code === 'EADDRNOTAVAIL')
    return new Error(`${where} is not an address of this machine`, { cause })
  if (code === 'EACCES') return new Error(`this user may not listen on ${where}`, { cause })
  return new Error(`cannot listen on ${where}: ${message}`, { cause })
}
