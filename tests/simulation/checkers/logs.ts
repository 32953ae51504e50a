/**
 * The content of the logs on all disks, read from the bytes on the disks. This is the checker's own
 * record, so it asks no node. After each step it reads what was written, and reports the changes as
 * events.
 */
import type { Replica } from '../../../actors/replica/state/replica.ts'
import type { SimNode } from '../world/cluster.ts'
import { type SimDisk, withKafkaPaths } from '../world/disk.ts'
import { isInSyncedJournal, withJournal } from './journal.ts'
import { bytesOf, type Entry, isBehind, keyOfEntry, parse } from './log-entries.ts'
import {
  baseOf,
  basesIn,
  folderOf,
  isAside,
  isBelowStart,
  isLog,
  logFolderName,
  topicIdAt,
} from './log-files.ts'

export type LogView = {
  nodeId: number
  /** `topic-partition`. */
  name: string
  /** From `partition.metadata`. Undefined without that file, as for the quorum's log. */
  topicId: string | undefined
  folder: string
  /**
   * Identifies the partition on all nodes: topic id and partition, or the name of a log without a
   * topic id.
   */
  key: string
  /** In order, across all segments. */
  entries: Entry[]
  /**
   * The number of entries at the start that have not changed since a checker last set this field.
   */
  intact: number
  /** The offset after the last entry. It stays when all entries are removed. */
  end: number
  lastDropped?: Entry
}

export type PartitionOf = { topicId: string; topic: string; partition: number }

export type LogEvents = {
  /** @param isMoved the batch is an old one, in a log that has come from another directory */
  appended(view: LogView, entry: Entry, before: Entry | undefined, isMoved: boolean): void
  /** A future log has replaced the old log, whose directory is deleted. */
  swapped?(old: LogView, now: LogView): void
  truncated(view: LogView, gone: Entry[]): void
  /** Whole segments at the start of the log were deleted, or a cleaned segment replaces them. */
  dropped(view: LogView, gone: Entry[]): void
  /** The log is empty and starts again, usually at another offset than its old end. */
  restarted(view: LogView): void
  /** The whole log was read again after `forget`. */
  found?(view: LogView): void
  /** A complete batch whose bytes do not match its CRC. */
  damaged(view: LogView, file: string, position: number): void
}

/** Chooses the valid copy of a log on one node. Other copies lie in failed directories. */
export type Choose = (copies: readonly LogView[]) => LogView | undefined

export type Logs = {
  watch(nodeId: number, disk: SimDisk): void
  /** Reads what was written since the last call. This is cheap if nothing was written. */
  refresh(): void
  /** Reads the whole disk again, after a power cut or after the disk was replaced. */
  forget(nodeId: number): void
  view(nodeId: number, name: string): LogView | undefined
  views(): Iterable<LogView>
  /** The log in this directory. */
  viewIn(nodeId: number, dir: string): LogView | undefined
  /** The log of this topic id. Undefined if the log of that name belongs to another topic id. */
  viewOf(nodeId: number, partition: PartitionOf): LogView | undefined
  /**
   * All logs of this topic id. After a directory failed, the log may exist again in another one.
   */
  viewsOf(nodeId: number, partition: PartitionOf): LogView[]
  entryAt(nodeId: number, name: string, base: number): Entry | undefined
  /** Whether this batch would certainly survive a power cut now. */
  isDurable(nodeId: number, entry: Entry): boolean
}

export const topicOf = (name: string) => name.slice(0, name.lastIndexOf('-'))

