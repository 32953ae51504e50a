/** The levels of eligible.leader.replicas.version. 1: partitions keep an ELR (KIP-966). */
import type { MetadataImage } from './image.ts'

export const ELR_FEATURE = 'eligible.leader.replicas.version'

/** New clusters begin with it. */
export const ELR_VERSION = 1

export const MIN_ISR = 'min.insync.replicas'

export const isElrEnabled = (image: Pick<MetadataImage, 'features'>): boolean =>
  image.features().has(ELR_FEATURE)

/** The dynamic default of all brokers. With ELR it is always set, so static values have no effect. */
export const clusterMinIsr = (image: Pick<MetadataImage, 'configs'>): string | undefined =>
  image.configs({ type: 'broker', name: '' }).get(MIN_ISR)
