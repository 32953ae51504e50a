/** Converts between the bytes of a key, value or header and the texts that show them. */

import type { DecoderName } from '../../../../../runtime/client/filter/decoders.ts'
import {
  decodeToText,
  fromHex,
  serialized,
  textIn,
  toHex,
} from '../../../../../runtime/client/filter/decoders.ts'
import { time } from '../../../data/format.ts'

const dates = new Intl.DateTimeFormat('en-CA', { dateStyle: 'short' })

/** Producers choose timestamps, so one may be missing (-1) or beyond all dates. */
export function dateTime(ms: number): string {
  if (ms < 0) return 'none'
  return Number.isNaN(new Date(ms).getTime()) ? String(ms) : `${dates.format(ms)} ${time(ms)}`
}

export function fromBase64(base64: string): Uint8Array<ArrayBuffer> {
  const characters = atob(base64)
  const bytes = new Uint8Array(characters.length)
  for (let at = 0; at < bytes.length; at++) bytes[at] = characters.charCodeAt(at)
  return bytes
}

const toBase64 = (bytes: Uint8Array): string =>
  btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(''))

const DUMP_WIDTH = 12

export function hexDump(bytes: Uint8Array): string {
  const lines = Array.from({ length: Math.ceil(bytes.length / DUMP_WIDTH) }, (_, line) => {
    const row = bytes.subarray(line * DUMP_WIDTH, (line + 1) * DUMP_WIDTH)
    const text = String.fromCharCode(...row).replace(/[^ -~]/g, '·')
    const position = (line * DUMP_WIDTH).toString(16).padStart(4, '0')
    return `${position}  ${toHex(row).padEnd(DUMP_WIDTH * 3)} ${text}`
  })
  return lines.join('\n')
}

/** An empty field stands for the topic's subject, the latest version, or the first message. */
export type SchemaChoice = { subject?: string; version?: string; message?: string }

/** A key, value or header in a form. With the form `schema`, its text is JSON. */
export type FieldDraft = {
  form: Exclude<DecoderName, 'auto'> | 'null'
  text: string
  encoding?: SchemaChoice
  /** The bytes, in base64, from which the text was decoded. The first edit drops them. */
  unedited?: string | null
}

/** Bytes that do not fit the decoder are drafted as text or hex. */
export function fieldDraftOf(base64: string | null, decoder?: DecoderName): FieldDraft {
  if (base64 === null) return { form: 'null', text: '' }
  if (decoder === 'base64') return { form: 'base64', text: base64 }
  const bytes = fromBase64(base64)
  const reading = decoder && decodeToText(bytes, decoder)
  if (reading?.serializer) return { form: reading.serializer, text: reading.text, unedited: base64 }
  const text = decoder === 'hex' ? undefined : textIn(bytes)
  return text === undefined ? { form: 'hex', text: toHex(bytes) } : { form: 'text', text }
}

/** @param what - names the field in the error */
export function base64Of(
  form: Exclude<FieldDraft['form'], 'schema'>,
  text: string,
  what: string,
): string | null {
  if (form === 'null') return null
  if (form !== 'hex' && form !== 'base64') return toBase64(serialized(text, form, what))
  const digits = text.replace(/\s/g, '')
  if (form === 'base64') return digits
  if (digits.length % 2 === 1 || /[^\da-f]/i.test(digits)) {
    throw new Error(`${what} is not hex; write two digits for each byte, such as 00 ff`)
  }
  return toBase64(fromHex(digits))
}
