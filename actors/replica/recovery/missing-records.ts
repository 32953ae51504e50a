/**
 * Copies missing records from the other replicas, before a broker that starts may be elected (P27).
 *
 * The last in-sync replica leads again with whatever its disk holds, and in Kafka the others then
 * truncate their logs to it. Here it first takes the longest log that continues its own. It
 * truncates only records that a later leader has certainly replaced. Records that it gains without
 * having lost them were never committed, and any leader may commit such records.
 */
import { LinkError } from '../../../transport/links/link.ts'
import { KafkaError } from '../../../transport/protocol/errors.ts'
import { ReadReplicas } from '../../../transport/schemas/read-replicas.ts'
import { sleep } from '../../../transport/timers.ts'
import { present } from '../../common/invariant.ts'
import { directoryOn, LOST_DIRECTORY } from '../../metadata/directory-ids.ts'
import { provesLogs } from '../../metadata/features.ts'
import { type Log, StorageError } from '../../ports/partition-log.ts'
import type { Placement } from '../directories/placement.ts'
import { commonEnd } from '../follower/truncation.ts'
import { type Assigned, isAwaited, orOffline } from '../state/assignments.ts'
import { createPartitionMap } from '../state/partition-map.ts'
import type { ReplicaPorts } from '../state/ports.ts'
import {
  awaitedReplicas,
  hasNewLeader,
  isKnownDamaged,
  mayTakeRecords,
  uncleanCandidates,
  warnOfSilentElr,
  withoutLiveLeader,
} from './copying-replicas.ts'
import { ELECT_UNCLEANLY, type LocalLogs } from './local-logs.ts'
import {
  type AskedTopic,
  type Asking,
  BYTES_MAX,
  endOf,
  type Longer,
  PARTITIONS_MAX,
} from './serve-replicas.ts'

type Ports = ReplicaPorts & {
  logs: LocalLogs
  placement: Placement
}

/** `instead` asks about the log of a third replica, in place of this broker's. */
type Asked = Assigned & { instead?: Omit<Asking, 'leaderEpoch'> }
type Source = Longer & { brokerId: number }

const BYTES_MIN = 512
const TIMEOUT_MS = 2_000
const TIMEOUT_MS_MAX = 10_000
const RETRY_MS = 200
/** A request may get lost, or meet a broker that is busy with its own start. */
const SILENCE_MS = 2 * TIMEOUT_MS
/**
 * If logs are certainly missing, or the other broker is known to run. `startCluster` waits 30 s, and
 * should learn the reason before.
 */
const WAIT_MS = 20_000
/** If an unfenced broker has offered records. */
const OFFER_MS = 60_000

/** Logs are certainly missing, and a broker that may have their records does not answer. */
class SilentReplicaError extends Error {}

/** Calls `then` in this turn if there is nothing to ask, and never if the broker gives up. */
export function copyMissingRecords(ports: Ports, then: () => void): void {
  const { nodeId, image, store, isStopped } = ports
  // A backup has a marker that fits its logs, too, but from an earlier run.
  const isProved =
    store.sinceLastRun().found === 'unchanged' &&
    store.previousBrokerEpoch() === image().formerEpochOf(nodeId)
  const rounds = isProved && !hasGivenUpReplica(ports) ? [].values() : roundsOf(ports)
  function next() {
    if (isStopped()) return
    const round = rounds.next()
    if (!round.done) return void round.value.then(next).catch(fail)
    store.acceptChanges()
    then()
  }
  function fail(why: unknown) {
    if (why instanceof SilentReplicaError) ports.giveUp(why.message)
    else ports.halt(why)
  }
  next()
}

function* roundsOf(ports: Ports): Generator<Promise<void>> {
  const peers = createPeers(ports, ports.store.sinceLastRun().proof)
  const warn = warnOfSilentElr(ports, peers.isSilent)
  for (const batch of awaitedReplicas(ports))
    yield complete(ports, peers, batch)
      .then(() => warn(batch))
      .then(() => pauseAfter(ports, batch))
  // A topic that allows unclean elections prefers a leader to its records, so nobody must answer.
  const optional = createPeers(ports, undefined)
  for (const batch of uncleanCandidates(ports))
    yield withoutLiveLeader(ports, batch)
      .then((left) => complete(ports, optional, left))
      .then(() => pauseAfter(ports, batch))
}

