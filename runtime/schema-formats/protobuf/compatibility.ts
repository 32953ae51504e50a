/** The rules of Confluent's registry for whether one Protobuf schema reads the data of another. */
import { FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'
import type { Comparison, Incompatibility } from '../model/schema.ts'
import {
  fieldLabel,
  isDelimited,
  isMapEntry,
  isRequired,
  mapOf,
  oneofOf,
  type ProtoField,
  type ProtoFile,
  type ProtoMessage,
  shortened,
  typeWord,
} from './model.ts'

const REASONS_MAX = 100
/** Bounds the work, since messages of one name in many packages can pair in all ways. */
const MEMBERS_MAX = 600_000

/** The types of one family have the same encoding, so a field may change among them. */
const FAMILIES = [
  [Type.INT32, Type.INT64, Type.UINT32, Type.UINT64, Type.BOOL, Type.ENUM],
  [Type.SINT32, Type.SINT64],
  [Type.STRING, Type.BYTES],
  [Type.FIXED32, Type.SFIXED32],
  [Type.FIXED64, Type.SFIXED64],
]

type Check = {
  /** "the old schema" or "the new schema" */
  reader: string
  writer: string
  report(errorType: string, description: string): void
  /** Compares the two messages later, and only once. */
  follow(reader: ProtoMessage, writer: ProtoMessage): void
}

export function protoIncompatibilities(
  reader: ProtoFile,
  writer: ProtoFile,
  { newer }: Comparison,
): Incompatibility[] {
  const reasons: Incompatibility[] = []
  // A queue, since a chain of messages can be longer than the stack.
  const pairs: [ProtoMessage, ProtoMessage][] = []
  const followed = new Map<ProtoMessage, Set<ProtoMessage>>()
  const check: Check = {
    reader: `the ${newer === 'reader' ? 'new' : 'old'} schema`,
    writer: `the ${newer === 'writer' ? 'new' : 'old'} schema`,
    report(errorType, description) {
      if (reasons.length < REASONS_MAX) reasons.push({ errorType, description })
    },
    follow(read, written) {
      const partners = followed.get(read) ?? new Set()
      if (!partners.has(written)) pairs.push([read, written])
      followed.set(read, partners.add(written))
    },
  }
  if (reader.proto.package !== writer.proto.package) {
    const [read, written] = [reader, writer].map(({ proto }) => `'${proto.package}'`)
    check.report('PACKAGE_CHANGED', `The package is ${contrast(check, read, written)}`)
  }
  compareDeclared(check, reader.messages, writer.messages)
  let members = 0
  for (const [read, written] of pairs) {
    members += 1 + read.children.size + written.children.size
    if (members > MEMBERS_MAX) {
      return [{ errorType: 'TOO_COMPLEX', description: 'The schemas are too large to be compared' }]
    }
    compareFields(check, read, written)
    compareOneofs(check, read, written)
    compareDeclared(check, read.messages, written.messages)
  }
  return reasons
}

const contrast = (check: Check, read: string | undefined, written: string | undefined) =>
  `${written} in ${check.writer}, but ${read} in ${check.reader}`

const localName = ({ fullName, file }: ProtoMessage | ProtoField): string =>
  file.proto.package === '' ? fullName : fullName.slice(file.proto.package.length + 1)

const named = (field: ProtoField) => `'${localName(field)}' (number ${field.proto.number})`

function compareDeclared(check: Check, readers: ProtoMessage[], writers: ProtoMessage[]): void {
  const byName = new Map(readers.map((message) => [message.proto.name, message]))
  for (const written of writers.filter((message) => !isMapEntry(message))) {
    const read = byName.get(written.proto.name)
    if (read) check.follow(read, written)
    else {
      const description = `The message '${localName(written)}' of ${check.writer} is missing in ${check.reader}`
      check.report('MESSAGE_REMOVED', description)
    }
  }
}

/** The message's own field of the same number. Extensions are not compared. */
function counterpart(field: ProtoField, message: ProtoMessage): ProtoField | undefined {
  const other = message.byNumber.get(field.proto.number)
  return other?.extendee ? undefined : other
}

function compareFields(check: Check, reader: ProtoMessage, writer: ProtoMessage): void {
  const missing = (field: ProtoField, from: string, other: string) =>
    `The required field ${named(field)} of ${from} is missing in ${other}`
  for (const written of writer.fields) {
    const read = counterpart(written, reader)
    if (read) compareTypes(check, `field ${named(read)}`, read, written)
    else if (isRequired(written)) {
      check.report('REQUIRED_FIELD_REMOVED', missing(written, check.writer, check.reader))
    }
  }
  for (const read of reader.required.filter((field) => !counterpart(field, writer))) {
    check.report('REQUIRED_FIELD_ADDED', missing(read, check.reader, check.writer))
  }
}

function kindOf(field: ProtoField): string {
  if (mapOf(field)) return 'a map'
  if (field.message) return isDelimited(field) ? 'a group' : 'a message'
  return 'a scalar'
}

function compareTypes(check: Check, subject: string, read: ProtoField, written: ProtoField): void {
  const report = (errorType: string, describe: (field: ProtoField) => string | undefined) =>
    check.report(
      errorType,
      `The ${subject} is ${contrast(check, describe(read), describe(written))}`,
    )
  const [readMap, writtenMap] = [mapOf(read), mapOf(written)]
  const [readType, writtenType] = [read.proto.type, written.proto.type]
  const family = FAMILIES.find((types) => types.includes(readType)) ?? [readType]
  if (kindOf(read) !== kindOf(written)) report('FIELD_KIND_CHANGED', kindOf)
  else if (readMap && writtenMap) {
    compareTypes(check, `key of the ${subject}`, readMap.key, writtenMap.key)
    compareTypes(check, `value of the ${subject}`, readMap.value, writtenMap.value)
  } else if (read.message && written.message) {
    if (localName(read.message) === localName(written.message)) {
      check.follow(read.message, written.message)
    } else report('FIELD_NAMED_TYPE_CHANGED', (field) => field.message?.fullName)
  } else if (!family.includes(writtenType)) {
    report('FIELD_SCALAR_KIND_CHANGED', ({ proto }) => typeWord(proto.type))
  } else if (!family.includes(Type.STRING)) {
    // Confluent's registry compares labels only if both texts have one.
    const labels = [fieldLabel(read), fieldLabel(written)]
    if (labels.includes(undefined) || labels[0] === labels[1]) return
    report('FIELD_NUMERIC_LABEL_CHANGED', fieldLabel)
  }
}

const oneofsOf = ({ fields, proto }: ProtoMessage): Map<string, ProtoField[]> =>
  Map.groupBy(
    fields.filter((field) => oneofOf(field) !== undefined),
    (field) => proto.oneofDecl[field.proto.oneofIndex]?.name ?? '',
  )

function compareOneofs(check: Check, reader: ProtoMessage, writer: ProtoMessage): void {
  const readOneofs = oneofsOf(reader)
  for (const [name, fields] of oneofsOf(writer)) {
    const lost = fields.filter((field) => !counterpart(field, reader))
    // A oneof may be removed as a whole.
    if (lost.length === fields.length && !readOneofs.has(name)) continue
    for (const field of lost) {
      const description = `The field ${named(field)} of the oneof '${shortened(name)}' in ${check.writer} is missing in ${check.reader}`
      check.report('ONEOF_FIELD_REMOVED', description)
    }
  }
  for (const [name, fields] of readOneofs) {
    const written = fields.flatMap((field) => counterpart(field, writer) ?? [])
    const origins = new Set(written.map((field) => oneofOf(field) ?? field))
    if (origins.size <= 1) continue
    const loose = written.filter((field) => oneofOf(field) === undefined)
    const names = (loose.length > 0 ? loose : written).slice(0, 10).map(named).join(', ')
    check.report(
      loose.length > 1 ? 'MULTIPLE_FIELDS_MOVED_TO_ONEOF' : 'FIELD_MOVED_TO_EXISTING_ONEOF',
      `The oneof '${shortened(name)}' of ${check.reader} joins fields that ${check.writer} can set together. It takes in ${names}`,
    )
  }
}
