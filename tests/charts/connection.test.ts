/** Walks the connection chart at its host, on a socket that the test controls. */

import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type AnyMachineSnapshot, type EventObject, transition } from 'xstate'
import { handleSaslAuthenticate, handleSaslHandshake } from '../../actors/apis/17-36-sasl.ts'
import { handleDescribeUserScramCredentials } from '../../actors/apis/50-51-scram-credentials.ts'
import { hostConnections } from '../../actors/connection/connection.ts'
import { createUnreadResponses } from '../../actors/connection/unread-responses.ts'
import { createImage } from '../../actors/metadata/create-image.ts'
import { handlerTable } from '../../actors/requests/dispatch.ts'
import { handler } from '../../actors/requests/handler.ts'
import { plainMechanism } from '../../actors/security/plain.ts'
import type { SaslListener } from '../../actors/security/sasl-authenticator.ts'
import { connection } from '../../machines/connection.ts'
import { SaslHandshake } from '../../transport/messages/17-sasl-handshake.ts'
import { ApiVersions } from '../../transport/messages/18-api-versions.ts'
import { SaslAuthenticate } from '../../transport/messages/36-sasl-authenticate.ts'
import { DescribeUserScramCredentials } from '../../transport/messages/50-describe-user-scram-credentials.ts'
import { type Api, encodeRequest, type Request } from '../../transport/protocol/api.ts'
import type { Socket, SocketEvents } from '../../transport/tcp/socket.ts'
import { fakeClock } from '../support/clock.ts'
import { type LogLine, loggedTo } from '../support/logger.ts'
import { listenToGuards } from './chart.ts'
import { coverageOf } from './coverage.ts'
import { type Adapter, type Seen, type World, walk } from './walk.ts'

const response = {
  errorCode: 0,
  apiKeys: [],
  throttleTimeMs: 0,
  supportedFeatures: [],
  finalizedFeaturesEpoch: 0,
  finalizedFeatures: [],
  zkMigrationReady: false,
}

type ConnectionWorld = World & {
  host: { drain(): void; count(): number }
  events: SocketEvents
  /** Bytes that the client has not read. */
  pending: number
  /** Requests that the handlers have not responded. */
  owed: { answer(): void; fail(): void }[]
  ask(): void
  logIn(password: string): void
  askAfterSession(): Promise<void>
  /** Cuts the client off, as when the node runs out of memory. Undefined until it has asked for something. */
  hangUp: ((why: string) => void) | undefined
}

const failureDelayMs = 100
const sessionMsMax = 3_600_000
const mechanisms = new Map([['PLAIN', { begin: plainMechanism(() => 'secret'), sessionMsMax }]])
const login: SaslListener = {
  mechanisms,
  frameBytesMax: () => 1_000,
  failureDelayMs: () => failureDelayMs,
}

/** @param sasl absent: clients need no login */
async function world(sasl?: SaslListener): Promise<ConnectionWorld> {
  const clock = fakeClock()
  const lines: string[] = []
  const logged: LogLine[] = []
  let halted: unknown
  const owed: ConnectionWorld['owed'] = []
  /** Clients may ask for it at any time, also before a login. */
  const versions = handler(
    ApiVersions,
    { versions: [0, 4], needs: {} },
    (_, __, _host: object) =>
      new Promise<typeof response>((resolve, reject) =>
        owed.push({ answer: () => resolve(response), fail: () => reject(new Error('a bug')) }),
      ),
    () => {
      throw new Error('no response can be given')
    },
  )
  const socket: Socket = {
    id: 'c',
    remoteAddress: '127.0.0.1',
    write: () => void lines.push('write'),
    pendingBytes: () => on.pending,
    unsentBytes: () => on.pending,
    pause: () => void lines.push('pause'),
    resume: () => void lines.push('resume'),
    end: () => void lines.push('end'),
    destroy: () => void lines.push('destroy'),
  }
  const host = hostConnections({
    table: handlerTable([
      versions,
      handleSaslHandshake,
      handleSaslAuthenticate,
      handleDescribeUserScramCredentials,
    ]),
    sasl,
    intercept({ request, caller, handle }) {
      on.hangUp = caller.disconnect
      return handle(request)
    },
    host: { image: createImage },
    listenerName: 'PLAINTEXT',
    clock,
    log: loggedTo(logged),
    unread: createUnreadResponses({
      clock,
      log: loggedTo(logged),
      bytesMax: () => Number.MAX_SAFE_INTEGER,
    }),
    halt: (why) => {
      halted = why
    },
  })
  const send = <A extends Api>(api: A, version: number, request: Request<A>) => {
    const header = { correlationId: 1, clientId: 'a test' }
    on.events.frame(Buffer.concat(encodeRequest(api, version, header, request)))
  }
  const on: ConnectionWorld = {
    host,
    events: host.accept(socket),
    pending: 0,
    owed,
    hangUp: undefined,
    ask() {
      const software = { clientSoftwareName: 'a-test', clientSoftwareVersion: '1' }
      send(ApiVersions, 3, { ...software, clusterId: null, nodeId: -1 })
    },
    logIn(password) {
      send(SaslHandshake, 1, { mechanism: 'PLAIN' })
      send(SaslAuthenticate, 2, { authBytes: Buffer.from(`\0client\0${password}`) })
    },
    async askAfterSession() {
      await clock.advance(sessionMsMax)
      send(DescribeUserScramCredentials, 0, { users: null })
    },
    take() {
      const told = logged.splice(0).map(({ level, message }) => `${level}: ${message}`)
      return [...told, ...lines.splice(0)]
    },
    settle: () => clock.advance(0),
    tick: () => clock.step(),
    halted: () => halted,
    close() {},
  }
  return on
}

