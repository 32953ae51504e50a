/**
 * Writes the files that clients need to use a cluster that `--security` has secured.
 */
import { usersOf } from '../cluster/running.ts'
import type { Cluster } from '../cluster/type.ts'
import { type ClusterAccess, publishedPasswords } from '../security/access.ts'
import type { PrivateFiles } from '../security/private-files.ts'

export type ClientFiles = {
  kcat: string
  java: string
  /** The Java properties of the user `admin`. */
  admin: string
  /** JSON with the options of each user, for test helpers in other languages. */
  access: string
  /** For the command of `samsa run`: the names of the files, and the settings of the user `client`. */
  env: Record<string, string>
}

/** kcat's values are single lines, so PEM goes into files. Each entry has the property and file name. */
const pemFiles: Partial<Record<string, [property: string, file: string]>> = {
  'ssl.ca.pem': ['ssl.ca.location', 'ca.pem'],
  'ssl.key.pem': ['ssl.key.location', 'client.key'],
  'ssl.certificate.pem': ['ssl.certificate.location', 'client.pem'],
  'ssl.truststore.certificates': ['ssl.truststore.location', 'ca.pem'],
}

/** Confluent's serializers read these names, and so do the admin commands. */
function withRegistry({ java, schemaRegistry }: ClusterAccess): Record<string, string> {
  if (schemaRegistry === undefined) return java
  const { url, auth, token, ssl } = schemaRegistry
  const ofTls = Object.entries(java).filter(([key]) => ssl && key.startsWith('ssl.'))
  return {
    ...java,
    'schema.registry.url': url,
    ...Object.fromEntries(ofTls.map(([key, value]) => [`schema.registry.${key}`, value])),
    ...(auth && {
      'basic.auth.credentials.source': 'USER_INFO',
      'basic.auth.user.info': `${auth.username}:${auth.password}`,
    }),
    ...(token && { 'bearer.auth.credentials.source': 'STATIC_TOKEN', 'bearer.auth.token': token }),
  }
}

function accessByUser(cluster: Cluster): string {
  const entries = [...(usersOf(cluster)?.passwords ?? publishedPasswords).keys()].map((user) => {
    const { librdkafka, java, schemaRegistry } = cluster.access(user)
    return [user, { librdkafka, java, schemaRegistry }]
  })
  return `${JSON.stringify(Object.fromEntries(entries), null, 2)}\n`
}

export function writeClientFiles(cluster: Cluster, { write }: PrivateFiles): ClientFiles {
  const access = cluster.access()
  const withPemFiles = (values: Record<string, string>) =>
    Object.entries(values).map(([key, value]): [string, string] => {
      const [property = key, file] = pemFiles[key] ?? []
      return [property, file ? write(file, value) : value]
    })
  const properties = (name: string, values: Record<string, string>): string => {
    // Java reads a backslash as an escape, and kcat takes a value as it is.
    const escaped = (value: string) =>
      name.endsWith('.conf')
        ? value
        : value
            .replaceAll('\\', '\\\\')
            .replaceAll('\n', '\\n')
            .replace(/[^ -~]/g, unicodeEscape)
    return write(
      name,
      withPemFiles(values)
        .map(([key, value]) => `${key}=${escaped(value)}\n`)
        .join(''),
    )
  }
  const files = {
    kcat: properties('kcat.conf', access.librdkafka),
    java: properties('client.properties', withRegistry(access)),
    admin: properties('admin.properties', withRegistry(cluster.access('admin'))),
    access: write('access.json', accessByUser(cluster)),
  }
  const variables = withPemFiles(access.librdkafka).map(([key, value]) => [variableOf(key), value])
  const env = {
    ...Object.fromEntries(variables),
    KCAT_CONFIG: files.kcat,
    SAMSA_COMMAND_CONFIG: files.java,
    SAMSA_ADMIN_CONFIG: files.admin,
    SAMSA_ACCESS: files.access,
  }
  return { ...files, env }
}

const unicodeEscape = (char: string): string =>
  `\\u${char.charCodeAt(0).toString(16).padStart(4, '0')}`

/** librdkafka's name is `sasl.mechanisms`, but a client uses one. */
const variableOf = (property: string): string =>
  `KAFKA_${property
    .replace(/mechanisms$/, 'mechanism')
    .replaceAll('.', '_')
    .toUpperCase()}`