/** Within one process, answers need no turn of the event loop, and hundreds of full batches may follow. */
const pauseAfter = ({ clock }: Ports, { length }: readonly Assigned[]) =>
  length === PARTITIONS_MAX ? sleep(clock, 0) : undefined

/** Only the answers of the others let such a replica lead again, even if its log is whole by now. */
function hasGivenUpReplica({ nodeId, image }: Ports): boolean {
  for (const state of image().distinctStates()) {
    if (state.leader < 0 && directoryOn(state, nodeId) === LOST_DIRECTORY) return true
  }
  return false
}

/** The limits of a read. An answer has at least one whole batch, so a slow link needs more time, too. */
type Limits = { bytes: number; timeoutMs: number }

const FIRST_LIMITS: Limits = { bytes: BYTES_MAX, timeoutMs: TIMEOUT_MS }

const afterTimeout = ({ bytes, timeoutMs }: Limits): Limits => ({
  bytes: Math.max(BYTES_MIN, bytes >> 3),
  timeoutMs: Math.min(TIMEOUT_MS_MAX, Math.ceil(timeoutMs * 1.5)),
})

const afterAnswer = ({ bytes }: Limits, tookMs: number): Limits => ({
  bytes: Math.min(BYTES_MAX, Math.ceil(bytes * 1.25)),
  timeoutMs: Math.min(TIMEOUT_MS_MAX, Math.max(TIMEOUT_MS, Math.ceil(2 * tookMs))),
})

const describe = (own: Log): Omit<Asking, 'leaderEpoch'> => ({
  ...endOf(own),
  latestEpoch: own.latestEpoch() ?? -1,
  isEmptied: own.startOffset() > 0 && own.startOffset() === own.endOffset(),
})

function ask({ link, store }: Ports, brokerId: number, all: readonly Asked[], limits: Limits) {
  const byId = new Map<string, AskedTopic>()
  for (const of of all) {
    const { topic, topicId, partition } = of
    let named = byId.get(topicId)
    if (named === undefined) {
      named = { topic, topicId, partitions: [], empty: [] }
      byId.set(topicId, named)
    }
    const own = store.get(of)
    const end = of.instead ?? (own && describe(own))
    // The epoch that the partition has without its leader.
    const leaderEpoch = of.state.leaderEpoch + (of.state.leader < 0 ? 0 : 1)
    if (end === undefined) named.empty.push(partition)
    else named.partitions.push({ partition, ...end, leaderEpoch })
  }
  const topics = [...byId.values()]
  const options = { timeoutMs: limits.timeoutMs, lane: 'bulk', mayLackInbox: true } as const
  return link.call(ReadReplicas, 0, brokerId, { maxBytes: limits.bytes, topics }, options)
}

type Peers = ReturnType<typeof createPeers>

