import { fromBinary, toJson } from '@bufbuild/protobuf'
import { AnySchema, FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'
import { utf8At } from '../model/bytes.ts'
import { DEPTH_MAX, InvalidValue } from '../model/schema.ts'
import { setOwn } from '../model/values.ts'
import { hasPresence, isRepeated, mapOf, type ProtoField, type ProtoMessage } from './model.ts'
import type { Scalar } from './scalars.ts'
import {
  AS_JSON,
  AS_STRING,
  hasOwnForm,
  isAny,
  isNullValue,
  JSON_LIMITS,
  typeAt,
  wrappedBy,
} from './well-known.ts'
import {
  bufferOf,
  readFields,
  scalarBytes,
  type WireFields,
  type WireReading,
  zeroOf,
} from './wire.ts'

export type Decoding = WireReading & {
  /** An empty message takes two bytes, but gives all its fields. This limits their number. */
  fieldsLeft: number
  /** For the names of fields and enum values. */
  charactersLeft: number
}

/** Buf's library converts a timestamp or the like, which takes as long as reading many values. */
const STEPS_PER_OWN_FORM = 8

/** @param parts - one message, whose parts are merged */
export function decodeMessage(
  type: ProtoMessage,
  parts: Scalar[],
  d: Decoding,
  depth = 1,
): unknown {
  try {
    if (depth > DEPTH_MAX) throw new Error(`the record nests deeper than ${DEPTH_MAX} levels`)
    d.fieldsLeft -= type.fields.length
    if (d.fieldsLeft < 0) throw new Error('the record has too many fields for its size')
    const fields = readFields(type, parts, d)
    const special = hasOwnForm(type) ? ownForm(type, parts, fields, d, depth) : undefined
    return special === undefined ? objectOf(type, fields, d, depth) : special
  } catch (error) {
    if (error instanceof InvalidValue || !(error instanceof Error)) throw error
    const cause = error instanceof RangeError ? 'the record ends too early' : error.message
    throw new InvalidValue(`cannot read the message ${type.fullName}: ${cause}`)
  }
}

function counted(name: string, d: Decoding): string {
  d.charactersLeft -= name.length
  if (d.charactersLeft < 0) throw new Error('the record is too long as JSON for its size')
  return name
}

function objectOf(type: ProtoMessage, fields: WireFields, d: Decoding, depth: number): object {
  const missing = type.required.find((field) => !fields.has(field))
  if (missing) throw new Error(`the required field ${missing.proto.name} is missing`)
  const json = {}
  let left = fields.size
  for (const field of type.fields) {
    const values = fields.get(field)
    if (values !== undefined) left--
    else if (hasPresence(field)) continue
    setOwn(json, counted(field.key, d), jsonOf(field, values ?? [], d, depth))
  }
  if (left === 0) return json
  for (const [field, values] of fields) {
    if (field.extendee) setOwn(json, counted(field.key, d), jsonOf(field, values, d, depth))
  }
  return json
}

function jsonOf(field: ProtoField, values: Scalar[], d: Decoding, depth: number): unknown {
  if (!isRepeated(field)) return single(field, values, d, depth)
  const map = mapOf(field)
  if (!map || !field.message) return values.map((value) => single(field, [value], d, depth))
  const json = {}
  for (const bytes of values) {
    const entry = readFields(field.message, [bytes], d)
    const key = single(map.key, entry.get(map.key) ?? [], d, depth)
    setOwn(json, String(key), single(map.value, entry.get(map.value) ?? [], d, depth))
  }
  return json
}

/** @param values - all that the record has for one value. Of several scalars, the last one counts */
function single(field: ProtoField, values: Scalar[], d: Decoding, depth: number): unknown {
  if (field.message) return decodeMessage(field.message, values, d, depth + 1)
  const value = values.at(-1) ?? zeroOf(field)
  if (typeof value === 'boolean') return value
  if (typeof value === 'number') return Number.isFinite(value) ? value : String(value)
  if (typeof value !== 'bigint') {
    if (field.proto.type !== Type.STRING) return value.toString('base64')
    const text = utf8At(value)
    if (text !== undefined) return text
    throw new Error(`the field ${field.proto.name} is no valid UTF-8`)
  }
  if (isNullValue(field)) return null
  const number = Number(value)
  const name = field.enum?.names.get(number)
  if (name !== undefined) return counted(name, d)
  return Number.isSafeInteger(number) ? number : String(value)
}

/** Gives undefined if the message must be shown field by field. */
function ownForm(
  type: ProtoMessage,
  parts: Scalar[],
  fields: WireFields,
  d: Decoding,
  depth: number,
) {
  const wrapped = wrappedBy(type)
  if (wrapped) return single(wrapped, fields.get(wrapped) ?? [], d, depth)
  const bytes = Buffer.concat(parts.map(scalarBytes))
  d.spend?.(STEPS_PER_OWN_FORM)
  if (isAny(type)) {
    const { typeUrl, value } = fromBinary(AnySchema, bytes)
    if (typeUrl === '' && value.length === 0) return {}
    const held = typeAt(type, typeUrl)
    if (!held) return { '@type': typeUrl, value: bufferOf(value).toString('base64') }
    const json = decodeMessage(held, [bufferOf(value)], d, depth + 1)
    return { '@type': typeUrl, ...(hasOwnForm(held) ? { value: json } : Object(json)) }
  }
  const schema = AS_STRING.get(type.fullName) ?? AS_JSON.get(type.fullName)
  try {
    return schema && toJson(schema, fromBinary(schema, bytes, JSON_LIMITS))
  } catch (error) {
    // A timestamp after the year 9999, for example, has no string.
    if (AS_STRING.has(type.fullName)) return undefined
    throw error
  }
}
