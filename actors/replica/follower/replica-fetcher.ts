/**
 * The fetcher for one leader broker (Kafka's ReplicaFetcherThread). It decides when to send the next fetch for
 * all partitions that this broker follows there.
 *
 * If a partition is added while a fetch waits at the leader, the fetcher sends a second fetch at once.
 *
 * Source: KIP-227 (session), KIP-595 (truncation on fetch), KIP-903 (broker epoch).
 */

import { errorName } from '../../../transport/protocol/errors.ts'
import { errorMessage } from '../../../util/error-message.ts'
import { InvariantError } from '../../../util/invariant.ts'
import { type FailureStreak, warnLimited, withFailure } from '../../../util/warnings.ts'
import type { PortsOf } from '../state/ports.ts'
import type { FetchSession, Replica } from '../state/replica.ts'
import { createDirectFetcher } from './direct-fetch.ts'
import { createResponseHandler, type FetchResponsePorts } from './fetch-response.ts'
import {
  createSessionHandler,
  createSessionPartitions,
  type FetchRequest,
  type FetchResponse,
} from './fetch-session-handler.ts'
import { createFollowed, type FollowedPorts, RETRY_MS } from './followed-partitions.ts'
import { createFollowerSyncs } from './follower-syncs.ts'
import { createResponseSize } from './response-size.ts'

export type FetcherSettings = {
  waitMsMax: number
  minBytes: number
  partitionBytesMax: number
  responseBytesMax: number
  backoffMsMax: number
  timeoutMs: number
}

export type FetcherPorts = PortsOf<'log' | 'brokerEpoch' | 'halt' | 'slowDisks'> &
  FetchResponsePorts &
  FollowedPorts & {
    leaderId: number
    settings: FetcherSettings
    /** Sends a Fetch to the leader. @throws LinkError */
    send(request: FetchRequest, timeoutMs: number, onPart: () => void): Promise<FetchResponse>
    /** Called when the fetcher has no partition to fetch. */
    idle(): void
  }

const CANNOT_FETCH =
  'this broker keeps failing to fetch from a leader, so its replicas fall behind; check that the leader runs, that the network reaches it, and that brokers have the permission ClusterAction'

export type ReplicaFetcher = ReturnType<typeof createReplicaFetcher>

export function createReplicaFetcher(ports: FetcherPorts) {
  const { leaderId, clock, log, settings, brokerEpoch, send, idle, halt } = ports
  const partitions = createSessionPartitions(settings.partitionBytesMax, schedule)
  const followed = createFollowed(ports, partitions)
  const syncs = createFollowerSyncs(ports, partitions, followed.retryLater)
  const responses = createResponseHandler(ports, partitions, followed.retryLater)
  const session = createSessionHandler(ports, partitions, responses.process)
  const responseSize = createResponseSize(settings.responseBytesMax)
  /** Counts fetches. The number of a fetch is its round. */
  let rounds = 0
  let state: 'idle' | 'due' | 'fetching' | 'backingOff' = 'idle'
  let stopped = false
  let failures = 0
  let streak: FailureStreak | undefined
  /**
   * The number of fetches that have no response yet, including those that a newer fetch has
   * overtaken.
   */
  let inFlight = 0
  /** The leader may be delaying the latest fetch, and no part of its response has arrived. */
  let isWaiting = false
  const mayOvertake = (): boolean => isWaiting && session.isOpen()
  const onPart = () => {
    isWaiting = false
  }

  /**
   * Schedules a fetch for the end of this turn of the event loop, so that one fetch carries all
   * changes of the turn.
   */
  function schedule() {
    if (stopped || state === 'due' || state === 'backingOff') return
    if (state === 'fetching' && !mayOvertake()) return
    state = 'due'
    Promise.resolve(false).then(fetch).catch(halt)
  }

  function backOff(ms: number) {
    state = 'backingOff'
    clock.setTimeout(resume, ms)
  }

  function noteFailure(why: string) {
    streak = withFailure(clock, streak)
    if (streak.isLasting) warnLimited(ports, { leaderId, why }, CANNOT_FETCH, `${leaderId}`)
  }

  function resume() {
    if (stopped) return
    state = 'idle'
    schedule()
  }

  async function fetch(hasWaitedForSyncs = false): Promise<void> {
    if (stopped || state !== 'due') return
    if (responses.hasRest()) return void clock.setTimeout(continueResponse, 0)
    followed.applyThrottle()
    if (partitions.hasNothingToSend(!session.isOpen())) {
      state = 'idle'
      idle()
      return
    }
    // Wait until this broker has its broker epoch. The leader could otherwise count the fetch for a
    // former incarnation of this broker (KIP-903).
    if (brokerEpoch() < 0) return backOff(RETRY_MS)
    const syncing = syncs.beforeFetch(!session.isOpen(), hasWaitedForSyncs)
    if (syncing !== undefined) return syncing.then(() => fetch(true))
    const round = ++rounds
    state = 'fetching'
    const request = session.build(round, responseSize.max(), syncs.arePending())
    const sentAt = clock.monotonic()
    isWaiting = request.maxWaitMs > 0
    inFlight++
    try {
      const response = await send(request, settings.timeoutMs, onPart)
      if (stopped) return
      responseSize.adapt(response, clock.monotonic() - sentAt, request.maxWaitMs)
      if (round !== rounds) return session.handleOvertaken(round, request, response)
      if (state === 'fetching') state = 'idle'
      handle(round, request, response)
    } catch (error) {
      if (error instanceof InvariantError) return halt(error)
      if (stopped) return
      if (round !== rounds) return session.handleOvertaken(round, request)
      noteFailure(errorMessage(error))
      if (failures++ === 0)
        log.info({ leaderId, err: error }, 'fetch from the leader failed; trying again')
      session.restart()
      return backOff(pauseMs(settings, failures))
    } finally {
      inFlight--
    }
    schedule()
  }

  /**
   * Processes more partitions of the last response. The next fetch waits until all are processed,
   * because it must report their new log ends.
   */
  function continueResponse() {
    if (stopped) return
    try {
      responses.processRest()
    } catch (error) {
      return halt(error)
    }
    fetch().catch(halt)
  }

  function handle(round: number, request: FetchRequest, response: FetchResponse): void {
    const error = errorName(response.errorCode)
    if (error === 'NONE') {
      failures = 0
      streak = undefined
      session.handleResponse(round, request, response)
      return
    }
    noteFailure(error)
    const fields = { leaderId, error, sessionId: request.sessionId }
    log.info(fields, 'the leader rejected the fetch; starting a new session')
    session.restart()
    // After the first error, start a new session at once, because usually only the session was
    // lost. Back off after further errors.
    if (failures++ > 0) backOff(pauseMs(settings, failures))
  }

  const openRound = (leaders: FetchSession): number | undefined =>
    !stopped && state === 'fetching' && inFlight === 1 && session.isInStepWith(leaders)
      ? rounds
      : undefined

  return {
    ...createDirectFetcher(ports, partitions, responses.processPartition, openRound),
    add(replica: Replica): void {
      if (!stopped) followed.add(replica)
    },
    remove: followed.leave,
    isEmpty: followed.isEmpty,
    stop(): void {
      stopped = true
      followed.clear()
      syncs.stop()
    },
  }
}

const pauseMs = ({ backoffMsMax }: FetcherSettings, failures: number) =>
  Math.min(backoffMsMax, RETRY_MS * 2 ** Math.max(0, Math.min(failures - 1, 3)))
