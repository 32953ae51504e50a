/**
 * Reads and writes the fields of one message in Protobuf's binary format.
 *
 * Buf's `fromBinary` cannot serve for records: it ignores wire types, so it turns a record of another
 * schema into wrong values, and its work is not bounded by the size of the record.
 */
import { BinaryReader, WireType } from '@bufbuild/protobuf/wire'
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'
import { ByteOutput } from '../model/bytes.ts'
import { DEPTH_MAX } from '../model/schema.ts'
import { shortFloat } from '../model/values.ts'
import {
  isDelimited,
  isOpen,
  isPackable,
  isPacked,
  isRepeated,
  oneofOf,
  type ProtoField,
  type ProtoMessage,
} from './model.ts'
import type { Scalar } from './scalars.ts'

/** The values of each field, in the order of the record. A nested message stays in its bytes. */
export type WireFields = Map<ProtoField, Scalar[]>

export type WireReading = {
  /** Is called for each field or enum value that the schema lacks, and that is skipped. */
  onUnknown?: () => void
  /** A step takes about as long as reading one value. */
  spend?: (steps: number) => void
}

/** The end of a group is found by reading all of it, and that again at each level of groups. */
const GROUP_BYTES_PER_STEP = 4
const STEPS_PER_MESSAGE = 8

type Codec = {
  wireType: WireType
  read(reader: BinaryReader): Scalar
  write(output: ByteOutput, value: Scalar): void
}

const { Varint, Bit32, Bit64, LengthDelimited, StartGroup, EndGroup } = WireType
const NO_BYTES = Buffer.alloc(0)

export const bufferOf = (bytes: Uint8Array): Buffer =>
  Buffer.isBuffer(bytes) ? bytes : Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength)

export const scalarBytes = (value: Scalar | undefined): Buffer =>
  Buffer.isBuffer(value) ? value : NO_BYTES

function writeInteger(
  output: ByteOutput,
  given: Scalar,
  wireType: WireType,
  isZigzag: boolean,
): void {
  const value = typeof given === 'bigint' ? given : Number(given)
  if (isZigzag) output.zigzag(value)
  else if (wireType === Varint) output.varint(value < 0 ? BigInt.asUintN(64, BigInt(value)) : value)
  else {
    const at = output.grow(8)
    output.bytes.writeBigUInt64LE(BigInt.asUintN(64, BigInt(value)), at)
    if (wireType === Bit32) output.length -= 4
  }
}

function integer(
  name: `${'int' | 'uint' | 'sint' | 'fixed' | 'sfixed'}${32 | 64}`,
  wireType: WireType,
): Codec {
  const isZigzag = name.startsWith('sint')
  return {
    wireType,
    read: (reader) => BigInt(reader[name]()),
    write: (output, value) => writeInteger(output, value, wireType, isZigzag),
  }
}

const BYTES: Codec = {
  wireType: LengthDelimited,
  read: (reader) => bufferOf(reader.bytes()),
  write(output, value) {
    output.varint(scalarBytes(value).length)
    output.raw(scalarBytes(value))
  },
}

const CODECS: Record<Type, Codec> = {
  [Type.INT32]: integer('int32', Varint),
  [Type.INT64]: integer('int64', Varint),
  [Type.UINT32]: integer('uint32', Varint),
  [Type.UINT64]: integer('uint64', Varint),
  [Type.SINT32]: integer('sint32', Varint),
  [Type.SINT64]: integer('sint64', Varint),
  [Type.FIXED32]: integer('fixed32', Bit32),
  [Type.FIXED64]: integer('fixed64', Bit64),
  [Type.SFIXED32]: integer('sfixed32', Bit32),
  [Type.SFIXED64]: integer('sfixed64', Bit64),
  [Type.ENUM]: integer('int32', Varint),
  [Type.BOOL]: {
    wireType: Varint,
    read: (reader) => reader.bool(),
    write: (output, value) => output.varint(Number(value === true)),
  },
  [Type.FLOAT]: {
    wireType: Bit32,
    read: (reader) => shortFloat(reader.float()),
    write: (output, value) => output.floating(Number(value), 4),
  },
  [Type.DOUBLE]: {
    wireType: Bit64,
    read: (reader) => reader.double(),
    write: (output, value) => output.floating(Number(value), 8),
  },
  [Type.STRING]: BYTES,
  [Type.BYTES]: BYTES,
  [Type.MESSAGE]: BYTES,
  [Type.GROUP]: BYTES,
}

