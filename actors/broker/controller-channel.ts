/**
 * Sends a broker's requests to the active controller over the link, and retries until the deadline.
 *
 * Source: KIP-590 (Envelope), Kafka's NodeToControllerChannelManager.
 *
 * After NOT_CONTROLLER, a timeout or a change of leader, the request goes to the current leader. A request
 * to a former leader is given up at once, so its outcome is unknown. A retry is safe: Kafka's epochs fence
 * it, or it gets an "already exists" error. A request is not retried after its client has disconnected,
 * because the client may have continued through another broker.
 *
 * All copies of a forwarded change carry the same id, so the controller decides the change only once (M9).
 * The same holds for AlterPartition (P1) and AssignReplicasToDirs (S19). Over TCP there are no such ids.
 * There, a forwarded change that may have arrived is not sent again in the same epoch (M9), and the sender
 * of an AlterPartition is warned that a copy may still arrive (P1).
 */

import {
  type AgreedVersion,
  type CallOptions,
  type Link,
  LinkError,
  type RequestOrBuilder,
} from '../../transport/links/link.ts'
import { ListPartitionReassignments } from '../../transport/messages/46-list-partition-reassignments.ts'
import { DescribeQuorum } from '../../transport/messages/55-describe-quorum.ts'
import { AlterPartition } from '../../transport/messages/56-alter-partition.ts'
import { EnvelopeWithOffset } from '../../transport/messages/58-envelope.ts'
import { AllocateProducerIds } from '../../transport/messages/67-allocate-producer-ids.ts'
import { AssignReplicasToDirs } from '../../transport/messages/73-assign-replicas-to-dirs.ts'
import { RemoveRaftVoter } from '../../transport/messages/81-remove-raft-voter.ts'
import { DefaultPrincipalData } from '../../transport/messages/records/principal.ts'
import {
  type Api,
  decodeResponse,
  encodeRequest,
  type Request,
  type Response,
} from '../../transport/protocol/api.ts'
import { errorCodes, errorName, KafkaError, reject } from '../../transport/protocol/errors.ts'
import { encodeRecord } from '../../transport/protocol/record.ts'
import { addressBytes } from '../../util/ip-addresses.ts'
import { FORWARDED_MS, REQUEST_IDS } from '../controller/forwarded-once.ts'
import type { LeaderAndEpoch } from '../metadata/committed.ts'
import type { Clock } from '../ports/clock.ts'
import type { ControllerChannel } from '../requests/controller-channel.ts'
import type { Caller } from '../requests/handler.ts'
import { deniesByDefault } from '../security/authorizer/authorization.ts'
import type { ReplayWait } from './wait-for-replay.ts'

/** The leader of the metadata quorum, in this node's view. */
export type ControllerLeader = {
  current(): LeaderAndEpoch
  /** Calls back with each new leader. */
  onChange(listener: () => void): void
}

type Ports = {
  link: Link
  clock: Clock
  leader: ControllerLeader
  /** controller.socket.timeout.ms: the longest attempt to forward a request. */
  socketTimeoutMs?: number
  /** Only a broker has this. */
  replay?: ReplayWait
}

/** The pause between attempts grows with the time already spent, because Kafka logs each rejection. */
const RETRY_MS = { least: 20, most: 500, ofElapsed: 1 / 8 }
/** Longer than the voters need to replace a leader that has died. */
const SUCCESSOR_MS = 5_000
/** The broker's own requests are fenced or compare-and-set, so a lost request can be retried soon. */
const OWN_ATTEMPT_MS = 2_000
const ENVELOPE_VERSION = 0
/** These APIs change nothing, so the controller may handle each copy again. */
const readOnly: ReadonlySet<number> = new Set([ListPartitionReassignments.key, DescribeQuorum.key])
const PRINCIPAL_VERSION = 0
const VERSION_BYTES = 2

/**
 * The controller must not accept a copy of an ISR change that it has rejected (P1). Directory
 * assignments have no epoch, so a late copy could undo a later assignment (S19). If each copy allocated
 * its own producer ids, no attempt would succeed while a commit takes longer than an attempt.
 */
const isDecidedOnce = ({ key }: Api): boolean =>
  key === AlterPartition.key || key === AssignReplicasToDirs.key || key === AllocateProducerIds.key

/** A second copy of a forwarded change could have a second effect (M9). */
const isSentOnce = (api: Api, link: Link): boolean =>
  link.bus === undefined && !readOnly.has(api.key)

