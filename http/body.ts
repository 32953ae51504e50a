/** Reads the body of a request, and rejects one that is too large before it becomes objects. */
import { isUtf8 } from 'node:buffer'
import type { IncomingMessage } from 'node:http'
import { isObject } from '../util/shape.ts'
import type { BodyBudget, MemoryLease } from './budget.ts'
import { HttpError } from './errors.ts'

const DEPTH_MAX = 100

type RawBody = BodyBudget & { chunks: Buffer[] }

const [QUOTE, BACKSLASH, COMMA, OPEN_LIST, CLOSE_LIST, OPEN_OBJECT, CLOSE_OBJECT] =
  Buffer.from('"\\,[]{}')

const [ZERO = 0, NINE = 0, POINT] = Buffer.from('09.')
/** A `number` holds every integer of this many digits exactly. */
const EXACT_DIGITS = 15

/** `JSON.parse` would round a 64-bit id, and the record would be stored with another one. */
function checkExact(digits: string): void {
  if (digits.length <= EXACT_DIGITS || String(Number(digits)) === digits) return
  throw new HttpError(
    400,
    `the number ${digits} would be rounded; send it, or the value that contains it, as a text`,
  )
}

/** Gets each byte outside of strings. Fractions may be rounded. @throws HttpError */
function numberChecker(): (byte: number) => void {
  let digits = ''
  let isFraction = false
  return (byte) => {
    if (byte >= ZERO && byte <= NINE) {
      if (!isFraction && digits.length < 100) digits += byte - ZERO
      return
    }
    isFraction = byte === POINT
    if (!isFraction) checkExact(digits)
    digits = ''
  }
}

/** Counts JSON values without parsing: each follows a comma or an opening bracket. */
function valueCounter() {
  let isInText = false
  let isEscaped = false
  let depth = 0
  const checkNumbers = numberChecker()
  return (chunk: Buffer): number => {
    let values = 0
    for (const byte of chunk) {
      if (!isInText) checkNumbers(byte)
      if (isEscaped) isEscaped = false
      else if (byte === QUOTE) isInText = !isInText
      else if (isInText) isEscaped = byte === BACKSLASH
      else if (byte === COMMA) values++
      else if (byte === CLOSE_LIST || byte === CLOSE_OBJECT) depth--
      else if (byte === OPEN_LIST || byte === OPEN_OBJECT) {
        values++
        if (++depth > DEPTH_MAX) throw tooLarge(`is nested more than ${DEPTH_MAX} deep`)
      }
    }
    return values
  }
}

const tooLarge = (why: string) => new HttpError(413, `the body ${why}`)
const ADVICE = 'send less in one request'

/** @throws HttpError 413 as soon as the budget is used up */
export async function readBody(
  request: IncomingMessage,
  budget: BodyBudget,
  share: MemoryLease,
): Promise<RawBody> {
  const checkBytes = (bytes: number) => {
    if (bytes > budget.bytes) throw tooLarge(`exceeds ${budget.bytes} bytes; ${ADVICE}`)
  }
  checkBytes(Number(request.headers['content-length'] ?? 0))
  const body: RawBody = { chunks: [], bytes: 0, values: 0 }
  const valuesIn = valueCounter()
  // The connection must stay, so that the client gets the rejection.
  const chunks: AsyncIterable<Buffer> = request.iterator({ destroyOnReturn: false })
  for await (const chunk of chunks) {
    body.bytes += chunk.length
    checkBytes(body.bytes)
    body.values += valuesIn(chunk)
    if (body.values > budget.values) {
      throw tooLarge(`has more than ${budget.values} JSON values; ${ADVICE}`)
    }
    share.hold(chunk.length)
    body.chunks.push(chunk)
  }
  return body
}

type BodyOptions = {
  keepsNull?: boolean
  /** May restore from the text what `JSON.parse` has lost. */
  revise?(body: Record<string, unknown>, text: string): void
}

/** Fields that are null count as absent, since generated clients send them. @throws HttpError */
export function parseBody(
  { chunks, bytes }: RawBody,
  { keepsNull = false, revise }: BodyOptions = {},
): Record<string, unknown> {
  if (bytes === 0) return {}
  const whole = Buffer.concat(chunks.splice(0))
  if (!isUtf8(whole))
    throw new HttpError(400, 'the body is not UTF-8; convert it, and send binary data as base64')
  const text = new TextDecoder().decode(whole)
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch (why) {
    throw new HttpError(400, `the body is no JSON object: ${why instanceof Error && why.message}`)
  }
  if (!isObject(parsed)) throw new HttpError(400, 'the body is no JSON object')
  revise?.(parsed, text)
  if (keepsNull) return parsed
  return Object.fromEntries(Object.entries(parsed).filter(([, value]) => value !== null))
}
