import { UNUSED_REPLICAS } from '../../../actors/metadata/features.ts'

/** Renames Samsa's own feature, so that the others take this broker for one of Kafka. */
export function asForeignBroker(registration: Buffer): Buffer {
  const bytes = Buffer.from(registration)
  bytes.write('other', bytes.indexOf(UNUSED_REPLICAS.name))
  return bytes
}
