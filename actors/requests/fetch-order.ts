/** The part of the node's order of service (`connection/service-order.ts`) that waiting fetches use. */

/** The fetch of a follower, or of a consumer. */
export type FetchKind = 'replication' | 'read'

export const GATHER_MS = 300

export type FetchOrder = {
  /** Writes of tiny batches fill the node's time, so fetches of many partitions should wait for more. */
  isGathering(): boolean
  /** A consumer is several answers behind, and will ask for more at once. */
  expectReader(): void
  /** Calls back in a later turn of the event loop, when the fetch may be answered, or a follower may send it. */
  answerLater(kind: FetchKind, answer: () => void): void
}
