/** A TCP proxy on loopback. It passes each chunk through a gate. */

import { once } from 'node:events'
import { type AddressInfo, connect, createServer, isIP, type Socket } from 'node:net'
import { Transform } from 'node:stream'
import { connect as connectTls } from 'node:tls'
import { LOOPBACK } from '../../runtime/config/console.ts'
import type { ProxyAction, ProxyGate, TcpProxy } from '../model/ports.ts'
import type { ProxiedAddress } from './address.ts'

const CONNECTIONS_MAX = 1_000
const socketOptions = { allowHalfOpen: true, noDelay: true }

/** PostgreSQL's SSLRequest. The server responds with S or N. */
const SSL_REQUEST = Buffer.from('0000000804d2162f', 'hex')
const DECLINED =
  'The proxy has declined TLS, to read the statements. If the application needs TLS, set PGSSLMODE=require'

/** Does what a client does with `sslmode=prefer`, which checks no certificate. So nothing leaves the machine less protected. */
async function withTlsIfOffered(server: Socket, host: string): Promise<Socket> {
  server.write(SSL_REQUEST)
  const [response] = await Promise.race([once(server.resume(), 'data'), once(server, 'end')])
  if (response === undefined) throw new Error('the server has closed the connection')
  if (String(response) !== 'S') return server
  return connectTls({
    socket: server,
    rejectUnauthorized: false,
    ...(!isIP(host) && { servername: host }),
  })
}

type Endings = { disconnect(): void; respond(lastResponse: Buffer): void }

const through = (gate: ProxyGate | undefined, { disconnect, respond }: Endings) =>
  new Transform({
    transform(bytes: Buffer, _, pass) {
      function act(action: ProxyAction): void {
        if (Buffer.isBuffer(action)) pass(null, action)
        else if (action === 'disconnect') disconnect()
        else respond(action.lastResponse)
      }
      const gated = gate?.(bytes) ?? bytes
      if (Buffer.isBuffer(gated)) act(gated)
      else void gated.then(act)
    },
  })

export async function openProxy(
  name: string,
  { host, port, demandsTls, redirected }: ProxiedAddress,
) {
  const sockets = new Set<Socket>()
  let failure: string | undefined
  /** The latest client that was declined TLS has sent nothing after that. */
  let isTlsMissed = false
  const proxy: TcpProxy = {
    name,
    port,
    failure: () => failure ?? (isTlsMissed ? DECLINED : undefined),
    disconnectAll() {
      for (const each of sockets) each.destroy()
    },
  }
  const listener = createServer(socketOptions, (client) => {
    const server = connect({ host, port, ...socketOptions }, () => {
      failure = undefined
      server.off('error', noteFailure)
    })
    function noteFailure({ code }: NodeJS.ErrnoException): void {
      failure = `The server of ${name} cannot be reached (${code})`
    }
    function disconnect(): void {
      client.destroy()
      server.destroy()
    }
    server.on('error', noteFailure)
    for (const each of [client, server]) {
      sockets.add(each)
      each.on('error', disconnect).on('close', () => sockets.delete(each))
    }
    const gates = proxy.onConnection?.(client.remotePort ?? 0)
    let isFirst = true
    function request(bytes: Buffer): ReturnType<ProxyGate> {
      const declines = isFirst && !demandsTls && bytes.equals(SSL_REQUEST)
      isFirst = false
      isTlsMissed = declines
      return declines ? declineTls().catch(() => 'disconnect') : (gates?.request(bytes) ?? bytes)
    }
    async function declineTls(): Promise<ProxyAction> {
      requests.unpipe(server)
      server.unpipe(responses)
      const upstream = await withTlsIfOffered(server, host)
      requests.pipe(upstream.on('error', disconnect)).pipe(responses)
      client.write('N')
      return Buffer.alloc(0)
    }
    const requests = through(request, { disconnect, respond })
    const responses = through(gates?.response, { disconnect, respond })
    function respond(lastResponse: Buffer): void {
      responses.unpipe(client)
      server.destroy()
      // Unread bytes would reset the connection, and the client might never see the response.
      client.unpipe(requests).resume().end(lastResponse)
    }
    client.pipe(requests).pipe(server)
    server.pipe(responses).pipe(client)
  })
  listener.maxConnections = CONNECTIONS_MAX
  await once(listener.listen(0, LOOPBACK), 'listening')
  const ownPort = (listener.address() as AddressInfo).port
  return Object.assign(proxy, {
    ownPort,
    env: redirected(ownPort),
    close(): void {
      listener.close()
      proxy.disconnectAll()
    },
  })
}
