/** The shape of a record in JSON: what `asJson` writes, and what people write by hand. */
import * as v from 'valibot'
import { nearest } from '../config/edit-distance.ts'
import { UserError } from '../config/user-error.ts'

/** UTF-8 has no form for half of a surrogate pair, so it would be stored as U+FFFD. */
const isWhole = (content: unknown): boolean =>
  Array.isArray(content)
    ? content.every(isWhole)
    : typeof content !== 'string' || !/\p{Cs}/u.test(content)

const halfCharacter = 'a \\u escape names half of a character; write bytes as base64'
const content = v.optional(v.custom(isWhole, halfCharacter))

/** Node would skip other characters, and stop at the first `=`. */
const isBase64 = (given: unknown): boolean =>
  given === null ||
  (typeof given === 'string' &&
    /^[\w+/-]*={0,2}$/.test(given.replace(/\r?\n/g, '')) &&
    given.replace(/[\r\n=]/g, '').length % 4 !== 1)

const base64 = v.optional(v.custom(isBase64, 'this is no base64'))

/** `v.record` would skip headers with names such as `constructor`. */
const byName = (isValid: (value: unknown) => boolean, message: string) =>
  v.nullish(
    v.pipe(
      v.custom<object>(
        (given) => typeof given === 'object' && !Array.isArray(given),
        'write an object, such as {"source":"test"}',
      ),
      v.check((headers) => Object.keys(headers).every(isWhole), halfCharacter),
      v.check((headers) => Object.values(headers).every(isValid), message),
    ),
  )

const whole = (min: number, message: string) =>
  v.pipe(v.number(message), v.safeInteger(message), v.minValue(min, message))

const milliseconds = 'write milliseconds since 1970'

export const jsonRecord = v.strictObject({
  key: content,
  keyBase64: base64,
  value: content,
  valueBase64: base64,
  headers: byName(isWhole, halfCharacter),
  headersBase64: byName((header) => [header].flat().every(isBase64), 'this is no base64'),
  // Records of the oldest format have the timestamp -1.
  timestamp: v.optional(
    v.union([whole(-1, milliseconds), v.pipe(v.string(), v.digits(milliseconds))], milliseconds),
  ),
  topic: v.optional(v.string('write a name')),
  partition: v.nullish(whole(0, 'write a whole number from 0')),
  offset: v.nullish(v.number('write a number')),
})

const fieldNames = Object.keys(jsonRecord.entries)

function unknownField(name: string): string {
  const similar = nearest(name.toLowerCase(), fieldNames, 2)
  return similar === undefined
    ? `there is no such field; a record has ${fieldNames.join(', ')}`
    : `there is no such field; did you mean ${similar}?`
}

/** @throws UserError that names the field */
export function checkJsonRecord(given: object): void {
  const { success, output, issues } = v.safeParse(jsonRecord, given, { abortEarly: true })
  if (!success) {
    const [{ type, path, message }] = issues
    const name = String(path?.[0].key)
    throw new UserError(`${name}: ${type === 'strict_object' ? unknownField(name) : message}`)
  }
  const { key, keyBase64, value, valueBase64, headers, headersBase64 } = output
  if (key !== undefined && keyBase64 !== undefined) notBoth('key or keyBase64')
  if (value !== undefined && valueBase64 !== undefined) notBoth('value or valueBase64')
  const twice = Object.keys(headersBase64 ?? {}).find((name) => Object.hasOwn(headers ?? {}, name))
  if (twice !== undefined) notBoth(`${twice} in headers or headersBase64`)
}

function notBoth(fields: string): never {
  throw new UserError(`give ${fields}, not both`)
}