/** The value of a field that a record leaves out. */
export function zeroOf(field: ProtoField): Scalar {
  const { type } = field.proto
  if (CODECS[type] === BYTES) return NO_BYTES
  if (type === Type.FLOAT || type === Type.DOUBLE) return 0
  if (type === Type.BOOL) return false
  const closed = field.enum && !isOpen(field.enum) ? field.enum : undefined
  return BigInt(closed?.proto.value[0]?.number ?? 0)
}

export const isZero = (value: Scalar): boolean =>
  Buffer.isBuffer(value) ? value.length === 0 : Object.is(Number(value), 0)

/**
 * @param parts - one message. A record may hold a message in several parts, which are merged
 * @throws Error if the bytes are malformed
 */
export function readFields(
  message: ProtoMessage,
  parts: Scalar[],
  reading: WireReading = {},
): WireFields {
  const { onUnknown, spend } = reading
  spend?.(STEPS_PER_MESSAGE)
  const fields: WireFields = new Map()
  const chosen: ProtoField[] = []
  const add = (field: ProtoField, value: Scalar) => {
    spend?.(1)
    if (field.enum && !field.enum.names.has(Number(value)) && !isOpen(field.enum)) {
      return onUnknown?.()
    }
    const oneof = oneofOf(field)
    if (oneof !== undefined) {
      const before = chosen[oneof]
      if (before !== undefined && before !== field) fields.delete(before)
      chosen[oneof] = field
    }
    if (fields.get(field)?.push(value) === undefined) fields.set(field, [value])
  }
  for (const part of parts) {
    if (scalarBytes(part).length === 0) continue
    const reader = new BinaryReader(scalarBytes(part))
    while (reader.pos < reader.len) {
      const [number, wireType] = reader.tag()
      const [field, start] = [message.byNumber.get(number), reader.pos]
      if (field === undefined) {
        reader.skip(wireType, number, DEPTH_MAX)
        onUnknown?.()
        continue
      }
      try {
        readValues(reader, field, wireType, add)
      } catch (error) {
        if (!(error instanceof RangeError)) throw error
        throw new Error(`the record ends too early, in the field ${field.proto.name}`)
      }
      if (wireType === StartGroup) spend?.((reader.pos - start) / GROUP_BYTES_PER_STEP)
    }
  }
  return fields
}

function readValues(
  reader: BinaryReader,
  field: ProtoField,
  wireType: WireType,
  add: (field: ProtoField, value: Scalar) => void,
): void {
  const { number, type } = field.proto
  const codec = CODECS[type]
  if (wireType === StartGroup && field.message) {
    const endTagLength = Math.ceil((32 - Math.clz32(number) + 3) / 7)
    add(field, bufferOf(reader.skip(wireType, number, DEPTH_MAX).subarray(0, -endTagLength)))
  } else if (wireType === codec.wireType) add(field, codec.read(reader))
  else if (wireType === LengthDelimited && isPackable(field)) {
    const packed = new BinaryReader(reader.bytes())
    while (packed.pos < packed.len) add(field, codec.read(packed))
  } else throw new Error(`the record has another type for the field ${field.proto.name}`)
}

export function writeField(output: ByteOutput, field: ProtoField, values: Scalar[]): void {
  const { number, type } = field.proto
  const codec = CODECS[type]
  if (values.length > 0 && isRepeated(field) && isPacked(field)) {
    const packed = new ByteOutput()
    for (const value of values) codec.write(packed, value)
    output.varint(8 * number + LengthDelimited)
    BYTES.write(output, packed.result())
    return
  }
  const isGroup = field.message !== undefined && isDelimited(field)
  for (const value of values) {
    output.varint(8 * number + (isGroup ? StartGroup : codec.wireType))
    if (!isGroup) codec.write(output, value)
    else {
      output.raw(scalarBytes(value))
      output.varint(8 * number + EndGroup)
    }
  }
}

export function writeFields(fields: Iterable<[ProtoField, Scalar[]]>): Buffer {
  const output = new ByteOutput()
  for (const [field, values] of fields) writeField(output, field, values)
  return output.result()
}

export const byNumber = (a: ProtoField, b: ProtoField): number => a.proto.number - b.proto.number
