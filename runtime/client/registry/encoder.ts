import { UserError } from '../../../util/user-error.ts'
import { isSimpleJson, type Json, readJson } from '../../schema-formats/model/json-text.ts'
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

/** @returns numbers as `JsonNumber`, unless `isPlain` */
function jsonIn(text: string, isPlain: boolean): { plain: unknown } | { written: Json } {
  try {
    if (isPlain) return { plain: JSON.parse(text) }
    // `readJson` alone would also take comments and a byte-order mark.
    if (/\/[/*]|^\ufeff/.test(text)) JSON.parse(text)
    return { written: readJson(text) }
  } catch (why) {
    throw new InvalidValue(`it is no JSON (${Object(why).message}); a text needs double quotes`)
  }
}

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
    const json = jsonIn(text, schema.type !== 'JSON' && isSimpleJson(text))
    if ('plain' in json) return encode(json.plain, own)
    return encode(schema.type === 'JSON' ? json.written : withExactNumbers(json.written), own)
  }
  return { version, encode, encodeText }
}
