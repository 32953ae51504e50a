import { UserError } from '../../../util/user-error.ts'
import { isSimpleJson, orNoJson, readStrictJson } from '../../schema-formats/model/json-text.ts'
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
    if (schema.encodeText) return withId(version.id, schema.encodeText(text))
    return encode(
      isSimpleJson(text)
        ? orNoJson(() => JSON.parse(text))
        : withExactNumbers(readStrictJson(text).json),
      own,
    )
  }
  return { version, encode, encodeText }
}
