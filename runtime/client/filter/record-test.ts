/** Turns the filters of a search into tests. Filters are data, and no part of them is run as code. */
import { isUtf8 } from 'node:buffer'
import { compileRegex } from '../../../actors/regex/regex.ts'
import type { RecordEntry } from '../../../transport/records/entry.ts'
import { unquoted, valuesAt } from '../../../util/json-paths.ts'
import { UserError } from '../../../util/user-error.ts'
import { type Decoders, decodeToText, hasControlCharacter } from './decoders.ts'
import { type Operator, operatorsOf, type RecordFilter } from './filters.ts'

type Text = string | null
type Warn = (warning: string) => void
type ShownAsJson = { json?: string | undefined } | undefined
export type Searched = RecordEntry & {
  /** Key and value as JSON, for markers and for the records of internal topics. */
  decoded: { key: string; value: string | null } | null
  bySchema: { key?: ShownAsJson; value?: ShownAsJson }
  decoders: Decoders
}
export type RecordTest = (entry: Searched) => boolean

/** Matching cannot pause, so a pattern gets this many steps for one text. */
const PATTERN_STEPS = 500_000
/** A search for a JSON path cannot pause either. */
export const JSON_CHARACTERS = 256 * 1024

const opposites: Partial<Record<Operator, Operator>> = {
  lacks: 'contains',
  isNot: 'is',
  isNull: 'isNotNull',
}

