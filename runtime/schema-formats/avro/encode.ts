/** Writes a value in Avro's binary encoding. It takes all that the decoder gives, and Avro's JSON encoding. */
import { inspect, types } from 'node:util'
import { ByteOutput } from '../model/bytes.ts'
import { JsonNumber } from '../model/json-text.ts'
import { DEPTH_MAX } from '../model/schema.ts'
import { isPlainObject, isUnicode, wantedString } from '../model/values.ts'
import { decimalBytes, decimalOf, logicalTypeOf, timeAsInteger } from './logical-types.ts'
import { invalidAt, type ValuePath } from './path.ts'
import {
  type AvroRecord,
  type AvroType,
  type Collection,
  isInRange,
  typeNameOf,
  type Union,
} from './types.ts'
import { readingsOf } from './unions.ts'

/** Defaults within defaults, and the search in unions of similar records, can grow exponentially. */
const STEPS_MAX = 20_000_000
const BYTES_MAX = 128 * 1024 * 1024
const CHOICES_SHOWN = 20
const FLOATING_AS_TEXT = /^(?:NaN|-?Infinity)$/

class Output extends ByteOutput {
  steps = 0
  depth = 0
}

/** It is returned, not thrown, and its text is made later, because a union tries its branches in order. */
type Mismatch = { path: ValuePath; problem: () => string; isWrongType?: boolean }

/** @throws InvalidValue */
export function encodeAvro(value: unknown, type: AvroType): Buffer {
  const output = new Output()
  // Confluent's serializers write no length if the whole schema is "bytes".
  const bare = type.kind === 'bytes' ? bytesOf(value, type) : undefined
  if (bare) return bare
  const mismatch = write(value, type, output)
  if (mismatch) throw invalidAt(mismatch.path, mismatch.problem())
  return output.result()
}

function write(value: unknown, type: AvroType, output: Output): Mismatch | undefined {
  spend(1, output)
  if (type.kind === 'union') return writeUnion(value, type, output)
  if (type.kind === 'record' && isPlainObject(value)) return writeRecord(value, type, output)
  if (type.kind === 'map' && isPlainObject(value)) {
    return writeCollection(Object.values(value), Object.keys(value), type, output)
  }
  if (type.kind === 'array' && Array.isArray(value)) {
    return writeCollection(value, undefined, type, output)
  }
  return writeSimple(value, type, output) ? undefined : wrongType(value, type)
}

/** @returns whether the value has the type */
function writeSimple(value: unknown, type: AvroType, output: Output): boolean {
  switch (type.kind) {
    case 'null':
      return value === null
    case 'boolean':
      if (typeof value === 'boolean') output.varint(Number(value))
      return typeof value === 'boolean'
    case 'int':
    case 'long': {
      const integer = integerOf(value, type.kind) ?? timeAsInteger(value, type)
      const fits =
        typeof integer === 'number'
          ? type.kind === 'long' || (integer | 0) === integer
          : integer !== undefined && isInRange(integer, type.kind)
      if (integer === undefined || !fits) return false
      output.zigzag(integer)
      return true
    }
    case 'float':
    case 'double':
      return writeFloating(value, type.kind, output)
    case 'string':
      if (!isUnicode(value)) return false
      writeString(value, output)
      return true
    case 'bytes':
    case 'fixed': {
      const bytes = bytesOf(value, type)
      if (!bytes || (type.kind === 'fixed' && bytes.length !== type.size)) return false
      if (type.kind === 'bytes') output.zigzag(bytes.length)
      writeBytes(bytes, output)
      return true
    }
    case 'enum': {
      const index = typeof value === 'string' ? type.symbols.indexOf(value) : -1
      spend(type.symbols.length >> 6, output)
      if (index >= 0) output.zigzag(index)
      return index >= 0
    }
    default:
      return false
  }
}

function writeRecord(
  value: Record<string, unknown>,
  type: AvroRecord,
  output: Output,
): Mismatch | undefined {
  const keys = Object.keys(value)
  spend(keys.length, output)
  const unknown = keys.find((key) => !type.fields.has(key) && value[key] !== undefined)
  if (unknown !== undefined) {
    const known = () => [...type.fields.keys()].slice(0, CHOICES_SHOWN).join(', ')
    return { path: [unknown], problem: () => `is not in '${type.name}', which has: ${known()}` }
  }
  for (const field of type.fields.values()) {
    const { name } = field
    const given = Object.hasOwn(value, name) ? value[name] : undefined
    if (given === undefined && field.defaultValue === undefined) {
      const lack = field.default === undefined ? 'it has no default' : 'its default is invalid'
      return { path: [name], problem: () => `is missing, and ${lack}` }
    }
    const mismatch = writePart(
      name,
      given === undefined ? field.defaultValue : given,
      field.type,
      output,
    )
    if (mismatch) return mismatch
  }
  return undefined
}

function writeCollection(
  items: unknown[],
  keys: string[] | undefined,
  { element }: Collection,
  output: Output,
): Mismatch | undefined {
  spend(items.length, output)
  if (items.length > 0) output.zigzag(items.length)
  for (let index = 0; index < items.length; index++) {
    const key = keys?.[index] ?? index
    if (isUnicode(key)) writeString(key, output)
    else if (typeof key === 'string') {
      return { path: [key], problem: () => `must have a key that is ${wantedString(key)}` }
    }
    const mismatch = writePart(key, items[index], element, output)
    if (mismatch) return mismatch
  }
  output.zigzag(0)
  return undefined
}

