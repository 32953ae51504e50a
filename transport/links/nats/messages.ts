/**
 * Splits the bytes from a NATS server into messages. Each message gets memory of its own, so that
 * the parser of nats.js never has to join parts.
 *
 * The reader of the socket asks for `room`, and reads into it. So most of a large message arrives
 * directly in its final memory. All other bytes go through a scratch buffer that all readers share,
 * and are copied.
 */
import { roomFor } from '../../message-memory.ts'

const scratch = Buffer.allocUnsafeSlow(64 * 1024)
/** If less than this is missing, read into the scratch buffer, because more may have arrived. */
const DIRECT_FROM = 8 * 1024

const CRLF_BYTES = 2
const NEWLINE = 0x0a
const [digit0, digit9] = [0x30, 0x39]
const [h, m] = [0x68, 0x6d]
const TO_LOWER = 0x20
/** The largest payload that a NATS server can be configured to accept. */
const PAYLOAD_BYTES_MAX = 64 * 1024 * 1024

export type MessageReader = ReturnType<typeof messageReader>

/** @param parse gets one or more complete messages, which nobody writes to afterwards */
export function messageReader(parse: (messages: Uint8Array) => void) {
  /** The beginning of a message whose first line is not complete. */
  let line: Uint8Array = Buffer.alloc(0)
  let whole: Buffer | undefined
  let held = 0

  function arrive(bytes: number): void {
    held += bytes
    if (whole === undefined || held < whole.length) return
    const message = whole
    whole = undefined
    parse(message)
  }

  /** @returns how many of the bytes belonged to the message */
  function gather(message: Buffer, bytes: Uint8Array): number {
    const taken = Math.min(message.length - held, bytes.length)
    message.set(bytes.subarray(0, taken), held)
    arrive(taken)
    return taken
  }

  function take(arrived: Uint8Array, own: (bytes: Uint8Array) => Uint8Array): void {
    const from = whole === undefined ? 0 : gather(whole, arrived)
    if (from === arrived.length) return
    const rest = arrived.subarray(from)
    const bytes = line.length === 0 ? rest : Buffer.concat([line, rest])
    line = bytes.subarray(0, 0)
    let at = 0
    for (;;) {
      const lineEnd = bytes.indexOf(NEWLINE, at)
      if (lineEnd < 0) break
      const end = lineEnd + 1 + payloadBehind(bytes, at, lineEnd)
      if (end > bytes.length) {
        if (at > 0) parse(own(bytes.subarray(0, at)))
        whole = roomFor(end - at)
        held = 0
        gather(whole, bytes.subarray(at))
        return
      }
      at = end
    }
    if (at < bytes.length) line = own(bytes.subarray(at))
    if (at > 0) parse(own(bytes.subarray(0, at)))
  }

  return {
    /** The memory for the next bytes. Fill it before any other reader asks for room. */
    room(): Buffer {
      if (whole === undefined || whole.length - held < DIRECT_FROM) return scratch
      return whole.subarray(held)
    },
    /** Call this after so many bytes were read into the last `room`. */
    filled(room: Uint8Array, bytes: number): void {
      if (room === scratch) take(scratch.subarray(0, bytes), Buffer.from)
      else arrive(bytes)
    },
    /** Takes bytes that were read elsewhere, into memory that does not change. */
    push: (bytes: Uint8Array): void => take(bytes, asItIs),
  }
}

const asItIs = (bytes: Uint8Array): Uint8Array => bytes

/**
 * The size of the payload after a line `MSG subject id [reply] size` or HMSG, with the end of line
 * that follows it. 0 for other lines.
 */
function payloadBehind(bytes: Uint8Array, at: number, lineEnd: number): number {
  const first = bytes[at]
  if (first === undefined || ((first | TO_LOWER) !== m && (first | TO_LOWER) !== h)) return 0
  let size = 0
  let factor = 1
  for (let i = lineEnd - CRLF_BYTES; i > at; i--) {
    const byte = bytes[i]
    if (byte === undefined || byte < digit0 || byte > digit9) break
    size += (byte - digit0) * factor
    factor *= 10
  }
  if (size > PAYLOAD_BYTES_MAX) throw new Error(`NATS announces a message of ${size} bytes`)
  return size + CRLF_BYTES
}
