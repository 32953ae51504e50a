/** Reads a schema file, and infers its type from the name or the content. */
import { readFileSync, statSync } from 'node:fs'
import { extname } from 'node:path'
import { decodeText } from '../../../util/decode-text.ts'
import { UserError } from '../../../util/user-error.ts'
import { type Json, readJson } from '../../schema-formats/model/json-text.ts'
import { InvalidSchema, type SchemaType } from '../../schema-formats/model/schema.ts'

export type SchemaSource = { schema: string; schemaType: SchemaType }

export const SOURCE_BYTES_MAX = 16 * 1024 * 1024

const extensions = new Map<string, SchemaType>([
  ['.avsc', 'AVRO'],
  ['.proto', 'PROTOBUF'],
])
const avroPrimitives = /^(null|boolean|int|long|float|double|bytes|string)$/
const onlyInAvro = ['record', 'error', 'enum', 'fixed', 'map']
const onlyInJsonSchema = ['object', 'integer', 'number']
const jsonSchemaKeywords =
  /^(\$\w+|properties|required|(one|any|all)Of|enum|const|pattern|format|(min|max)(imum|Length|Items))$/

/** A string of Protobuf or JSON without its escapes, or a comment. */
const stringOrComment = /("[^"\n]*"?|'[^'\n]*'?)|\/\/[^\r\n]*|\/\*.*?(?:\*\/|$)/gs

const withoutComments = (text: string): string =>
  text
    .replace(/\\["'\\]/g, '_')
    .replace(stringOrComment, (found, string) => string ?? found.replace(/[^\r\n]+/g, ' '))

/** A schema that is valid in both formats counts as Avro, which is the registry's default. */
function isJsonSchema(json: Json | undefined): boolean {
  if (!(json instanceof Map)) return typeof json === 'boolean'
  const type = json.get('type')
  if (typeof type === 'string' && onlyInAvro.includes(type)) return false
  if (type === undefined || Array.isArray(type) || onlyInJsonSchema.includes(String(type)))
    return true
  return (
    [...json.keys()].some((key) => jsonSchemaKeywords.test(key)) || isJsonSchema(json.get('items'))
  )
}

function typeOf(text: string): SchemaType {
  try {
    return isJsonSchema(readJson(text)) ? 'JSON' : 'AVRO'
  } catch (why) {
    // The type of broken JSON is unknown, but its mistake is known, with line and column.
    if (/^\s*[{["]/.test(withoutComments(text))) throw why
    return 'PROTOBUF'
  }
}

/** @throws UserError */
export function schemaSourceOf(given: string | object, schemaType?: SchemaType): SchemaSource {
  const text = typeof given === 'string' ? given.replace(/^\ufeff/, '') : JSON.stringify(given)
  if (text.trim() === '') throw new InvalidSchema('the schema is empty')
  const isPrimitive = (schemaType ?? 'AVRO') === 'AVRO' && avroPrimitives.test(text.trim())
  const schema = isPrimitive ? `"${text.trim()}"` : text
  return { schema, schemaType: schemaType ?? typeOf(schema) }
}

/** @throws UserError */
export function sourceIn(bytes: Buffer, schemaType?: SchemaType): SchemaSource {
  const text = decodeText(bytes, undefined, withoutComments)
  // The same schema must get the same id on Windows.
  return schemaSourceOf(text.replaceAll('\r\n', '\n'), schemaType)
}

/** @throws UserError that does not name the file */
export function readSchemaFile(file: string, schemaType?: SchemaType): SchemaSource {
  let bytes: Buffer
  try {
    if (statSync(file).size > SOURCE_BYTES_MAX) throw new Error('it is too large for a schema')
    bytes = readFileSync(file)
  } catch (cause) {
    const { code, message } = Object(cause)
    throw new UserError(code === 'ENOENT' ? 'no such file' : message, { cause })
  }
  return sourceIn(bytes, schemaType ?? extensions.get(extname(file).toLowerCase()))
}
