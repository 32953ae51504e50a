/**
 * Runs a broker whose variables name ZooKeeper. It is a single-node cluster at first, and restarts as one
 * node of several when a second broker joins.
 */
import { hostname } from 'node:os'
import { isDeepStrictEqual } from 'node:util'
import { ConfigError } from '../../../runtime/config/config-error.ts'
import { backgroundClock, systemClock } from '../../../runtime/system/clock.ts'
import { systemRandom } from '../../../runtime/system/random.ts'
import { present } from '../../../util/invariant.ts'
import { sleep } from '../../../util/timers.ts'
import { UserError } from '../../../util/user-error.ts'
import type { FromEnvironment } from '../environment.ts'
import { openVolume } from '../first-start.ts'
import type { Membership, NamedZooKeeper } from '../quorum.ts'
import { controllerHost, controllerPort, plaintextAddress } from './address.ts'
import {
  brokerCount,
  type ClusterAssignment,
  isController,
  readMembership,
  writeMembership,
} from './broker-list.ts'
import { Meeting } from './meeting.ts'
import { STARTING_MS, sessionWith, type ZkSession } from './session.ts'

const MEETING_MS = 200
const WATCHING_MS = 1_000
const UNREACHABLE_MS = 5_000
/** Brokers of one Compose file start at about the same time. Waiting for them avoids the restart. */
const GATHERING_MS = 1_500

export type ContainerBroker = {
  /** Reads the variables again. */
  read(membership: Membership): FromEnvironment
  /** Runs until a stop is requested, or until `outdated` resolves. */
  run(described: FromEnvironment, outdated: Promise<unknown>): Promise<void>
  isStopAsked(): boolean
  /** Logs each text once. */
  warn(text: string): void
}

function membershipOf({ nodeId, roster }: ClusterAssignment, named: NamedZooKeeper): Membership {
  const { clusterId, controller } = roster
  const brokers = Math.max(brokerCount(roster), named.needs?.brokers ?? 1)
  return { nodeId, clusterId, ...(brokers > 1 && { several: { controller, brokers } }) }
}

async function meetingOf(
  described: FromEnvironment,
  named: NamedZooKeeper,
  broker: ContainerBroker,
) {
  const { node } = described
  const { variable, hasId } = named
  const { meta, lock, kept } = openVolume(node, hasId, readMembership)
  const nodeId = meta?.nodeId ?? node.nodeId
  const address = node.listeners.advertisedBroker
    .map(({ host, port }) => `${host || hostname()}:${port}`)
    .join()
  const port = kept && isController(kept) ? kept.roster.controller.port : await controllerPort(node)
  const brokerList = {
    founding: systemRandom.uuid(),
    // A random id: with CLUSTER_ID, brokers would accept a controller that has lost its volume.
    clusterId: meta?.clusterId ?? systemRandom.uuid(),
    controller: { id: nodeId, host: await controllerHost(node), port },
    plaintext: plaintextAddress(node),
    brokers: { [nodeId]: address },
    asked: 0,
    answered: 0,
  }
  const founded = { nodeId, roster: brokerList }
  const isStale = meta === undefined && hasId && kept?.nodeId !== nodeId
  const held = (isStale ? undefined : kept) ?? (meta && { ...founded, predatesMeetings: true })
  const givenId = hasId ? nodeId : undefined
  const seemsSingle = named.looksSingle && nodeId <= 1
  const mayBeLate = hasId ? nodeId > 1 : !seemsSingle
  const session = sessionWith(named.settings, seemsSingle)
  const { chroot = '', setsAcls = false } = session instanceof ConfigError ? {} : session
  let saved = kept
  const meeting = new Meeting(
    { variable, chroot, setsAcls, givenId, address, founded, held, mayBeLate },
    {
      now: () => systemClock.monotonic(),
      warn: broker.warn,
      check: (assignment) => void broker.read(membershipOf(assignment, named)),
      save(assignment) {
        if (!isDeepStrictEqual(assignment, saved)) writeMembership(node.metadataLogDir, assignment)
        saved = assignment
      },
    },
  )
  return { meeting, session, founded, lock, isNew: held === undefined }
}

/** The client's advice applies only to a single attempt. */
const reasonOf = ({ message }: Error): string => message.replace(/\. No session began.*/, '')

