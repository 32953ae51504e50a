/** Reads a file of client properties as Kafka's clients do: references are resolved, and values are trimmed. */
import { placesIn } from '../config/places.ts'
import { readPropertyLines, valuesOf } from '../config/properties.ts'
import { resolveReferences } from '../config/providers.ts'
import { UserError } from '../config/user-error.ts'
import { type Security, securityOf } from './security.ts'

export type ClientFile = {
  properties: ReadonlyMap<string, string>
  security: Security
  warnings: string[]
}

/** @throws UserError that names the file, the line and the property */
export function readClientFile(file: string): ClientFile {
  const { properties: written } = readPropertyLines(file)
  const { placed, explained } = placesIn(file, written)
  try {
    const { properties: resolved, warnings } = resolveReferences(valuesOf(written))
    const properties = new Map([...resolved].map(([name, value]) => [name, value.trim()]))
    return { properties, security: securityOf(properties), warnings: warnings.map(placed) }
  } catch (cause) {
    if (!(cause instanceof UserError)) throw cause
    throw new UserError(placed(explained(cause.message)), { cause })
  }
}
