/**
 * A bus carries opaque requests and responses between nodes: in memory, over NATS or in the simulation. `rpc.ts`
 * builds a link on top of it.
 *
 * A message is delivered at most once, in any order, and never after its deadline. It names the incarnations of
 * its sender and receiver. Messages for another incarnation, and responses without an open request, are dropped
 * and counted. If two live processes have the same node id, the messages of both are delivered, and epochs
 * decide which one counts.
 */
import type { DropCounts, Inboxes, NatsStatus, Probes, ReachesAtOnce, StandIn } from './link.ts'

export type Bus = Inboxes &
  Probes & {
    readonly clusterId: string
    readonly dropped: Readonly<DropCounts>
    reachesAtOnce?: ReachesAtOnce
    natsStatus?: () => NatsStatus
    setStandIn?: (voter: StandIn) => void
    /** Sets the response to a message for the inbox `namesakes` that is not empty (`versions.ts`). */
    advertiseVersions(table: () => Buffer[]): void
    /** Resolves when the bus can send requests and serves its inboxes. */
    connect(): Promise<void>
    /** Stops serving. Open requests fail with 'closed'. */
    close(): Promise<void>
  }
