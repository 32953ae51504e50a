/**
 * `samsa node --validate --connect`: tries each NATS server with the node's credentials.
 *
 * The node may be running. The check's subjects have the form of the node's, but contain a random name,
 * so the check and the nodes never get each other's messages.
 */
import type { NodeConfig } from '../../runtime/config/types.ts'
import { adviceFor, natsOptionsOf } from '../../runtime/node/nats-bus.ts'
import { systemClock } from '../../runtime/system/clock.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { AddressError } from '../../transport/links/nats/address.ts'
import { DialError } from '../../transport/links/nats/dial-errors.ts'
import type { Dialer, NatsServer, NatsSocket } from '../../transport/links/nats/dialer.ts'
import { PREFIX_BYTES } from '../../transport/links/nats/prefix.ts'
import { natsServers } from '../../transport/links/nats/servers.ts'
import {
  aliveSubject,
  inboxSubject,
  listeningSubject,
  natsPermissionsOf,
  responseSubject,
  withSender,
} from '../../transport/links/nats/subjects.ts'
import { sleep, sleepUntilWoken } from '../../util/timers.ts'
import { UserError } from '../../util/user-error.ts'

export type NatsFindings = {
  /** The servers that have passed. The addresses contain no passwords. */
  servers: { address: string; maxPayload: number }[]
  warnings: string[]
}

type Check = { node: NodeConfig; clusterId: string; name: string }

type Connection = {
  address: string
  socket: NatsSocket
  /** The server's errors, each with advice. */
  errors: string[]
  /** The indexes of the connections whose messages have arrived here. */
  heard: Set<number>
}

/** For authentication, and for the permissions. A node gives a busy server the same time. */
const STEP_MS = 30_000
const ROUTE_MS = 5_000
const REPEAT_MS = 100
const SMALL_PAYLOAD_BYTES = 16 * 1024
/** The file of a node does not name all others, so this id stands for them. */
const ANY_NODE_ID = 2 ** 31 - 1

/** An unreachable server causes only a warning, if another server passes. */
export async function checkNats(node: NodeConfig, clusterId: string): Promise<NatsFindings> {
  const check = { node, clusterId, name: `check-${systemRandom.uuid()}` }
  const dialer = dialerOf(check)
  const results = await Promise.allSettled(dialer.servers.map((to) => connect(dialer, to, check)))
  const open = results.flatMap((result) => (result.status === 'fulfilled' ? [result.value] : []))
  try {
    const warnings = results.flatMap((result, at) =>
      result.status === 'rejected' ? unreached(dialer.servers[at]?.shown, result.reason) : [],
    )
    if (open.length === 0)
      throw new UserError(`${warnings.join('; ')}; check nats.servers, and that NATS runs there`)
    await Promise.all(open.map((connection) => checkPermissions(connection, check)))
    await checkRoutes(open, check)
    const servers = open.map(({ address, socket }) => ({
      address,
      maxPayload: socket.maxPayload(),
    }))
    return { servers, warnings: [...warnings, ...servers.flatMap(checkPayload)] }
  } finally {
    await Promise.all(open.map(({ socket }) => socket.close()))
  }
}

function dialerOf({ node, clusterId }: Check): Dialer {
  try {
    return natsServers(natsOptionsOf(node, clusterId), systemClock)
  } catch (why) {
    throw why instanceof AddressError ? new UserError(`nats.servers: ${why.message}`) : why
  }
}

async function connect(dialer: Dialer, server: NatsServer, check: Check): Promise<Connection> {
  await dialer.lookUp(server)
  const errors: string[] = []
  return new Promise((resolve, onFailed) => {
    const socket = dialer.dial(server, {
      name: `samsa-validate-${check.node.nodeId}`,
      timeoutMs: STEP_MS,
      isBulk: true,
      onOpen: () => resolve({ address: server.shown, socket, errors, heard: new Set() }),
      onFailed,
      onLost: ({ why }) => errors.push(`the connection has ended: ${why}; see the server's log`),
      onLameDuck() {},
      onTrouble: (what) => errors.push(`${what}. ${needs(check)}`),
    })
  })
}

