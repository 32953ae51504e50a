/**
 * Stores equal lists once. A million partitions have few different replica lists, so each row keeps
 * only the id of its list.
 */
import { invariant } from '../common/invariant.ts'

export type Pool<T extends number | string> = {
  /**
   * @returns the id of an equal list. The list is kept until it was released as often as it was
   * taken
   */
  take(list: readonly T[]): number
  /** @returns true if nobody uses the list any more, so that its id may be given to another one */
  release(id: number): boolean
  /** The list is frozen, because many rows share it. */
  at(id: number): T[]
  size(): number
}

type Use = { key: string; takers: number }

/** Most lists are empty. That list is not counted and always exists. */
const EMPTY = 0

export function createPool<T extends number | string>(): Pool<T> {
  const ids = new Map<string, number>()
  const lists: T[][] = [frozen([])]
  /** By the id of the list. */
  const uses: Use[] = [{ key: '', takers: 1 }]
  const free: number[] = []

  function useOf(id: number): Use {
    const use = uses[id]
    invariant(use !== undefined, 'an id of a shared list comes from its pool')
    return use
  }

  return {
    take(list) {
      if (list.length === 0) return EMPTY
      const key = list.join(',')
      const known = ids.get(key)
      if (known !== undefined) {
        useOf(known).takers++
        return known
      }
      const id = free.pop() ?? lists.length
      lists[id] = frozen(list)
      uses[id] = { key, takers: 1 }
      ids.set(key, id)
      return id
    },
    release(id) {
      if (id === EMPTY) return false
      const use = useOf(id)
      invariant(use.takers > 0, 'a shared list is let go no more often than it was taken', {
        id,
      })
      if (--use.takers > 0) return false
      ids.delete(use.key)
      free.push(id)
      return true
    },
    // Not checked: each read of a partition looks up seven lists, by ids that `take` returned.
    at: (id) => lists[id]!,
    size: () => ids.size,
  }
}

const frozen = <T>(list: readonly T[]): T[] => Object.freeze([...list]) as T[]
