/** The features that a node supports, and those that its cluster has finalized (KIP-584). */
import type { BrokerState } from './image.ts'

export type FeatureRange = { name: string; min: number; max: number }

/** The range as registrations and their records name it. */
export const supportedRange = ({ name, min, max }: FeatureRange) => ({
  name,
  minSupportedVersion: min,
  maxSupportedVersion: max,
})

export const featureRange = (range: ReturnType<typeof supportedRange>): FeatureRange => ({
  name: range.name,
  min: range.minSupportedVersion,
  max: range.maxSupportedVersion,
})

const METADATA_VERSION_FEATURE = 'metadata.version'

/**
 * An error message for the first finalized feature that a node does not support, if there is one.
 * @param finalized - feature → level, as the metadata log has them
 * @param isBroker - brokers need all features, controllers only metadata.version
 */
export function unsupportedFeature(
  finalized: ReadonlyMap<string, number>,
  supported: readonly FeatureRange[],
  isBroker: boolean,
): string | undefined {
  for (const [name, level] of finalized) {
    if (!isBroker && name !== METADATA_VERSION_FEATURE) continue
    const range = supported.find((feature) => feature.name === name)
    if (range !== undefined && level >= range.min && level <= range.max) continue
    const supports =
      range === undefined
        ? 'does not support this feature'
        : `supports ${range.min} to ${range.max}`
    return `the cluster has finalized ${name} at level ${level}, but this node ${supports}`
  }
  return undefined
}

export type SupportedFeature = { name: string; minVersion: number; maxVersion: number }

export type FinalizedFeature = { name: string; minVersionLevel: number; maxVersionLevel: number }

/** The features of a listener's host. Those with level 0 are not sent. */
export type Features = {
  supportedFeatures(): SupportedFeature[]
  /** `epoch` is the metadata offset that the levels belong to, or -1 if no metadata is known. */
  finalizedFeatures(): { epoch: number; features: FinalizedFeature[] }
  /** A controller with zookeeper.metadata.migration.enable. */
  readonly zkMigrationReady?: boolean
}

/**
 * A broker with this feature does not load or fetch a replica that has never held records. As a
 * leader, it notifies its followers when to start. It also checks its logs after a clean stop (S21), and
 * handles ReadReplicas. The feature is never finalized, so even a controller that does not support it
 * stores it in the registration.
 */
export const UNUSED_REPLICAS: FeatureRange = { name: 'samsa.unused.replicas', min: 0, max: 2 }

export const unloadsReplicas = (broker: BrokerState | undefined): broker is BrokerState =>
  broker?.features.some(({ name }) => name === UNUSED_REPLICAS.name) === true
