/** Hosts the share partitions of a broker. Each stays loaded while a session or a lock needs it. */
import { type SharePartitionEvent, sharePartition } from '../../machines/share-partition.ts'
import { invariant, present } from '../../util/invariant.ts'
import { storesNothing } from '../coordinators/share-state/persister.ts'
import { type Persister, UNKNOWN } from '../coordinators/share-state/types.ts'
import type { EntityState } from '../hosting/census.ts'
import { hostChart } from '../hosting/host-chart.ts'
import {
  addShareReader,
  leaderLog,
  type ReadonlyReplica,
  removeShareReader,
} from '../replica/state/replica.ts'
import { archiveRecords } from './deliveries.ts'
import { ACQUIRED, ARCHIVING, recordStateName, restoreInFlight } from './in-flight.ts'
import {
  checkLeadership,
  coordinatorFailure,
  hasEnded,
  readableRange,
  supersede,
} from './partition.ts'
import { firstStartOffset, settingsReader } from './settings.ts'
import type { PartitionId, SessionEntry, SharePartition, SharePorts } from './types.ts'

export type SharePartitions = ReturnType<typeof hostSharePartitions>
type StoredState = Awaited<ReturnType<Persister['read']>>

const idOf = (groupId: string, { topicId, partition }: PartitionId) =>
  `${groupId}:${topicId}:${partition}`

export function hostSharePartitions(ports: SharePorts) {
  const shares = new Map<string, SharePartition>()

  ports.transitions?.census.offer('shareRecord', () => recordsIn(shares.values()))

  function find(groupId: string, of: PartitionId): SharePartition | undefined {
    const share = shares.get(idOf(groupId, of))
    return share && checkLeadership(share) && share
  }

  return {
    find,
    /** Skips the leadership check, so the result may belong to an earlier leader epoch. */
    peek: (groupId: string, of: PartitionId) => shares.get(idOf(groupId, of)),
    /** Connects a session to the share partition of a replica that this broker leads. */
    attach(entry: SessionEntry, replica: ReadonlyReplica): void {
      const { groupId } = entry.session
      const loaded = find(groupId, replica)
      // Offsets may have been altered before this session, so the chart reads the state again.
      if (!storesNothing(ports)) loaded?.actor.send({ type: 'sessionJoined' })
      entry.share = loaded ?? load(ports, { groupId, replica }, shares)
      entry.share.entries.add(entry)
    },
    unloadAll(): void {
      for (const share of [...shares.values()]) supersede(share)
    },
  }
}

/** The records in flight. Neighbours in the same state are one entity. */
function* recordsIn(shares: Iterable<SharePartition>): Iterable<EntityState> {
  for (const { key, replica, flight } of shares) {
    const of = { groupId: key.groupId, topic: replica.topic, partition: replica.partition }
    // Copy first, because batches may be split or merged while the caller pauses.
    yield* flight.batches.map(({ firstOffset, lastOffset, state }) => ({
      entity: { ...of, firstOffset, lastOffset },
      state: recordStateName(state),
    }))
  }
}

function load(
  ports: SharePorts,
  { groupId, replica }: { groupId: string; replica: ReadonlyReplica },
  shares: Map<string, SharePartition>,
): SharePartition {
  const { dataClock, persister, halt, transitions } = ports
  const id = idOf(groupId, replica)
  let stored: StoredState | undefined
  const charts = hostChart({ clock: dataClock, halt, transitions }, sharePartition, {
    actions: {
      readState: () =>
        callCoordinator(share, async () => {
          stored = await persister.read(share.key, share.leaderEpoch)
          const { stateEpoch, startOffset } = stored
          return { type: 'stateRead', stateEpoch, hasStartOffset: startOffset >= 0 }
        }),
      restoreRecords: () => restore(share, present(stored, 'the state was read')),
      storeStartOffset: ({ context }) =>
        callCoordinator(share, () => reset(share, context.stateEpoch)),
      wakeFetches: () => share.wake(),
      unload: () => {
        shares.delete(id)
        removeShareReader(replica, share)
        if (share.lockTimer !== undefined) dataClock.clearTimeout(share.lockTimer.timer)
      },
      unexpected: ({ event }) => invariant(false, 'X1: a share partition knows its events', event),
    },
  })
  const share: SharePartition = {
    ports,
    key: { groupId, topicId: replica.topicId, partition: replica.partition },
    replica,
    actor: charts.create({
      id,
      entity: { groupId, topic: replica.topic, partition: replica.partition },
    }),
    settings: settingsReader(ports, groupId),
    entries: new Set(),
    waiting: new Set(),
    typical: { bytes: 16 * 1024, offsets: 100 },
    wake: deferred(() => processChanges(share), halt),
    leaderEpoch: replica.context.leaderEpoch,
    flight: restoreInFlight(0, []),
    resetTo: undefined,
    lockTimer: undefined,
    isArchiving: false,
    failure: undefined,
  }
  invariant(!shares.has(id), 'a share partition is loaded once')
  shares.set(id, share)
  addShareReader(replica, share)
  share.actor.start()
  return share
}

