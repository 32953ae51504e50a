/** Converts options between text and descriptor, so that all spellings print the same. */

import { fromBinary, toBinary } from '@bufbuild/protobuf'
import * as pb from '@bufbuild/protobuf/wkt'
import { errorMessage } from '../../../util/error-message.ts'
import { sortedBy } from '../../../util/lists.ts'
import { ByteOutput } from '../model/bytes.ts'
import { DEPTH_MAX, type ParseSteps } from '../model/schema.ts'
import { isMessageType, lookUp, lookUpCost } from './link.ts'
import {
  hasPresence,
  invalidProto,
  isMapEntry,
  isRepeated,
  type Literal,
  type Option,
  type Package,
  type ProtoDeclaration,
  type ProtoElement,
  type ProtoField,
  type ProtoFile,
  type ProtoMessage,
  type Scope,
  shortened,
  typeWord,
} from './model.ts'
import { literalOf, type Scalar, scalarOf } from './scalars.ts'
import { isAny, typeAt } from './well-known.ts'
import { bufferOf, byNumber, isZero, readFields, writeField } from './wire.ts'

/** Gives the declarations of `descriptor.proto`, for files that do not import it. */
type Standard = () => Package

type Site = { file: ProtoFile; scope: Scope }

const SCHEMAS = new Map(
  pb.file_google_protobuf_descriptor.messages.map((schema) => [schema.typeName, schema]),
)

const optionsType = (file: ProtoFile, name: string, standard: Standard): ProtoMessage | undefined =>
  lookUp(file.root, name, isMessageType) ?? lookUp(standard(), name, isMessageType)

/** Moves the options of the text into the descriptor. */
export function* interpretOptions(file: ProtoFile, standard: Standard): ParseSteps<void> {
  for (const { elements, schema, options } of file.written) {
    const type = optionsType(file, schema.typeName, standard)
    const place = { file, scope: file.scopes.get(elements[0] ?? file.proto) ?? file.package }
    const writer = new ByteOutput()
    const undeclared: Option[] = []
    for (const option of options) {
      const [first = '', ...rest] = option.path
      const field = type && first !== 'uninterpreted_option' && fieldOf(place, type, first)
      const value = rest.reduceRight<Literal>(
        (inner, key) => ({ kind: 'message', entries: [[key, inner]] }),
        option.value,
      )
      // Confluent's registry takes options that nothing declares.
      if (!field) undeclared.push(option)
      else within(file, option, () => writeLiteral(place, writer, field, value))
      yield lookUpCost(first)
    }
    const bytes = writer.result()
    const interpreted = within(file, options[0] ?? file.proto, () => fromBinary(schema, bytes))
    for (const element of elements) {
      if (bytes.length > 0) element.options = interpreted
      file.undeclared.set(element, undeclared)
    }
  }
}

/** Gives the errors of `work` the line of an option or an element. */
function within<T>(file: ProtoFile, part: object, work: () => T): T {
  try {
    return work()
  } catch (error) {
    throw invalidProto(file, part, `invalid option: ${errorMessage(error)}`)
  }
}

function fieldOf({ file, scope }: Site, type: ProtoMessage, key: string): ProtoField | undefined {
  if (key.startsWith('(') || key.startsWith('[')) {
    const fits = (found: ProtoDeclaration): found is ProtoField =>
      found.kind === 'field' && found.extendee === type && file.visible.has(found.file)
    return lookUp(scope, key.slice(1, -1), fits)
  }
  const field = type.byName.get(key) ?? type.byName.get(key.toLowerCase())
  const isGroup = field?.message?.proto.name === key
  return field?.proto.name === key || isGroup ? field : undefined
}

function writeLiteral(place: Site, writer: ByteOutput, field: ProtoField, literal: Literal): void {
  const items = literal.kind === 'list' && isRepeated(field) ? literal.items : [literal]
  const values = items.map((item) => {
    if (field.message && item.kind === 'message') return messageOf(place, field.message, item)
    const value = scalarOf(field, item)
    if (value !== undefined && (!field.enum || field.enum.names.has(Number(value)))) return value
    const type = field.enum?.fullName ?? field.message?.fullName ?? typeWord(field.proto.type)
    throw new Error(`${field.proto.name} takes a value of the type ${type}`)
  })
  writeField(writer, field, values)
}

