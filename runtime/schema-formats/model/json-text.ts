/** `JSON.parse` would round large numbers, reorder keys such as "1", and not locate errors. */
import { DEPTH_MAX, InvalidSchema, InvalidValue } from './schema.ts'

/** A number as it was written. */
export class JsonNumber {
  readonly digits: string

  constructor(digits: string) {
    this.digits = digits
  }

  /** It has neither a fraction nor an exponent. */
  get isInteger(): boolean {
    return !/[.eE]/.test(this.digits)
  }

  toString(): string {
    return this.digits
  }
}

export type JsonObject = Map<string, Json>
export type Json = null | boolean | string | JsonNumber | Json[] | JsonObject

/** A level of a schema takes up to four levels of JSON: a record, its fields, a field, a union. */
const JSON_DEPTH_MAX = 4 * DEPTH_MAX

const SPACE = /[ \t\r\n]+|\/\/[^\r\n]*|\/\*[\s\S]*?\*\//y
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const WORD = /true|false|null/y
// biome-ignore lint/suspicious/noControlCharactersInRegex: JSON forbids them in a string
const STRING_PART = /[^"\\\x00-\x1f]+|\\["\\/bfnrt]|\\u[0-9a-fA-F]{4}/y

const [QUOTE, SLASH, BACKSLASH] = [0x22, 0x2f, 0x5c]

/** One pattern for both places would take twice as long. */
const LONG_NUMBER = /[ \t\r\n]*-?\d(?:[\d.]{15}|[\d.]*[eE])/.source
const [LONG_AT_START, LONG_WITHIN] = [RegExp(`^${LONG_NUMBER}`), RegExp(`[:,[]${LONG_NUMBER}`)]

function countOf(sign: string, text: string): number {
  let count = 0
  for (let at = text.indexOf(sign); at >= 0 && count < DEPTH_MAX; at = text.indexOf(sign, at + 1))
    count++
  return count
}

export const nestsLittle = (text: string): boolean =>
  text.length < 2 * DEPTH_MAX || countOf('{', text) + countOf('[', text) < DEPTH_MAX

/** Whether `JSON.parse` keeps its numbers, and it nests little. A match within a string only costs time. */
export const isSimpleJson = (text: string): boolean =>
  !LONG_AT_START.test(text) && !LONG_WITHIN.test(text) && nestsLittle(text)

/** `isCompact`: so far, `printJson` would give the same text. */
type Cursor = { text: string; at: number; isCompact: boolean }

/** Skips a byte-order mark and comments. The last of repeated keys counts. @throws InvalidSchema */
export const readJson = (text: string): Json => readAll(text).json

function readAll(given: string): { json: Json; isCompact: boolean } {
  const text = given.replace(/^\uFEFF/, '')
  const cursor = { text, at: 0, isCompact: text.isWellFormed() }
  const json = readValue(cursor, 0)
  if (peek(cursor) !== undefined) throw unexpected(cursor, 'the end of the text')
  return { json, isCompact: cursor.isCompact }
}

/** @throws InvalidValue */
export function orNoJson<T>(read: () => T): T {
  try {
    return read()
  } catch (why) {
    throw new InvalidValue(`it is no JSON (${Object(why).message}); a text needs double quotes`)
  }
}

