/**
 * A replica is unused while it has never held records. It needs no folder, and no row: the metadata
 * image says all about it. A broker may load or unload the row of such a replica at any time, and
 * a follower without a row does not fetch. So leaders and followers must both know of this, which
 * they announce in their registrations. All replicas that follow another kind of broker are loaded.
 */
import type { BrokerState } from '../metadata/image.ts'

/** A supported feature that is never finalized. Controllers store it without knowing it. */
export const UNUSED_REPLICAS = { name: 'samsa.unused.replicas', min: 0, max: 1 }

export const unloadsReplicas = (broker: BrokerState | undefined): broker is BrokerState =>
  broker?.features.some(({ name }) => name === UNUSED_REPLICAS.name) === true
