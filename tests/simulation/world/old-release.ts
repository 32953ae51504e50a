import { UNUSED_REPLICAS } from '../../../actors/metadata/features.ts'

/** Lowers the feature's maximum, which follows its name and its minimum, to that of Samsa 0.3. */
export function asOldRelease(registration: Buffer): Buffer {
  const { name } = UNUSED_REPLICAS
  const bytes = Buffer.from(registration)
  bytes.writeInt16BE(1, bytes.indexOf(name) + name.length + 2)
  return bytes
}