/** Runs a request to the share coordinator, and sends the result to the chart. */
function callCoordinator(share: SharePartition, request: () => Promise<SharePartitionEvent>): void {
  request()
    .catch((error: unknown): SharePartitionEvent => {
      const failure = coordinatorFailure(error)
      share.ports.log.debug({ ...share.key, why: failure.message }, 'share state was not loaded')
      // Java's client throws if a fetch reports a missing coordinator. Its next fetch tries again.
      if (failure.isOutdated) share.failure = failure
      return { type: 'coordinatorFailed', isOutdated: failure.isOutdated }
    })
    .then((event) => {
      if (checkLeadership(share) !== undefined) share.actor.send(event)
    })
    .catch(share.ports.halt)
}

async function reset(share: SharePartition, stateEpoch: number): Promise<SharePartitionEvent> {
  const { key, replica, leaderEpoch } = share
  const { dataClock, expiryNow, persister } = share.ports
  const startOffset = firstStartOffset(share.settings(), {
    log: present(leaderLog(replica), 'only a leader loads a share partition'),
    replica,
    // A clock that is ahead would skip records for good. The result is 0 until the node has compared clocks.
    nowMs: expiryNow() || dataClock.now(),
  })
  share.flight = restoreInFlight(startOffset, [])
  share.resetTo = startOffset
  // The unknown count means that nothing was acknowledged yet (`isOfFirstFetch`).
  const state = { startOffset, deliveryCompleteCount: UNKNOWN, stateBatches: [] }
  await persister.write(key, { stateEpoch, leaderEpoch, ...state })
  return { type: 'startOffsetStored' }
}

/** After a change: retries delayed fetches, writes dead letters, and unloads an idle partition. */
function processChanges(share: SharePartition): void {
  for (const entry of share.waiting) {
    if (entry.session.waiting === undefined) share.waiting.delete(entry)
  }
  let isDrained = false
  for (const entry of [...share.waiting]) {
    const { waiting } = entry.session
    if (waiting === undefined) continue
    isDrained ||= readableRange(share) === undefined && !hasEnded(share)
    if (!isDrained || waiting.minBytes <= 0) waiting.retry(entry)
  }
  if (checkLeadership(share) === undefined) return
  archiveRecords(share)
  // If no state is stored, unloading would lose the progress.
  if (isIdle(share) && !storesNothing(share.ports)) share.actor.send({ type: 'idle' })
}

export function detachEntry(entry: SessionEntry): void {
  entry.share?.entries.delete(entry)
  entry.share?.waiting.delete(entry)
  entry.share?.wake()
  entry.share = undefined
}

function restore(share: SharePartition, { startOffset, stateBatches }: StoredState): void {
  share.flight = restoreInFlight(startOffset, stateBatches)
  // The reason for a dead letter is not stored. Below the limit, it can only be a rejection.
  const { deliveryCountLimit } = share.settings()
  for (const batch of share.flight.batches) {
    batch.isRejected = batch.state === ARCHIVING && batch.deliveryCount < deliveryCountLimit
  }
}

const isIdle = ({ entries, actor, flight, isArchiving }: SharePartition): boolean =>
  entries.size === 0 &&
  !isArchiving &&
  actor.getSnapshot().hasTag('delivers') &&
  flight.batches.every(({ state, next }) => state !== ACQUIRED && next === undefined)

/** Merges calls into one microtask, because the caller may be a chart in mid-transition. */
function deferred(work: () => void, halt: (why: unknown) => void): () => void {
  let isDue = false
  const run = () => {
    isDue = false
    work()
  }
  return () => {
    if (!isDue) Promise.resolve().then(run).catch(halt)
    isDue = true
  }
}
