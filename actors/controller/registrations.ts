/**
 * Hosts the registration charts of all brokers in the active controller. Heartbeats go in; changes
 * of registrations, and the leader changes that follow, come out as jobs. All of this ends when
 * the controller is no longer active (M4). A newly active controller gives every unfenced broker a
 * fresh session (M6).
 */
import {
  brokerRegistration,
  isCaughtUp,
  type Registration,
  type RegistrationChange,
} from '../../machines/broker-registration.ts'
import { invariant } from '../common/invariant.ts'
import { hostChart } from '../hosting/host-chart.ts'
import type { Transitions } from '../hosting/transitions.ts'
import type { BrokerState } from '../metadata/image.ts'
import type { Clock } from '../ports/clock.ts'
import type { Logger } from '../ports/logger.ts'
import { type Cluster, isActive } from './cluster.ts'
import { fenceSteps, handOverSteps, leavesUncleanly, unfenceSteps } from './elections.ts'
import type { Job, Jobs } from './jobs.ts'
import { watchStalls } from './stalls.ts'

export type RegistrationPorts = {
  clock: Clock
  cluster: Cluster
  jobs: Jobs
  log: Logger
  /** Called after a broken invariant, to end the node. */
  halt: (why: unknown) => void
  /** A record could not be appended, so the controller must stop being active. */
  fail: (why: unknown) => void
  transitions?: Transitions | undefined
}

/** The content of a BrokerHeartbeat. */
export type Heartbeat = {
  brokerId: number
  brokerEpoch: number
  currentMetadataOffset: number
  wantFence: boolean
  wantShutDown: boolean
}

export type HeartbeatAnswer = { isCaughtUp: boolean; isFenced: boolean; shouldShutDown: boolean }

/** The registration of a new incarnation tells what became of the last one's records. */
export type Successor = { isUnclean: boolean; lacksDirectory: boolean }

export type Registrations = {
  /** Starts with the brokers in the image. */
  begin(): void
  /** A broker has registered with a record at this offset. */
  track(broker: BrokerState, registrationOffset: number): void
  drop(brokerId: number): void
  /** @throws the exception of the append */
  heartbeat(request: Heartbeat): HeartbeatAnswer
  /**
   * A probe found that nobody answers for this incarnation.
   *
   * @param isExpectedBack its id is free now, but it is fenced only when its session would end
   */
  gone(brokerId: number, incarnationId: string, isExpectedBack: boolean): void
  /** Another incarnation waits for the id, so the registered one leaves its partitions. */
  replaced(brokerId: number, successor: Successor): void
  /** The last change of the registration has slices left. */
  isChanging(brokerId: number): boolean
  /** This incarnation of the broker has sent a heartbeat within the session timeout. */
  hasSession(brokerId: number, brokerEpoch: number): boolean
  /**
   * The broker was unfenced when this controller became active, and has sent no heartbeat since.
   */
  hasNoHeartbeat(brokerId: number): boolean
  end(): void
}

const STALL_GRACE_MS = 1_000

const changeJobName = (brokerId: number): string => `registration of ${brokerId}`
export const directoryJobName = (brokerId: number): string => `directories of ${brokerId}`

