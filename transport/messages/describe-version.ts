import { api, BOTH_ROLES } from '../protocol/api.ts'
import { int16, int32, int64, nullable, string, tagged } from '../protocol/schema.ts'

/** Samsa's own request for a node's version, its state at NATS and its time. Its key is not Kafka's. */
export const DescribeVersion = api(
  { key: 10_005, name: 'DescribeVersion', versions: [0, 0], flexible: 0, listeners: BOTH_ROLES },
  /** A broker forwards the request to this controller. -1: the node that gets the request. */
  { controllerId: int32 },
  /** Both are null if the controller did not tell them. The state is that of `samsa_link_nats_state`. */
  {
    errorCode: int16,
    version: nullable(string),
    natsState: nullable(string),
    /** The wall clock of the node that got the request; -1 if it does not tell it. */
    timeMs: tagged(0, int64, -1),
  },
)

/** `natsState` is also null for a node without NATS. */
export type VersionReport = { version: string | null; natsState: string | null }

export const NO_REPORT: VersionReport = { version: null, natsState: null }
