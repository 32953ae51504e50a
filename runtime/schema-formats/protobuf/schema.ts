/** A Protobuf schema, from a `.proto` text or from a FileDescriptorProto in base64. */
import { toBinary } from '@bufbuild/protobuf'
import { type FileDescriptorProto, FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'
import {
  atOnce,
  type ParsedSchema,
  type ParseSchema,
  type ParseSteps,
  type Referenced,
} from '../model/schema.ts'
import { checkProtoFields } from './check-fields.ts'
import { protoIncompatibilities } from './compatibility.ts'
import { isDescriptor, loadInSteps, loadProtoFile } from './load.ts'
import { isMapEntry, type ProtoFile, type ProtoMessage } from './model.ts'
import { printProto } from './print.ts'
import { decodeProto, encodeProto, messageIn } from './records.ts'
import { bufferOf } from './wire.ts'

/** Clients need a name for the file, and Confluent's registry gives this one. */
const FILE_NAME = 'default'

const files = new WeakMap<ParsedSchema, ProtoFile>()

/** Clients reject a descriptor with an import that they cannot get. */
function descriptorOf({ proto, unknownImports }: ProtoFile): FileDescriptorProto {
  const known = (names: string[]) => names.filter((name) => !unknownImports.has(name))
  const dependency = known(proto.dependency)
  const positions = new Map(dependency.map((name, at) => [name, at]))
  const moved = (indexes: number[]) =>
    indexes.flatMap((at) => positions.get(proto.dependency[at] ?? '') ?? [])
  return {
    ...proto,
    dependency,
    optionDependency: known(proto.optionDependency),
    publicDependency: moved(proto.publicDependency),
    weakDependency: moved(proto.weakDependency),
  }
}

const serialized = (file: ProtoFile): string =>
  bufferOf(toBinary(FileDescriptorProtoSchema, descriptorOf(file))).toString('base64')

/**
 * Clients count messages by the form that they hold, so a descriptor or a text with the entries of
 * maps is no copy of a text without them. Java leaves an empty `extend` where it drops a group.
 */
function formOf(given: string): string {
  if (isDescriptor(given)) return 'descriptor'
  return [/\bmap_entry\b/, /\bextend\b/].map((word) => word.test(given)).join()
}

function copiesOf(file: ProtoFile, text: string): string[] {
  const followsEntry = (one: ProtoMessage, at: number, all: ProtoMessage[]) =>
    !isMapEntry(one) && isMapEntry(all[at - 1])
  const movesEntries = file.declared.some(
    (one) => one.kind === 'message' && one.messages.some(followsEntry),
  )
  const hasMoreThanDescriptor =
    file.unknownImports.size > 0 || [...file.undeclared.values()].some((all) => all.length > 0)
  return [
    printProto(file, 'canonical', 'java'),
    ...(movesEntries ? [printProto(file, 'canonical', 'java descriptor')] : []),
    ...(hasMoreThanDescriptor ? [serialized(file)] : []),
  ].filter((copy) => copy !== text)
}

export const parseProtobuf: ParseSchema = (given, references) => atOnce(inSteps(given, references))
parseProtobuf.inSteps = inSteps

function* inSteps(given: string, references: readonly Referenced[]): ParseSteps<ParsedSchema> {
  const asGiven = yield* loadInSteps(given, references)
  const text = printProto(asGiven, 'canonical')
  yield text.length
  // The registry stores only the canonical text, so everything else must follow from that text.
  const file = text === given ? asGiven : yield* loadInSteps(text, references)
  file.proto.name = FILE_NAME
  const schema: ParsedSchema = {
    type: 'PROTOBUF',
    text,
    checkFields: () => checkProtoFields(text === given ? file : loadProtoFile(given, references)),
    // A proto2 file without declarations would have an empty text, which cannot be stored.
    normalized: () => printProto(file, 'normalized') || text,
    form: formOf(given),
    copies: () => copiesOf(file, text),
    formerText(isNormalized) {
      if (!/\bgroup /.test(text)) return undefined
      return printProto(file, isNormalized ? 'normalized' : 'canonical', 'former')
    },
    formatted(format) {
      if (format === 'ignore_extensions') return printProto(file, 'without extensions')
      return format === 'serialized' ? serialized(file) : text
    },
    whyCannotRead(writer, comparison) {
      const written = files.get(writer)
      if (written === undefined) throw new TypeError('the writer is no Protobuf schema')
      return protoIncompatibilities(file, written, comparison)
    },
    decode: (payload) => decodeProto(file, payload),
    messageIn: (payload) => messageIn(file, payload),
    encode: (value, message) => encodeProto(file, value, message),
  }
  files.set(schema, file)
  return schema
}