/** @param proof the files that show missing logs. With them, every broker must answer */
function createPeers(ports: Ports, proof: string | undefined) {
  const { link, clock, log, image, isStopped } = ports
  const silent = new Set<number>()
  /** For each broker that has answered. */
  const limits = new Map<number, Limits>()

  /** @returns why the broker has not answered, or its answer */
  async function tryOnce(brokerId: number, all: readonly Asked[], maxBytes: number) {
    const broker = image().brokers().get(brokerId)
    if (broker === undefined) return []
    if (link.bus === undefined || !provesLogs(broker)) return 'cannotAnswer'
    const limit = limits.get(brokerId) ?? FIRST_LIMITS
    const askedAt = clock.monotonic()
    try {
      const { logs } = await ask(ports, brokerId, all, {
        ...limit,
        bytes: Math.min(maxBytes, limit.bytes),
      })
      limits.set(brokerId, afterAnswer(limit, clock.monotonic() - askedAt))
      return logs
    } catch (error) {
      if (!(error instanceof LinkError)) throw error
      if (maxBytes > 0 && error.failure === 'timeout') limits.set(brokerId, afterTimeout(limit))
      return error.failure
    }
  }

  const isUnfenced = (brokerId: number) => image().brokers().get(brokerId)?.fenced === false

  /** The controller soon fences a broker that has ended. One that starts is fenced, but answers. */
  const seemsToRun = (brokerId: number, failure: string): boolean =>
    isUnfenced(brokerId) || (failure === 'timeout' && limits.has(brokerId))

  /** @returns the answer, or the last failure when the wait is over */
  async function keepTrying(brokerId: number, all: readonly Asked[], maxBytes: number) {
    const mustAnswer = proof !== undefined
    let since = clock.monotonic()
    let wasCutOff = false
    for (let tries = 1; !isStopped(); tries++) {
      const answer = await tryOnce(brokerId, all, maxBytes)
      if (typeof answer !== 'string' || answer === 'cannotAnswer' || isStopped()) return answer
      // A link that is down tells nothing about the other broker, which may also reconnect later.
      if (!link.isUp()) [since, wasCutOff] = [clock.monotonic(), true]
      const isExpected = mustAnswer || seemsToRun(brokerId, answer)
      if (!isExpected && answer === 'noResponders' && !wasCutOff) return answer
      const waitMs = maxBytes > 0 && isUnfenced(brokerId) ? OFFER_MS : WAIT_MS
      if (clock.monotonic() - since >= (isExpected ? waitMs : SILENCE_MS)) return answer
      if (mustAnswer && tries === 1)
        log.warn({ brokerId }, 'logs are missing; waiting for another replica')
      if (answer !== 'timeout') await sleep(clock, RETRY_MS)
    }
    return []
  }

  return {
    isSilent: (brokerId: number) => silent.has(brokerId),

    /** @returns nothing if the broker does not answer; then it is not asked again */
    async read(brokerId: number, all: readonly Asked[], maxBytes = 0): Promise<Longer[]> {
      const answer = silent.has(brokerId) ? [] : await keepTrying(brokerId, all, maxBytes)
      if (typeof answer !== 'string') return answer
      silent.add(brokerId)
      if (answer === 'timeout')
        log.warn(
          { brokerId },
          'another replica does not answer, so no missing records come from it',
        )
      if (proof === undefined || isStopped()) return []
      const first = present(all[0], 'a replica')
      throw new SilentReplicaError(explain(first, brokerId, proof, answer === 'cannotAnswer'))
    },
  }
}

function explain(
  { topic, partition }: Assigned,
  brokerId: number,
  proof: string,
  isHopeless: boolean,
) {
  // With a broker gone and this one stopped, the quorum may lack the majority for any election.
  const advice = isHopeless
    ? `cannot be asked for them. To keep them, leave this broker stopped and ${ELECT_UNCLEANLY}. That election gives up the records that only this broker has; start it afterwards. To continue with the logs of this broker instead, delete ${proof}: it then logs each partition that still needs your decision`
    : `does not answer. Start all other brokers, and then this one again. If broker ${brokerId} is gone for good, delete ${proof} first: this broker then copies from those that run, and logs if a partition still needs your decision`
  return (
    `logs were removed or replaced while this broker was stopped. It cannot tell which. It is the last in-sync replica of ${topic}-${partition}, ` +
    `and broker ${brokerId}, which may have the records, ${advice}`
  )
}

async function offersFor({ nodeId }: Ports, peers: Peers, batch: readonly Assigned[]) {
  // Partitions in the same state share one list.
  const others = new Set([...new Set(batch.map(({ state }) => state.replicas))].flat())
  others.delete(nodeId)
  const answers = await Promise.all(
    Array.from(others, async (brokerId) => {
      const shared = batch.filter(({ state }) => state.replicas.includes(brokerId))
      return (await peers.read(brokerId, shared)).map((each) => ({ ...each, brokerId }))
    }),
  )
  const sources = createPartitionMap<Source[]>()
  for (const each of answers.flat()) sources.set(each, [...(sources.get(each) ?? []), each])
  return sources
}