export function createLogs(
  events: LogEvents,
  choose: Choose = ([first]) => first,
  mayHaveGaps: (view: LogView) => boolean = () => false,
): Logs {
  const disks = new Map<number, SimDisk>()
  /** By node and directory. */
  const views = new Map<string, LogView>()
  /**
   * By node and name. Usually there is one log, but each log directory of a node may hold a copy.
   */
  const copies = new Map<string, LogView[]>()
  /** Node → path → the position from which the file must be read again. */
  const dirty = new Map<number, Map<string, number>>()
  /** Logs that are read for the first time since `forget`. Their ends may be torn. */
  const fresh = new Set<LogView>()
  /**
   * Fresh logs with damage. They are not read any further, since the node truncates them when it
   * finds the damage.
   */
  const spoiled = new Set<LogView>()
  /**
   * The segments behind such damage, with what they and the journal held. They stay unread while they only shrink,
   * or get these bytes again.
   */
  const unread = new WeakMap<LogView, Map<string, Buffer>>()
  /** The entries of segments that were removed since the last refresh. */
  const gone = new Map<LogView, Entry[]>()
  /**
   * Entries that were truncated from a segment before the segment was removed, in the same step.
   */
  const cut = new Map<LogView, Entry[]>()
  /**
   * Logs that had no segment for a moment. Retention deletes old segments only after the next one
   * exists.
   */
  const emptied = new Set<LogView>()
  /** Segments that were renamed, so their entries are not new. */
  const renamed = new Set<string>()
  /** The future logs that were renamed since the last refresh, and the logs that they replace. */
  const arrived = new Map<LogView, LogView | undefined>()
  /** The sizes of their segments at that moment. Batches may follow in the same step. */
  const arrivedSizes = new Map<string, number>()
  let isDirty = false

  const follows = (view: LogView, { last }: Entry, { base }: Entry) =>
    mayHaveGaps(view) ? base > last : base === last + 1

  const keyOf = (nodeId: number, path: string) => `${nodeId}|${path}`

  function forgetView(view: LogView): void {
    const { nodeId, name, folder } = view
    views.delete(keyOf(nodeId, folder))
    const left = copiesOf(nodeId, name).filter((each) => each !== view)
    if (left.length > 0) copies.set(keyOf(nodeId, name), left)
    else copies.delete(keyOf(nodeId, name))
  }

  const copiesOf = (nodeId: number, name: string) => copies.get(keyOf(nodeId, name)) ?? []

  const only = (among: readonly LogView[]): LogView | undefined =>
    among.length > 1 ? choose(among) : among[0]

  function soil(nodeId: number, path: string, position: number): void {
    if (!isLog(path)) return
    const positions = dirty.get(nodeId)!
    if (positions.size === 0) {
      // A leader may call its followers within one step, and its batch must be read before their copies.
      dirty.delete(nodeId)
      dirty.set(nodeId, positions)
    }
    positions.set(path, Math.min(positions.get(path) ?? position, position))
    isDirty = true
  }

  function drop(nodeId: number, path: string): void {
    if (isLog(path)) {
      const view = viewAt(nodeId, path)
      cutOff(view, path, dirty.get(nodeId)!.get(path))
      takeOut(view, path)
      if (basesIn(disks.get(nodeId)!, view.folder).length === 0) emptied.add(view)
      dirty.get(nodeId)!.delete(path)
      return
    }
    const view = views.get(keyOf(nodeId, path))
    if (view !== undefined) forgetView(view)
    for (const each of [...dirty.get(nodeId)!.keys()]) {
      if (each.startsWith(`${path}/`)) dirty.get(nodeId)!.delete(each)
    }
  }

  function cutOff(view: LogView, path: string, from = Number.POSITIVE_INFINITY): void {
    const isCut = ({ file, position, size }: Entry) => file === path && position + size > from
    const lost = view.entries.filter(isCut)
    if (lost.length === 0) return
    view.entries = view.entries.filter((entry) => !isCut(entry))
    cut.set(view, lost)
  }

  function takeOut(view: LogView, path: string): void {
    const out = view.entries.filter(({ file }) => file === path)
    view.entries = view.entries.filter(({ file }) => file !== path)
    view.intact = 0
    gone.set(view, [...(gone.get(view) ?? []), ...out])
    isDirty = true
  }

  /**
   * The remaining segments show whether entries are missing at the start or at the end. The cleaner
   * also replaces segments in the middle, but never the last one.
   */
  function settle(view: LogView, out: Entry[]): void {
    const { nodeId, folder, entries } = view
    if (views.get(keyOf(nodeId, folder)) !== view) return
    const bases = basesIn(disks.get(nodeId)!, view.folder)
    const boundary = bases.at(mayHaveGaps(view) ? -1 : 0) ?? 0
    const before = view.end
    view.end = endOf(entries) ?? bases.at(-1) ?? before
    if (entries.length === 0 && (view.end !== before || emptied.has(view))) events.restarted(view)
    const front = out.filter(({ last }) => last < boundary)
    const back = out.filter(({ last }) => last >= boundary)
    if (front.length > 0) {
      view.lastDropped = front.at(-1)!
      events.dropped(view, front)
    }
    if (back.length > 0) events.truncated(view, back)
  }

  function watch(nodeId: number, disk: SimDisk): void {
    disks.set(nodeId, disk)
    dirty.set(nodeId, new Map())
    disk.watcher = withKafkaPaths({
      // Without another segment, only the name of this one tells where the log ends.
      created(path) {
        if (isLog(path) && !views.has(keyOf(nodeId, folderOf(path)))) soil(nodeId, path, 0)
      },
      wrote: (path, position) => soil(nodeId, path, position),
      renamed(from, to) {
        if (from.endsWith('-future') && !isAside(`${to}/`)) arrive(nodeId, to)
        if (to.endsWith('-delete')) depart(views.get(keyOf(nodeId, from)))
        drop(nodeId, from)
        soil(nodeId, to, 0)
        if (isLog(to)) renamed.add(keyOf(nodeId, to))
      },
      removed: (path) => drop(nodeId, path),
      namesSynced: () => {},
    })
  }

  function arrive(nodeId: number, dir: string): void {
    for (const name of disks.get(nodeId)!.names(dir).filter(isLog)) {
      const path = `${dir}/${name}`
      soil(nodeId, path, 0)
      arrived.set(viewAt(nodeId, path), undefined)
      arrivedSizes.set(keyOf(nodeId, path), disks.get(nodeId)!.file(path)!.data.length)
    }
  }

  function asArrived(view: LogView): LogView {
    const wasThere = ({ file, position }: Entry) =>
      position < (arrivedSizes.get(keyOf(view.nodeId, file)) ?? 0)
    return { ...view, entries: view.entries.filter(wasThere) }
  }

  function depart(old: LogView | undefined): void {
    for (const now of arrived.keys()) {
      if (now.nodeId === old?.nodeId && now.key === old.key) arrived.set(now, old)
    }
  }

  function viewAt(nodeId: number, path: string): LogView {
    const dir = folderOf(path)
    const known = views.get(keyOf(nodeId, dir))
    if (known !== undefined) return known
    const name = logFolderName(path)
    const topicId = topicIdAt(disks.get(nodeId)!, dir)
    const key = topicId === undefined ? name : keyOfPartition(topicId, name)
    const made: LogView = {
      nodeId,
      name,
      folder: dir,
      topicId,
      key,
      entries: [],
      intact: 0,
      end: 0,
    }
    views.set(keyOf(nodeId, dir), made)
    copies.set(keyOf(nodeId, name), [...copiesOf(nodeId, name), made])
    return made
  }

  function reread(nodeId: number, path: string, from: number): void {
    const view = viewAt(nodeId, path)
    const disk = disks.get(nodeId)!
    const content = fresh.has(view)
      ? withJournal(disk, path, (bytes, at) => typeof parse(bytes, path, at) === 'object')
      : (disk.file(path)?.data ?? Buffer.alloc(0))
    const leaveUnread = () =>
      unread.set(view, (unread.get(view) ?? new Map()).set(path, Buffer.from(content)))
    if (spoiled.has(view)) return void leaveUnread()
    const held = unread.get(view)?.get(path)
    if (from > 0 && held?.subarray(from, content.length).equals(content.subarray(from))) return
    unread.get(view)?.delete(path)
    const { entries } = view
    // Appended data is at the end, so only the entries from this position on are read again.
    let kept = entries.length
    while (kept > 0 && isBehind(entries[kept - 1]!, path, from)) kept--
    const tail = entries.splice(kept)
    view.intact = Math.min(view.intact, kept)
    const before = tail.filter(({ file }) => file === path)
    const behind = tail.filter(({ file }) => file !== path)
    const last = entries.at(-1)
    let at = last?.file === path ? last.position + last.size : 0
    const known = new Set(before.map(keyOfEntry))
    const isKnown = renamed.has(keyOf(nodeId, path))
    for (;;) {
      const entry = parse(content, path, at)
      const previous = entries.at(-1)
      const isSpoiled =
        entry === undefined
          ? at < content.length
          : entry === 'damaged' || (previous !== undefined && !follows(view, previous, entry))
      if (isSpoiled && fresh.has(view)) {
        spoiled.add(view)
        if (at === 0) leaveUnread()
        break
      }
      if (entry === undefined) break
      if (entry === 'damaged') {
        events.damaged(view, path, at)
        break
      }
      const batch = fresh.has(view) ? content.subarray(at, at + entry.size) : undefined
      if (batch?.equals(bytesOf(disk, entry)) === false) entry.journaled = batch
      entries.push(entry)
      if (!known.delete(keyOfEntry(entry)) && !isKnown) {
        events.appended(view, entry, previous, arrived.has(view))
      }
      at += entry.size
    }
    entries.push(...behind)
    view.end = endOf(entries) ?? baseOf(path)
    const lost = before.filter((entry) => known.has(keyOfEntry(entry)))
    if (lost.length > 0) events.truncated(view, lost)
  }

  const logs: Logs = {
    watch,
    refresh() {
      if (!isDirty) return
      isDirty = false
      for (const [view, lost] of cut) {
        if (views.get(keyOf(view.nodeId, view.folder)) !== view) continue
        view.end = lost[0]!.base
        const out = gone.get(view)!
        // Segments after the point of truncation were removed with it.
        events.truncated(view, [...lost, ...out.filter(({ base }) => base > view.end)])
        gone.set(
          view,
          out.filter(({ base }) => base < view.end),
        )
      }
      cut.clear()
      for (const [nodeId, paths] of [...dirty]) {
        if (paths.size === 0) continue
        const all = [...paths].sort(([a], [b]) => (a < b ? -1 : 1))
        paths.clear()
        for (const [path, from] of all) reread(nodeId, path, from)
      }
      for (const [now, old] of arrived) if (old !== undefined) events.swapped?.(old, asArrived(now))
      arrived.clear()
      arrivedSizes.clear()
      for (const view of fresh) events.found?.(view)
      fresh.clear()
      spoiled.clear()
      renamed.clear()
      if (gone.size === 0) return
      const all = [...gone]
      gone.clear()
      for (const [view, out] of all) settle(view, out)
      emptied.clear()
    },
    forget(nodeId) {
      for (const view of [...views.values()]) if (view.nodeId === nodeId) forgetView(view)
      dirty.get(nodeId)!.clear()
      for (const path of disks.get(nodeId)!.files()) {
        if (!isLog(path) || isAside(path) || isBelowStart(disks.get(nodeId)!, path)) continue
        soil(nodeId, path, 0)
        fresh.add(viewAt(nodeId, path))
      }
    },
    view: (nodeId, name) => only(copiesOf(nodeId, name)),
    viewOf: (nodeId, partition) => only(logs.viewsOf(nodeId, partition)),
    viewsOf: (nodeId, { topicId, topic, partition }) =>
      copiesOf(nodeId, `${topic}-${partition}`).filter((view) => view.topicId === topicId),
    views: () => views.values(),
    viewIn: (nodeId, dir) => views.get(keyOf(nodeId, dir)),
    entryAt(nodeId, name, base) {
      const found = logs.view(nodeId, name)
      return found && entryIn(found, base)
    },
    isDurable(nodeId, entry) {
      const { file, position, size } = entry
      const disk = disks.get(nodeId)!
      const found = disk.file(file)
      if (found?.durable === undefined) return false
      const cached = found.data.subarray(position, position + size)
      const synced = found.durable.subarray(position, position + size)
      const isInSegment = synced.length === size && cached.equals(synced)
      return isInSegment || isInSyncedJournal(disk, entry)
    },
  }
  return logs
}

/**
 * The log that the replica uses. The controller may not know yet that it was created again in
 * another directory.
 */
export function viewUsed(
  logs: Logs,
  { id: nodeId, directories }: Pick<SimNode, 'id' | 'directories'>,
  { topic, partition, log }: Pick<Replica, 'topic' | 'partition' | 'log'>,
): LogView | undefined {
  const place = directories.find(({ id }) => id === log?.directoryId)
  return place && logs.viewIn(nodeId, `${place.path}/${topic}-${partition}`)
}

const endOf = (entries: readonly Entry[]): number | undefined => {
  const last = entries.at(-1)
  return last && last.last + 1
}

export function entryIn({ entries }: LogView, base: number): Entry | undefined {
  let low = 0
  let high = entries.length
  while (low < high) {
    const middle = (low + high) >> 1
    if (entries[middle]!.base < base) low = middle + 1
    else high = middle
  }
  const found = entries[low]
  return found?.base === base ? found : undefined
}

const keyOfPartition = (topicId: string, name: string) =>
  topicId + name.slice(name.lastIndexOf('-'))
