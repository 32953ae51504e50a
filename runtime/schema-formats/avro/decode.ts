/** Reads Avro's binary encoding into plain JSON. */
import { utf8At } from '../model/bytes.ts'
import { DEPTH_MAX } from '../model/schema.ts'
import { nameCharactersFor, setOwn, shortFloat } from '../model/values.ts'
import { decimalOf, decimalText } from './logical-types.ts'
import { invalidAt, type ValuePath } from './path.ts'
import { type AvroType, type Collection, typeNameOf } from './types.ts'
import { wrappedIfAmbiguous } from './unions.ts'

/** A null and an empty record take no bytes, so a short payload could ask for billions of them. */
const VALUES_PER_BYTE = 3
const VALUES_FREE = 100_000
const VALUES_MAX = 5_000_000

type Input = {
  bytes: Buffer
  at: number
  path: ValuePath
  valuesLeft: number
  charactersLeft: number
}

/** @throws InvalidValue */
export function decodeAvro(bytes: Buffer, type: AvroType): unknown {
  const valuesLeft = Math.min(VALUES_FREE + VALUES_PER_BYTE * bytes.length, VALUES_MAX)
  const input: Input = {
    bytes,
    at: 0,
    path: [],
    valuesLeft,
    charactersLeft: nameCharactersFor(bytes),
  }
  // Confluent's serializers write no length if the whole schema is "bytes".
  if (type.kind === 'bytes') return bytesAsJson(bytes, type, input)
  const value = read(type, input)
  if (input.at === bytes.length) return value
  throw invalidAt([], `ends after ${input.at} of ${bytes.length} bytes, so it has another schema`)
}

function read(type: AvroType, input: Input): unknown {
  if (--input.valuesLeft < 0)
    throw invalidAt(input.path, 'is beyond the limit on the number of values')
  switch (type.kind) {
    case 'null':
      return null
    case 'boolean':
      return choose([false, true], input.bytes.readUInt8(skip(1, input)), 'boolean', input)
    case 'int': {
      const integer = readInteger(input)
      if (typeof integer === 'number' && (integer | 0) === integer) return integer
      throw invalidAt(input.path, `is ${integer}, which is too large for an int`)
    }
    case 'long':
      return readInteger(input)
    case 'float':
      return floatingAsJson(shortFloat(input.bytes.readFloatLE(skip(4, input))))
    case 'double':
      return floatingAsJson(input.bytes.readDoubleLE(skip(8, input)))
    case 'string':
      return readString(input)
    case 'bytes':
      return bytesAsJson(take(Number(readInteger(input)), input), type, input)
    case 'fixed':
      return bytesAsJson(take(type.size, input), type, input)
    case 'enum':
      return counted(choose(type.symbols, readInteger(input), 'symbol', input), input)
    case 'array':
    case 'map':
      return readCollection(type, input)
    case 'record': {
      const json = {}
      for (const { name, type: part } of type.fields.values()) {
        setOwn(json, counted(name, input), readPart(name, part, input))
      }
      return json
    }
    case 'union': {
      const branch = choose(type.branches, readInteger(input), 'branch', input)
      const value = read(branch, input)
      const json = wrappedIfAmbiguous(value, branch, type)
      if (json !== value) counted(typeNameOf(branch), input)
      return json
    }
  }
}

/** For a text whose length the schema decides, and not the record. */
function counted(text: string, input: Input): string {
  input.charactersLeft -= text.length
  if (input.charactersLeft < 0)
    throw invalidAt([], 'is too long as JSON for the size of its record')
  return text
}

function readPart(step: ValuePath[number], type: AvroType, input: Input): unknown {
  if (input.path.push(step) > DEPTH_MAX)
    throw invalidAt([], `nests deeper than ${DEPTH_MAX} levels`)
  const value = read(type, input)
  input.path.pop()
  return value
}

function readCollection({ kind, element }: Collection, input: Input): unknown {
  const items: unknown[] = []
  const keys: string[] = []
  for (let count = Number(readInteger(input)); count !== 0; count = Number(readInteger(input))) {
    // The size of the block in bytes follows a negative count.
    if (count < 0) readInteger(input)
    for (let left = Math.abs(count); left > 0; left--) {
      if (kind === 'map') keys.push(readString(input))
      items.push(readPart(keys.at(-1) ?? items.length, element, input))
    }
  }
  return kind === 'array' ? items : Object.fromEntries(keys.map((key, at) => [key, items[at]]))
}

/** A zigzag varint. Beyond 2^53, it is a decimal string. */
function readInteger(input: Input): number | string {
  const start = input.at
  let zigzag = 0
  for (let weight = 1, byte = 0x80; byte >= 0x80; weight *= 128) {
    const next = input.bytes[input.at]
    if (next === undefined) throw endsEarly(input)
    if (input.at++ === start + 9 && next > 1) throw invalidAt(input.path, 'has more than 64 bits')
    byte = next
    zigzag += (byte & 0x7f) * weight
  }
  if (Number.isSafeInteger(zigzag)) return zigzag % 2 === 0 ? zigzag / 2 : -(zigzag + 1) / 2
  const bytes = input.bytes.subarray(start, input.at)
  const exact = bytes.reduceRight((sum, byte) => (sum << 7n) | BigInt(byte & 0x7f), 0n)
  const integer = (exact >> 1n) ^ -(exact & 1n)
  return Number.isSafeInteger(Number(integer)) ? Number(integer) : String(integer)
}

function readString(input: Input): string {
  const text = utf8At(input.bytes, skip(Number(readInteger(input)), input), input.at)
  if (text === undefined) throw invalidAt(input.path, 'is no valid UTF-8')
  return text
}

/** @returns the position of the skipped bytes */
function skip(length: number, input: Input): number {
  if (length < 0) throw invalidAt(input.path, `has the negative length ${length}`)
  if (length > input.bytes.length - input.at) throw endsEarly(input)
  input.at += length
  return input.at - length
}

const take = (length: number, input: Input): Buffer =>
  input.bytes.subarray(skip(length, input), input.at)

function choose<Choice>(all: Choice[], index: number | string, noun: string, input: Input): Choice {
  const choice = all[Number(index)]
  if (choice !== undefined) return choice
  throw invalidAt(input.path, `has the ${noun} number ${index}, which the schema lacks`)
}

/** Avro's JSON encoding has one character for each byte. */
function bytesAsJson(bytes: Buffer, type: AvroType, input: Input): string {
  const decimal = decimalOf(type)
  if (!decimal) return bytes.toString('latin1')
  const text = decimalText(bytes, decimal)
  if (text === undefined) throw invalidAt(input.path, `has more than ${decimal.precision} digits`)
  return counted(text, input)
}

/** JSON has no NaN and no infinity. */
const floatingAsJson = (number: number): number | string =>
  Number.isFinite(number) ? number : String(number)

const endsEarly = ({ path }: Input) => invalidAt(path, 'is cut off by the end of the data')