function messageOf(place: Site, type: ProtoMessage, literal: Literal): Buffer {
  if (literal.kind !== 'message') throw new Error(`${type.fullName} needs a value in braces`)
  const writer = new ByteOutput()
  for (const [key, value] of literal.entries) {
    const field = fieldOf(place, type, key)
    const typeUrl = key.slice(1, -1)
    const held = isAny(type) && key.includes('/') && typeAt(type, typeUrl)
    if (field) writeLiteral(place, writer, field, value)
    else if (held) {
      const any = {
        $typeName: pb.AnySchema.typeName,
        typeUrl,
        value: messageOf(place, held, value),
      }
      writer.raw(toBinary(pb.AnySchema, any))
    } else throw new Error(`${type.fullName} has no field ${shortened(key)}`)
  }
  return writer.result()
}

/** The options of an element, in the order of their numbers. Undeclared ones follow. */
export function optionsOf(file: ProtoFile, element: ProtoElement, standard: Standard): Option[] {
  const undeclared = file.undeclared.get(element) ?? []
  const { options } = element
  const schema = options && SCHEMAS.get(options.$typeName)
  const type = schema && optionsType(file, schema.typeName, standard)
  if (!type) return undeclared
  const entries = within(file, element, () =>
    entriesOf(file, type, [bufferOf(toBinary(schema, options))], 1),
  )
  const inParentheses = (key: string) => key.replace(/^\[(.*)]$/, '($1)')
  const declared = entries.flatMap(([key, value]): Option[] => {
    if (key === 'uninterpreted_option') return []
    if (key === 'features' && value.kind === 'message') {
      return value.entries.map(([name, inner]) => ({
        path: [key, inParentheses(name)],
        value: inner,
      }))
    }
    const items = value.kind === 'list' ? value.items : [value]
    return items.map((item) => ({ path: [inParentheses(key)], value: item }))
  })
  return [...declared, ...undeclared]
}

function entriesOf(
  file: ProtoFile,
  type: ProtoMessage,
  parts: Scalar[],
  depth: number,
): [string, Literal][] {
  if (depth > DEPTH_MAX) throw new Error(`it nests deeper than ${DEPTH_MAX} levels`)
  const fields = [...readFields(type, parts)].sort(([a], [b]) => byNumber(a, b))
  return fields.flatMap(([field, values]): [string, Literal][] => {
    const { message, extendee, proto } = field
    if (extendee && !file.visible.has(field.file)) return []
    const toLiteral = (some: Scalar[]): Literal =>
      message
        ? { kind: 'message', entries: entriesOf(file, message, some, depth + 1) }
        : literalOf(field, some.at(-1) ?? 0)
    const isGroup = proto.type === pb.FieldDescriptorProto_Type.GROUP
    const key = extendee ? field.key : ((isGroup ? message : field)?.proto.name ?? '')
    if (isRepeated(field)) {
      const items = values.map((value) => toLiteral([value]))
      if (!message) return [[key, { kind: 'list', items }]]
      // The kafkajs client cannot parse a list of messages, but it can parse a repeated key.
      return (isMapEntry(message) ? inKeyOrder(items) : items).map((item) => [key, item])
    }
    return hasPresence(field) || !isZero(values.at(-1) ?? 0) ? [[key, toLiteral(values)]] : []
  })
}

/** Compilers write the entries of a map in any order. */
function inKeyOrder(entries: Literal[]): Literal[] {
  const keyOf = (entry: Literal) => {
    const [name, key] = (entry.kind === 'message' && entry.entries[0]) || []
    if (name !== 'key') return ''
    return key?.kind === 'string' ? key.bytes.toString() : key?.kind === 'word' ? key.text : ''
  }
  return sortedBy(entries, keyOf)
}