function writePart(step: ValuePath[number], value: unknown, type: AvroType, output: Output) {
  if (++output.depth > DEPTH_MAX) throw invalidAt([], `nests deeper than ${DEPTH_MAX} levels`)
  const mismatch = write(value, type, output)
  output.depth--
  mismatch?.path.unshift(step)
  return mismatch
}

function writeUnion(value: unknown, union: Union, output: Output): Mismatch | undefined {
  const start = output.length
  let closest: Mismatch | undefined
  for (const [branch, content] of readingsOf(value, union)) {
    spend(union.branches.length >> 2, output)
    output.zigzag(union.branches.indexOf(branch))
    const mismatch = write(content, branch, output)
    if (!mismatch) return undefined
    output.length = start
    if (closeness(mismatch) > closeness(closest)) closest = mismatch
  }
  return closest ?? wrongType(value, union)
}

/** The branch that got furthest into the value is probably the one that the user meant. */
const closeness = (mismatch: Mismatch | undefined): number =>
  mismatch?.path.length ? mismatch.path.length + (mismatch.isWrongType ? 0.5 : 0) : 0

function writeFloating(value: unknown, kind: 'float' | 'double', output: Output): boolean {
  const isText = typeof value === 'string' && FLOATING_AS_TEXT.test(value)
  const isWritten = value instanceof JsonNumber && Number.isFinite(Number(value))
  if (typeof value !== 'number' && !isText && !isWritten) return false
  const number = Number(value)
  if (kind === 'float' && Number.isFinite(Math.fround(number)) !== Number.isFinite(number))
    return false
  output.floating(number, kind === 'float' ? 4 : 8)
  return true
}

function writeString(text: string, output: Output): void {
  const size = Buffer.byteLength(text)
  output.zigzag(size)
  spendBytes(size, output)
  output.text(text, size)
}

function writeBytes(bytes: Buffer, output: Output): void {
  spendBytes(bytes.length, output)
  output.raw(bytes)
}

/** Other values take at most ten bytes for each step. */
function spendBytes(size: number, output: Output): void {
  spend(size >> 6, output)
  if (output.length + size > BYTES_MAX) throw invalidAt([], `takes more than ${BYTES_MAX} bytes`)
}

function spend(steps: number, output: Output): void {
  output.steps += steps
  if (output.steps > STEPS_MAX) throw invalidAt([], 'is too large or too complex to encode')
}

/** A number beyond 2^53 is rejected, because it has already lost digits. */
function integerOf(value: unknown, kind: 'int' | 'long'): number | bigint | undefined {
  if (value instanceof JsonNumber)
    return integerOf(value.isInteger ? value.digits : Number(value), 'long')
  if (typeof value === 'bigint') return value
  if (typeof value === 'number') return Number.isSafeInteger(value) ? value : undefined
  const isLong = kind === 'long' && typeof value === 'string' && /^-?\d{1,19}$/.test(value)
  return isLong ? BigInt(value) : undefined
}

function bytesOf(value: unknown, type: AvroType): Buffer | undefined {
  if (types.isUint8Array(value)) return Buffer.from(value)
  const decimal = decimalOf(type)
  if (
    decimal &&
    (['string', 'number', 'bigint'].includes(typeof value) || value instanceof JsonNumber)
  ) {
    return decimalBytes(String(value), decimal, type.kind === 'fixed' ? type.size : undefined)
  }
  const isBytes = typeof value === 'string' && !/[\u0100-\uffff]/.test(value)
  return isBytes ? Buffer.from(value, 'latin1') : undefined
}

function wrongType(value: unknown, type: AvroType): Mismatch {
  const limits = { depth: 0, maxArrayLength: 5, maxStringLength: 60, breakLength: Infinity }
  const problem = () => {
    const found = value instanceof JsonNumber ? value.digits : inspect(value, limits)
    return `must be ${expected(type, value)}, but is ${found.slice(0, 200)}`
  }
  return { path: [], problem, isWrongType: true }
}

function expected(type: AvroType, value: unknown): string {
  const decimal = decimalOf(type)
  if (decimal) {
    return `a decimal with at most ${decimal.precision - decimal.scale} digits before the point and ${decimal.scale} after it`
  }
  const time = /^date$|timestamp-/.test(logicalTypeOf(type)) ? ' or an ISO 8601 time' : ''
  switch (type.kind) {
    case 'null':
      return 'null'
    case 'int':
      return `an int${time}`
    case 'long':
      return `a long (as a string beyond 2^53)${time}`
    case 'string':
      return wantedString(value)
    case 'array':
      return 'an array'
    case 'bytes':
    case 'fixed':
      return `${type.kind === 'fixed' ? `${type.size} ` : ''}bytes (a string with one character up to U+00FF for each)`
    case 'enum':
      return `one of [${type.symbols.slice(0, CHOICES_SHOWN).join(', ')}]`
    case 'record':
      return `a record '${type.name}'`
    case 'union':
      return (
        type.branches
          .slice(0, CHOICES_SHOWN)
          .map((each) => expected(each, value))
          .join(' or ') || 'in an empty union'
      )
    default:
      return `a ${typeNameOf(type)}`
  }
}
