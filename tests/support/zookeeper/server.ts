/** ZooKeeper's wire protocol on a simulated tree, for the real client. */
import { createHash } from 'node:crypto'
import type { Dial } from '../../../transport/tcp/dial.ts'
import { frameReader } from '../../../transport/tcp/frames.ts'
import type { Accept, Socket } from '../../../transport/tcp/socket.ts'
import { frameOf, type JuteField, JuteReader } from '../../../transport/zookeeper/jute.ts'
import { ERROR_CODES, OPCODES, SEQUENTIAL_FLAG } from '../../../transport/zookeeper/protocol.ts'
import { Refused, type Session, type Tree, type TreeNode, type TreeOperation } from './tree.ts'

const EPHEMERAL_FLAG = 1

export type ServerOptions = {
  /** Users of SASL DIGEST-MD5, with their passwords. */
  users?: Record<string, string>
}

type Peer = Pick<Socket, 'remoteAddress' | 'certifiedName' | 'write' | 'end'>

const REALM = 'zk-sasl-md5'
const END_OF_MULTI = [-1, true, -1]

/** Only the fields that the client reads are filled in. */
const statOf = ({ version, owner, data, children }: TreeNode): JuteField[] => [
  ...[0n, 0n, 0n, 0n, version, 0, 0],
  ...[BigInt(owner?.id ?? 0), data.length, children.size, 0n],
]

function operationOf(type: number, body: JuteReader): TreeOperation {
  const path = body.string()
  if (type === OPCODES.check) return { type: 'check', path, version: body.int() }
  if (type === OPCODES.delete) return { type: 'delete', path, version: body.int() }
  const data = body.buffer()
  if (type === OPCODES.set) return { type: 'set', path, data, version: body.int() }
  const acl = body.list(() => ({
    permissions: body.int(),
    scheme: body.string(),
    id: body.string(),
  }))
  const flags = body.int()
  const [isEphemeral, isSequential] = [flags & EPHEMERAL_FLAG, flags & SEQUENTIAL_FLAG].map(Boolean)
  return { type: 'create', path, data, acl, isEphemeral, isSequential }
}

function multi(tree: Tree, session: Session, body: JuteReader): JuteField[] {
  const operations: TreeOperation[] = []
  for (let type = body.int(); type !== -1; type = body.int()) {
    body.skip(5)
    operations.push(operationOf(type, body))
  }
  try {
    return tree.multi(session, operations).flatMap(({ type, path }): JuteField[] => {
      const header = [OPCODES[type], false, 0]
      if (type === 'create') return [...header, path]
      return type === 'set' ? [...header, ...statOf(tree.node(path) ?? tree.node('/')!)] : header
    })
  } catch (why) {
    if (!(why instanceof Refused)) throw why
    const codes = [0, why.code, ERROR_CODES.RuntimeInconsistency]
    return operations.flatMap((_, index) => {
      const code = codes[Math.sign(index - why.index) + 1]!
      return [OPCODES.error, false, code, code]
    })
  }
}

const md5 = (data: string | Buffer) => createHash('md5').update(data).digest()

const bytesOf = (text: string) =>
  Buffer.from(text, /[\u0100-\uffff]/.test(text) ? 'utf8' : 'latin1')

function sasl(session: Session, token: string, { users }: ServerOptions): string | null {
  const nonce = `nonce${session.id}`
  if (users === undefined) return null
  if (token === '') return `realm="${REALM}",nonce="${nonce}",charset=utf-8,algorithm=md5-sess`
  const field = (name: string) => new RegExp(`,${name}="?([^",]*)`).exec(token)?.[1] ?? ''
  const [id, cnonce] = [field('username'), field('cnonce')]
  const secret = md5(Buffer.concat([`${id}:${REALM}:`, `${users[id]}`].map(bytesOf)))
  const key = md5(Buffer.concat([secret, Buffer.from(`:${nonce}:${cnonce}`)])).toString('hex')
  const [response, rspauth] = ['AUTHENTICATE', ''].map((method) => {
    const target = md5(`${method}:zookeeper/${REALM}`).toString('hex')
    return md5(`${key}:${nonce}:00000001:${cnonce}:auth:${target}`).toString('hex')
  })
  if (!Object.hasOwn(users, id) || field('response') !== response) throw new Refused('AuthFailed')
  session.logins.push({ scheme: 'sasl', id })
  return `rspauth=${rspauth}`
}

