/**
 * The private parts of nats.js that Samsa uses. Because of them, `package.json` names one exact
 * version. Other files use these parts only through this one.
 *
 * An override in a user's project can install another version. So this file checks that the parts
 * exist, and the link uses the slower public interface where they do not.
 */
import { connect as connectTcp, type Socket, type TcpNetConnectOpts } from 'node:net'
import type { ConnectionOptions, credsAuthenticator, NatsConnection } from 'nats'

export type NatsProtocol = {
  connected: boolean
  parser: NatsParser
  /** PINGs without a PONG. After two, the connection counts as dead. */
  heartbeats: { pendings: unknown[]; _reset(): void }
  /** One entry for each PONG that the server owes. */
  pongs: unknown[]
  processPing(): void
  /** Closes the connection after missed PONGs, or after an authentication error. */
  disconnect(): void
  transport?: NatsTransport
  /** The last `-ERR` of the server that was not about permissions. A status has only its code. */
  lastError?: Error
}

export type NatsParser = { state: number; parse(bytes: Uint8Array): void }
/** The state of the parser between two messages. */
export const BETWEEN_MESSAGES = 0

/** The part of the server's first message that Samsa needs. */
export type ServerInfo = {
  tls_verify?: boolean
  /** A feature of routes. A server announces it only on its port for routes. */
  lnoc?: boolean
}

export type NatsTransport = {
  isClosed: boolean
  socket?: Socket
  /** Samsa's options for the socket. */
  connectOptions?: Partial<TcpNetConnectOpts>
  /** The socket, until the server's machine has accepted it. */
  unanswered?: Socket | undefined
  /** Waits for the server's first message. */
  peekInfo(): Promise<ServerInfo>
  /** The first message, which helps to explain why a dial failed. */
  serverInfo?: ServerInfo
  /** Starts to listen to the socket, after a change to TLS if there is one. */
  setupHandlers(): void
}

type Shape = { readonly [name: string]: Shape | 'boolean' | 'function' | 'number' | 'object' }

const protocolShape: Shape = {
  connected: 'boolean',
  parser: { state: 'number', parse: 'function' },
  heartbeats: { pendings: 'object', _reset: 'function' },
  pongs: 'object',
  processPing: 'function',
  disconnect: 'function',
  transport: { isClosed: 'boolean', setupHandlers: 'function' },
}

const hasShape = (value: unknown, shape: Shape): boolean =>
  Object.entries(shape).every(([name, kind]) => {
    const part: unknown = Reflect.get(Object(value), name)
    return typeof kind === 'string' ? typeof part === kind : hasShape(part, kind)
  })

/** @returns undefined if this version of nats.js lacks one of the parts */
export function protocolOf(connection: NatsConnection): NatsProtocol | undefined {
  const { protocol } = connection as { protocol?: NatsProtocol }
  return hasShape(protocol, protocolShape) ? protocol : undefined
}

type Library = {
  connect(
    options: ConnectionOptions,
    onTransport: (transport: NatsTransport) => void,
  ): Promise<NatsConnection>
  credsAuthenticator: typeof credsAuthenticator
}

/** Samsa's own option, which nats.js passes to the transport with the others. */
type OwnOptions = { samsaOnTransport?: (transport: NatsTransport) => void }

let library: Promise<Library> | undefined

/** Loads nats.js. If possible, its `connect` also reports the transport, before the dial has ended. */
export function loadNats(): Promise<Library> {
  library ??= loadPrivate().catch(loadPublic)
  return library
}

async function loadPublic(): Promise<Library> {
  const { connect, credsAuthenticator } = await import('nats')
  return { connect: (options) => connect(options), credsAuthenticator }
}

/** @throws if nats.js lacks these files or their exports */
async function loadPrivate(): Promise<Library> {
  const [base, { NodeTransport }] = await Promise.all([
    import('nats/lib/src/nats-base-client.js'),
    import('nats/lib/src/node_transport.js'),
  ])
  const { prototype } = NodeTransport
  const used = [base.setTransportFactory, base.NatsConnectionImpl.connect, prototype.peekInfo]
  if (used.some((part) => typeof part !== 'function')) throw new Error('nats.js has changed')
  class ReportingTransport extends NodeTransport {
    serverInfo?: ServerInfo
    connectOptions?: Partial<TcpNetConnectOpts>
    unanswered?: Socket | undefined
    override dial({ hostname: host, port }: { hostname: string; port: number }) {
      const socket = connectTcp({ ...this.connectOptions, host, port }).setNoDelay(true)
      this.unanswered = socket
      return new Promise<Socket>((resolve, reject) => {
        socket.on('error', reject).on('close', () => reject(new Error('the socket was closed')))
        socket.on('connect', () => {
          this.unanswered = undefined
          resolve(socket.removeAllListeners())
        })
      })
    }
    /** nats.js would open a socket of its own, which nobody could close during the handshake. */
    override async tlsFirst(to: { hostname: string; port: number }) {
      this.socket = await this.dial(to)
      return super.tlsFirst(to)
    }
    override connect(...[to, options]: Parameters<InstanceType<typeof NodeTransport>['connect']>) {
      ;(options as OwnOptions).samsaOnTransport?.(this)
      return super.connect(to, options)
    }
    override async peekInfo() {
      const info = await super.peekInfo()
      this.serverInfo = info as ServerInfo
      return info
    }
  }
  return {
    credsAuthenticator: base.credsAuthenticator,
    connect(options, onTransport) {
      // Another user of nats.js in this process may have set its own factory meanwhile.
      base.setTransportFactory({ factory: () => new ReportingTransport() })
      return base.NatsConnectionImpl.connect({ ...options, samsaOnTransport: onTransport } as never)
    },
  }
}

/** Reports at once that nats.js ends the connection. Its status for this may come after `closed()`. */
export function onDisconnect(connection: NatsConnection, listener: () => void): void {
  const protocol = protocolOf(connection)
  if (protocol === undefined) return
  const disconnect = protocol.disconnect.bind(protocol)
  protocol.disconnect = () => {
    listener()
    disconnect()
  }
}

/** nats.js would write before it closes, and wait forever if the peer reads nothing. */
export function destroySocket(connection: NatsConnection): void {
  const protocol = protocolOf(connection)
  // The caller has given this connection up, so an error of the close changes nothing.
  if (protocol === undefined) connection.close().catch(() => {})
  else if (protocol.connected) protocol.transport?.socket?.destroy()
}
