/** Refuses a file that breaks a rule of the Protobuf language. Its names are already resolved. */
import {
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
} from '@bufbuild/protobuf/wkt'
import { checkName } from './link.ts'
import {
  type Enum,
  FIELD_NUMBER_MAX,
  type Field,
  type File,
  invalid,
  isMapEntry,
  isOpen,
  isPackable,
  isRepeated,
  type Message,
  mapOf,
  oneofOf,
  shortened,
  typeWord,
} from './model.ts'
import { defaultOf, scalarOf } from './scalars.ts'

/** A range includes its end here. `part` is its element in the descriptor. */
type Range = { start: number; end: number; part: object }
type Numbered = { name: string; number: number }

const NO_KEYS = [Type.FLOAT, Type.DOUBLE, Type.BYTES, Type.MESSAGE, Type.GROUP, Type.ENUM]

export function check(file: File): void {
  const extensible = new Map<Message, Range[]>()
  for (const one of file.declared) {
    if (one.kind === 'message') checkMessage(one)
    else if (one.kind === 'enum') checkEnum(one)
    else {
      const fault = numberFault(one, extensible) ?? typeFault(one) ?? optionFault(one)
      if (fault !== undefined) throw invalid(file, one.proto, `${one.fullName} ${fault}`)
    }
  }
  for (const { proto, fullName } of file.services) checkNames(file, fullName, proto.method)
}

function checkNames(file: File, owner: string, parts: { name: string }[]): void {
  const seen = new Set<string>()
  for (const part of parts) {
    checkName(file, part, part.name)
    if (seen.has(part.name)) {
      throw invalid(file, part, `${owner}.${shortened(part.name)} is already declared`)
    }
    seen.add(part.name)
  }
}

/** @param beyond 1 if the descriptor's ranges do not include their ends */
const sorted = (ranges: { start: number; end: number }[], beyond: number): Range[] =>
  ranges
    .map((part) => ({ start: part.start, end: part.end - beyond, part }))
    .sort((a, b) => a.start - b.start)

/** @param ranges sorted, and without overlaps */
function holds(ranges: Range[], number: number): boolean {
  let [low, high] = [0, ranges.length]
  while (low < high) {
    const middle = (low + high) >>> 1
    if ((ranges[middle]?.end ?? number) < number) low = middle + 1
    else high = middle
  }
  return (ranges[low]?.start ?? Infinity) <= number
}

function checkReserved(type: Message | Enum, ranges: Range[], members: Numbered[]): void {
  const { file, fullName, proto } = type
  for (const [i, { start, end, part }] of ranges.entries()) {
    const isOutside = type.kind === 'message' && (start < 1 || end >= 2 ** 31 - 1)
    const overlaps = start <= (ranges[i - 1]?.end ?? -Infinity)
    if (start <= end && !isOutside && !overlaps) continue
    const fault = overlaps ? 'overlaps another one' : 'is invalid'
    throw invalid(file, part, `the range ${start} to ${end} of ${fullName} ${fault}`)
  }
  if (file.proto.syntax === 'editions') {
    for (const name of proto.reservedName) checkName(file, proto, name)
  }
  const names = new Set(proto.reservedName)
  for (const member of members) {
    const { name, number } = member
    if (!names.has(name) && !holds(ranges, number)) continue
    const reserved = names.has(name) ? 'a reserved name' : `the reserved number ${number}`
    throw invalid(file, member, `${fullName}.${shortened(name)} has ${reserved}`)
  }
}

