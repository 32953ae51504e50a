/** Finds the key stores where the images of Apache, Confluent and Bitnami expect them. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { misconfigured } from '../../runtime/config/config-error.ts'
import { lossyText } from '../../util/decode-text.ts'
import { takeSecret } from './authentication.ts'
import type { SecuredListener } from './layout.ts'
import {
  fileText,
  type PropertiesDraft,
  secretIn,
  setIfAbsent,
  setSecurityDefault,
  takeVariable,
} from './variables.ts'

const SECRETS = 'etc/kafka/secrets'
const bitnamiDirs = ['bitnami/kafka/config/certs', 'opt/bitnami/kafka/config/certs']

/** These variables name files in /etc/kafka/secrets. */
export function takeSecretFiles(draft: PropertiesDraft, root: string): void {
  for (const kind of ['KEYSTORE', 'TRUSTSTORE', 'KEY']) {
    const [store, credentials] = [`KAFKA_SSL_${kind}_FILENAME`, `KAFKA_SSL_${kind}_CREDENTIALS`]
    const prefix = `ssl.${kind.toLowerCase()}`
    const file = kind === 'KEY' ? undefined : takeVariable(draft, store)
    setIfAbsent(draft, `${prefix}.location`, file && join(root, SECRETS, file), store)
    const secret = takeVariable(draft, credentials)
    // By mistake, the variable may hold the password itself, which must stay out of the log.
    if (secret && !existsSync(join(root, SECRETS, secret))) {
      misconfigured(
        `${credentials}: its file is missing; name a file that holds the password, and mount it in /${SECRETS}`,
      )
    }
    const password = secret && secretIn(credentials, join(root, SECRETS, secret))
    setIfAbsent(draft, `${prefix}.password`, password, credentials)
  }
}

export function takeBitnamiTls(
  draft: PropertiesDraft,
  listeners: SecuredListener[],
  root: string,
): void {
  const [AUTH, TYPE, PASSWORD] = [
    'KAFKA_TLS_CLIENT_AUTH',
    'KAFKA_TLS_TYPE',
    'KAFKA_CERTIFICATE_PASSWORD',
  ]
  setSecurityDefault(draft, 'ssl.client.auth', takeVariable(draft, AUTH), AUTH)
  // Unlike Kafka, this image requires client certificates by default.
  setIfAbsent(draft, 'ssl.client.auth', 'required', AUTH)
  for (const { name } of listeners) {
    const variable = `KAFKA_TLS_${name}_CLIENT_AUTH`
    const property = `listener.name.${name.toLowerCase()}.ssl.client.auth`
    setSecurityDefault(draft, property, takeVariable(draft, variable), variable)
  }
  const found = (file: string) =>
    bitnamiDirs.map((dir) => join(root, dir, file)).find((path) => existsSync(path))
  const isPem = takeVariable(draft, TYPE)?.toUpperCase() === 'PEM'
  const password = takeSecret(draft, PASSWORD)
  setIfAbsent(draft, 'ssl.key.password', password, PASSWORD)
  const stores = {
    keystore: found(`kafka.keystore.${isPem ? 'pem' : 'jks'}`),
    truststore:
      takeVariable(draft, 'KAFKA_TLS_TRUSTSTORE_FILE') ??
      found(`kafka.truststore.${isPem ? 'pem' : 'jks'}`),
  }
  if (isPem) {
    const texts = {
      'ssl.keystore.key': found('kafka.keystore.key'),
      'ssl.keystore.certificate.chain': stores.keystore,
      'ssl.truststore.certificates': stores.truststore,
    }
    for (const [name, path] of Object.entries(texts))
      setIfAbsent(draft, name, path && fileText(TYPE, path, { read: readPemText }), TYPE)
  } else {
    for (const [kind, path] of Object.entries(stores)) {
      setIfAbsent(draft, `ssl.${kind}.location`, path)
      setIfAbsent(draft, `ssl.${kind}.password`, path && password, PASSWORD)
    }
  }
}

/** The text between the blocks is a comment. */
const readPemText = (file: string): string => lossyText(readFileSync(file))