/** Python writes Zoë as `Zo\u00eb`, and PHP a slash as `\/`. */
const withoutEscapes = (text: string): string =>
  text.replace(/\\(u[\da-fA-F]{4}|["\\/])/g, (sequence) => JSON.parse(`"${sequence}"`))

const spellingsOf = (text: string): string[] =>
  text.includes('\\') ? [text, withoutEscapes(text)] : [text]

/** Binary data can be found by its hex digits, and by the text within it. */
function textsOf(bytes: Buffer | null): Text[] {
  if (bytes === null) return [null]
  const text = bytes.toString()
  const isText = !hasControlCharacter(text) && (!text.includes('\ufffd') || isUtf8(bytes))
  return isText ? spellingsOf(text) : [text, bytes.toString('hex')]
}

/** One spelling for equal numbers, with all their digits. Undefined if the text is no number. */
function exactNumber(text: string): string | undefined {
  const [, sign, whole, fraction = '', power = 0] =
    /^(-?)(\d+)(?:\.(\d+))?(?:e([-+]?\d+))?$/i.exec(text) ?? []
  if (whole === undefined) return undefined
  const digits = (whole + fraction).replace(/^0+/, '')
  const significant = digits.replace(/(?<!0)0+$/, '')
  return digits && `${sign}${significant}e${Number(power) + digits.length - fraction.length}`
}

/** A number in JSON that equals the filter's is shown in the filter's spelling, so 19.9 is 19.90. */
function fieldShownFor({ operator, value }: RecordFilter): (written: string) => string {
  const wanted = operator === 'is' || operator === 'isNot' ? exactNumber(value) : undefined
  if (wanted === undefined) return unquoted
  return (written) => (exactNumber(written) === wanted ? value : unquoted(written))
}

const isWhole = (text: string): boolean => /^-?\d{1,100}$/.test(text)
const isNumber = (text: string): boolean => text.trim() !== '' && !Number.isNaN(Number(text))

/** Compares numbers by value, whole ones exactly, and texts such as ISO dates by their characters. */
function isAtLeast(a: string, b: string): boolean {
  if (isWhole(a) && isWhole(b)) return BigInt(a) >= BigInt(b)
  if (isNumber(a) || isNumber(b)) return isNumber(a) && isNumber(b) && Number(a) >= Number(b)
  return a >= b
}

function patternTest(pattern: string, warn: Warn): (text: string) => boolean {
  const regex = compileRegex(pattern, 'The pattern')
  const characters = Math.floor(PATTERN_STEPS / regex.size)
  return (text) => {
    if (text.length > characters) {
      warn(`The pattern saw only the first ${characters} characters of longer texts.`)
    }
    return regex.occursIn(text.slice(0, characters))
  }
}

/** The page shows hex with a space after each byte, and people copy it from there. */
function containing(part: string): (text: string) => boolean {
  const isHex = /^[\da-f]{2}( [\da-f]{2})+ ?$/.test(part)
  if (!isHex) return (text) => text.toLowerCase().includes(part)
  const parts = [part, part.replaceAll(' ', '')]
  return (text) => parts.some((each) => text.toLowerCase().includes(each))
}

function textTest(operator: Operator, value: string, warn: Warn): (text: string) => boolean {
  if (operator === 'contains') return containing(value.toLowerCase())
  if (operator === 'is') return (text) => text === value
  if (operator === 'atLeast') return (text) => isAtLeast(text, value)
  if (operator === 'atMost') return (text) => isAtLeast(value, text)
  return operator === 'matches' ? patternTest(value, warn) : () => true
}

function textsBy(decoder: Decoders['key'], bytes: Buffer | null, isCompared: boolean): Text[] {
  if (bytes === null) return [null]
  if (decoder === 'hex' || decoder === 'base64') return [bytes.toString(decoder)]
  const text = decodeToText(bytes, decoder)?.text
  if (text === undefined) return textsOf(bytes)
  // The bytes may not be the guessed number, so also search their hex digits, except in
  // comparisons.
  return decoder === 'auto' && !isCompared ? [text, ...textsOf(bytes)] : [text]
}

/** A key or value as its decoder shows it. Further texts are other ways to write it. */
export function textsOfPart(which: 'key' | 'value', entry: Searched, isCompared = false): Text[] {
  if (entry.decoded !== null) return [entry.decoded[which]]
  const json = entry.bySchema[which]?.json
  if (json === undefined) return textsBy(entry.decoders[which], entry[which], isCompared)
  // Many keys are plain strings in Avro, and people search them without quotes.
  return /^"[^\\]*"$/.test(json) ? [json.slice(1, -1), json] : spellingsOf(json)
}

function reader(filter: RecordFilter, warn: Warn) {
  const { field, name, operator } = filter
  const shown = fieldShownFor(filter)
  const isCompared = operator === 'atLeast' || operator === 'atMost'
  return (entry: Searched): Text[] => {
    if (field === 'offset') return [String(entry.offset)]
    if (field === 'time') return [String(entry.timestamp)]
    if (field === 'key' || field === 'value') {
      const texts = textsOfPart(field, entry, isCompared)
      if (!name) return texts
      const json = texts[0] ?? ''
      if (json.length <= JSON_CHARACTERS) return valuesAt(json, name, shown)
      warn('Keys and values above 256 KiB were not searched for JSON fields.')
      return []
    }
    const texts =
      field === 'header' ? [] : [...textsOfPart('key', entry), ...textsOfPart('value', entry)]
    for (const { key, value } of entry.headers) {
      if (!name) texts.push(key)
      if (!name || key === name) texts.push(...textsOf(value))
    }
    return texts
  }
}

function checkFilter({ field, operator, value }: RecordFilter): void {
  const operators: readonly Operator[] = operatorsOf[field]
  if (!operators.includes(operator)) {
    throw new UserError(`${field} has the operators ${operators.join(', ')}, but not ${operator}`)
  }
  if (['partition', 'offset', 'time'].includes(field) && !/^\d{1,15}$/.test(value)) {
    throw new UserError(`${field}: write a whole number, not "${value.slice(0, 60)}"`)
  }
}

/** Partition filters are handled by `isChosen`. @throws UserError, or INVALID_REGULAR_EXPRESSION */
export function recordTest(filters: readonly RecordFilter[], warn: Warn): RecordTest {
  filters.forEach(checkFilter)
  const tests = filters
    .filter(({ field }) => field !== 'partition')
    .map((filter): RecordTest => {
      const opposite = opposites[filter.operator]
      const value = filter.field === 'offset' ? String(Number(filter.value)) : filter.value
      const test = textTest(opposite ?? filter.operator, value, warn)
      const read = reader(filter, warn)
      return (entry) => read(entry).some((text) => text !== null && test(text)) === !opposite
    })
  return (entry) => tests.every((test) => test(entry))
}

export const isChosen = (filters: readonly RecordFilter[], partition: number): boolean =>
  filters.every(
    ({ field, operator, value }) =>
      field !== 'partition' || (Number(value) === partition) === (operator === 'is'),
  )

/** The lowest and the highest number that the filters allow. */
export function filterBounds(filters: readonly RecordFilter[], of: 'offset' | 'time') {
  const numbers = (without: Operator) =>
    filters.flatMap(({ field, operator, value }) =>
      field === of && operator !== without ? Number(value) : [],
    )
  return { min: Math.max(0, ...numbers('atMost')), max: Math.min(...numbers('atLeast')) }
}
