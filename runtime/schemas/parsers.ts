/** Loads the parser of a format when a schema needs it, since most users have only one format. */
import type { ParseSchema, SchemaType } from './common/schema.ts'

export async function parserOf(type: SchemaType): Promise<ParseSchema> {
  switch (type) {
    case 'AVRO':
      return (await import('./avro/avro-schema.ts')).parseAvro
    // Keep one line between the cases.
    case 'JSON':
      return (await import('./json/schema.ts')).parseJsonSchema
    default:
      throw new Error(`${type} schemas are not built`)
  }
}
