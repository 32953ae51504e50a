/**
 * A broker's requests to the active controller. They travel over the link, and the channel finds a
 * new controller until the deadline.
 *
 * Source: KIP-590 (Envelope), Kafka's NodeToControllerChannelManager. After NOT_CONTROLLER, a
 *         silence or a change of leader, the channel asks the current leader. Requests to a former
 *         leader are given up at once, so their outcome is unknown. Repeating them is safe: Kafka's
 *         epochs fence them, or the answer is that the thing exists already. All copies of a
 *         forwarded change carry one id, by which the controller recognises a change that it has
 *         already decided (M9). So do the copies of an AlterPartition, since one that was refused
 *         must not be granted later (P1). A request is not repeated after its client has
 *         disconnected, because the client may have asked another broker and continued from there.
 */
import { type Link, LinkError } from '../../transport/links/link.ts'
import {
  type Api,
  decodeResponse,
  encodeRequest,
  type Request,
  type Response,
} from '../../transport/protocol/api.ts'
import { errorCodes, errorName, KafkaError, refuse } from '../../transport/protocol/errors.ts'
import { encodeRecord } from '../../transport/protocol/record.ts'
import { ListPartitionReassignments } from '../../transport/schemas/46-list-partition-reassignments.ts'
import { DescribeQuorum } from '../../transport/schemas/55-describe-quorum.ts'
import { AlterPartition } from '../../transport/schemas/56-alter-partition.ts'
import { Envelope } from '../../transport/schemas/58-envelope.ts'
import { DefaultPrincipalData } from '../../transport/schemas/records/principal.ts'
import { addressBytes } from '../common/addresses.ts'
import { FORWARDED_ATTEMPT_MS, FORWARDED_MS } from '../controller/forwarded-once.ts'
import type { LeaderAndEpoch } from '../metadata/committed.ts'
import type { Clock } from '../ports/clock.ts'
import type { ControllerChannel } from '../requests/controller-channel.ts'
import type { Caller } from '../requests/handler.ts'

/** The leader of the metadata quorum, as this node knows it. */
export type ControllerLeader = {
  current(): LeaderAndEpoch
  /** Calls back with each new leader. */
  onChange(listener: () => void): void
}

type Ports = { link: Link; clock: Clock; leader: ControllerLeader }

const RETRY_MS = 20
/** A broker's own requests are fenced or compare-and-set, so repeat a lost one soon. */
const OWN_ATTEMPT_MS = 2_000
const ENVELOPE_VERSION = 0
/** These change nothing, so the controller may answer each copy anew. */
const readOnly: ReadonlySet<number> = new Set([ListPartitionReassignments.key, DescribeQuorum.key])
const PRINCIPAL_VERSION = 0
const VERSION_BYTES = 2

/** The controller must not grant the copy of a request that it has refused (P1). */
const isDecidedOnce = (api: Api): boolean => api.key === AlterPartition.key

type Attempt<T> = { answer: T } | 'again'

type ControllerRequest<T> = {
  /** The name of the api, for errors. */
  what: string
  send: (controllerId: number, timeoutMs: number) => Promise<T>
  /** True if the node that answered is not the active controller. */
  isElsewhere: (answer: T) => boolean
  timeoutMs: number
  attemptMs: number
  /** False once the client has disconnected. */
  isAwaited?: () => boolean
}

