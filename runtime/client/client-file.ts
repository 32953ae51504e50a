/** Reads a file of client properties as Kafka's clients do: references are resolved, and values are trimmed. */
import { nearestName } from '../../util/edit-distance.ts'
import { UserError } from '../../util/user-error.ts'
import { locationsIn } from '../config/error-location.ts'
import { isNearMiss } from '../config/near-miss.ts'
import { readPropertyLines, valuesOf } from '../config/properties.ts'
import { resolveReferences } from '../config/providers.ts'
import { type Security, securityOf } from './security.ts'

export type ClientFile = {
  properties: ReadonlyMap<string, string>
  security: Security
  warnings: string[]
}

/** A typo in these names silently changes the cluster, the trust or the records that are read. */
const decisive = `bootstrap.servers isolation.level security.protocol
  sasl.jaas.config sasl.mechanism sasl.mechanisms sasl.username sasl.password
  ssl.cipher.suites ssl.enabled.protocols ssl.endpoint.identification.algorithm
  ssl.truststore.certificates ssl.truststore.location ssl.truststore.password ssl.truststore.type
  ssl.keystore.certificate.chain ssl.keystore.key ssl.keystore.location ssl.keystore.password ssl.keystore.type
  ssl.ca.location ssl.ca.pem ssl.certificate.location ssl.certificate.pem ssl.crl.location
  ssl.key.location ssl.key.password ssl.key.pem`.split(/\s+/)

type Properties = ClientFile['properties']

/**
 * Files of applications have many other properties, so only a near miss is rejected. If the right name is set,
 * too, the other one is for another library.
 */
export function rejectMisspelt(
  properties: Properties,
  placed = (message: string) => message,
): void {
  for (const name of properties.keys()) {
    // kafka-python's ssl_password is one letter away from sasl.password.
    if (decisive.includes(name) || name === 'ssl_password') continue
    const near = decisive.filter((each) => isNearMiss(name, each))
    const meant = nearestName(name, near, Number.POSITIVE_INFINITY)
    if (meant !== undefined && !properties.has(meant))
      throw new UserError(placed(`${name}: unknown configuration; did you mean ${meant}?`))
  }
}

/**
 * @param completed - adds properties from other places
 * @throws UserError that names the file, the line and the property
 */
export function readClientFile(file: string, completed = (own: Properties) => own): ClientFile {
  const written = readPropertyLines(file)
  const { placed, explained } = locationsIn(file, written)
  try {
    const { properties: resolved, warnings } = resolveReferences(valuesOf(written))
    const properties = completed(
      new Map([...resolved].map(([name, value]) => [name, value.trim()])),
    )
    rejectMisspelt(properties)
    return { properties, security: securityOf(properties), warnings: warnings.map(placed) }
  } catch (cause) {
    if (!(cause instanceof UserError)) throw cause
    throw new UserError(placed(explained(cause.message)), { cause })
  }
}
