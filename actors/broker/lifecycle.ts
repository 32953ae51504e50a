/**
 * Hosts the broker's lifecycle chart: sends registrations and heartbeats over the controller
 * channel, and passes the responses to the chart.
 */

import {
  type BrokerLifecycleEvent,
  type BrokerSurvey,
  brokerLifecycle,
} from '../../machines/broker-lifecycle.ts'
import { ApiVersions } from '../../transport/messages/18-api-versions.ts'
import { BrokerRegistration } from '../../transport/messages/62-broker-registration.ts'
import { BrokerHeartbeat } from '../../transport/messages/63-broker-heartbeat.ts'
import { type ErrorName, errorName, KafkaError } from '../../transport/protocol/errors.ts'
import { InvariantError, invariant, rethrowIfBroken } from '../../util/invariant.ts'
import { type FailureStreak, warnLimited, withFailure } from '../../util/warnings.ts'
import { hostChart } from '../hosting/host-chart.ts'
import { outerState } from '../hosting/outer-state.ts'
import { supportedRange } from '../metadata/features.ts'
import type { BrokerEndpoint } from '../metadata/image.ts'
import type { NodePorts } from '../node-ports.ts'
import type { LogDirectory } from '../ports/log-store.ts'
import type { ControllerChannel } from '../requests/controller-channel.ts'
import { createSurveys, type SurveyPorts } from './ask-brokers.ts'
import { createContactWarnings } from './contact-warnings.ts'
import { createDirectoryReports } from './directory-reports.ts'

export type LifecyclePorts = NodePorts<
  'nodeId' | 'clusterId' | 'clock' | 'config' | 'log' | 'image' | 'halt' | 'giveUp' | 'transitions'
> &
  SurveyPorts & {
    /** Called with the chart's `lostBrokers` and `isReplaced` whenever they may have changed. */
    onLostBrokers(ids: readonly number[], isReplaced: boolean): void
    incarnationId: string
    controller: ControllerChannel
    /** The addresses that clients use. Called at the registration, when the sockets listen. */
    endpoints(): BrokerEndpoint[]
    features: readonly { name: string; min: number; max: number }[]
    directories(): LogDirectory[]
    previousBrokerEpoch(): number
  }

export type BrokerLifecycle = {
  start(): void
  /** Resolves when the controller first unfenced this broker, or when it stops before that. */
  readonly unfenced: Promise<void>
  brokerEpoch(): number
  state(): string
  /** The last heartbeat response said "unfenced", and the session timeout has not passed since. */
  hasSession(): boolean
  readyToUnfence(): void
  onMetadata(): void
  /** Sends a heartbeat at once, to report a change. */
  heartbeatNow(): void
  /** A log directory went offline; others are left. */
  directoryFailed(directory: LogDirectory): void
  /** Performs a controlled shutdown. Resolves when the broker may stop, or at the deadline. */
  shutdown(deadlineMs: number): Promise<void>
  /** Stops without sending anything. */
  abandon(): void
}

const REGISTRATION_VERSION = 4
const HEARTBEAT_VERSION = 1
/** Only this version has the cordoned directories. Controllers before Kafka 4.3 do not support it. */
const CORDONING_HEARTBEAT_VERSION = 2
const REGISTRATION_TIMEOUT_MS = 5_000
const LEAVING_TIMEOUT_MS = 2_000
const LATE_HAND_OVER =
  'this broker stops before its controlled shutdown is complete, so clients may wait until its session has expired. The shutdown waits until all other brokers know the new leaders; check that they run and reach the active controller'
const KEEPS_FAILING =
  'this broker cannot register or renew its session, so it leads no partitions; check that a majority of the controllers runs, and read the log of the active one'
const PING = { clientSoftwareName: '', clientSoftwareVersion: '', clusterId: null, nodeId: -1 }
const NOBODY_ASKED: BrokerSurvey = { lostBrokers: [], isReplaced: false, hasResponses: false }

