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

const newlinesIn = (text: string): number => text.split('\n').length - 1

/** @returns a function that converts each chunk to UTF-8; without a chunk, it checks the end */
function converter(encoding: string): (chunk?: Buffer) => Buffer {
  const strict = new TextDecoder(encoding, { fatal: true })
  // The strict decoder does not say where it has failed.
  const lossy = new TextDecoder(encoding)
  let line = 1
  return (chunk) => {
    const options = { stream: chunk !== undefined }
    const text = lossy.decode(chunk, options)
    try {
      strict.decode(chunk, options)
    } catch (cause) {
      line += newlinesIn(text.slice(0, text.indexOf('\ufffd')))
      const problem = `line ${line} is not UTF-16, although the input begins with its byte-order mark`
      throw new UserError(`${problem}; --whole writes bytes as they are`, { cause })
    }
    line += newlinesIn(text)
    return Buffer.from(text)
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
