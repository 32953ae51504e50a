import { create, fromJson, type JsonValue, toBinary } from '@bufbuild/protobuf'
import {
  AnySchema,
  TimestampSchema,
  FieldDescriptorProto_Type as Type,
  ValueSchema,
} from '@bufbuild/protobuf/wkt'
import { isUint8Array } from '../../../util/platform/values.ts'
import { JsonNumber } from '../model/json-text.ts'
import { DEPTH_MAX, InvalidValue } from '../model/schema.ts'
import { isPlainObject, isRealDay, isUnicode, wantedString } from '../model/values.ts'
import {
  hasPresence,
  isOpen,
  isRepeated,
  mapOf,
  oneofOf,
  type ProtoField,
  type ProtoMessage,
  shortened,
  typeWord,
} from './model.ts'
import { fitsType, type Scalar } from './scalars.ts'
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
import { bufferOf, byNumber, isZero, type WireFields, writeFields } from './wire.ts'

/** The location of a value, such as `Order.items[2].price`. */
type At = { outer: At | undefined; step: string | number; depth: number }

/** Only an error needs the text. */
const pathOf = ({ outer, step }: At): string =>
  outer === undefined
    ? String(step)
    : pathOf(outer) + (typeof step === 'number' ? `[${step}]` : step)

const inside = (outer: At, step: At['step']): At => ({ outer, step, depth: outer.depth })
const rejected = (at: At, cause: string) => new InvalidValue(`${pathOf(at)} ${cause}`)

function mismatch(at: At, wanted: string, value: unknown): InvalidValue {
  const kind = Array.isArray(value) ? 'an array' : 'an object'
  const text = typeof value === 'string' ? JSON.stringify(shortened(value)) : undefined
  const isComposite = typeof value === 'object' && value !== null && !(value instanceof JsonNumber)
  const found = isComposite ? kind : (text ?? String(value))
  return rejected(at, `must be ${wanted}, but is ${shortened(found)}`)
}

export const encodeMessage = (type: ProtoMessage, value: unknown): Buffer =>
  messageOf(type, value, { outer: undefined, step: type.proto.name, depth: 0 })

function messageOf(type: ProtoMessage, value: unknown, outer: At): Buffer {
  const at = { outer, step: '', depth: outer.depth + 1 }
  if (at.depth > DEPTH_MAX) {
    throw new InvalidValue(`${shortened(pathOf(at))} nests deeper than ${DEPTH_MAX} levels`)
  }
  const special = hasOwnForm(type) ? ownForm(type, value, at) : undefined
  if (special) return special
  if (!isPlainObject(value)) throw mismatch(at, 'an object', value)
  const fields: WireFields = new Map()
  const chosen: string[] = []
  let [isSorted, lastNumber] = [true, 0]
  for (const key of Object.keys(value)) {
    const inner = value[key]
    if (inner === undefined) continue
    const field = type.byName.get(key)
    if (field === undefined) {
      const known = shortened(type.fields.map((one) => one.key).join(', ')) || 'none'
      throw rejected(at, `has no field ${JSON.stringify(shortened(key))}. Its fields are: ${known}`)
    }
    if (inner === null && !takesNull(field)) continue
    const place = inside(at, `.${key}`)
    if (fields.has(field)) throw rejected(place, 'is given in both spellings')
    const oneof = oneofOf(field)
    if (oneof !== undefined) {
      if (chosen[oneof])
        throw rejected(place, `and ${chosen[oneof]} are in one oneof. Give only one`)
      chosen[oneof] = key
    }
    fields.set(field, valuesOf(field, inner, place))
    isSorted &&= field.proto.number > lastNumber
    lastNumber = field.proto.number
  }
  const missing = type.required.find((field) => !fields.has(field))
  if (missing) throw rejected(inside(at, `.${missing.key}`), 'is required')
  return writeFields(isSorted ? fields : [...fields].sort(([a], [b]) => byNumber(a, b)))
}

const takesNull = (field: ProtoField): boolean =>
  !isRepeated(field) && (isNullValue(field) || field.message?.fullName === ValueSchema.typeName)

function valuesOf(field: ProtoField, value: unknown, at: At): Scalar[] {
  const map = mapOf(field)
  if (map) {
    const entries =
      value instanceof Map ? [...value] : isPlainObject(value) && Object.entries(value)
    if (!entries) throw mismatch(at, 'an object', value)
    return entries.map(([key, inner]) => {
      const place = inside(at, `[${JSON.stringify(shortened(String(key)))}]`)
      const isFlag = map.key.proto.type === Type.BOOL && (key === 'true' || key === 'false')
      return writeFields([
        [map.key, [single(map.key, isFlag ? key === 'true' : key, inside(place, "'s key"))]],
        [map.value, [single(map.value, inner, place)]],
      ])
    })
  }
  if (isRepeated(field)) {
    if (!Array.isArray(value)) throw mismatch(at, 'an array', value)
    return Array.from(value, (item, i) => single(field, item, inside(at, i)))
  }
  const scalar = single(field, value, at)
  return isZero(scalar) && !hasPresence(field) ? [] : [scalar]
}

function single(field: ProtoField, value: unknown, at: At): Scalar {
  if (field.message) return messageOf(field.message, value, at)
  switch (field.proto.type) {
    case Type.STRING:
      if (isUnicode(value)) return Buffer.from(value)
      throw mismatch(at, wantedString(value), value)
    case Type.BYTES:
      return binaryOf(value, at)
    case Type.BOOL:
      if (typeof value === 'boolean') return value
      throw mismatch(at, 'true or false', value)
    case Type.FLOAT:
    case Type.DOUBLE:
      return floatOf(field, value, at)
    case Type.ENUM:
      return enumOf(field, value, at)
    default:
      return integerOf(field, value, at)
  }
}

