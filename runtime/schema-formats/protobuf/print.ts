/** Prints a descriptor in the layout of Confluent's registry, so each schema has exactly one text. */
import { SymbolVisibility, FieldDescriptorProto_Type as Type } from '@bufbuild/protobuf/wkt'
import { sortedBy } from '../../../util/lists.ts'
import { withPlainExponents } from './exponents.ts'
import { asInJava, charactersOf } from './java.ts'
import { standard } from './load.ts'
import {
  ENUM_NUMBER_MAX,
  type Enum,
  FIELD_NUMBER_MAX,
  fieldLabel,
  isMapEntry,
  isOpen,
  jsonNameOf,
  mapOf,
  type Option,
  oneofOf,
  type ProtoElement,
  type ProtoField,
  type ProtoFile,
  type ProtoMessage,
  type ProtoService,
  type Scope,
  typeWord,
} from './model.ts'
import { optionsOf } from './options.ts'
import { amongFields, byPosition, type FieldOrOneof, isGroup, movesGroups } from './order.ts'
import { printOptionList, printOptionStatement, quoted, TextOutput } from './output.ts'
import { EDITIONS, isScalarName } from './parse.ts'
import { defaultOf } from './scalars.ts'

/**
 * Unlike in Confluent's registry, `normalized` does not join two descriptors that order a nested
 * message and a map differently, because records name a message by its position.
 */
type Style = 'canonical' | 'normalized' | 'without extensions'

/**
 * - `exact`: each message keeps its position.
 * - `former`: groups in oneofs and extensions do not. Earlier releases have stored such texts.
 * - `java`: what Confluent's Java classes print after they have parsed the text.
 * - `java descriptor`: what they print of their descriptor of it, with the entries of maps as messages.
 */
type Layout = 'exact' | 'former' | 'java' | 'java descriptor'

type Printing = {
  file: ProtoFile
  out: TextOutput
  style: Style
  layout: Layout
  /** How many types of the file have each simple name. */
  namesakes: Map<string, number>
  /** Groups are printed with their fields. */
  groups: Set<ProtoMessage | undefined>
}

/** A type name that begins with one of these words would be read as the keyword. */
const KEYWORDS =
  /^(message|enum|extend|extensions|reserved|option|oneof|optional|required|repeated|group|map|stream|export|local)$/

const isJava = ({ layout }: Printing): boolean => layout.startsWith('java')

export function printProto(file: ProtoFile, style: Style, layout: Layout = 'exact'): string {
  const out = new TextOutput()
  const p: Printing = { file, out, style, layout, namesakes: new Map(), groups: new Set() }
  for (const one of file.declared) {
    const { name } = one.proto
    if (one.kind !== 'field') p.namesakes.set(name, (p.namesakes.get(name) ?? 0) + 1)
    // Without its extension, a group is printed as a message, so that later ones keep their positions.
    else if (isGroup(one) && !(one.extendee && style === 'without extensions'))
      p.groups.add(one.message)
  }
  const { proto } = file
  const [edition] = [...EDITIONS].find(([, number]) => number === proto.edition) ?? []
  if (proto.syntax === 'editions') out.add(`edition = "${edition}";\n`)
  else if (proto.syntax !== '' || style !== 'normalized') {
    out.add(`syntax = "${proto.syntax || 'proto2'}";\n`)
  }
  if (proto.package !== '') out.add(`package ${proto.package};\n`)
  out.section(importsOf(p), (line) => out.add(line), '')
  out.section(options(p, proto), (option) => printOptionStatement(out, option), '')
  if (needsPositions(p, file, [])) printByPosition(p, file, [], '')
  else {
    out.section(typesOf(p, file), (type) => printType(p, type), '')
    out.section(extendsOf(p, file), (block) => printExtend(p, block), '')
  }
  out.section(file.services, (service) => printService(p, service), '')
  return withPlainExponents(out.text)
}

/** Sorts only for the normalized text. */
const ordered = <T>(p: Printing, items: T[], keyOf: (item: T) => string | number) =>
  p.style === 'normalized' ? sortedBy(items, keyOf) : items

