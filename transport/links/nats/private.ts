/**
 * The private parts of nats.js that Samsa uses. Because of them, `package.json` names one exact
 * version. Other files use these parts only through this one.
 */
import type { Socket } from 'node:net'
import type { ConnectionOptions, credsAuthenticator, NatsConnection } from 'nats'

export type Protocol = {
  connected: boolean
  infoReceived: boolean
  outbound: { buffers: Uint8Array[]; size(): number; reset(): void }
  parser: Parser
  /** PINGs without a PONG. After two, the connection counts as dead. */
  heartbeats: { pendings: unknown[]; _reset(): void }
  transport?: Transport
  flushPending(): void
  sendCommand(command: string, ...payload: Uint8Array[]): void
}

export type Parser = { state: number; parse(bytes: Uint8Array): void }
/** The state of the parser between two messages. */
export const betweenMessages = 0

/** The part of the server's first message that Samsa needs. */
export type ServerInfo = { tls_verify?: boolean }

export type Transport = {
  isClosed: boolean
  socket?: Socket
  /** Waits for the server's first message. */
  peekInfo(): Promise<ServerInfo>
  /** The first message, which helps to explain why a dial failed. */
  serverInfo?: ServerInfo
  /** Starts to listen to the socket, after a change to TLS if there is one. */
  setupHandlers(): void
}

export const protocolOf = (connection: NatsConnection): Protocol =>
  (connection as unknown as { protocol: Protocol }).protocol

type Library = {
  connect(
    options: ConnectionOptions,
    onTransport: (transport: Transport) => void,
  ): Promise<NatsConnection>
  credsAuthenticator: typeof credsAuthenticator
}

/** Samsa's own option, which nats.js passes to the transport with the others. */
type OwnOptions = { samsaOnTransport?: (transport: Transport) => void }

let library: Promise<Library> | undefined

/** Loads nats.js. Its `connect` also reports the transport, before the dial has ended. */
export function loadNats(): Promise<Library> {
  library ??= load()
  return library
}

async function load(): Promise<Library> {
  const [base, { NodeTransport }] = await Promise.all([
    import('nats/lib/src/nats-base-client.js'),
    import('nats/lib/src/node_transport.js'),
  ])
  class ReportingTransport extends NodeTransport {
    serverInfo?: ServerInfo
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

/**
 * Closes a stale connection at once. nats.js would write to it first, and wait forever if the peer
 * reads nothing.
 */
export function destroySocket(connection: NatsConnection): void {
  const { connected, transport } = protocolOf(connection)
  if (connected) transport?.socket?.destroy()
}
