/** The levels of share.version. 0: no share groups. 1: share groups (KIP-932). 2: dead letters. */
import type { MetadataImage } from './image.ts'

export const SHARE_VERSION = 2

/** The finalized level. */
export const shareVersionOf = (image: Pick<MetadataImage, 'features'>): number =>
  image.features().get('share.version') ?? 0