const options = (p: Printing, element: ProtoElement, more: Option[] = []): Option[] =>
  ordered(p, [...optionsOf(p.file, element, standard), ...more], ({ path }) =>
    path.join('.').replace(/[()]/g, ''),
  ).map((one) => (isJava(p) ? { ...one, value: asInJava(one.value) } : one))

function importsOf(p: Printing): string[] {
  const { dependency, publicDependency, weakDependency, optionDependency } = p.file.proto
  const kinds = new Map(dependency.map((name) => [name, '']))
  for (const index of weakDependency) kinds.set(dependency[index] ?? '', 'weak ')
  for (const index of publicDependency) kinds.set(dependency[index] ?? '', 'public ')
  for (const name of optionDependency) if (!kinds.has(name)) kinds.set(name, 'option ')
  return (isJava(p) ? ['', 'public '] : ['', 'public ', 'weak ', 'option ']).flatMap((kind) =>
    ordered(p, [...kinds], ([name]) => name)
      .filter((one) => one[1] === kind)
      .map(([name]) => `import ${kind}${quoted(name)};\n`),
  )
}

/** The name as people write it: short in the own package, and with its package elsewhere. */
function printedTypeName(p: Printing, type: ProtoMessage | Enum, scope: Scope): string {
  const absolute = `.${type.fullName}`
  if (p.style === 'normalized') return absolute
  const around = new Set<Scope>()
  for (let one: Scope | undefined = type.parent; one; one = one.parent) around.add(one)
  const isNear = type.file.package === p.file.package
  const passed: Scope[] = []
  let base = scope
  for (; base.parent && !(isNear && around.has(base)); base = base.parent) passed.push(base)
  const name = type.fullName.slice(base.parent ? base.fullName.length + 1 : 0)
  const [head = ''] = name.split('.', 1)
  const isHidden = passed.some(({ children }) => (children.get(head)?.kind ?? 'field') !== 'field')
  // protobufjs also searches the nested types of each scope, so it could find a namesake first.
  const own = type.file === p.file ? 1 : 0
  const hasNamesake = passed.length > 0 && (p.namesakes.get(head) ?? 0) > own
  return isHidden || hasNamesake || KEYWORDS.test(head) || isScalarName(head) ? absolute : name
}

const typesOf = (
  p: Printing,
  { messages, enums }: ProtoFile | ProtoMessage,
): (ProtoMessage | Enum)[] => [
  ...messages.filter((one) => !isMapEntry(one) && !p.groups.has(one)),
  ...(p.layout === 'java descriptor' ? messages.filter(isMapEntry) : []),
  ...enums,
]

const extensionsOf = (p: Printing, { extensions }: ProtoFile | ProtoMessage): ProtoField[] =>
  p.style === 'without extensions' ? [] : extensions

function extendsOf(p: Printing, scope: ProtoFile | ProtoMessage): ProtoField[][] {
  const fields = extensionsOf(p, scope)
  if (isJava(p)) return fields.map((one) => [one])
  return [...Map.groupBy(fields, (one) => one.extendee).values()].map((block) => inOrder(p, block))
}

const inOrder = (p: Printing, fields: ProtoField[]) => ordered(p, fields, (one) => one.proto.number)

function printType(p: Printing, type: ProtoMessage | Enum): void {
  const { visibility, name } = type.proto
  if (visibility === SymbolVisibility.VISIBILITY_EXPORT) p.out.add('export ')
  if (visibility === SymbolVisibility.VISIBILITY_LOCAL) p.out.add('local ')
  p.out.add(`${type.kind} ${name}`)
  if (type.kind === 'message') printBody(p, type)
  else printValues(p, type)
}

function rangeText(start: number, end: number, max: number): string {
  return start === end ? `${start}` : `${start} to ${end >= max ? 'max' : end}`
}

function reservedOf(p: Printing, { kind, proto }: ProtoMessage | Enum): string[] {
  const ranges = ordered<{ start: number; end: number }>(p, proto.reservedRange, (one) => one.start)
  const numbers = ranges.map(({ start, end }) =>
    kind === 'enum'
      ? rangeText(start, end, isJava(p) ? FIELD_NUMBER_MAX : ENUM_NUMBER_MAX)
      : rangeText(start, end - 1, FIELD_NUMBER_MAX),
  )
  const names = ordered(p, proto.reservedName, (name) => name).map((name) =>
    p.file.proto.syntax === 'editions' ? name : quoted(name),
  )
  return [...numbers, ...names].map((text) => `reserved ${text};\n`)
}