export function hostRegistrations(ports: RegistrationPorts): Registrations {
  const { clock, cluster, jobs, log, fail } = ports
  const rows = new Map<number, Row>()
  const sessionTimeoutMs = cluster.config.int('broker.session.timeout.ms')
  let stalls: ReturnType<typeof watchStalls> | undefined
  /** Why the last change could not be written, for the heartbeat that caused it. */
  let refused: unknown

  const keptUp = (): boolean => stalls === undefined || stalls.keptUp()

  const charts = hostChart(ports, brokerRegistration, {
    guards: { keptUp },
    actions: {
      appendChange: ({ context }, change) => append(context.brokerId, change),
      unexpected: ({ event }) => invariant(false, 'X1: a registration knows its events', event),
    },
  })

  function host(input: Registration) {
    const { brokerId } = input
    return charts
      .create({ id: `broker-registration-${brokerId}`, entity: { brokerId }, input })
      .start()
  }
  type Row = {
    actor: ReturnType<typeof host>
    /** The last offset that the broker is known to have replayed. */
    replayedOffset: number
    /** The offset up to which the broker handed over its leaderships. */
    handOverOffset: number
    /** The last heartbeat in monotonic ms; undefined if there was none in this session. */
    lastHeartbeatAt: number | undefined
    hasNoHeartbeat: boolean
    successor?: Successor
  }

  function append(brokerId: number, change: RegistrationChange): void {
    const broker = cluster.image.brokers().get(brokerId)
    const row = rows.get(brokerId)
    invariant(broker !== undefined && row !== undefined, 'a tracked broker is registered')
    const isHandingOver = broker.inControlledShutdown && isChanging(brokerId)
    if (change.inControlledShutdown === 1 && isHandingOver) return
    if (!start(jobOf(change, broker, row))) return
    const { lastHeartbeatAt } = row
    // Tells a session that has expired from a process that has ended.
    const silence = change.fenced === 1 &&
      lastHeartbeatAt !== undefined && { silentMs: Math.round(clock.monotonic() - lastHeartbeatAt) }
    const fields = { brokerId, brokerEpoch: broker.epoch, ...change, ...silence }
    log.info(fields, 'broker registration changed')
  }

  /** @returns whether the first slice was written */
  function start(job: Job): boolean {
    try {
      jobs.start(job)
      return true
    } catch (why) {
      refused = why
      fail(why)
      return false
    }
  }

  function jobOf(change: RegistrationChange, broker: BrokerState, row: Row): Job {
    const name = changeJobName(broker.id)
    if (change.fenced === -1) return { name, steps: unfenceSteps(cluster, broker) }
    const isUnclean = row.successor?.isUnclean ?? false
    const leaving = { brokerId: broker.id, rank: rankOf(row), isUnclean }
    if (change.fenced === 1) return { name, leaving, steps: fenceSteps(cluster, broker, isUnclean) }
    const applied = () => {
      row.handOverOffset = cluster.image.offset
    }
    return { name, leaving, steps: handOverSteps(cluster, broker), applied }
  }

  /**
   * Brokers that leave an ISR together count as if one had been removed after the other. The
   * order is unknown for brokers that ended before this controller became active.
   */
  function rankOf({ successor, hasNoHeartbeat }: Row): number {
    if (successor?.lacksDirectory) return -2
    return hasNoHeartbeat ? -1 : clock.monotonic()
  }

  const isChanging = (brokerId: number): boolean => jobs.isRunning(changeJobName(brokerId))

  function track(broker: BrokerState, registrationOffset: number, isInherited = false): void {
    drop(broker.id)
    const { id: brokerId, epoch: brokerEpoch, fenced, inControlledShutdown } = broker
    rows.set(brokerId, {
      actor: host({
        brokerId,
        brokerEpoch,
        registrationOffset,
        fenced,
        inControlledShutdown,
        sessionTimeoutMs,
        stallGraceMs: STALL_GRACE_MS,
      }),
      replayedOffset: -1,
      handOverOffset: cluster.image.offset,
      // A broker that resumes is unfenced before its first heartbeat, and its id is taken, too.
      lastHeartbeatAt: fenced ? undefined : clock.monotonic(),
      hasNoHeartbeat: isInherited && !fenced,
    })
  }

  function drop(brokerId: number): void {
    rows.get(brokerId)?.actor.stop()
    rows.delete(brokerId)
    jobs.cancel(changeJobName(brokerId))
    jobs.cancel(directoryJobName(brokerId))
  }

  /** The brokers of the image begin with a full session. */
  function trackRegistered(): void {
    for (const broker of cluster.image.brokers().values()) track(broker, broker.epoch, true)
  }

  const isDone = ({ actor }: Row): boolean => actor.getSnapshot().status !== 'active'

  return {
    begin() {
      stalls = watchStalls(clock, STALL_GRACE_MS)
      trackRegistered()
    },
    track: (broker, registrationOffset) => track(broker, registrationOffset),
    drop,
    heartbeat({ brokerId, currentMetadataOffset, wantFence, wantShutDown }) {
      const row = rows.get(brokerId)
      invariant(row !== undefined, 'M6: every registered broker is tracked', { brokerId })
      row.lastHeartbeatAt = clock.monotonic()
      row.hasNoHeartbeat = false
      row.replayedOffset = Math.max(row.replayedOffset, currentMetadataOffset)
      refused = undefined
      if (!isDone(row)) {
        row.actor.send({
          type: 'BrokerHeartbeat',
          wantFence,
          wantShutDown,
          currentMetadataOffset,
          leaderships: cluster.image.leaderships(brokerId),
          handOverSeen:
            !isChanging(brokerId) && lowestActiveOffset(cluster, rows) >= row.handOverOffset,
        })
      }
      if (refused !== undefined) throw refused
      const decided = row.actor.getSnapshot()
      // It is fenced with the last slice. Writes with acks=all would wait for it if it stopped before.
      // It is unfenced with the first one, which waits while the metadata of ZooKeeper is copied.
      const isFenced = decided.hasTag('fenced')
        ? !isChanging(brokerId)
        : cluster.image.brokers().get(brokerId)?.fenced === true
      const shouldShutDown = isFenced && decided.hasTag('shouldShutDown')
      // The broker stops on purpose, so its next incarnation need not wait for the end of the
      // session.
      if (shouldShutDown) row.lastHeartbeatAt = undefined
      return {
        isCaughtUp: isCaughtUp(decided.context, currentMetadataOffset),
        isFenced,
        shouldShutDown,
      }
    },
    gone(brokerId, incarnationId, isExpectedBack) {
      const row = rows.get(brokerId)
      if (row === undefined || !isRegistered(cluster, brokerId, incarnationId)) return
      row.lastHeartbeatAt = undefined
      log.info(
        { brokerId, incarnationId },
        'the process of the broker has ended: nobody answers for it',
      )
      if (!isDone(row) && !isExpectedBack) row.actor.send({ type: 'brokerGone' })
    },
    replaced(brokerId, successor) {
      const row = rows.get(brokerId)
      if (row !== undefined && !row.actor.getSnapshot().hasTag('fenced')) {
        row.successor = successor
        row.actor.send({ type: 'brokerGone' })
      } else if (successor.isUnclean && !isChanging(brokerId)) {
        start({ name: changeJobName(brokerId), ...leavesUncleanly(cluster, brokerId) })
      }
    },
    isChanging,
    hasSession(brokerId, brokerEpoch) {
      const row = rows.get(brokerId)
      if (row?.lastHeartbeatAt === undefined) return false
      if (row.actor.getSnapshot().context.brokerEpoch !== brokerEpoch) return false
      return clock.monotonic() - row.lastHeartbeatAt < sessionTimeoutMs
    },
    hasNoHeartbeat: (brokerId) => rows.get(brokerId)?.hasNoHeartbeat ?? false,
    end() {
      stalls?.stop()
      stalls = undefined
      for (const brokerId of [...rows.keys()]) drop(brokerId)
    },
  }
}

const isRegistered = ({ image }: Cluster, brokerId: number, incarnationId: string): boolean =>
  image.brokers().get(brokerId)?.incarnationId === incarnationId

/** The lowest offset that every broker that may lead has replayed. */
function lowestActiveOffset(
  { image }: Cluster,
  rows: ReadonlyMap<number, { replayedOffset: number }>,
): number {
  let lowest = Number.POSITIVE_INFINITY
  for (const [id, { replayedOffset }] of rows) {
    if (isActive(image.brokers().get(id))) lowest = Math.min(lowest, replayedOffset)
  }
  return lowest
}
