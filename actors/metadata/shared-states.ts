/**
 * Stores equal states of partitions once. Apart from their epochs, a million partitions have few
 * different states, so each row of the table keeps only the id of its state.
 */

import { isSameList } from '../../util/lists.ts'
import type { PartitionState, SharedFields } from './image.ts'
import type { PartitionCount } from './partition-counts.ts'

/** Its lists are frozen, because many partitions share them. */
export type SharedState = Readonly<SharedFields> & {
  /** It may be given to another state when no row has this one any more. */
  readonly id: number
  readonly key: readonly number[]
  readonly hash: number
  /** The groups that a partition in this state belongs to. */
  readonly counts: readonly PartitionCount[]
  rows: number
  /** The next state with the same hash. */
  next: SharedState | undefined
}

export type SharedStates = {
  /**
   * Finds or adds the state, and counts a reference to it. `release` drops the reference.
   *
   * @param check - called before a state is added; it may throw
   */
  acquire(state: SharedFields, check?: () => void): SharedState
  release(shared: SharedState): void
  at(id: number): SharedState
  all(): Iterable<SharedState>
}

export function createSharedStates(
  countsOf: (state: SharedFields) => PartitionCount[],
): SharedStates {
  const byHash = new Map<number, SharedState>()
  const byId: SharedState[] = []
  const freeIds: number[] = []

  function add(state: SharedFields, ownKey: number[], hash: number): SharedState {
    const replicas = frozen(state.replicas)
    const shared: SharedState = {
      replicas,
      directories: frozen(state.directories),
      isr: isSameList(state.isr, replicas) ? replicas : frozen(state.isr),
      removingReplicas: frozen(state.removingReplicas),
      addingReplicas: frozen(state.addingReplicas),
      leader: state.leader,
      leaderRecoveryState: state.leaderRecoveryState,
      elr: frozen(state.elr),
      lastKnownElr: frozen(state.lastKnownElr),
      id: freeIds.pop() ?? byId.length,
      key: ownKey,
      hash,
      counts: countsOf(state),
      rows: 0,
      next: byHash.get(hash),
    }
    byHash.set(hash, shared)
    byId[shared.id] = shared
    return shared
  }

  return {
    acquire(state, check) {
      const keyLength = writeKey(state)
      const { directories } = state
      const hash = hashOf(keyLength, directories)
      let shared = byHash.get(hash)
      while (shared !== undefined && !isSame(shared, keyLength, directories)) shared = shared.next
      if (shared === undefined) {
        check?.()
        shared = add(state, key.slice(0, keyLength), hash)
      }
      shared.rows++
      return shared
    },
    release(shared) {
      if (--shared.rows > 0) return
      freeIds.push(shared.id)
      let before = byHash.get(shared.hash)
      if (before !== shared) {
        while (before !== undefined && before.next !== shared) before = before.next
        if (before !== undefined) before.next = shared.next
      } else if (shared.next === undefined) byHash.delete(shared.hash)
      else byHash.set(shared.hash, shared.next)
    },
    // Not checked: every read of a partition comes here, with an id that `take` returned.
    at: (id) => byId[id]!,
    *all() {
      for (const shared of byId) if (shared.rows > 0) yield shared
    },
  }
}

/** The state of one partition, as readers get it. */
export const partitionState = (
  shared: SharedFields,
  partition: number,
  leaderEpoch: number,
  partitionEpoch: number,
): PartitionState => ({
  partition,
  replicas: shared.replicas,
  directories: shared.directories,
  isr: shared.isr,
  removingReplicas: shared.removingReplicas,
  addingReplicas: shared.addingReplicas,
  leader: shared.leader,
  leaderEpoch,
  partitionEpoch,
  leaderRecoveryState: shared.leaderRecoveryState,
  elr: shared.elr,
  lastKnownElr: shared.lastKnownElr,
})

const NO_ITEMS = Object.freeze([])

/** A frozen list comes from another state, and the two share it. */
function frozen<T>(list: readonly T[]): T[] {
  if (list.length === 0) return NO_ITEMS as readonly T[] as T[]
  return (Object.isFrozen(list) ? list : Object.freeze([...list])) as T[]
}

/**
 * The numbers of the state that is being looked up, as one flat array. Lists come in several of
 * V8's representations, and frozen ones are slow to read, so each is read only once.
 */
const key: number[] = []

function appendList(from: number, ids: readonly number[]): number {
  let at = from
  key[at++] = ids.length
  for (let index = 0; index < ids.length; index++) key[at++] = ids[index]!
  return at
}

/** @returns the length of the key */
function writeKey(state: SharedFields): number {
  const { addingReplicas, removingReplicas, elr, lastKnownElr } = state
  key[0] = state.leader
  key[1] = state.leaderRecoveryState
  const at = appendList(appendList(2, state.replicas), state.isr)
  if (addingReplicas.length + removingReplicas.length + elr.length + lastKnownElr.length === 0) {
    return at
  }
  const elrAt = appendList(appendList(at, addingReplicas), removingReplicas)
  return appendList(appendList(elrAt, elr), lastKnownElr)
}

const mix = (hash: number, value: number): number =>
  (Math.imul(hash ^ (hash >>> 15), 0x2c1b3c6d) + value) | 0

/** Fits a small integer of V8. Directory ids are random, so one of their characters is enough. */
function hashOf(keyLength: number, directories: readonly string[]): number {
  let hash = 0
  for (let at = 0; at < keyLength; at++) hash = mix(hash, key[at]!)
  for (let at = 0; at < directories.length; at++) hash = mix(hash, directories[at]!.charCodeAt(20))
  return hash & 0x3fff_ffff
}

function isSame(shared: SharedState, keyLength: number, directories: readonly string[]): boolean {
  if (shared.key.length !== keyLength) return false
  for (let at = 0; at < keyLength; at++) if (shared.key[at] !== key[at]) return false
  return isSameList(shared.directories, directories)
}