function respond(tree: Tree, session: Session, type: number, body: JuteReader): JuteField[] {
  if (type === OPCODES.ping || type === OPCODES.close) return []
  if (type === OPCODES.multi) return [...multi(tree, session, body), ...END_OF_MULTI]
  if (type === OPCODES.auth) {
    body.int()
    session.logins.push({ scheme: body.string(), id: body.string() })
    return []
  }
  const path = body.string()
  if (type === OPCODES.sync) return [path]
  if (type === OPCODES.exists) return statOf(tree.node(path) ?? tree.read(session, path))
  const node = tree.read(session, path)
  if (type === OPCODES.get) return [node.data, ...statOf(node)]
  if (type === OPCODES.getAcl) {
    const entries = node.acl.flatMap(({ permissions, scheme, id }) => [permissions, scheme, id])
    return [node.acl.length, ...entries, ...statOf(node)]
  }
  if (type === OPCODES.children) return [node.children.size, ...node.children]
  throw new Refused('Unimplemented')
}

/**
 * Each connection gets a session, which is named after the client's address and ends with the
 * connection. The server has no clock: a test lets a session expire with `tree.endSession`.
 */
export const serve = (tree: Tree, options: ServerOptions = {}) =>
  ((socket: Peer) => {
    let session: Session | undefined
    const end = () => (session === undefined ? socket.end() : tree.endSession(session))

    function open(body: JuteReader): void {
      body.skip(12)
      const logins = socket.certifiedName ? [{ scheme: 'x509', id: socket.certifiedName }] : []
      session = tree.openSession(socket.remoteAddress, logins)
      session.onEnd = () => socket.end()
      socket.write([frameOf([0, body.int(), BigInt(session.id), Buffer.alloc(16), false])])
    }

    function take(own: Session, body: JuteReader): void {
      const [xid, type] = [body.int(), body.int()]
      let [error, fields]: [number, JuteField[]] = [0, []]
      try {
        fields =
          type === OPCODES.sasl
            ? [sasl(own, body.string(), options)]
            : respond(tree, own, type, body)
      } catch (why) {
        if (!(why instanceof Refused)) throw why
        error = why.code
      }
      if (own.isOpen) socket.write([frameOf([xid, 0n, error, ...fields])])
      if (type === OPCODES.close || error === ERROR_CODES.AuthFailed) end()
    }

    return {
      frame(frame: Buffer) {
        if (frame.length > tree.requestBytesMax) end()
        else if (session === undefined) open(new JuteReader(frame))
        else if (session.isOpen) take(session, new JuteReader(frame))
      },
      drained() {},
      malformed: end,
      closed: () => session && tree.endSession(session),
    }
  }) satisfies Accept

/** Connects clients to a server in memory. Each write arrives in a later microtask. */
export const dialServer =
  (accept: ReturnType<typeof serve>): Dial =>
  (_, events) => {
    const reader = frameReader(Number.POSITIVE_INFINITY)
    let isOpen = true
    const later = (act: () => void) => queueMicrotask(() => isOpen && act())
    const close = () =>
      later(() => {
        isOpen = false
        server.closed()
        events.closed()
      })
    const server = accept({
      remoteAddress: 'memory',
      write: (chunks) => later(() => events.bytes(Buffer.concat(chunks))),
      end: close,
    })
    return {
      write: (chunks) =>
        later(() => {
          for (const chunk of chunks) reader.push(chunk)
          for (let frame = reader.next(); frame; frame = reader.next()) server.frame(frame)
        }),
      setBusy() {},
      destroy: close,
    }
  }
