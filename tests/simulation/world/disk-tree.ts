/**
 * Files and directories in memory. Each has two versions: the one in the page cache, and the one
 * that remains after a power cut.
 *
 * Unsynced changes survive a power cut at random: each write, truncation and directory entry on its
 * own, and the last write possibly only in part. A rename within a directory is atomic. A file is
 * lost if it was synced but its name was not.
 */

import { type SeededRandom, seededRandom } from '../../support/random.ts'
import { apply, type Change, type Content, emptyContent, writeTo } from './disk-content.ts'

export type SimFile = {
  kind: 'file'
  data: Content
  durable: Content
  pending: Change[]
  modifiedMs: number
}

type NameChange =
  { add: string; what: Entry } | { remove: string } | { rename: string; to: string; what: Entry }

export type SimDirectory = {
  kind: 'directory'
  names: Map<string, Entry>
  durable: Map<string, Entry>
  pending: NameChange[]
}

export type Entry = SimFile | SimDirectory

const KNOWN_PATHS_MAX = 10_000
const knownPaths = new Map<string, readonly string[]>()

/** Remembers the parts, because splitting and hashing them costs more than the rest of a disk call. */
export function partsOf(path: string): readonly string[] {
  const known = knownPaths.get(path)
  if (known !== undefined) return known
  if (knownPaths.size === KNOWN_PATHS_MAX) knownPaths.clear()
  const parts = path.split('/').filter((part) => part !== '')
  knownPaths.set(path, parts)
  return parts
}

/** On macOS and Windows, a partition's directory may have another name than Kafka's (S23). */
export const kafkaPathOf = (path: string): string =>
  path.includes('+') ? path.replace(/(?<=-\d+)\+\d+/, '').replace('+', '.') : path

/**
 * The entry at a path. Checkers and faults also find a directory by Kafka's name for it.
 *
 * @param by selects the cached names, or only the durable ones
 */
export function entryAt(
  root: SimDirectory,
  path: string,
  by: 'names' | 'durable' = 'names',
): Entry | undefined {
  let at: Entry | undefined = root
  for (const part of partsOf(path)) {
    if (at?.kind !== 'directory') return undefined
    const names: Map<string, Entry> = at[by]
    at = names.get(part) ?? names.get(`${part}+2`) ?? names.get(part.replace('.', '+'))
  }
  return at
}

/** A copy in which everything is durable. */
export function cloneOf(entry: Entry): Entry {
  if (entry.kind === 'file') {
    const { size, bytes } = entry.data
    const same = () => ({ bytes: Buffer.from(bytes.subarray(0, size)), size })
    return { ...entry, data: same(), durable: same(), pending: [] }
  }
  const names = new Map([...entry.names].map(([name, each]) => [name, cloneOf(each)] as const))
  return { kind: 'directory', names, durable: new Map(names), pending: [] }
}

export const newFile = (): SimFile => ({
  kind: 'file',
  data: emptyContent(),
  durable: emptyContent(),
  pending: [],
  modifiedMs: 0,
})

export const newDirectory = (): SimDirectory => ({
  kind: 'directory',
  names: new Map(),
  durable: new Map(),
  pending: [],
})

export function applyName(names: Map<string, Entry>, change: NameChange): void {
  if ('add' in change) names.set(change.add, change.what)
  else if ('remove' in change) names.delete(change.remove)
  else {
    names.delete(change.rename)
    names.set(change.to, change.what)
  }
}

export function changeName(directory: SimDirectory, change: NameChange): void {
  applyName(directory.names, change)
  directory.pending.push(change)
}

export function syncFile(file: SimFile, changes = file.pending.length): void {
  for (const each of file.pending.splice(0, changes)) apply(file.durable, each)
}

export function* walk(directory: SimDirectory, path: string): Generator<[string, SimFile]> {
  for (const [name, entry] of directory.names) {
    const at = `${path}/${name}`
    if (entry.kind === 'file') yield [at, entry]
    else yield* walk(entry, at)
  }
}

export function syncTree(directory: SimDirectory): void {
  for (const each of directory.pending.splice(0)) applyName(directory.durable, each)
  for (const entry of directory.names.values()) {
    if (entry.kind === 'file') syncFile(entry)
    else syncTree(entry)
  }
}

/** @returns the number of changes that were lost */
export function cut(directory: SimDirectory, chance: SeededRandom, ignoresCase = false): number {
  let lost = 0
  for (const each of directory.pending) {
    if (chance.chance(0.5)) {
      if (ignoresCase && !('remove' in each)) removeTwin(directory.durable, each)
      applyName(directory.durable, each)
    } else lost++
  }
  directory.pending = []
  directory.names = new Map(directory.durable)
  for (const entry of directory.names.values()) {
    lost += entry.kind === 'directory' ? cut(entry, chance, ignoresCase) : cutFile(entry, chance)
  }
  return lost
}

/** A new entry replaces one of the same name, also if their case differs. */
function removeTwin(names: Map<string, Entry>, change: { add: string } | { to: string }): void {
  const name = ('add' in change ? change.add : change.to).toLowerCase()
  for (const other of names.keys()) if (other.toLowerCase() === name) names.delete(other)
}

function cutFile(file: SimFile, chance: SeededRandom): number {
  const { pending } = file
  file.pending = []
  let lost = 0
  const style = chance.below(4)
  const kept = chance.below(pending.length + 1)
  for (const [at, each] of pending.entries()) {
    const keep =
      style === 0 ? false : style === 1 ? at < kept : style === 2 ? chance.chance(0.5) : true
    if (keep) apply(file.durable, each)
    else lost++
    const isTorn = !keep && style === 1 && at === kept && 'bytes' in each
    if (isTorn && chance.chance(0.5)) {
      const { position, bytes } = each
      writeTo(file.durable, position, bytes.subarray(0, chance.below(bytes.length)))
    }
  }
  file.data = {
    bytes: Buffer.from(file.durable.bytes.subarray(0, file.durable.size)),
    size: file.durable.size,
  }
  return lost
}

/** Draws for `cut` that decide instead of chance. */
export const survivors = {
  kept: (): SeededRandom => ({ ...seededRandom(0), chance: () => true, below: (n) => n - 1 }),
  lost: (): SeededRandom => ({ ...seededRandom(0), chance: () => false, below: () => 0 }),
  /** All names, and the last change of each file. */
  last(): SeededRandom {
    let draws = 0
    let changesLeft = 0
    return {
      ...seededRandom(0),
      // For each file, `cutFile` draws a style, then a number up to the count of its changes.
      below(bound) {
        if (draws++ % 2 === 0) return 2
        changesLeft = bound - 1
        return 0
      },
      chance: () => changesLeft === 0 || --changesLeft === 0,
    }
  },
}