function printBody(p: Printing, message: ProtoMessage): void {
  const { out } = p
  const { proto } = message
  const fields = inOrder(p, message.fields)
  out.add(' {')
  out.section(reservedOf(p, message), (line) => out.add(line))
  out.section(options(p, proto), (option) => printOptionStatement(out, option))
  if (needsPositions(p, message, fields)) {
    printByPosition(p, message, fields)
    printRanges(p, message)
  } else printSections(p, message, fields)
  out.add('}\n')
}

/** Nested messages follow the fields, unless they were declared before a map or a group. */
function printSections(p: Printing, message: ProtoMessage, fields: ProtoField[]): void {
  const { out } = p
  const { plain, oneofs } = split(fields)
  const types = new Set(typesOf(p, message))
  const members = isJava(p) ? withoutGroups(plain) : amongFields(message.messages, types, plain)
  out.section(members, (one) => {
    if (one.kind === 'field') return printField(p, one)
    types.delete(one)
    printType(p, one)
  })
  out.section(oneofs, (oneof) => printOneof(p, isJava(p) ? groupsLast(oneof) : oneof))
  out.section(isJava(p) ? plain.filter(isGroup) : [], (group) => printField(p, group))
  printRanges(p, message)
  out.section(extendsOf(p, message), (block) => printExtend(p, block))
  out.section([...types], (type) => printType(p, type))
}

const withoutGroups = (fields: ProtoField[]): ProtoField[] => fields.filter((one) => !isGroup(one))
const groupsLast = (fields: ProtoField[]): ProtoField[] => [
  ...withoutGroups(fields),
  ...fields.filter(isGroup),
]

function split(fields: ProtoField[]): { plain: ProtoField[]; oneofs: FieldOrOneof[] } {
  const byOneof = Map.groupBy(fields, oneofOf)
  const plain = byOneof.get(undefined) ?? []
  byOneof.delete(undefined)
  return { plain, oneofs: [...byOneof.values()] }
}

const needsPositions = (
  p: Printing,
  scope: ProtoFile | ProtoMessage,
  fields: ProtoField[],
): boolean =>
  p.layout === 'exact' && movesGroups(scope.messages, [...fields, ...extensionsOf(p, scope)])

function printByPosition(
  p: Printing,
  scope: ProtoFile | ProtoMessage,
  fields: ProtoField[],
  indent?: string,
) {
  const { plain, oneofs } = split(fields)
  const positions = new Map<unknown, number>(scope.messages.map((one, at) => [one, at]))
  const positionOf = (field: ProtoField) => (isGroup(field) && positions.get(field.message)) || 0
  const lists = [
    plain.map((one) => [one]),
    oneofs.map((oneof) => (p.style === 'normalized' ? sortedBy(oneof, positionOf) : oneof)),
    inOrder(p, extensionsOf(p, scope)).map((one) => [one]),
  ]
  const parts: (FieldOrOneof | ProtoMessage | Enum)[] = []
  for (const part of [...byPosition(scope.messages, lists), ...scope.enums]) {
    const [last, field] = [parts.at(-1), Array.isArray(part) ? part[0] : undefined]
    if (field?.extendee && Array.isArray(last) && last[0]?.extendee === field.extendee) {
      last.push(field)
    } else parts.push(part)
  }
  p.out.section(parts, (part) => printPart(p, part), indent)
}

function printPart(p: Printing, part: FieldOrOneof | ProtoMessage | Enum): void {
  if (!Array.isArray(part)) printType(p, part)
  else if (part[0]?.extendee) printExtend(p, part)
  else if (part[0] && oneofOf(part[0]) === undefined) printField(p, part[0])
  else printOneof(p, part)
}

function printOneof(p: Printing, fields: ProtoField[]): void {
  const [first] = fields
  const oneof =
    first?.parent.kind === 'message' && first.parent.proto.oneofDecl[first.proto.oneofIndex]
  if (!oneof) return
  p.out.add(`oneof ${oneof.name} {`)
  p.out.section(options(p, oneof), (option) => printOptionStatement(p.out, option))
  p.out.section(fields, (field) => printField(p, field))
  p.out.add('}\n')
}

