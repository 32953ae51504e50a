/** The levels of share.version. 0: no share groups. 1: share groups (KIP-932). 2: dead letters. */
import { refuse } from '../../transport/protocol/errors.ts'
import type { MetadataImage } from './image.ts'

export const SHARE_VERSION = 2

/** The finalized level. */
export const shareVersionOf = (image: Pick<MetadataImage, 'features'>): number =>
  image.features().get('share.version') ?? 0

/** @throws KafkaError UNSUPPORTED_VERSION */
export function checkShareGroupsEnabled(image: Pick<MetadataImage, 'features'>): void {
  if (shareVersionOf(image) > 0) return
  const advice = `kafka-features.sh upgrade --feature share.version=${SHARE_VERSION}`
  refuse('UNSUPPORTED_VERSION', `share groups are turned off in this cluster; run ${advice}`)
}
