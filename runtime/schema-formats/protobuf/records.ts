/**
 * The payload of a record: the path to its message, and then the message. The path is a count and
 * that many indexes, all as zigzag varints. The path [0] is a single zero byte.
 */
import { BinaryReader } from '@bufbuild/protobuf/wire'
import { ByteOutput } from '../model/bytes.ts'
import { DEPTH_MAX, InvalidValue } from '../model/schema.ts'
import { nameCharactersFor } from '../model/values.ts'
import { type Decoding, decodeMessage } from './decode.ts'
import { encodeMessage } from './encode.ts'
import { isMapEntry, type ProtoFile, type ProtoMessage, shortened } from './model.ts'

/** A record without a path is tried with this many messages. */
const GUESSES_MAX = 8
/** A record may give this many fields, and one more for each of its bytes. */
const FIELDS_PER_RECORD = 500_000
/** Enough for a record of any size that holds only timestamps, or messages of four bytes. */
const STEPS = { free: 1_000_000, perByte: 2.5 }
/** A field's tag is at least this, since fields count from 1. */
const TAG_MIN = 8

type Reading = { type: ProtoMessage; bytes: Buffer }

/** A file that only passes on a public import stands for that import. */
const messagesOf = (file: ProtoFile): ProtoMessage[] =>
  file.messages.length > 0
    ? file.messages
    : ([...file.exported].find((one) => one.messages.length > 0)?.messages ?? [])

const withoutEntries = (messages: ProtoMessage[]) => messages.filter((one) => !isMapEntry(one))

function limitsFor(payload: Buffer): Decoding {
  let stepsLeft = STEPS.free + STEPS.perByte * payload.length
  return {
    fieldsLeft: FIELDS_PER_RECORD + payload.length,
    charactersLeft: nameCharactersFor(payload),
    spend(steps) {
      stepsLeft -= steps
      if (stepsLeft < 0) throw new Error('the record takes too much work for its size')
    },
  }
}

export const decodeProto = (file: ProtoFile, payload: Buffer): unknown => read(file, payload).json

/** The full name of the payload's message, unless that is the first one. */
export function messageIn(file: ProtoFile, payload: Buffer): string | undefined {
  if (payload[0] === 0) return undefined
  const { type } = read(file, payload)
  return type === messagesOf(file)[0] ? undefined : type.fullName
}

function onUnknown(): never {
  throw new InvalidValue('the record has a field that the message lacks')
}

function read(file: ProtoFile, payload: Buffer): { type: ProtoMessage; json: unknown } {
  const readings = readingsOf(file, payload)
  // Take the first reading that explains every byte.
  let exactly: Decoding | undefined
  for (const { type, bytes } of readings.length > 1 ? readings : []) {
    try {
      exactly ??= Object.assign(limitsFor(payload), { onUnknown })
      return { type, json: decodeMessage(type, [bytes], exactly) }
    } catch (error) {
      if (!(error instanceof InvalidValue)) throw error
    }
  }
  const [first] = readings
  if (first)
    return { type: first.type, json: decodeMessage(first.type, [first.bytes], limitsFor(payload)) }
  throw new InvalidValue('the record names a message that its schema does not have')
}

/** The ways to read a payload, with the likeliest one first. */
function readingsOf(file: ProtoFile, payload: Buffer): Reading[] {
  const messages = messagesOf(file)
  if (payload[0] === 0 && messages[0]) return [{ type: messages[0], bytes: payload.subarray(1) }]
  const path = readPath(payload)
  // The clients for Java, Python and Go count the entries of maps. The one for Node does not.
  const types = [(all: ProtoMessage[]) => all, withoutEntries].flatMap((counted) => {
    let type: ProtoMessage | undefined
    let choices = messages
    for (const index of path?.indexes ?? []) {
      type = counted(choices)[index]
      choices = type?.messages ?? []
    }
    return type && !isMapEntry(type) ? [type] : []
  })
  const withPath = [...new Set(types)].map((type) => ({ type, bytes: payload.subarray(path?.end) }))
  // The kafkajs client writes no path. A path of up to three indexes cannot be taken for a field.
  if ((payload[0] ?? TAG_MIN) < TAG_MIN) return withPath
  return [...withPath, ...messages.slice(0, GUESSES_MAX).map((type) => ({ type, bytes: payload }))]
}

function readPath(payload: Buffer): { indexes: number[]; end: number } | undefined {
  const reader = new BinaryReader(payload)
  try {
    const length = reader.sint32()
    if (length < 0 || length > DEPTH_MAX) return undefined
    const indexes = length === 0 ? [0] : Array.from({ length }, () => reader.sint32())
    return { indexes, end: reader.pos }
  } catch {
    return undefined
  }
}

export function encodeProto(file: ProtoFile, value: unknown, name: string | undefined): Buffer {
  const type = messageNamed(file, name)
  const indexes: number[] = []
  for (let one: ProtoMessage | undefined = type; one;) {
    const outer: ProtoMessage | undefined = one.parent.kind === 'message' ? one.parent : undefined
    indexes.unshift(withoutEntries((outer ?? one.file).messages).indexOf(one))
    one = outer
  }
  const output = new ByteOutput()
  const isFirst = indexes.length === 1 && indexes[0] === 0
  for (const number of isFirst ? [0] : [indexes.length, ...indexes]) output.zigzag(number)
  output.raw(encodeMessage(type, value))
  return output.result()
}

/** Takes a full name, or its end if only one message has that. */
function messageNamed(file: ProtoFile, name: string | undefined): ProtoMessage {
  const [first] = messagesOf(file)
  if (first === undefined) throw new InvalidValue('the schema has no message')
  if (name === undefined) return first
  const all = withoutEntries(first.file.declared.filter((one) => one.kind === 'message'))
  const { package: prefix } = first.file.proto
  const spellings = [name, name.replace(/^\./, ''), `${prefix}.${name}`]
  const ending = all.filter(({ fullName }) => fullName.endsWith(`.${name}`))
  const found =
    all.find(({ fullName }) => spellings.includes(fullName)) ?? (ending[1] ? undefined : ending[0])
  if (found) return found
  const choices = (ending[1] ? ending : all).slice(0, 20).map(({ fullName }) => fullName)
  const fault = ending[1] ? 'several messages' : 'no message'
  const quoted = JSON.stringify(shortened(name))
  throw new InvalidValue(
    `the schema has ${fault} named ${quoted}. Use one of ${choices.join(', ')}`,
  )
}
