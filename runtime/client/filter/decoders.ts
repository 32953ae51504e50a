/** The decoders of keys and values that a user can choose. The console's page uses them, too. */

export const decoderTitles = {
  auto: 'Automatic',
  text: 'Text',
  json: 'JSON',
  short: 'Short',
  integer: 'Integer',
  long: 'Long',
  float: 'Float',
  double: 'Double',
  uuid: 'UUID',
  binaryUuid: 'Binary UUID',
  hex: 'Hex',
  base64: 'Base64',
  schema: 'Schema Registry',
} as const

export type DecoderName = keyof typeof decoderTitles
export type Decoders = { key: DecoderName; value: DecoderName }
export const AUTOMATIC: Decoders = { key: 'auto', value: 'auto' }

/** Valid UTF-8 with such a character is probably binary data, such as a number or Avro. */
export const hasControlCharacter = (text: string): boolean => /[^\t\n\r -~\xa0-\uffff]/.test(text)

export const decoderNames = Object.keys(decoderTitles) as DecoderName[]

type Bytes = Uint8Array<ArrayBuffer>

/** Both functions return undefined for invalid input. */
type Codec = {
  read(bytes: Uint8Array): string | undefined
  write(text: string): Bytes | undefined
  /** `bytes` and `text` describe valid input, for errors. */
  bytes: string
  text: string
}

const viewOf = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length)

const whole = (size: number): Codec => ({
  bytes: `${size} bytes`,
  text: `a whole number from ${-(2n ** BigInt(8 * size - 1))} to ${2n ** BigInt(8 * size - 1) - 1n}`,
  read(bytes) {
    if (bytes.length !== size) return undefined
    const unsigned = bytes.reduce((sum, byte) => (sum << 8n) | BigInt(byte), 0n)
    return String(BigInt.asIntN(8 * size, unsigned))
  },
  write(text) {
    if (!/^[-+]?\d{1,30}$/.test(text.trim())) return undefined
    const number = BigInt(text)
    if (BigInt.asIntN(8 * size, number) !== number) return undefined
    const bytes = new Uint8Array(8)
    viewOf(bytes).setBigInt64(0, number)
    return bytes.slice(8 - size)
  },
})

/** The fewest digits that give the same float, so that 0.1 does not become 0.10000000149011612. */
function shortened(float: number): number {
  for (let digits = 1; digits <= 9; digits++) {
    const near = Number(float.toPrecision(digits))
    if (Math.fround(near) === float) return near
  }
  return float
}

const floating = (size: 4 | 8): Codec => ({
  bytes: `${size} bytes`,
  text: `a number that fits ${size} bytes, such as 1.5 or 2e-3`,
  read(bytes) {
    if (bytes.length !== size) return undefined
    const number = size === 4 ? viewOf(bytes).getFloat32(0) : viewOf(bytes).getFloat64(0)
    if (Object.is(number, -0)) return '-0'
    return String(size === 4 ? shortened(number) : number)
  },
  write(text) {
    const number = size === 4 ? Math.fround(Number(text)) : Number(text)
    const isDecimal = /^[-+]?(\d+(\.\d*)?|\.\d+)(e[-+]?\d+)?$/i.test(text.trim())
    const fits = isDecimal ? Number.isFinite(number) : /^(NaN|-?Infinity)$/.test(text.trim())
    const bytes = new Uint8Array(size)
    viewOf(bytes)[size === 4 ? 'setFloat32' : 'setFloat64'](0, number)
    return fits ? bytes : undefined
  },
})

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true })

/** @param check - throws, or returns false, for a text that does not fit */
function textual(bytes: string, text: string, check: (text: string) => boolean): Codec {
  function checked(textOf: () => string): string | undefined {
    try {
      const found = textOf()
      return check(found) ? found : undefined
    } catch {
      return undefined
    }
  }
  return {
    bytes,
    text,
    read: (given) => checked(() => utf8.decode(given)),
    write: (given) =>
      checked(() => given) === undefined ? undefined : new TextEncoder().encode(given),
  }
}

const isUuid = (text: string): boolean => /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/i.test(text)
const A_UUID = 'a UUID such as 123e4567-e89b-12d3-a456-426614174000'

export const toHex = (bytes: Uint8Array, separator = ' '): string =>
  Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(separator)

export const fromHex = (digits: string): Bytes =>
  Uint8Array.from(digits.match(/../g) ?? [], (pair) => Number.parseInt(pair, 16))

/** Numbers are big-endian and a UUID is text, as Kafka's serializers write them. */
const codecs = {
  text: textual('valid UTF-8', 'a text', () => true),
  // The parsed value is dropped, since its long numbers are rounded.
  json: textual('valid JSON in UTF-8', 'valid JSON', (text) => JSON.parse(text) !== undefined),
  short: whole(2),
  integer: whole(4),
  long: whole(8),
  float: floating(4),
  double: floating(8),
  uuid: textual('a text of 32 hex digits and 4 hyphens', A_UUID, isUuid),
  binaryUuid: {
    bytes: '16 bytes',
    text: A_UUID,
    read: (bytes) =>
      bytes.length === 16
        ? toHex(bytes, '').replace(/(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
        : undefined,
    write: (text) => (isUuid(text) ? fromHex(text.replaceAll('-', '')) : undefined),
  },
} satisfies Partial<Record<DecoderName, Codec>>

/** The other decoders show any bytes, or need the registry. */
export type Serializer = keyof typeof codecs

/** @returns undefined for binary data */
export function textIn(bytes: Uint8Array): string | undefined {
  const text = codecs.text.read(bytes)
  return text === undefined || hasControlCharacter(text) ? undefined : text
}

/** Most ids, counts and times are far below the limit of their type, so they begin with a zero byte. */
function guessOf(bytes: Uint8Array): Serializer | undefined {
  if (bytes[0] !== 0) return undefined
  return bytes.length === 8 ? 'long' : bytes.length === 4 ? 'integer' : undefined
}

export type DecodedText =
  | { serializer: Serializer; text: string; problem?: undefined }
  | { serializer?: undefined; text?: undefined; problem: string }

/** @returns undefined if the decoder leaves the bytes as they are */
export function decodeToText(bytes: Uint8Array, decoder: DecoderName): DecodedText | undefined {
  if (decoder === 'hex' || decoder === 'base64' || decoder === 'schema') return undefined
  const serializer = decoder === 'auto' ? guessOf(bytes) : decoder
  if (serializer === undefined) return undefined
  const text = codecs[serializer].read(bytes)
  if (text !== undefined) return { serializer, text }
  return { problem: `the decoder ${decoderTitles[serializer]} needs ${codecs[serializer].bytes}` }
}

/** @param what - names the field in the error */
export function serialized(text: string, serializer: Serializer, what: string): Bytes {
  const bytes = codecs[serializer].write(text)
  if (bytes !== undefined) return bytes
  throw new Error(`${what} must be ${codecs[serializer].text}`)
}
