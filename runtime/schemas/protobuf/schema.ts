/** A Protobuf schema, from a `.proto` text or from a FileDescriptorProto in base64. */
import { toBinary } from '@bufbuild/protobuf'
import { FileDescriptorProtoSchema } from '@bufbuild/protobuf/wkt'
import type { ParseSchema, Schema } from '../common/schema.ts'
import { whyCannotRead } from './compatibility.ts'
import { isDescriptor, load } from './load.ts'
import type { File } from './model.ts'
import { print } from './print.ts'
import { decodeRecord, encodeRecord } from './records.ts'
import { bufferOf } from './wire.ts'

/** Clients need a name for the file, and Confluent's registry gives this one. */
const FILE_NAME = 'default'

const files = new WeakMap<Schema, File>()

export const parseProtobuf: ParseSchema = (given, references) => {
  // The registry stores the text, so a descriptor is valid only if its text can be read again.
  const text = isDescriptor(given) ? print(load(given, references), 'canonical') : given
  const file = load(text, references)
  file.proto.name = FILE_NAME
  const schema: Schema = {
    type: 'PROTOBUF',
    text: print(file, 'canonical'),
    normalized: () => print(file, 'normalized'),
    formatted(format) {
      if (format === 'ignore_extensions') return print(file, 'without extensions')
      if (format !== 'serialized') return schema.text
      return bufferOf(toBinary(FileDescriptorProtoSchema, file.proto)).toString('base64')
    },
    whyCannotRead(writer, comparison) {
      const written = files.get(writer)
      if (written === undefined) throw new TypeError('the writer is no Protobuf schema')
      return whyCannotRead(file, written, comparison)
    },
    decode: (payload) => decodeRecord(file, payload),
    encode: (value, message) => encodeRecord(file, value, message),
  }
  files.set(schema, file)
  return schema
}
