/** JSON values: their types, their equality, exact arithmetic, and their form in JavaScript. */
import { cutText } from '../../../util/cut-text.ts'
import {
  type Json,
  JsonNumber,
  type JsonObject,
  printJson,
  withSortedKeys,
} from '../model/json-text.ts'
import { DEPTH_MAX, InvalidValue } from '../model/schema.ts'

export const jsonTypes = ['null', 'boolean', 'integer', 'number', 'string', 'array', 'object']

/** Longer numbers are compared as doubles, since the time of BigInt grows quickly. */
const DIGITS_MAX = 400

/** @example 1.50 is `{ units: 150n, exponent: -2 }` */
function decimalOf({ digits }: JsonNumber) {
  const [mantissa = '', power = '0'] = digits.split(/e/i)
  const [whole = '', fraction = ''] = mantissa.split('.')
  const exponent = Number(power) - fraction.length
  const isShort = mantissa.length <= DIGITS_MAX && Math.abs(exponent) <= DIGITS_MAX
  return isShort ? { units: BigInt(whole + fraction), exponent } : undefined
}

/** Prints as Java's BigDecimal does, and thus Confluent's registry and serializers: 1E-7, 1.50, 1E+3. */
export function asBigDecimal(number: JsonNumber): string {
  if (/^(0|-?[1-9]\d*)(\.\d{1,6})?$/.test(number.digits)) return number.digits
  const decimal = decimalOf(number)
  if (decimal === undefined) return number.digits
  const { units, exponent } = decimal
  const [sign, digits] = units < 0n ? ['-', String(-units)] : ['', String(units)]
  const power = exponent + digits.length - 1
  const withPoint = (text: string, at: number) =>
    sign + (at < text.length ? `${text.slice(0, at)}.${text.slice(at)}` : text)
  if (exponent > 0 || power < -6) return `${withPoint(digits, 1)}E${power < 0 ? '' : '+'}${power}`
  return withPoint(digits.padStart(1 - exponent, '0'), Math.max(power, 0) + 1)
}

/** Both numbers as integers of the same unit. */
function aligned(a: JsonNumber, b: JsonNumber): [bigint, bigint] | undefined {
  const [x, y] = [decimalOf(a), decimalOf(b)]
  if (x === undefined || y === undefined) return undefined
  const least = Math.min(x.exponent, y.exponent)
  return [x.units * 10n ** BigInt(x.exponent - least), y.units * 10n ** BigInt(y.exponent - least)]
}

/** @returns -1, 0 or 1 */
export function compareNumbers(a: JsonNumber, b: JsonNumber): number {
  const [first, second] = [Number(a.digits), Number(b.digits)]
  if (first !== second) return first < second ? -1 : 1
  const [x, y] = aligned(a, b) ?? [0, 0]
  return x < y ? -1 : Number(x > y)
}

export function isMultiple(number: JsonNumber, factor: JsonNumber): boolean {
  const both = aligned(number, factor)
  return both !== undefined && both[1] !== 0n && both[0] % both[1] === 0n
}

const isUnsafeInteger = (digits: string): boolean =>
  /^-?[1-9]\d{15,}$/.test(digits) && !Number.isSafeInteger(Number(digits))

/** The integer for which `plainOf` gives this string, if there is one. */
export const integerIn = (json: Json): JsonNumber | undefined =>
  typeof json === 'string' && isUnsafeInteger(json) ? new JsonNumber(json) : undefined

export function jsonTypeOf(json: Json): string {
  if (json === null) return 'null'
  if (json instanceof Map) return 'object'
  if (Array.isArray(json)) return 'array'
  if (!(json instanceof JsonNumber)) return typeof json
  return json.isInteger || Number.isInteger(Number(json.digits)) ? 'integer' : 'number'
}

/** Equal values have the same key, such as 1 and 1.0, or objects in another order. */
export const jsonKeyOf = (json: Json): string =>
  printJson(withSortedKeys(json), ({ digits }) =>
    isUnsafeInteger(digits) ? digits : String(Number(digits)),
  )

export const shortJson = (text: string): string => cutText(text, 200)

/** @example `customer.phones[0]` */
export const pathTo = (path: string, key: string | number): string =>
  typeof key === 'number' ? `${path}[${key}]` : path === '' ? key : `${path}.${key}`

export const describedPath = (path: string): string =>
  path === '' ? 'The value' : `The field ${shortJson(path)}`

function checkDepth(depth: number): void {
  if (depth > DEPTH_MAX) throw new InvalidValue(`The value nests deeper than ${DEPTH_MAX} levels`)
}

/** Integers beyond 2^53 become strings. */
export function plainOf(json: Json, depth = 0): unknown {
  checkDepth(depth)
  if (json instanceof JsonNumber) {
    if (isUnsafeInteger(json.digits)) return json.digits
    if (Number.isFinite(Number(json.digits))) return Number(json.digits)
    throw new InvalidValue(`The number ${shortJson(json.digits)} is too large for a double`)
  }
  if (Array.isArray(json)) return json.map((each) => plainOf(each, depth + 1))
  if (!(json instanceof Map)) return json
  return Object.fromEntries(Array.from(json, ([key, each]) => [key, plainOf(each, depth + 1)]))
}

/** Like `JSON.stringify`, but rejects what that turns into null. Also takes bigint and `readJson` values. */
export function jsonOf(value: unknown, keys: (string | number)[] = [], depth = 0): Json {
  checkDepth(depth)
  if (value === null || typeof value === 'string' || typeof value === 'boolean') return value
  if (value instanceof JsonNumber) return value
  if (typeof value === 'bigint' || Number.isFinite(value)) return new JsonNumber(String(value))
  if (typeof value !== 'object') {
    const found = typeof value === 'number' ? value : typeof value
    const path = keys.reduce<string>(pathTo, '')
    throw new InvalidValue(`${describedPath(path)} is ${found}, which JSON cannot hold`)
  }
  if ('toJSON' in value && typeof value.toJSON === 'function') {
    return jsonOf(value.toJSON(), keys, depth + 1)
  }
  if (Array.isArray(value)) {
    const items: Json[] = []
    for (const each of value) items.push(childOf(each, items.length, keys, depth))
    return items
  }
  const members: JsonObject = new Map()
  const add = (each: unknown, key: string) => {
    if (each !== undefined) members.set(String(key), childOf(each, String(key), keys, depth))
  }
  if (value instanceof Map) value.forEach(add)
  else for (const [key, each] of Object.entries(value)) add(each, key)
  return members
}

/** Only an error needs the path as a text. */
function childOf(value: unknown, key: string | number, keys: (string | number)[], depth: number) {
  keys.push(key)
  const json = jsonOf(value, keys, depth + 1)
  keys.pop()
  return json
}
