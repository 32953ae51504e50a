/**
 * The interface by which one node reaches another: requests and answers between inboxes. There are
 * implementations in memory, over NATS and for the simulation. A link does not read the messages.
 *
 * A message is delivered at most once, and in any order. A request has a deadline: after that, it
 * is neither sent nor passed to the receiver. Each message names the incarnation that sent it and
 * the one that it is for. Messages for another incarnation, and answers without an open request,
 * are dropped and counted. If two live processes have the same node id, both are heard. Epochs
 * decide which of them counts, so a handler learns the sender's incarnation.
 */
import type { Api, Request, Response } from '../protocol/api.ts'

/** One end of a link: a node id, and the uuid that the process chose when it started. */
export type Endpoint = { nodeId: number; incarnationId: string }

/** Votes and heartbeats have a lane of their own, so that they never wait behind large fetches. */
export type Lane = 'control' | 'bulk'

export type RequestOptions = {
  /**
   * After this many ms, the request fails with `LinkError` 'timeout'. Each part of a large answer
   * starts the time anew.
   */
  timeoutMs: number
  lane: Lane
  /** Only this incarnation may get the request. If absent, any process with the node id. */
  incarnationId?: string
  /** Called with the incarnation that answers, before the promise resolves. */
  answeredBy?: (from: Endpoint) => void
  /** Nodes of older releases lack this inbox, so a missing answer is no sign that the peer has ended. */
  mayLackInbox?: boolean
}

export type LinkFailure =
  /** No answer before the deadline, or the peer went away meanwhile. The outcome is unknown. */
  | 'timeout'
  /**
   * No node serves that inbox now. The peer has probably ended, but not certainly. Nothing was done.
   */
  | 'noResponders'
  /** This node's own link is down. Nothing was sent. */
  | 'disconnected'
  /** Too many bytes are on their way to this peer. Nothing was sent; try again later. */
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

/**
 * @returns the answer in chunks, which nobody may write to afterwards; the link joins them if
 * necessary
 */
export type LinkHandler = (message: Buffer, from: Endpoint) => Buffer[] | Promise<Buffer[]>

export type ProbeVerdict = 'alive' | 'noResponders' | 'silent' | 'unknown'

/** The number of messages that no handler got, by reason. */
export type Dropped = {
  /** The message was for another incarnation of this node. */
  otherIncarnation: number
  /** The message arrived after its deadline. */
  stale: number
  /** No request waits for this answer. */
  unasked: number
  /** This is not a message of Samsa, or it exceeds a limit. */
  malformed: number
}

export type Link = {
  readonly clusterId: string
  readonly self: Endpoint
  readonly dropped: Readonly<Dropped>
  /** How long a live peer may seem to be gone ('noResponders') because it reconnects. 0: never. */
  readonly reconnectMs: number
  /** Resolves when the link can send requests and serves its inboxes. */
  connect(): Promise<void>
  /**
   * Serves the inbox of one api, by Kafka's name for it. Call this once per api, before `connect`.
   *
   * @param isLent the memory of an answer is given back after it was read (`message-memory.ts`): by
   * the receiver if it gets the same chunks, otherwise by the link, once they have been sent
   */
  serve(api: string, handler: LinkHandler, isLent?: boolean): void
  /**
   * @returns the answer in the chunks in which it arrives; in memory, they are not joined
   * @throws LinkError
   */
  request(to: number, api: string, message: Buffer[], options: RequestOptions): Promise<Buffer[]>
  /**
   * Asks whether one incarnation of a node still listens. Never rejects.
   *
   * 'unknown' means that this node's own link is down, so the result says nothing about the peer.
   */
  probe(to: Endpoint, timeoutMs: number): Promise<ProbeVerdict>
  /** When any message from this incarnation last arrived, in monotonic ms; undefined if never. */
  lastHeard(from: Endpoint): number | undefined
  /** Called when a request or a probe fails with 'noResponders'. */
  onNobodyThere(listener: (nodeId: number) => void): void
  isUp(): boolean
  /** Called after each change of `isUp`. */
  onChange(listener: (up: boolean) => void): void
  /** Stops serving. Open requests fail with 'closed'. */
  close(): Promise<void>
  /** Sees the requests of `rpc.ts`. */
  watchCall?: WatchCall
}

/**
 * Is called before a request leaves. Its result gets the decoded answer, or why none came. Both get the
 * encoded message, too, whose memory they must not keep.
 */
export type WatchCall = (
  api: Api,
  to: number,
  request: Request<Api>,
  encoded: readonly Buffer[],
) =>
  | ((answer: Response<Api> | undefined, encoded: readonly Buffer[], why?: unknown) => void)
  | undefined

export const nothingDropped = (): Dropped => ({
  otherIncarnation: 0,
  stale: 0,
  unasked: 0,
  malformed: 0,
})

/**
 * The key for state about a sender. It includes the node id, because NATS can vouch only for that: a
 * node could name the incarnation of another one.
 */
export const senderKey = ({ nodeId, incarnationId }: Endpoint): string =>
  `${nodeId} ${incarnationId}`
