/**
 * Makes a PostgreSQL server fail one statement on a connection without TLS.
 *
 * The server gets a statement that must fail in place of the real one, and the client gets a deadlock in
 * place of that error. So the server itself aborts the transaction, skips the rest of a pipeline, and
 * keeps the prepared statements. All other bytes pass unchanged.
 *
 * Source: PostgreSQL's manual, "Frontend/Backend Protocol", version 3.
 */

/** Any statement can run into a deadlock, and a later try can succeed. */
export const DEADLOCK = '40P01'

/** No column or portal has this name, and the server's error quotes it. */
const MARK = 'samsa_check_fails_this_statement'
/** BEGIN and ROLLBACK have no such errors, and a COMMIT that fails would also end the transaction. */
const DATA_STATEMENT =
  /^(?:[\s(]|--[^\n]*\n|\/\*(?:(?!\*\/).)*\*\/)*(SELECT|INSERT|UPDATE|DELETE|MERGE|WITH|CALL|COPY|EXECUTE)\b/is

/** A simple query may hold several statements, as in `BEGIN; INSERT …; COMMIT`. These run before it fails. */
const PREPARATION = /^(?:\s*(?:BEGIN|START|SET|SAVEPOINT|LOCK)\b[^;]*;)*/i
/** The server offers this if the proxy uses TLS. A client without TLS takes that for an attack. */
const WITH_CHANNEL_BINDING = 'SCRAM-SHA-256-PLUS\0'

const HEADER_BYTES = 5
/** The rest of a longer message is passed on unread. */
const HEAD_BYTES_MAX = 4_096
const NAMES_MAX = 1_000
const NAME_LENGTH_MAX = 63
const PROTOCOL_MAJOR = 3
/** The codes of SSLRequest and GSSENCRequest begin with this number. */
const NEGOTIATION = 1_234

function message(type: string, body: string): Buffer {
  const bytes = Buffer.from(`${type}\0\0\0\0${body}`, 'latin1')
  bytes.writeInt32BE(bytes.length - 1, 1)
  return bytes
}

/** A syntax error would keep the whole query from running, so no transaction would begin and be aborted. */
const failingQuery = (sql: string) => message('Q', `${PREPARATION.exec(sql)?.[0]}SELECT ${MARK}\0`)
const failingExecute = message('E', `${MARK}\0\0\0\0\0`)
const deadlock = message(
  'E',
  `SERROR\0VERROR\0C${DEADLOCK}\0Mdeadlock detected (injected by samsa check)\0\0`,
)

/**
 * Splits a stream into messages, and keeps the beginning of each until `replace` has seen it.
 *
 * @param replace - gets a message's type and the beginning of its body
 */
function replacingMessages(replace: (type: string, body: string) => Buffer | undefined) {
  let kept: Buffer = Buffer.alloc(0)
  let rest = { bytes: 0, isDropped: false }
  return (chunk: Buffer): Buffer => {
    const passed: Buffer[] = []
    let bytes = Buffer.concat([kept, chunk])
    while (bytes.length > 0) {
      if (rest.bytes === 0) {
        if (bytes.length < HEADER_BYTES) break
        const size = Math.max(HEADER_BYTES, 1 + bytes.readUInt32BE(1))
        const headSize = Math.min(size, HEAD_BYTES_MAX)
        if (bytes.length < headSize) break
        const head = bytes.toString('latin1', 0, headSize)
        const other = replace(head.charAt(0), head.slice(HEADER_BYTES))
        if (other !== undefined) passed.push(other)
        rest = { bytes: size, isDropped: other !== undefined }
      }
      const part = bytes.subarray(0, rest.bytes)
      if (!rest.isDropped) passed.push(part)
      rest.bytes -= part.length
      bytes = bytes.subarray(part.length)
    }
    kept = bytes
    return Buffer.concat(passed)
  }
}

/** The verbs of prepared statements or of portals, by name. A forgotten one gets no error. */
function verbsByName() {
  const verbs = new Map<string, string>()
  const keyOf = (name: string) => name.slice(0, NAME_LENGTH_MAX)
  return {
    get: (name: string) => verbs.get(keyOf(name)),
    set(name: string, verb: string | undefined): void {
      verbs.delete(keyOf(name))
      if (verb !== undefined) verbs.set(keyOf(name), verb)
      const [oldest = ''] = verbs.keys()
      if (verbs.size > NAMES_MAX) verbs.delete(oldest)
    },
  }
}

const verbOf = (sql: string): string | undefined =>
  DATA_STATEMENT.exec(sql.replace(PREPARATION, ''))?.[1]?.toUpperCase()

/** @param shouldFail - is asked for each execution of a statement that reads or writes data */
export function decodePostgres(shouldFail: (verb: string) => boolean) {
  const [statements, portals] = [verbsByName(), verbsByName()]
  let phase: 'opening' | 'messages' | 'unknown' = 'opening'
  let hasFailed = false

  function fails(verb: string | undefined): boolean {
    const isChosen = verb !== undefined && shouldFail(verb)
    hasFailed ||= isChosen
    return isChosen
  }

  const ofClient = replacingMessages((type, body) => {
    const [first = '', second = ''] = body.split('\0', 2)
    if (type === 'P') statements.set(first, verbOf(second))
    if (type === 'B') portals.set(first, statements.get(second))
    if (type === 'E' && fails(portals.get(first))) return failingExecute
    return type === 'Q' && fails(verbOf(first)) ? failingQuery(first) : undefined
  })
  const ofServer = replacingMessages((type, body) => {
    if (type === 'R' && body.includes(WITH_CHANNEL_BINDING))
      return message(type, body.replace(WITH_CHANNEL_BINDING, ''))
    return type === 'E' && body.includes(MARK) && hasFailed ? deadlock : undefined
  })

  /** If the server accepts TLS, a handshake follows instead of the StartupMessage. */
  function phaseAfter(bytes: Buffer): typeof phase {
    if (bytes.length < 8 || bytes.readUInt32BE(0) !== bytes.length) return 'unknown'
    const code = bytes.readUInt16BE(4)
    if (code === NEGOTIATION) return 'opening'
    return code === PROTOCOL_MAJOR && bytes.includes('user\0') ? 'messages' : 'unknown'
  }

  return {
    isPostgres: () => phase === 'messages',
    /** @returns the bytes for the server */
    request(bytes: Buffer): Buffer {
      if (phase === 'messages') return ofClient(bytes)
      if (phase === 'opening') phase = phaseAfter(bytes)
      return bytes
    },
    /** @returns the bytes for the client */
    response: (bytes: Buffer): Buffer => (phase === 'messages' ? ofServer(bytes) : bytes),
  }
}