/** @returns a warning. @throws UserError if waiting would not help */
function unreached(address: string | undefined, why: unknown): string {
  if (!(why instanceof DialError)) throw why
  if (why.kind !== 'refused') return `cannot reach NATS at ${address} (${why.message})`
  throw new UserError(`cannot use NATS at ${address}: ${why.message}; ${adviceFor(why)}`)
}

function needs({ node: { nodeId, nats }, clusterId }: Check): string {
  const { publish, subscribe } = natsPermissionsOf(clusterId, nodeId, nats.isSenderInSubject)
  return `Check the cluster's id, and that the node authenticates as its own user. The user of node ${nodeId} must be allowed to subscribe to ${subscribe} and to publish on ${publish}`
}

const subjectsOf = ({ clusterId, name }: Check, nodeId: number): string[] => [
  inboxSubject(clusterId, nodeId, name, 'control'),
  inboxSubject(clusterId, nodeId, name, 'bulk'),
  aliveSubject(clusterId, nodeId, name),
  listeningSubject(clusterId, nodeId, name),
  `${responseSubject(clusterId, nodeId, name, 'control')}.0`,
]

function send({ socket }: Connection, { node }: Check, subject: string, text: string): void {
  const named = node.nats.isSenderInSubject ? withSender(subject, node.nodeId) : subject
  socket.publish(named, [Buffer.from(text)], undefined, false)
}

function throwFirstError({ address, errors: [first] }: Connection): void {
  if (first !== undefined) throw new UserError(`${address}: ${first}`)
}

async function checkPermissions(connection: Connection, check: Check): Promise<void> {
  const { socket, errors, heard } = connection
  const { nodeId, staticVoters } = check.node
  const deliver = ({ data }: { data: Buffer }) => heard.add(Number.parseInt(data.toString(), 10))
  for (const subject of subjectsOf(check, nodeId).flatMap((own) => [own, withSender(own, '*')]))
    socket.subscribe({ subject, deliver }, () =>
      errors.push(`NATS rejects the subscription to ${subject}. ${needs(check)}`),
    )
  for (const to of new Set([nodeId, ...staticVoters.map(({ id }) => id), ANY_NODE_ID]))
    for (const subject of subjectsOf(check, to)) send(connection, check, subject, '')
  let hasResponded = false
  await sleepUntilWoken(systemClock, STEP_MS, async (wake) => {
    // The server sends its errors before its first response, but nats.js delivers them later.
    hasResponded = (await socket.flush()) && (await socket.flush())
    wake()
  })
  if (!hasResponded)
    errors.push("the server does not respond after authentication; see the server's log")
  throwFirstError(connection)
}

/** A subscription needs some time to reach the other servers, so the messages are repeated. */
async function checkRoutes(open: Connection[], check: Check): Promise<void> {
  const subject = inboxSubject(check.clusterId, check.node.nodeId, check.name, 'control')
  for (let waitedMs = 0; ; waitedMs += REPEAT_MS) {
    for (const [at, from] of open.entries()) send(from, check, subject, String(at))
    await sleep(systemClock, REPEAT_MS)
    open.forEach(throwFirstError)
    const [lost] = open.flatMap((from, at) =>
      open.filter(({ heard }) => !heard.has(at)).map((to) => ({ from, to })),
    )
    if (lost === undefined) return
    if (waitedMs < ROUTE_MS) continue
    const { from, to } = lost
    throw new UserError(
      from === to
        ? `${to.address} does not deliver the node's messages; check its deny lists and subject mappings. ${needs(check)}`
        : `messages from ${from.address} do not arrive at ${to.address}; check the routes between these servers, and that the node's user is in the same account on both`,
    )
  }
}

/** @returns warnings */
function checkPayload({ address, maxPayload }: NatsFindings['servers'][number]): string[] {
  const limit = `${address} limits a message to ${maxPayload} bytes`
  const advice = 'raise max_payload of the server, the account or the user; its default is 1 MiB'
  if (maxPayload <= PREFIX_BYTES)
    throw new UserError(`${limit}, but the header alone has ${PREFIX_BYTES}; ${advice}`)
  return maxPayload < SMALL_PAYLOAD_BYTES
    ? [`${limit}, so records travel in many small parts; ${advice}`]
    : []
}
