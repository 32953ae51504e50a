import { type Json, JsonNumber } from './json-text.ts'

/** Also true for the objects of another realm, such as a test in Jest. */
export const isPlainObject = (value: unknown): value is Record<string, unknown> =>
  Object.prototype.toString.call(value) === '[object Object]' && !(value instanceof JsonNumber)

/** Much faster than `Object.fromEntries`. An assignment to `__proto__` would set no property. */
export function setOwn(object: Record<string, unknown>, key: string, value: unknown): void {
  if (key !== '__proto__') object[key] = value
  else
    Object.defineProperty(object, key, {
      value,
      enumerable: true,
      writable: true,
      configurable: true,
    })
}

/** UTF-8 cannot hold half a surrogate pair, and `Buffer.from` would replace it silently. */
export const isUnicode = (value: unknown): value is string =>
  typeof value === 'string' && value.isWellFormed()

/** Says in an error what `isUnicode` wanted. */
export const wantedString = (value: unknown): string =>
  typeof value === 'string' ? 'a string without half a surrogate pair' : 'a string'

/** The value that `JSON.parse` would give, except that numbers which it could change stay as written. */
export function withExactNumbers(json: Json): unknown {
  if (json instanceof JsonNumber) {
    const number = Number(json.digits)
    return json.digits.length <= 15 && Number.isFinite(number) ? number : json
  }
  if (Array.isArray(json)) return json.map(withExactNumbers)
  if (!(json instanceof Map)) return json
  return Object.fromEntries(Array.from(json, ([key, each]) => [key, withExactNumbers(each)]))
}

/** `Date.parse` takes February 30 for a day in March. @param day - such as 2024-05-01 */
export const isRealDay = (day: string): boolean => new Date(day).toJSON()?.startsWith(day) === true

/** The shortest decimal number with the same 32 bits: 0.1, and not 0.10000000149011612. */
export function shortFloat(value: number): number {
  const exact = Math.fround(value)
  for (let digits = 6; digits <= 9 && exact !== 0; digits++) {
    const short = Number(exact.toPrecision(digits))
    if (Math.fround(short) === exact) return short
  }
  return exact
}

/** JSON repeats the schema's names for each value. They may have this many characters in one record. */
export const nameCharactersFor = (payload: Buffer): number =>
  Math.min(10_000_000 + 64 * payload.length, 200_000_000)
