import { UserError } from '../../../util/user-error.ts'
import { type Json, readJson } from '../../schema-formats/model/json-text.ts'
import { InvalidValue } from '../../schema-formats/model/schema.ts'
import { withExactNumbers } from '../../schema-formats/model/values.ts'
import { withId } from '../wire-format.ts'
import { parsed } from './parsed.ts'
import type { RegistryClient, SubjectVersion, VersionOrLatest } from './registry.ts'

type Encoding = {
  subject: string
  /** @default 'latest' */
  version?: VersionOrLatest | undefined
  /** The name of a Protobuf message. Absent: the first one. */
  message?: string | undefined
}

/** Both calls throw an InvalidValue that names the field. `message` counts unless the options name one. */
export type SchemaEncoder = {
  version: SubjectVersion
  encode(value: unknown, message?: string): Buffer
  /** Takes JSON as it is written, so that 64-bit integers and decimals keep all their digits. */
  encodeText(json: string, message?: string): Buffer
}

/** @param isExact - whether `JSON.parse` keeps all that matters of this text */
function jsonIn(text: string, isExact: boolean): { plain: unknown } | { written: Json } {
  try {
    // `readJson` alone would also take comments.
    const plain: unknown = JSON.parse(text)
    return isExact ? { plain } : { written: readJson(text) }
  } catch (why) {
    throw new InvalidValue(`it is no JSON (${Object(why).message}); a text needs double quotes`)
  }
}

/** It may have a number that a double would change. A match within a string only costs time. */
const LONG_NUMBER = /[:,[\s]-?(?:[\d.]{15}|[\d.]+e)|^-?[\d.]/i

/** @throws UserError if the registry lacks the subject or version */
export async function registryEncoder(
  registry: RegistryClient,
  { subject, version: wanted = 'latest', message }: Encoding,
): Promise<SchemaEncoder> {
  const version = await registry.version(subject, wanted)
  if (message !== undefined && version.schemaType !== 'PROTOBUF') {
    throw new UserError(`${subject} is ${version.schemaType}, and only Protobuf has messages`)
  }
  const schema = await parsed(registry, version, version.subject)
  const encode = (value: unknown, own?: string) =>
    withId(version.id, schema.encode(value, message ?? own))
  function encodeText(text: string, own?: string): Buffer {
    // A payload of JSON keeps each number and name as it is written.
    const json = jsonIn(text, schema.type !== 'JSON' && !LONG_NUMBER.test(text))
    if ('plain' in json) return encode(json.plain, own)
    return encode(schema.type === 'JSON' ? json.written : withExactNumbers(json.written), own)
  }
  return { version, encode, encodeText }
}
