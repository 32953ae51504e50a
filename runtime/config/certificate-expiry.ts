/** Tells when the certificates of a node expire. */
import { X509Certificate } from 'node:crypto'
import type { LayeredConfig } from '../../actors/config/config.ts'
import { httpsServersOf, httpTlsOf } from './https.ts'
import { readPem } from './pem.ts'
import type { NodeConfig } from './types.ts'

/** @property use the name of a listener, `CONSOLE`, `SCHEMA_REGISTRY` or `nats` */
export type Expiry = { use: string; expiresMs: number }

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

/** A chain ends with the first of its certificates. */
function expiryOf(use: string, read: () => unknown): Expiry[] {
  try {
    const chain = String(read()).match(CERTIFICATE) ?? []
    const ends = chain.map((pem) => Date.parse(new X509Certificate(pem).validTo))
    return ends.length === 0 ? [] : [{ use, expiresMs: Math.min(...ends) }]
  } catch {
    // The server or the link logs that it cannot use the file.
    return []
  }
}

type Parts = {
  node: NodeConfig
  config: LayeredConfig
  listeners(): readonly { name: string; certificates(): string | undefined }[]
}

/** A listener keeps its old certificate if it cannot use the file, so its file is not what counts. */
export function expiriesOf({ node, config, listeners }: Parts): Expiry[] {
  const { certFile } = node.nats.tls
  const ofKafka = listeners().flatMap(({ name, certificates }) => expiryOf(name, certificates))
  const ofHttp = httpsServersOf(node)
    .filter((name) => ofKafka.every(({ use }) => use !== name))
    .flatMap((name) => expiryOf(name, () => httpTlsOf(config, name).cert))
  const ofNats = certFile && node.links.nats ? expiryOf('nats', () => readPem(certFile)) : []
  return [...ofKafka, ...ofHttp, ...ofNats]
}