/** A log with a hole still has its end. So a whole log with that end lacks nothing. */
const fillsHole = (other: Source | undefined, own: Log | undefined): boolean =>
  own?.hasHole === true &&
  !own.isSuspect() &&
  other?.endOffset === own.endOffset() &&
  other.lastEpoch === (own.epochAtStop?.(other.endOffset - 1) ?? own.epochAt(other.endOffset - 1))

async function complete(ports: Ports, peers: Peers, batch: readonly Assigned[], isRepeat = false) {
  const { store } = ports
  const sources = await offersFor(ports, peers, batch)
  for (const assigned of batch) {
    const offers = sources.get(assigned) ?? []
    if (offers.length === 0 && !isKnownDamaged(store.get(assigned), assigned)) continue
    const usable = await withCommitted(ports, peers, assigned, offers)
    const found = await bestFirst(ports, peers, assigned, usable)
    if (ports.isStopped()) return
    // With a part of its records, the log might pass for whole, although a silent replica has more.
    const own = store.get(assigned)
    const isDamaged = isKnownDamaged(own, assigned)
    const [best] = found
    const mayLackMore = isDamaged && assigned.state.replicas.some(peers.isSilent)
    if (mayLackMore && isAwaited(assigned.state, ports.nodeId) && !fillsHole(best, own)) continue
    if (best === undefined) {
      // No replica has a better log. The operator may also have put the missing files back.
      if (own !== undefined && !own.isSuspect()) ports.logs.electable.add(own)
      continue
    }
    if (own?.hasHole) orOffline(() => store.settleHole(assigned, 'replace'))
    if (!isRepeat && best.divergingEnd >= 0) {
      // A replica that cannot prove the end outdated offers its records only when that end is gone.
      await copy(ports, peers, assigned, best, 'onlyTruncate')
      await complete(ports, peers, [assigned], true)
      continue
    }
    // The checkpoints may be too low, and a copy that is interrupted must not pass for whole.
    if (isDamaged) await store.expectEnd(assigned, best.endOffset)
    for (const source of found) {
      await copy(ports, peers, assigned, source, 'all')
      if (isDamaged && peers.isSilent(source.brokerId)) break
    }
  }
}

/** Whether the other log continues or replaces one that ends at this offset, in this epoch. */
async function goesBeyond(peers: Peers, other: Source, of: Assigned, end: number, epoch: number) {
  const instead = { endOffset: end, lastEpoch: epoch, latestEpoch: epoch, isEmptied: false }
  return (await peers.read(other.brokerId, [{ ...of, instead }])).length > 0
}

/** A log with a hole makes way only for those that have all that is known to be committed in it. */
async function withCommitted(ports: Ports, peers: Peers, assigned: Assigned, offers: Source[]) {
  const { store, settingsOf } = ports
  const own = store.get(assigned)
  if (!own?.hasHole) return offers
  // Without a checkpoint, any record may be one that only this replica has acknowledged.
  const unknown = settingsOf(own.topic).minIsr < 2 ? own.endOffset() : 0
  const end = store.checkpointedHighWatermark(own) || unknown
  // A former leader may reach that offset with records that were never committed.
  const epoch = own.epochAtStop?.(end - 1) ?? own.epochAt(end - 1) ?? -1
  const usable: Source[] = []
  for (const other of offers) {
    if (other.endOffset < end || other.lastEpoch < epoch) continue
    const isSame = epoch < 0 || other.lastEpoch === epoch
    if (isSame || (await goesBeyond(peers, other, assigned, end, epoch))) usable.push(other)
  }
  return usable
}

/**
 * An outdated replica may end in records that a later leader has replaced, so the latest epoch comes
 * first. But its records may never have been committed. So a log comes last if it neither continues
 * nor replaces the committed records of another one.
 */