export function createControllerChannel({ link, clock, leader }: Ports): ControllerChannel {
  /** Requests that wait for an answer of the current leader, or for a leader. */
  const waiting = new Set<() => void>()
  let lastRequestId = 0
  function nextRequestId(): number {
    lastRequestId = (lastRequestId + 1) % 2 ** 31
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
    send: (controllerId: number, timeoutMs: number) => Promise<T>,
    timeoutMs: number,
  ): Promise<Attempt<T>> {
    const { leaderId } = leader.current()
    return new Promise((resolve, reject) => {
      const done = (settle: () => void) => {
        waiting.delete(changed)
        settle()
      }
      const changed = () => {
        if (leader.current().leaderId !== leaderId) done(() => resolve('again'))
      }
      waiting.add(changed)
      send(leaderId, timeoutMs).then(
        (answer) => done(() => resolve({ answer })),
        (error: unknown) => done(() => (mayPass(error) ? resolve('again') : reject(error))),
      )
    })
  }

  /**
   * @throws KafkaError REQUEST_TIMED_OUT if no controller answers in time, or if the client has
   * disconnected
   */
  async function ask<T>(question: ControllerRequest<T>): Promise<T> {
    const { what, send, isElsewhere, timeoutMs, attemptMs, isAwaited } = question
    const deadline = clock.monotonic() + timeoutMs
    for (;;) {
      if (isAwaited?.() === false) {
        refuse('REQUEST_TIMED_OUT', `${what} is not repeated, because its client has disconnected`)
      }
      const left = deadline - clock.monotonic()
      if (left <= 0) {
        return refuse(
          'REQUEST_TIMED_OUT',
          `${what}: no active controller answered in ${timeoutMs} ms`,
        )
      }
      if (leader.current().leaderId >= 0) {
        const outcome = await attempt(send, Math.min(left, attemptMs))
        if (outcome !== 'again' && !isElsewhere(outcome.answer)) return outcome.answer
      }
      await pause(Math.min(RETRY_MS, Math.max(1, deadline - clock.monotonic())))
    }
  }

  return {
    call<A extends Api>(api: A, version: number, request: Request<A>, timeoutMs: number) {
      const requestId = isDecidedOnce(api) ? nextRequestId() : undefined
      return ask<Response<A>>({
        what: api.name,
        send: (id, ms) =>
          link.call(api, version, id, request, {
            timeoutMs: ms,
            lane: 'control',
            ...(requestId !== undefined && { requestId }),
          }),
        isElsewhere: (answer) =>
          (answer as { errorCode?: number }).errorCode === errorCodes.NOT_CONTROLLER,
        timeoutMs,
        attemptMs: OWN_ATTEMPT_MS,
      })
    },

    async forward<A extends Api>(api: A, request: Request<A>, caller: Caller, timeoutMs: number) {
      const { apiVersion, correlationId, clientId } = caller
      const envelope: Request<typeof Envelope> = {
        requestData: Buffer.concat(
          encodeRequest(api, apiVersion, { correlationId, clientId }, request),
        ),
        requestPrincipal: principalData(caller),
        clientHostAddress: addressBytes(caller.clientAddress),
      }
      const requestId = readOnly.has(api.key) ? undefined : nextRequestId()
      let isAwaited = true
      const stopWatching = caller.departure?.whenOver(() => {
        isAwaited = false
      })
      const { errorCode, responseData } = await ask({
        what: api.name,
        send: (id, ms) =>
          link.call(Envelope, ENVELOPE_VERSION, id, envelope, {
            timeoutMs: ms,
            lane: 'control',
            ...(requestId !== undefined && { requestId }),
          }),
        isElsewhere: ({ errorCode }) => errorCode === errorCodes.NOT_CONTROLLER,
        timeoutMs: Math.min(timeoutMs, FORWARDED_MS),
        attemptMs: FORWARDED_ATTEMPT_MS,
        isAwaited: () => isAwaited,
      }).finally(stopWatching)
      if (errorCode !== errorCodes.NONE || responseData === null) {
        throw new KafkaError(errorName(errorCode), `the controller refused ${api.name}`)
      }
      return decodeResponse(api, apiVersion, responseData) as Response<A>
    },
  }
}

/**
 * Failures of the link are temporary, or another controller takes over. 'closed' means that this
 * node ends.
 */
const mayPass = (error: unknown): boolean =>
  error instanceof LinkError && error.failure !== 'closed' && error.failure !== 'refused'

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