const isDraining = ({ value }: AnyMachineSnapshot) => value === 'draining'

const adapterOf = (sasl?: SaslListener): Adapter<ConnectionWorld> => ({
  name: sasl === undefined ? 'a connection' : 'a connection with a login',
  machine: connection,
  input: { connectionId: 'c', ...(sasl && { authentication: { failureDelayMs } }) },
  open: () => world(sasl),
  differs: ({ awaitsAuthentication }: { awaitsAuthentication: boolean }) => awaitsAuthentication,
  events: (snapshot) =>
    [
      ...(snapshot.value === 'authenticating'
        ? [{ type: 'authenticated' }, { type: 'rejected' }]
        : []),
      ...(sasl && snapshot.value.serving === 'reading'
        ? [{ type: 'rejected' }, { type: 'expired' }]
        : []),
      // The host sends a load only if the chart has not acted on it yet.
      ...(snapshot.value.serving === 'muted' ? [] : [{ type: 'congested' }]),
      ...(snapshot.hasTag('paused') ? [{ type: 'relieved' }] : []),
      { type: 'malformed' },
      { type: 'failed' },
      { type: 'drain' },
      ...(isDraining(snapshot) ? [{ type: 'settled' }] : []),
      { type: 'disconnected' },
    ].map((event) => ({ ...event, why: 'a test' })),
  isSame: (planned: EventObject, heard) => planned.type === heard.type,
  async cause(on, { type }: EventObject) {
    switch (type) {
      case 'authenticated':
        return on.logIn('secret')
      case 'rejected':
        return on.logIn('a guess')
      case 'expired':
        return on.askAfterSession()
      case 'congested':
        // Requests that were read before may still fail.
        on.ask()
        on.pending = 8 * 1024 * 1024
        return on.events.drained()
      case 'relieved':
        on.pending = 0
        return on.events.drained()
      case 'malformed':
        return on.events.malformed('a test')
      case 'failed':
        if (on.owed.length === 0) on.ask()
        return on.owed.length === 0 ? on.hangUp?.('a test') : on.owed.at(0)?.fail()
      case 'drain':
        // A connection without open requests is closed at once.
        if (on.owed.length === 0) on.ask()
        return on.host.drain()
      case 'settled':
        return on.owed.splice(0).forEach((each) => void each.answer())
      case 'disconnected':
        return on.events.closed()
    }
  },
  effect(_, { type }): Seen {
    const lines: Record<string, string> = {
      pauseReading: 'pause',
      resumeReading: 'resume',
      endSocket: 'end',
      destroySocket: 'destroy',
      logAbuse: 'warn: connection closed: malformed request',
      logFailure: 'warn: connection closed: no response can be given',
      logRejection: 'warn: authentication failed',
      logExpiry: 'info: connection closed: its session has expired',
      sendRejection: 'write',
    }
    const line = lines[type]
    if (line !== undefined) return { now: [line] }
    return {}
  },
  goesOn: (line) => line === 'write' || line === 'error: request failed unexpectedly',
  holds(on, snapshot) {
    const isOpen = on.host.count() === 1
    if (isOpen !== (snapshot.status === 'active')) throw new Error('its row lives as long as it')
  },
})

listenToGuards(connection)

test('a connection takes every planned path of its chart', async () => {
  const late = 'logins are answered at once, unless a test delays them (login.test.ts)'
  const coverage = coverageOf('connection', connection, {
    'connection.draining authenticated': late,
    'connection.draining rejected': late,
  })
  await walk(connection, adapterOf(), coverage)
  await walk(connection, adapterOf(login), coverage)
  coverage.report()
})

test('a program may resume the chart with the input as its context', () => {
  const context = { connectionId: 'a' }
  const draining = connection.resolveState({ value: 'draining', context })
  const [after] = transition(connection, draining, { type: 'congested' })
  assert.is(after.value, 'draining')
})

test.run()