async function bestFirst(ports: Ports, peers: Peers, assigned: Assigned, sources: Source[]) {
  sources.sort((a, b) => b.lastEpoch - a.lastEpoch || b.endOffset - a.endOffset)
  // Here an election may have given up committed records.
  if (ports.settingsOf(assigned.topic).mayElectUncleanly) return sources
  const [furthest] = sources.toSorted(
    (a, b) => b.committedEpoch - a.committedEpoch || b.committedEnd - a.committedEnd,
  )
  if (furthest === undefined || furthest.committedEpoch < 0) return sources
  const { committedEnd: end, committedEpoch: epoch } = furthest
  const outdated: Source[] = []
  for (const source of sources.filter(({ lastEpoch }) => lastEpoch > furthest.lastEpoch)) {
    if (!(await goesBeyond(peers, source, assigned, end, epoch))) outdated.push(source)
  }
  return [...sources.filter((source) => !outdated.includes(source)), ...outdated]
}

type Extent = 'all' | 'onlyTruncate'

/** Replication throttles do not apply: they spare in-sync replicas, and the whole broker waits. */
async function copy(ports: Ports, peers: Peers, assigned: Assigned, source: Source, how: Extent) {
  const { log, store, isStopped } = ports
  const { topic, partition } = assigned
  const from = endOf(store.get(assigned)).endOffset
  let own: Log | undefined
  try {
    let mayDiverge = source.divergingEnd >= 0
    for (let end = from; mayDiverge || end < source.endOffset; ) {
      if (hasNewLeader(ports, assigned)) return
      const [more] = await peers.read(source.brokerId, [assigned], how === 'all' ? BYTES_MAX : 0)
      if (more === undefined || isStopped()) break
      own = ownLog(ports, assigned)
      if (own === undefined) break
      const epoch = own.latestEpoch()
      mayDiverge = more.divergingEnd >= 0
      if (mayDiverge) await truncateOutdated(ports, own, more)
      else if (how === 'onlyTruncate') break
      else if (end < more.startOffset) own.truncateFullyAndStartAt(more.startOffset)
      await own.truncating()
      if (isStopped() || store.get(assigned) !== own) return
      own.appendAsFollower(more.records, more.lastEpoch, true)
      // An old copy may have records that were deleted since (P23).
      if (!mayDiverge) own.advanceStartOffset(Math.min(more.startOffset, own.endOffset()))
      if (own.endOffset() === end && own.latestEpoch() === epoch) break
      end = own.endOffset()
    }
    if (own === undefined || how === 'onlyTruncate' || isStopped()) return
    const fields = { topic, partition, from, to: own.endOffset(), brokerId: source.brokerId }
    log.info(fields, 'records copied from another replica, whose log was longer')
    // A suspect log passes for whole once its former records are durable.
    if (own.endOffset() < source.endOffset || peers.isSilent(source.brokerId)) return
    await own.flush()
    if (assigned.directoryId === LOST_DIRECTORY) ports.logs.electable.add(own)
  } catch (error) {
    // The directory's own listener reports its failure.
    if (error instanceof StorageError) return
    if (!(error instanceof KafkaError)) throw error
    log.warn({ topic, partition, err: error }, 'the records of another replica are invalid')
  }
}

/** The records are set aside, since they may have been committed before an unclean election. */
async function truncateOutdated({ store, isStopped }: Ports, own: Log, other: Longer) {
  const offset = commonEnd(own, { epoch: other.divergingEpoch, endOffset: other.divergingEnd })
  const isWanted = () => !isStopped() && store.get(own) === own
  await own.saveTail(offset, isWanted)
  if (!isWanted()) return
  // Records before the start of the other log cannot be compared.
  if (offset <= other.startOffset) own.truncateFullyAndStartAt(other.startOffset)
  else own.truncateTo(offset)
}

/** @returns undefined if the replica cannot take records */
function ownLog(ports: Ports, assigned: Assigned): Log | undefined {
  const { store, settingsOf } = ports
  const { topic, topicId, directoryId } = assigned
  if (!mayTakeRecords(ports, assigned)) return undefined
  const isNew = store.get(assigned) === undefined
  if (isNew && store.mayBeOffline(assigned, topicId, directoryId)) return undefined
  const settings = settingsOf(topic).log
  const own = store.get(assigned) ?? store.create(assigned, topicId, settings, directoryId)
  if (own.topicId !== topicId || own.isFuture) return undefined
  own.reconfigure(settings)
  return own
}
