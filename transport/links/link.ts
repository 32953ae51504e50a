/**
 * The interface by which a node sends Kafka's requests to another node. A link works over a bus (`bus.ts`: NATS,
 * memory), or over Kafka's own connections (`tcp/`).
 *
 * Every link may lose, delay and reorder requests (N1), and every request has a deadline. Unlike TCP, a bus also
 * names the incarnation of each sender, recognises retries of a request, and supports probes. The actors use
 * these features where they exist, but do not depend on them.
 */
import type { Api, Request, Response } from '../protocol/api.ts'

/** One end of a link: a node id, and the uuid that the process chose when it started. */
export type Endpoint = { nodeId: number; incarnationId: string }

/** Votes and heartbeats have a lane of their own, so that they never wait behind large fetches. */
export type Lane = 'control' | 'bulk'

export type RequestOptions = {
  /**
   * After this many ms, the request fails with 'timeout'. Each part of a large message restarts the
   * timer. On the bulk lane of NATS, a handler that is still running also restarts it.
   */
  timeoutMs: number
  lane: Lane
  /** Only this incarnation may get the request. If absent, any process with the node id. */
  incarnationId?: string
  /** A bus calls this with the incarnation that responds, before the promise resolves. */
  respondedBy?: (from: Endpoint) => void
  /** Called when a part of a large response has arrived, and more must follow. */
  onPart?: () => void
  /** The peer may lack this inbox, so a missing response does not mean that the peer is down. */
  mayLackInbox?: boolean
}

export type LinkFailure =
  /** No response before the deadline, or the peer went away meanwhile. The outcome is unknown. */
  | 'timeout'
  /** No node serves that inbox now. The peer is probably down. Nothing was done. */
  | 'noResponders'
  /** This node's own link is down. Nothing was sent. */
  | 'disconnected'
  /** Too many bytes are in flight to this peer. Nothing was sent; try again later. */
  | 'overloaded'
  /** The peer's handler threw an exception. */
  | 'refused'
  | 'closed'

export class LinkError extends Error {
  readonly failure: LinkFailure
  constructor(failure: LinkFailure, message: string) {
    super(message)
    this.name = 'LinkError'
    this.failure = failure
  }
}

/** @returns the response in chunks, which must not be changed afterwards */
export type LinkHandler = (message: Buffer, from: Endpoint) => Buffer[] | Promise<Buffer[]>

export type ProbeResult = 'alive' | 'noResponders' | 'silent' | 'unknown'

/** The number of messages that no handler got, by reason. */
export type DropCounts = {
  /** The message was for another incarnation of this node. */
  otherIncarnation: number
  /** The message arrived after its deadline. */
  stale: number
  /** No request waits for this response. */
  unasked: number
  /** This is not a message of Samsa, or it exceeds a limit. */
  malformed: number
}

/** The state in the chart `nats-connection.ts`, and how often the node has lost its connection. */
export type NatsStatus = { state: string; losses: number }

/** Detects that the process of another node has exited, long before Kafka's timeouts do. */
export type Probes = {
  readonly self: Endpoint
  /** How long a live peer may seem to be gone ('noResponders') because it reconnects. 0: never. */
  readonly reconnectMs: number
  /** Never rejects. 'unknown' means that this node's own link is down. */
  probe(to: Endpoint, timeoutMs: number): Promise<ProbeResult>
  /** When any message from this incarnation last arrived, in monotonic ms; undefined if never. */
  lastHeard(from: Endpoint): number | undefined
  /** Called when a request or a probe fails with 'noResponders'. */
  onNoResponders(listener: (nodeId: number) => void): void
  isUp(): boolean
  onChange(listener: (up: boolean) => void): void
}

/** The voter of this process, for the meeting with another process that has the same node id (R25). */
export type StandIn = {
  /** The message for the other process. Undefined if this one does not run as one of several voters. */
  promised(): Buffer | undefined
  /** Gets the message of the other process. */
  told(message: Buffer): void
  /** This process is about to halt, so it must promise nothing more. */
  stop(): void
}

/**
 * Returns the `self` of another link in this process, if messages to it have no delay and nobody observes
 * them. The caller may then call that node directly.
 */
export type ReachesAtOnce = (nodeId: number) => Endpoint | undefined

