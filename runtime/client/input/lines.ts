/** Cuts input into lines. It also handles CRLF, a byte-order mark, and PowerShell's UTF-16. */
import { markedEncoding } from '../../../util/decode-text.ts'
import { UserError } from '../../../util/user-error.ts'

const NEWLINE = 0x0a
const RETURN = 0x0d
/** Brokers accept no larger request, unless `socket.request.max.bytes` is raised. */
const LINE_BYTES_MAX = 100 * 1024 * 1024

const UTF8_MARK_BYTES = 3

const withoutReturn = (line: Buffer): Buffer =>
  line.at(-1) === RETURN ? line.subarray(0, -1) : line

/** Reads only enough to detect a byte-order mark, so that a typed line is sent at once. */
async function headOf(chunks: AsyncIterator<Buffer>): Promise<Buffer> {
  let head: Buffer = Buffer.alloc(0)
  while (head.length < UTF8_MARK_BYTES && !head.includes(NEWLINE)) {
    const next = await chunks.next()
    if (next.done) break
    head = Buffer.concat([head, next.value])
  }
  return head
}

/** @returns a function that converts each chunk to UTF-8; without a chunk, it checks the end */
function converter(encoding: string): (chunk?: Buffer) => Buffer {
  const decoder = new TextDecoder(encoding, { fatal: true })
  return (chunk) => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: chunk !== undefined }))
    } catch (cause) {
      const problem = 'the input has the byte-order mark of UTF-16, but is no such text'
      throw new UserError(`${problem}; --whole writes bytes as they are`, { cause })
    }
  }
}

async function* withoutMark(input: AsyncIterable<Buffer>): AsyncGenerator<Buffer, void> {
  const chunks = input[Symbol.asyncIterator]()
  const head = await headOf(chunks)
  const rest = { [Symbol.asyncIterator]: () => chunks }
  const encoding = markedEncoding(head)
  // Other input stays bytes, because a record need not be text.
  if (encoding === undefined || encoding === 'utf-8') {
    yield encoding ? head.subarray(UTF8_MARK_BYTES) : head
    return yield* rest
  }
  const converted = converter(encoding)
  yield converted(head)
  for await (const chunk of rest) yield converted(chunk)
  yield converted()
}

/**
 * Yields the lines that each piece of input completes. A last line needs no newline.
 *
 * @param onReturnsOnly - is called if the input is one line only because its lines end in CR alone
 * @throws UserError
 */
export const linesOf = (input: AsyncIterable<Buffer>, onReturnsOnly?: () => void) =>
  plainLinesOf(withoutMark(input), onReturnsOnly)

/** As `linesOf`, but a byte-order mark is part of the first line. */
export async function* plainLinesOf(
  input: AsyncIterable<Buffer>,
  onReturnsOnly = () => {},
): AsyncGenerator<Buffer[], void> {
  let hasNewline = false
  const begun: Buffer[] = []
  let begunBytes = 0
  function completedBy(chunk: Buffer): Buffer[] {
    const lines: Buffer[] = []
    let from = 0
    for (let at = chunk.indexOf(NEWLINE); at >= 0; at = chunk.indexOf(NEWLINE, from)) {
      const end = chunk.subarray(from, at)
      lines.push(withoutReturn(begun.length === 0 ? end : Buffer.concat([...begun, end])))
      begun.length = 0
      begunBytes = 0
      from = at + 1
    }
    if (from < chunk.length) begun.push(chunk.subarray(from))
    begunBytes += chunk.length - from
    if (begunBytes > LINE_BYTES_MAX) throw new UserError('a line is longer than 100 MiB')
    return lines
  }
  for await (const chunk of input) {
    const lines = completedBy(chunk)
    hasNewline ||= lines.length > 0
    if (lines.length > 0) yield lines
  }
  if (begun.length === 0) return
  const last = withoutReturn(Buffer.concat(begun))
  if (!hasNewline && last.includes(RETURN)) onReturnsOnly()
  yield [last]
}