/** After 'unanswered', the controller may have got the request, or may still get it. */
type Attempt<T> = { response: T } | 'unsent' | 'unanswered'

type ControllerRequest<T> = {
  /** The name of the API, for errors. */
  what: string
  send: (controllerId: number, timeoutMs: number) => Promise<T>
  /** True if the node that responded is not the active controller. */
  isElsewhere: (response: T) => boolean
  timeoutMs: number
  attemptMs: number
  /** False once the client has disconnected. */
  isAwaited?: () => boolean
  /** After a request without a response, send no second copy in the same epoch. */
  isOnce?: boolean
  onUnanswered?: (() => void) | undefined
  /** The request may itself remove the leader, so keep waiting for its response after a change of leader. */
  outlastsLeader?: boolean
}

export function createControllerChannel(ports: Ports): ControllerChannel {
  const { link, clock, leader, socketTimeoutMs = 0 } = ports
  /** Requests that wait for a response of the current leader, or for a leader. */
  const waiting = new Set<() => void>()
  let lastRequestId = 0
  function nextRequestId(): number {
    lastRequestId = (lastRequestId + 1) % REQUEST_IDS
    return lastRequestId
  }
  leader.onChange(() => {
    for (const changed of [...waiting]) changed()
  })

  /** Ends early when the leader changes. */
  function pause(ms: number): Promise<void> {
    return new Promise((resolve) => {
      const done = () => {
        clock.clearTimeout(timer)
        waiting.delete(done)
        resolve()
      }
      const timer = clock.setTimeout(done, ms)
      waiting.add(done)
    })
  }

  /** Makes one attempt with the current leader. */
  function attempt<T>(
    { send, outlastsLeader }: ControllerRequest<T>,
    timeoutMs: number,
  ): Promise<Attempt<T>> {
    const { leaderId } = leader.current()
    return new Promise((resolve, reject) => {
      const done = (settle: () => void) => {
        waiting.delete(changed)
        settle()
      }
      const changed = () => {
        if (leader.current().leaderId !== leaderId) done(() => resolve('unanswered'))
      }
      if (!outlastsLeader) waiting.add(changed)
      send(leaderId, timeoutMs).then(
        (response) => done(() => resolve({ response })),
        (error: unknown) =>
          done(() => (isRetriable(error) ? resolve(outcomeOf(error)) : reject(error))),
      )
    })
  }

  /** @throws KafkaError REQUEST_TIMED_OUT at the deadline, or if the client has disconnected */
  async function sendWithRetries<T>(request: ControllerRequest<T>): Promise<T> {
    const { what, isElsewhere, timeoutMs, attemptMs, isAwaited } = request
    const deadline = clock.monotonic() + timeoutMs
    const nextPauseMs = growingPauses(clock, leader)
    let unanswered: { epoch: number; at: number } | undefined
    for (;;) {
      if (isAwaited?.() === false) {
        reject('REQUEST_TIMED_OUT', `${what} is not repeated, because its client has disconnected`)
      }
      const left = deadline - clock.monotonic()
      if (left <= 0) {
        return reject(
          'REQUEST_TIMED_OUT',
          `${what}: no active controller responded in ${timeoutMs} ms`,
        )
      }
      const { leaderId, epoch } = leader.current()
      if (leaderId >= 0 && unanswered?.epoch === epoch) {
        if (clock.monotonic() - unanswered.at >= SUCCESSOR_MS) {
          reject(
            'REQUEST_TIMED_OUT',
            `${what}: the controller may have got it, but did not respond`,
          )
        }
      } else if (leaderId >= 0) {
        const outcome = await attempt(request, Math.min(left, attemptMs))
        if (typeof outcome === 'object' && !isElsewhere(outcome.response)) return outcome.response
        if (outcome === 'unanswered') request.onUnanswered?.()
        if (outcome === 'unanswered' && request.isOnce)
          unanswered = { epoch, at: clock.monotonic() }
      }
      await pause(Math.min(nextPauseMs(), Math.max(1, deadline - clock.monotonic())))
    }
  }

  return {
    mayReachKafka: link.bus === undefined,
    call<A extends Api>(
      api: A,
      version: number,
      request: RequestOrBuilder<A>,
      timeoutMs: number,
      onCopyLeft?: () => void,
    ) {
      const requestId = isDecidedOnce(api) ? nextRequestId() : undefined
      return sendWithRetries<Response<A>>({
        what: api.name,
        send: (id, ms) =>
          link.call(api, version, id, request, {
            timeoutMs: ms,
            lane: 'control',
            ...(requestId !== undefined && { requestId }),
          }),
        isElsewhere: (response) =>
          (response as { errorCode?: number }).errorCode === errorCodes.NOT_CONTROLLER,
        timeoutMs,
        attemptMs: OWN_ATTEMPT_MS,
        onUnanswered: link.bus ? undefined : onCopyLeft,
      })
    },

    async forward<A extends Api>(api: A, request: Request<A>, caller: Caller, timeoutMs: number) {
      const requestId = readOnly.has(api.key) ? undefined : nextRequestId()
      const deadline = clock.monotonic() + timeoutMs
      let isAwaited = true
      const stopWatching = caller.disconnectSignal?.onDisconnect(() => {
        isAwaited = false
      })
      const { errorCode, responseData, metadataOffset, version } = await sendWithRetries({
        what: api.name,
        send: (id, ms) =>
          callInEnvelope(
            link,
            id,
            { api, request, caller },
            {
              timeoutMs: ms,
              lane: 'control',
              ...(requestId !== undefined && { requestId }),
            },
          ),
        isElsewhere: ({ errorCode }) => errorCode === errorCodes.NOT_CONTROLLER,
        timeoutMs: Math.min(timeoutMs, FORWARDED_MS),
        attemptMs: socketTimeoutMs > 0 ? socketTimeoutMs : FORWARDED_MS / 2,
        isAwaited: () => isAwaited,
        isOnce: isSentOnce(api, link),
        outlastsLeader: api.key === RemoveRaftVoter.key,
      }).finally(stopWatching)
      if (errorCode !== errorCodes.NONE || responseData === null) {
        throw new KafkaError(errorName(errorCode), `the controller rejected ${api.name}`)
      }
      const response = decodeResponse(api, version, responseData) as Response<A>
      if (!readOnly.has(api.key))
        await ports.replay?.reach(metadataOffset, deadline - clock.monotonic())
      return response
    },
  }
}