function printRanges(p: Printing, { proto }: ProtoMessage): void {
  const ranges = p.style === 'without extensions' ? [] : proto.extensionRange
  // The ranges of one statement share their options, which are costly to read.
  const known = new Map<unknown, Option[]>()
  p.out.section(
    ordered(p, ranges, (range) => range.start),
    (range) => {
      p.out.add(`extensions ${rangeText(range.start, range.end - 1, FIELD_NUMBER_MAX)}`)
      const key = range.options ?? range
      const own = known.get(key) ?? options(p, range)
      known.set(key, own)
      printOptionList(p.out, own)
      p.out.add(';\n')
    },
  )
}

function typeText(p: Printing, field: ProtoField, scope: Scope): string {
  const type = field.message ?? field.enum
  return type ? printedTypeName(p, type, scope) : typeWord(field.proto.type)
}

function printField(p: Printing, field: ProtoField): void {
  const { proto, parent } = field
  const map = p.layout === 'java descriptor' ? undefined : mapOf(field)
  const group = isGroup(field) ? field.message : undefined
  const label = map ? undefined : fieldLabel(field)
  const type = map
    ? `map<${typeText(p, map.key, parent)}, ${typeText(p, map.value, parent)}>`
    : typeText(p, field, parent)
  const head = group ? `group ${group.proto.name}` : `${type} ${proto.name}`
  p.out.add(`${label ? `${label} ` : ''}${head} = ${proto.number}`)
  const more: Option[] = []
  const value = defaultOf(field)
  // Java prints bytes without quotes.
  if (isJava(p) && proto.type === Type.BYTES && value?.kind === 'string') {
    more.push({ path: ['default'], value: { kind: 'word', text: charactersOf(value.bytes) } })
  } else if (value) more.push({ path: ['default'], value })
  if (proto.jsonName !== jsonNameOf(proto.name) && !field.extendee) {
    more.push({ path: ['json_name'], value: { kind: 'word', text: quoted(proto.jsonName) } })
  }
  printOptionList(p.out, options(p, proto, more))
  if (group) printBody(p, group)
  else p.out.add(';\n')
}

function printExtend(p: Printing, fields: ProtoField[]): void {
  const [first] = fields
  if (!first?.extendee) return
  p.out.add(`extend ${printedTypeName(p, first.extendee, first.parent)} {`)
  // Java drops the groups of an extension.
  const kept = isJava(p) ? withoutGroups(fields) : fields
  p.out.section(kept, (field) => printField(p, field))
  p.out.add('}\n')
}

function printValues(p: Printing, type: Enum): void {
  const { out } = p
  const byName = ordered(p, type.proto.value, ({ name }) => name)
  // An open enum must begin with 0, also if it has negative values.
  const values = ordered(p, byName, ({ number }) => (isOpen(type) ? number || -Infinity : number))
  out.add(' {')
  out.section([...reservedOf(p, type), ...options(p, type.proto), ...values], (one) => {
    if (typeof one === 'string') out.add(one)
    else if ('path' in one) printOptionStatement(out, one)
    else {
      out.add(`${one.name} = ${one.number}`)
      printOptionList(out, options(p, one))
      out.add(';\n')
    }
  })
  out.add('}\n')
}

function printService(p: Printing, service: ProtoService): void {
  const { out } = p
  const side = (isStream: boolean, type: ProtoMessage) =>
    `(${isStream ? 'stream ' : ''}${printedTypeName(p, type, service.parent)})`
  out.add(`service ${service.proto.name} {`)
  out.section(options(p, service.proto), (option) => printOptionStatement(out, option))
  out.section(service.methods, ({ proto, input, output }) => {
    const own = options(p, proto)
    out.add(`rpc ${proto.name} ${side(proto.clientStreaming, input)}`)
    out.add(` returns ${side(proto.serverStreaming, output)}${own.length > 0 ? ' {' : ''}`)
    out.section(own, (option) => printOptionStatement(out, option))
    out.add(own.length > 0 ? '};\n' : ';\n')
  })
  out.add('}\n')
}
