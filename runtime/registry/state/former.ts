/**
 * The schemas from before a `reset()`. Clients cache ids, and many outlive a test. So these ids still
 * resolve, and a schema that is registered again gets its old id.
 */
import { contextOf } from '../common/subjects.ts'
import { createIds, type Version } from './versions.ts'

const FORMER_MAX = { count: 10_000, characters: 32_000_000 }

export function createFormer() {
  const { add, remove, ...finders } = createIds()
  /** The oldest comes first. */
  const sizes = new Map<Version, number>()
  let characters = 0

  function drop(version: Version): void {
    characters -= sizes.get(version) ?? 0
    sizes.delete(version)
    remove(version)
  }

  return {
    ...finders,
    /** Call it when a subject has this id again. */
    forget({ subject, id }: Version): void {
      for (const each of finders.withId(contextOf(subject), id)) drop(each)
    },
    keep(version: Version): void {
      if (sizes.has(version)) return
      const size = JSON.stringify(version.stored).length
      sizes.set(version, size)
      characters += size
      add(version)
      for (const oldest of sizes.keys()) {
        if (sizes.size <= FORMER_MAX.count && characters <= FORMER_MAX.characters) break
        drop(oldest)
      }
    },
  }
}