/** Whether a retry can help. 'closed' means that this node stops. */
const isRetriable = (error: unknown): error is LinkError =>
  error instanceof LinkError && error.failure !== 'closed' && error.failure !== 'refused'

const outcomeOf = ({ failure }: LinkError) => (failure === 'timeout' ? 'unanswered' : 'unsent')

/** The backoff starts again with each new leader. */
function growingPauses(clock: Clock, leader: ControllerLeader): () => number {
  let known: (LeaderAndEpoch & { since: number }) | undefined
  return () => {
    const { leaderId, epoch } = leader.current()
    const now = clock.monotonic()
    if (known?.leaderId !== leaderId || known.epoch !== epoch)
      known = { leaderId, epoch, since: now }
    const grown = (now - known.since) * RETRY_MS.ofElapsed
    return Math.min(RETRY_MS.most, Math.max(RETRY_MS.least, grown))
  }
}

/** A controller of an older Kafka gets the request in the newest version that it supports. */
export async function callInEnvelope<A extends Api>(
  link: Link,
  to: number,
  { api, request, caller }: { api: A; request: Request<A>; caller: Caller },
  options: CallOptions,
) {
  let version = caller.apiVersion
  const envelope = (agreed: AgreedVersion) => {
    version = Math.min(caller.apiVersion, agreed(api))
    return {
      requestData: Buffer.concat(encodeRequest(api, version, caller, request)),
      requestPrincipal: principalData(caller),
      clientHostAddress: addressBytes(caller.clientAddress),
      needsAuthorizer: caller.authorizer !== undefined,
      deniesByDefault: deniesByDefault(caller.authorizer),
    }
  }
  const response = await link.call(EnvelopeWithOffset, ENVELOPE_VERSION, to, envelope, options)
  return { ...response, version }
}

/** Kafka's principal serde puts a version before the data. */
function principalData({ principal, isTokenAuthenticated = false }: Caller): Buffer {
  const colon = principal.indexOf(':')
  const version = Buffer.alloc(VERSION_BYTES)
  version.writeInt16BE(PRINCIPAL_VERSION)
  const content = {
    type: principal.slice(0, Math.max(0, colon)),
    name: principal.slice(colon + 1),
    tokenAuthenticated: isTokenAuthenticated,
  }
  return Buffer.concat([version, encodeRecord(DefaultPrincipalData, PRINCIPAL_VERSION, content)])
}