export function hostBrokerLifecycle(ports: LifecyclePorts): BrokerLifecycle {
  const { nodeId, config, log, controller, image } = ports
  const reports = createDirectoryReports(ports)
  let lastRejection: ErrorName | undefined
  /** Why the last registration failed. */
  let lastFailure = 'no active controller responded'
  let unfencedAt = Number.NEGATIVE_INFINITY
  let failures: FailureStreak | undefined
  let endSurvey: (() => BrokerSurvey) | undefined
  const warn = createContactWarnings(ports)
  /** Half a session, so that there is time to retry before the session expires. */
  const heartbeatTimeoutMs = config.int('broker.session.timeout.ms') / 2
  const surveys = createSurveys(ports, heartbeatTimeoutMs)
  const { promise: unfenced, resolve: resolveUnfenced } = Promise.withResolvers<void>()

  const registrationTimeoutMs = config.int('initial.broker.registration.timeout.ms')
  const charts = hostChart(ports, brokerLifecycle, {
    actions: {
      sendRegistration: ({ context }) => void register(context.sent),
      sendHeartbeat: ({ context }, wants) =>
        void sendHeartbeat(context.sent, context.brokerEpoch, wants).catch(ports.halt),
      askBrokers() {
        takeSurvey()
        endSurvey = surveys.askBrokers()
      },
      pingController: ({ context }) => void pingController(context.sent).catch(ports.halt),
      reportLateHandOver: ({ context: { deadlineMs } }) =>
        log.warn({ nodeId, deadlineMs }, LATE_HAND_OVER),
      reportUnregistered: () =>
        ports.giveUp(
          `broker ${nodeId} could not register within ${registrationTimeoutMs} ms ` +
            `(initial.broker.registration.timeout.ms): ${lastFailure}`,
        ),
      unexpected: ({ event }) =>
        invariant(false, 'X1: the lifecycle of a broker handles each event', { event }),
    },
  })
  let before: string = 'starting'
  const actor = charts.create({
    id: `broker ${nodeId}`,
    entity: {},
    input: {
      heartbeatIntervalMs: config.int('broker.heartbeat.interval.ms'),
      registrationTimeoutMs,
    },
    onSnapshot(snapshot) {
      if (snapshot.hasTag('unfenced')) resolveUnfenced()
      const state = outerState(snapshot.value)
      if (state !== before) log.info({ nodeId, from: before, to: state }, 'broker state changed')
      before = state
      if (!snapshot.matches({ running: 'unconfirmed' })) {
        takeSurvey()
        surveys.forgetOffsets()
      }
      warn(snapshot)
      const { lostBrokers = [], isReplaced = false } = snapshot.context
      ports.onLostBrokers(lostBrokers, isReplaced)
    },
    onEnd() {
      takeSurvey()
      resolveUnfenced()
    },
  })

  function noteFailure(why: string): void {
    failures = withFailure(ports.clock, failures)
    if (failures.isLasting) warnLimited(ports, { nodeId, why }, KEEPS_FAILING, why)
  }

  function takeSurvey(): BrokerSurvey {
    const survey = endSurvey?.() ?? NOBODY_ASKED
    endSurvey = undefined
    return survey
  }

  function reportFailure(token: number, error: unknown): void {
    // The survey belongs to the newest request.
    const isNewest = token === actor.getSnapshot().context.sent
    const isTimeout = error instanceof KafkaError && error.code === 'REQUEST_TIMED_OUT'
    const failure = { type: 'heartbeatFailed', token, staleBrokerEpoch: false } as const
    sendEvent(isNewest && isTimeout ? { ...failure, survey: takeSurvey() } : failure)
  }

  async function pingController(token: number): Promise<void> {
    try {
      await controller.call(ApiVersions, 0, PING, heartbeatTimeoutMs)
      sendEvent({ type: 'ApiVersions', token })
    } catch (error) {
      rethrowIfBroken(error)
      reportFailure(token, error)
    }
  }

  /** Ignore responses that arrive after the chart has stopped. */
  function sendEvent(event: BrokerLifecycleEvent) {
    if (actor.getSnapshot().status === 'active') actor.send(event)
  }

  async function register(token: number): Promise<void> {
    const directories = ports.directories().filter(({ online }) => online)
    try {
      const { errorCode, brokerEpoch } = await controller.call(
        BrokerRegistration,
        REGISTRATION_VERSION,
        {
          brokerId: nodeId,
          clusterId: ports.clusterId,
          incarnationId: ports.incarnationId,
          listeners: ports.endpoints(),
          features: ports.features.map(supportedRange),
          rack: config.text('broker.rack'),
          isMigratingZkBroker: false,
          logDirs: directories.map(({ id }) => id),
          previousBrokerEpoch: ports.previousBrokerEpoch(),
        },
        REGISTRATION_TIMEOUT_MS,
      )
      const error = errorName(errorCode)
      if (error === 'NONE') {
        failures = undefined
        log.info({ nodeId, brokerEpoch }, 'registered')
        return sendEvent({ type: 'BrokerRegistration', token, brokerEpoch })
      }
      lastFailure = explainRejection(nodeId, error)
      if (error !== lastRejection) {
        const level = error === 'REQUEST_TIMED_OUT' ? 'info' : 'warn'
        log[level](
          { nodeId, error },
          'the controller refused to register this broker; trying again',
        )
      }
      lastRejection = error
    } catch (error) {
      if (error instanceof InvariantError) return ports.halt(error)
      const isTooOld = error instanceof KafkaError && error.code === 'UNSUPPORTED_VERSION'
      lastFailure = isTooOld
        ? `the controller lacks a version that this broker needs (${error.message}); upgrade it`
        : 'no active controller responded'
      log.info({ nodeId, err: error }, `this broker is not registered yet: ${lastFailure}`)
    }
    noteFailure(lastFailure)
    sendEvent({ type: 'registrationFailed', token })
  }

  async function sendHeartbeat(
    token: number,
    brokerEpoch: number,
    wants: { wantFence: boolean; wantShutDown: boolean },
  ): Promise<void> {
    const report = reports.next(brokerEpoch)
    try {
      const { errorCode, isCaughtUp, isFenced, shouldShutDown } = await controller.call(
        BrokerHeartbeat,
        report.cordonedLogDirs === null ? HEARTBEAT_VERSION : CORDONING_HEARTBEAT_VERSION,
        {
          brokerId: nodeId,
          brokerEpoch,
          currentMetadataOffset: image().offset,
          ...wants,
          ...report,
        },
        // In a controlled shutdown, wait only briefly for a new controller: the last node of a cluster finds none.
        wants.wantShutDown ? LEAVING_TIMEOUT_MS : heartbeatTimeoutMs,
      )
      const error = errorName(errorCode)
      if (error === 'NONE') {
        failures = undefined
        reports.confirmed(report)
        unfencedAt = isFenced ? Number.NEGATIVE_INFINITY : ports.clock.monotonic()
        return sendEvent({ type: 'BrokerHeartbeat', token, isCaughtUp, isFenced, shouldShutDown })
      }
      log.info({ nodeId, brokerEpoch, error }, 'the controller rejected a heartbeat of this broker')
      noteFailure(`the controller rejects its heartbeats with ${error}`)
      const staleBrokerEpoch = error === 'STALE_BROKER_EPOCH'
      sendEvent({ type: 'heartbeatFailed', token, staleBrokerEpoch })
    } catch (error) {
      if (error instanceof InvariantError) return ports.halt(error)
      log.info({ nodeId, err: error }, 'a heartbeat of this broker failed')
      reportFailure(token, error)
    }
  }

  return {
    start: () => void actor.start(),
    unfenced,
    brokerEpoch: () => actor.getSnapshot().context.brokerEpoch,
    state() {
      const { status, value } = actor.getSnapshot()
      return status === 'stopped' ? 'shuttingDown' : outerState(value)
    },
    hasSession: () => ports.clock.monotonic() - unfencedAt < sessionMsOf(ports),
    readyToUnfence: () => sendEvent({ type: 'readyToUnfence' }),
    onMetadata: surveys.onMetadata,
    heartbeatNow: () => sendEvent({ type: 'newsForController' }),
    directoryFailed(directory) {
      reports.failed(directory)
      sendEvent({ type: 'newsForController' })
    },
    shutdown: (deadlineMs) =>
      new Promise((resolve) => {
        actor.subscribe({ complete: resolve, error: () => resolve() })
        if (actor.getSnapshot().status !== 'active') resolve()
        sendEvent({ type: 'shutdown', deadlineMs })
      }),
    abandon: () => void actor.stop(),
  }
}

/** The timeout may be raised only at the controllers, so also derive it from the heartbeat interval. */
const sessionMsOf = ({ config }: LifecyclePorts): number =>
  Math.max(config.int('broker.session.timeout.ms'), 2 * config.int('broker.heartbeat.interval.ms'))

function explainRejection(nodeId: number, error: ErrorName): string {
  if (error === 'DUPLICATE_BROKER_REGISTRATION') {
    return `another broker is registered with id ${nodeId}, and it is alive (${error})`
  }
  if (error === 'REQUEST_TIMED_OUT') {
    return 'the controller is still moving the partitions of its last run; raise the timeout'
  }
  return `the controller rejected it with ${error}`
}