function binaryOf(value: unknown, at: At): Buffer {
  if (isUint8Array(value)) return bufferOf(value)
  const digits = typeof value === 'string' ? /^([\w+/-]*)={0,2}$/.exec(value)?.[1] : undefined
  if (digits !== undefined && digits.length % 4 !== 1) return Buffer.from(digits, 'base64')
  throw mismatch(at, 'a string in base64', value)
}

function floatOf(field: ProtoField, value: unknown, at: At): number {
  if (typeof value === 'number' && field.proto.type === Type.DOUBLE) return value
  const isText = typeof value === 'string' && /^(NaN|-?Infinity|-?\d[\d.eE+-]*)$/.test(value)
  const isNumber =
    typeof value === 'number' || typeof value === 'bigint' || value instanceof JsonNumber
  const number = Number(isText || isNumber ? value : '?')
  if (Number.isNaN(number) && value !== 'NaN' && typeof value !== 'number') {
    throw mismatch(at, 'a number', value)
  }
  const { type } = field.proto
  const stored = type === Type.FLOAT ? Math.fround(number) : number
  if (!Number.isFinite(stored) && String(value) !== String(stored)) {
    throw mismatch(at, `in the range of ${typeWord(type)}`, value)
  }
  return number
}

function integerOf({ proto }: ProtoField, given: unknown, at: At): number | bigint {
  // These fit all types.
  if (typeof given === 'number' && given > 0 && (given | 0) === given) return given
  const value = !(given instanceof JsonNumber)
    ? given
    : given.isInteger
      ? given.digits
      : Number(given)
  const isText = typeof value === 'string' && /^-?\d{1,30}$/.test(value)
  const isWhole = typeof value === 'number' && Number.isInteger(value)
  if (!isText && !isWhole && typeof value !== 'bigint') throw mismatch(at, 'a whole number', given)
  const integer = BigInt(value)
  if (!fitsType(proto.type, integer)) {
    throw mismatch(at, `in the range of ${typeWord(proto.type)}`, given)
  }
  if (isWhole && !Number.isSafeInteger(value)) {
    throw rejected(at, 'is beyond 2^53, where numbers lose digits. Give it as a string')
  }
  return integer
}

function enumOf(field: ProtoField, value: unknown, at: At): number | bigint {
  if (value === null && isNullValue(field)) return 0n
  const type = field.enum
  const number = typeof value === 'string' ? type?.numbers.get(value) : value
  if (type && typeof number === 'number' && (type.names.has(number) || isOpen(type))) {
    return integerOf(field, number, at)
  }
  throw mismatch(at, `one of ${shortened([...(type?.numbers.keys() ?? [])].join(', '))}`, value)
}

/** Gives undefined if the value has the form of an ordinary message. */
function ownForm(type: ProtoMessage, value: unknown, at: At): Buffer | undefined {
  if (isPlainObject(value) && !AS_JSON.has(type.fullName)) {
    return isAny(type) && '@type' in value ? anyOf(type, value, at) : undefined
  }
  const wrapped = wrappedBy(type)
  if (wrapped) return writeFields([[wrapped, valuesOf(wrapped, value, at)]])
  const schema = AS_STRING.get(type.fullName) ?? AS_JSON.get(type.fullName)
  if (schema === undefined) return undefined
  try {
    // Buf checks the value. The detour gives a Date its string, and drops `undefined`.
    const json: JsonValue = JSON.parse(JSON.stringify(value, unchanged))
    if (schema === TimestampSchema && !isRealDay(String(json).slice(0, 10))) {
      throw new Error(JSON.stringify(json))
    }
    return bufferOf(toBinary(schema, fromJson(schema, json, JSON_LIMITS)))
  } catch (error) {
    const cause =
      error instanceof Error ? error.message.replace(/^cannot decode .*?JSON: /, '') : ''
    throw rejected(at, `is no valid ${type.fullName}: ${shortened(cause.split('\n', 1).join())}`)
  }
}

/** A replacer for `JSON.stringify`. It rejects a value that a `Struct` would hold as another one. */
function unchanged(key: string, value: unknown): unknown {
  const plain = value instanceof JsonNumber ? Number(value) : value
  const isRounded = value instanceof JsonNumber && value.isInteger && String(plain) !== value.digits
  const isChanged =
    typeof plain === 'number'
      ? isRounded || !Number.isFinite(plain)
      : typeof plain === 'string'
        ? !isUnicode(plain)
        : plain instanceof Map || plain instanceof Set
  if (isChanged || !isUnicode(key)) throw new Error(`${JSON.stringify(key)} cannot hold ${value}`)
  return plain
}

function anyOf(type: ProtoMessage, any: Record<string, unknown>, at: At): Buffer {
  const { '@type': typeUrl, ...rest } = any
  if (typeof typeUrl !== 'string') throw mismatch(inside(at, '.@type'), 'a string', typeUrl)
  const held = typeAt(type, typeUrl)
  if (!held && Object.keys(rest).join() !== 'value') {
    const name = JSON.stringify(shortened(typeUrl))
    throw rejected(at, `has the unknown type ${name}. Import it, or give only "value", in base64`)
  }
  const value = held
    ? messageOf(held, hasOwnForm(held) ? rest['value'] : rest, at)
    : binaryOf(rest['value'], inside(at, '.value'))
  return bufferOf(toBinary(AnySchema, create(AnySchema, { typeUrl, value })))
}