/** Reads the value of a record, which may have neither comments nor a byte-order mark. @throws InvalidValue */
export const readStrictJson = (text: string) =>
  orNoJson(() => {
    if (/\/[/*]|^\ufeff/.test(text)) JSON.parse(text)
    return readAll(text)
  })

/** Prints without spaces. @param printNumber - absent: the digits as they were written */
export function printJson(
  json: Json,
  printNumber: (number: JsonNumber) => string = ({ digits }) => digits,
): string {
  if (typeof json === 'string') return JSON.stringify(json)
  if (json === null || typeof json !== 'object') return String(json)
  if (json instanceof JsonNumber) return printNumber(json)
  // Strings are added, since a join at each level would copy a deep text again and again.
  let [text, comma] = ['', '']
  if (Array.isArray(json)) {
    for (const each of json) {
      text += comma + printJson(each, printNumber)
      comma = ','
    }
    return `[${text}]`
  }
  json.forEach((each, key) => {
    text += `${comma}${JSON.stringify(key)}:${printJson(each, printNumber)}`
    comma = ','
  })
  return `{${text}}`
}

export function withSortedKeys(json: Json): Json {
  if (Array.isArray(json)) return json.map(withSortedKeys)
  if (!(json instanceof Map)) return json
  return new Map([...json.keys()].sort().map((key) => [key, withSortedKeys(json.get(key) ?? null)]))
}

function readValue(cursor: Cursor, depth: number): Json {
  const first = peek(cursor)
  if (first === '"') return readString(cursor)
  if (first === '[' || first === '{') {
    if (depth >= JSON_DEPTH_MAX) {
      throw invalid(cursor, `it nests deeper than ${JSON_DEPTH_MAX} levels`)
    }
    return first === '[' ? readArray(cursor, depth + 1) : readObject(cursor, depth + 1)
  }
  const digits = take(cursor, NUMBER)
  if (digits !== undefined) return new JsonNumber(digits)
  const word = take(cursor, WORD)
  if (word === undefined) throw unexpected(cursor, 'a value')
  return word === 'null' ? null : word === 'true'
}

function readArray(cursor: Cursor, depth: number): Json[] {
  const items: Json[] = []
  readList(cursor, ']', () => items.push(readValue(cursor, depth)))
  return items
}

function readObject(cursor: Cursor, depth: number): JsonObject {
  const members: JsonObject = new Map()
  readList(cursor, '}', () => {
    if (peek(cursor) !== '"') throw unexpected(cursor, 'a key in double quotes')
    const key = readString(cursor)
    if (!skip(cursor, ':')) throw unexpected(cursor, 'a colon')
    const { size } = members
    if (members.set(key, readValue(cursor, depth)).size === size) cursor.isCompact = false
  })
  return members
}

function readList(cursor: Cursor, closing: string, readItem: () => void): void {
  cursor.at++
  if (skip(cursor, closing)) return
  do readItem()
  while (skip(cursor, ','))
  if (!skip(cursor, closing)) throw unexpected(cursor, `a comma or ${closing}`)
}

function readString(cursor: Cursor): string {
  const { text, at: start } = cursor
  // Most strings are short and have no escapes. For them, a loop is faster than a pattern.
  let end = start + 1
  for (let code = text.charCodeAt(end); code >= 0x20 && code !== QUOTE && code !== BACKSLASH;)
    code = text.charCodeAt(++end)
  cursor.at = end
  if (text.charCodeAt(end) === QUOTE) return text.slice(start + 1, cursor.at++)
  while (take(cursor, STRING_PART) !== undefined);
  if (cursor.text[cursor.at] === '\\') throw invalid(cursor, 'a backslash begins no valid escape')
  if (cursor.text[cursor.at] !== '"') throw unexpected(cursor, 'the closing quote of the string')
  const written = text.slice(start, ++cursor.at)
  if (/\\[u/]/.test(written)) cursor.isCompact = false
  return JSON.parse(written)
}

function take(cursor: Cursor, pattern: RegExp): string | undefined {
  const { text, at } = cursor
  pattern.lastIndex = at
  if (!pattern.test(text)) return undefined
  cursor.at = pattern.lastIndex
  return text.slice(at, cursor.at)
}

/** Moves to the next character that is no space and no comment. */
function peek(cursor: Cursor): string | undefined {
  const code = cursor.text.charCodeAt(cursor.at)
  if (code > 0x20 && code !== SLASH) return cursor.text[cursor.at]
  while (take(cursor, SPACE) !== undefined) cursor.isCompact = false
  return cursor.text[cursor.at]
}

function skip(cursor: Cursor, character: string): boolean {
  const isNext = peek(cursor) === character
  if (isNext) cursor.at++
  return isNext
}

function unexpected(cursor: Cursor, expected: string): InvalidSchema {
  const next = cursor.text[cursor.at]
  const found = next === undefined ? 'the end of the text' : JSON.stringify(next)
  return invalid(cursor, `expected ${expected}, but found ${found}`)
}

function invalid({ text, at }: Cursor, cause: string): InvalidSchema {
  const lines = text.slice(0, at).split(/\r\n|\r|\n/)
  const column = (lines.at(-1)?.length ?? 0) + 1
  return new InvalidSchema(`Invalid JSON at line ${lines.length}, column ${column}: ${cause}`)
}