function checkMessage(message: Message): void {
  const { file, fullName, proto, fields } = message
  const { syntax } = file.proto
  checkReserved(message, sorted([...proto.reservedRange, ...proto.extensionRange], 1), proto.field)
  checkNames(file, fullName, [...proto.field, ...proto.oneofDecl])
  const [range] = proto.extensionRange
  if (range && syntax === 'proto3') throw invalid(file, range, 'proto3 has no extension ranges')
  const used = new Set(proto.field.map((one) => Object.hasOwn(one, 'oneofIndex') && one.oneofIndex))
  const empty = proto.oneofDecl.find((_, index) => !used.has(index))
  if (empty) throw invalid(file, empty, `the oneof ${fullName}.${shortened(empty.name)} is empty`)
  for (const field of fields) {
    const oneof = oneofOf(field)
    if (field.extendee || (oneof !== undefined && proto.oneofDecl[oneof] === undefined)) {
      throw invalid(file, field.proto, `the descriptor of ${field.fullName} is malformed`)
    }
    const other = message.byName.get(field.proto.jsonName)
    if (syntax !== '' && other !== field && other?.proto.jsonName === field.proto.jsonName) {
      throw invalid(file, field.proto, `${field.fullName} has the JSON name of ${other.fullName}`)
    }
  }
}

function checkEnum(type: Enum): void {
  const { file, fullName, proto } = type
  const [first] = proto.value
  if (first === undefined) throw invalid(file, proto, `the enum ${fullName} has no value`)
  if (first.number !== 0 && isOpen(type)) {
    throw invalid(file, first, `the first value of the enum ${fullName} must be 0`)
  }
  // Unlike protoc, Confluent's registry lets two enums of one scope have values of the same name.
  checkNames(file, fullName, proto.value)
  checkReserved(type, sorted(proto.reservedRange, 0), proto.value)
  const alias = proto.value.find(({ name, number }) => type.names.get(number) !== name)
  if (alias && !proto.options?.allowAlias) {
    const cause = `the enum ${fullName} has the number ${alias.number} twice. Change it, or add option allow_alias = true;`
    throw invalid(file, alias, cause)
  }
}

/** @param extensible keeps the sorted extension ranges of each message that was extended */
function numberFault(field: Field, extensible: Map<Message, Range[]>): string | undefined {
  const { extendee } = field
  const { number } = field.proto
  if (extendee) {
    const ranges = extensible.get(extendee) ?? sorted(extendee.proto.extensionRange, 1)
    extensible.set(extendee, ranges)
    if (!holds(ranges, number)) {
      return `has the number ${number}, which is in no extension range of ${extendee.fullName}`
    }
  }
  if (number >= 1 && number <= FIELD_NUMBER_MAX && (number < 19000 || number > 19999)) {
    return undefined
  }
  return `has the number ${number}. Use 1 to ${FIELD_NUMBER_MAX}, except 19000 to 19999`
}

function typeFault(field: Field): string | undefined {
  const { proto, message } = field
  const { syntax } = field.file.proto
  const isNamed = [Type.MESSAGE, Type.GROUP, Type.ENUM].includes(proto.type)
  if (!Object.hasOwn(proto, 'type') || (isNamed && proto.typeName === '')) return 'has no type'
  if (syntax !== '' && proto.label === Label.REQUIRED) return 'is required, which needs proto2'
  if (proto.type === Type.GROUP) {
    if (syntax !== '') return 'is a group, which needs proto2'
    if (message?.parent !== field.parent) return 'is a group, but its type is declared elsewhere'
  }
  if (!isMapEntry(message)) return undefined
  const map = mapOf(field)
  if (!map || !isRepeated(field) || field.extendee || message?.parent !== field.parent) {
    return 'has the entry of a map as its type. Write map<KEY, VALUE>'
  }
  if (!NO_KEYS.includes(map.key.proto.type)) return undefined
  return `has keys of the type ${typeWord(map.key.proto.type)}. Use an integer type, bool or string`
}

function optionFault(field: Field): string | undefined {
  if (field.proto.options?.packed && !isPackable(field)) {
    return 'cannot be packed. Only repeated numbers, booleans and enums can'
  }
  const value = defaultOf(field)
  if (value === undefined) return undefined
  if (field.file.proto.syntax === 'proto3') return 'has a default, which proto3 does not allow'
  if (isRepeated(field)) return 'is repeated, and cannot have a default'
  const isListed = !field.enum || field.enum.numbers.has(field.proto.defaultValue)
  if (isListed && scalarOf(field, value) !== undefined) return undefined
  return `has the default ${JSON.stringify(shortened(field.proto.defaultValue))}, which does not fit its type`
}