/** @returns why ZooKeeper cannot be used; undefined once the broker has a cluster */
async function meet(
  meeting: Meeting,
  session: ZkSession,
  named: NamedZooKeeper,
  broker: ContainerBroker,
) {
  const beginMs = systemClock.monotonic()
  for (; ; await sleep(systemClock, MEETING_MS)) {
    const outcome = await session.use((zooKeeper) => meeting.attend(zooKeeper))
    if (outcome === true) return undefined
    if (outcome === false) continue
    if (meeting.place !== undefined) return outcome
    const patienceMs = named.needs ? STARTING_MS : await session.patienceMs(outcome)
    if (!meeting.hasSeenOthers && systemClock.monotonic() - beginMs >= patienceMs) return outcome
    broker.warn(
      `${named.variable}: waiting for ZooKeeper, where brokers meet (${reasonOf(outcome)})`,
    )
  }
}

async function gather(meeting: Meeting, session: ZkSession): Promise<void> {
  const endMs = systemClock.monotonic() + GATHERING_MS
  while (systemClock.monotonic() < endMs) {
    await sleep(systemClock, MEETING_MS)
    await session.use((zooKeeper) => meeting.attend(zooKeeper))
  }
}

/** Polls the broker list until `stop`. `ended` resolves with the reason why the broker must stop. */
function watch(meeting: Meeting, session: ZkSession, attended: () => void) {
  let isStopped = false
  const beginMs = systemClock.monotonic()
  // A restarted ZooKeeper may be empty, and new brokers wait only briefly for this one.
  const isExpected = () => meeting.hasSeenOthers || systemClock.monotonic() - beginMs < STARTING_MS
  async function loop(): Promise<undefined> {
    for (let pauseMs = WATCHING_MS; ;) {
      await sleep(backgroundClock, pauseMs)
      if (isStopped) return undefined
      const outcome = await session.use((zooKeeper) => meeting.attend(zooKeeper))
      pauseMs = outcome instanceof Error && !isExpected() ? UNREACHABLE_MS : WATCHING_MS
      attended()
    }
  }
  const stop = () => {
    isStopped = true
  }
  return { ended: loop().catch((why: Error) => why), stop }
}

function withoutZooKeeper(
  why: Error,
  named: NamedZooKeeper,
  { roster }: ClusterAssignment,
): string {
  const { id, host, port } = roster.controller
  const line = `KAFKA_CONTROLLER_QUORUM_VOTERS: ${id}@${host}:${port}`
  return `${named.variable}: brokers cannot find each other without ZooKeeper (${reasonOf(why)}). If there are several, start it, or begin with empty volumes and give all of them this same line: ${line}`
}

/** @throws UserError, or the error that stopped the node */
export async function runWithZooKeeper(
  described: FromEnvironment,
  named: NamedZooKeeper,
  broker: ContainerBroker,
): Promise<void> {
  const { warn } = broker
  const { meeting, session, founded, lock, isNew } = await meetingOf(described, named, broker)
  const usable = session instanceof ConfigError ? undefined : session
  let watcher: ReturnType<typeof watch> | undefined
  try {
    const failure =
      session instanceof ConfigError ? session : await meet(meeting, session, named, broker)
    if (failure && isNew) {
      const text = withoutZooKeeper(failure, named, founded)
      if (named.needs) throw new UserError(`${named.needs.variable} needs several brokers. ${text}`)
      warn(`this broker is a cluster of its own. ${text}`)
      meeting.beginAlone(described.clusterId)
    }
    const wanted = () => membershipOf(present(meeting.place, 'the broker has a place'), named)
    const mayGrow = isNew && !failure && !named.looksSingle && !wanted().several
    if (usable && mayGrow) await gather(meeting, usable)
    // The node takes this lock itself.
    lock.release()
    let attended = () => {}
    watcher = usable && watch(meeting, usable, () => attended())
    while (!broker.isStopAsked()) {
      const membership = wanted()
      const { several, nodeId } = membership
      if (several?.controller.id === nodeId) {
        warn(
          `${named.variable}: this broker is the only controller; keep its volume, and note that no leader is elected while it is down`,
        )
      }
      const outdated = Promise.withResolvers<Error | undefined>()
      void watcher?.ended.then(outdated.resolve)
      attended = () => {
        if (isDeepStrictEqual(wanted().several?.controller, several?.controller)) return
        const why = several ? 'the controller has a new address' : 'another broker has joined'
        warn(`${named.variable}: ${why}, so this broker starts again`)
        attended = () => {}
        outdated.resolve(undefined)
      }
      await broker.run(broker.read(membership), outdated.promise)
      outdated.resolve(undefined)
      const why = await outdated.promise
      if (why) throw why
    }
  } finally {
    watcher?.stop()
    usable?.close()
  }
}