/** Carries messages that are not in Kafka's protocol. */
export type Inboxes = {
  /**
   * Serves the inbox of one API. Call this once per API, before `connect`.
   *
   * @param isLent - the response's memory goes back to `buffer-pool.ts`: the receiver releases it if it
   *   gets the same chunks, otherwise the link does after sending
   */
  serve(api: string, handler: LinkHandler, isLent?: boolean): void
  /** @returns the response in chunks, which are not joined. @throws LinkError */
  request(to: number, api: string, message: Buffer[], options: RequestOptions): Promise<Buffer[]>
}

export type CallOptions = Omit<RequestOptions, 'incarnationId'> & {
  /** Shared by all retries of a request, and unique per incarnation. Only a `bus` uses it. */
  requestId?: number
  /** Where the node listens, if the metadata does not say so yet. A bus needs no address. */
  address?: { host: string; port: number }
}

/** The highest version of an API that both nodes know. */
export type AgreedVersion = (api: Api) => number

/** A request, or a function that builds it for the receiver's versions. It may run several times. */
export type RequestOrBuilder<A extends Api> = Request<A> | ((agreed: AgreedVersion) => Request<A>)

/** The version and the sender of a request that came over a bus. */
export type CallInfo = { version: number; from: Endpoint; requestId?: number }

export type Link = {
  readonly clusterId: string
  readonly self: Endpoint
  readonly dropped: Readonly<DropCounts>
  /**
   * Present only if every request goes over a bus. Then:
   * - a probe reaches every live peer;
   * - the receiver gets the `requestId`, so it can handle all retries of a request once;
   * - Samsa's own requests, such as ListUnusedReplicas, reach every peer that supports them.
   */
  readonly bus: Probes | undefined
  /** A link that uses both NATS and TCP has inboxes, too. */
  readonly inboxes: Inboxes | undefined
  /** Resolves when the link can send and serve requests. */
  connect(): Promise<void>
  /**
   * If a bus must first ask the receiver for its versions, each round trip gets the full timeout.
   *
   * @param version - the one to use, unless the receiver knows only older ones
   * @throws LinkError if there is no response, KafkaError if the request fits no version of the
   *   receiver, DecodeError if the response cannot be read
   */
  call<A extends Api>(
    api: A,
    version: number,
    to: number,
    request: RequestOrBuilder<A>,
    options: CallOptions,
  ): Promise<Response<A>>
  /**
   * Serves one API on a bus. Call this before `connect`. If `handle` throws, the sender gets 'refused'. Over
   * TCP, requests arrive at the node's listeners instead.
   */
  serve<A extends Api>(
    api: A,
    versions: readonly [lowest: number, highest: number],
    handle: (request: Request<A>, called: CallInfo) => Response<A> | Promise<Response<A>>,
    isLent?: boolean,
  ): void
  /** Advertises the versions of an API that arrives in an Envelope. Call this before `connect`. */
  announce?: ((api: Api, versions: readonly [lowest: number, highest: number]) => void) | undefined
  /** Stores the addresses that the quorum's leader names in its requests. A bus needs none. */
  noteEndpoints?(
    nodeId: number,
    endpoints: readonly { name: string; host: string; port: number }[],
  ): void
  /** Queries the controller at this address for possible leaders, and stores the leader's address. */
  queryBootstrapServer?(
    address: { host: string; port: number },
    timeoutMs: number,
  ): Promise<number[]>
  /** The transport to this node, and the monotonic time of its last response. Absent on a bus. */
  contactWith?(nodeId: number): { way: 'nats' | 'tcp'; answeredAt: number | undefined }
  reachesAtOnce?: ReachesAtOnce | undefined
  natsStatus?: (() => NatsStatus) | undefined
  /** Present over NATS, where two processes can have one id. Call this before `connect`. */
  setStandIn?: ((voter: StandIn) => void) | undefined
  /** Sets the one function that sees every `call`. */
  watchCalls(watch: WatchCall): void
  isUp(): boolean
  /** Stops serving. Open requests fail with 'closed'. */
  close(): Promise<void>
}

/**
 * Called before a request is sent. The returned function gets the response or the error. Neither may keep
 * the memory of the encoded message.
 */
export type WatchCall = (
  api: Api,
  to: number,
  request: Request<Api>,
  encoded: readonly Buffer[],
) =>
  | ((response: Response<Api> | undefined, encoded: readonly Buffer[], why?: unknown) => void)
  | undefined

export const nothingDropped = (): DropCounts => ({
  otherIncarnation: 0,
  stale: 0,
  unasked: 0,
  malformed: 0,
})

/** Includes the node id, because NATS can verify only that. An incarnation id could be forged. */
export const senderKey = ({ nodeId, incarnationId }: Endpoint): string =>
  `${nodeId} ${incarnationId}`
