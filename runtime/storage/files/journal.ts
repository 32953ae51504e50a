/**
 * The journal of a log directory: a second copy of recent small batches of all its logs, so that one sync makes them
 * all durable (S32). Kafka has none. The benchmark's trial `busy` shows its gain.
 *
 * - Only a recovery reads it. A file is removed after its logs are flushed, and a clean stop leaves none.
 * - Entries go to the newest file. There is at most one older file, which is complete, and is being removed.
 */

import type { TopicPartition } from '../../../actors/ports/partition-log.ts'
import { invariant } from '../../../util/invariant.ts'
import { joinPath } from '../../system/disk/disk.ts'
import { type GuardedDisk, ignoreOffline } from '../../system/disk/guarded-disk.ts'
import { partitionDirName } from './checkpoints.ts'
import { groupCommit } from './group-commit.ts'
import {
  ENTRY_HEADER_BYTES,
  FRAME_BYTES,
  FRAME_HEADER_BYTES,
  type JournalEntry,
  journalName,
  type LogIdentity,
  sealFrame,
  writeEntry,
} from './journal-format.ts'
import { closedFile, type OpenFile, type OpenFiles } from './open-files.ts'
import type { SyncQueue } from './sync-queue.ts'

/** Writing more than this twice costs more than a sync of the log's own file. */
export const JOURNALED_BYTES_MAX = 64 * 1024
/** Each file costs one sync for each of its logs, and a recovery reads it into memory. */
export const JOURNAL_FILE_BYTES = 32 * 1024 * 1024
/** Few, so that the syncs of large writes find free threads. */
const FLUSHES_AT_ONCE = 4

type Log = LogIdentity & TopicPartition & { readonly path: string }

type JournalFile = {
  handle: OpenFile
  sizeBytes: number
  /** It was written since its last sync began. */
  isDirty: boolean
  isNameSynced: boolean
  isDeleted: boolean
  /** The logs that have entries in it, by their paths. */
  logs: Map<string, Log>
}

export type JournalOptions = {
  directory: { path: string; disk: GuardedDisk; syncNames(): Promise<void> }
  shared: { files: OpenFiles; syncs: SyncQueue; halt?: ((why: unknown) => void) | undefined }
  fileBytes: number
  /** Makes the records of a log durable in its own files. */
  flush(log: Log): Promise<unknown>
}

export class Journal {
  readonly #options: JournalOptions
  #newest: JournalFile | undefined
  #older: JournalFile | undefined
  #files = 0
  /** The entries that are not written yet. */
  #frame: Buffer | undefined
  #frameEnd = FRAME_HEADER_BYTES
  #isAbandoned = false
  #due: Promise<void> | undefined
  readonly #commit = groupCommit(() => this.#syncFiles())
  /** Flushes the logs that have entries now, and removes these entries. */
  readonly empty = groupCommit(() => this.#removeNewest())

  constructor(options: JournalOptions) {
    this.#options = options
  }

  /** False if the flushes for the older file are too slow. Logs then sync their own files. */
  hasRoom(): boolean {
    return (this.#newest?.sizeBytes ?? 0) < 2 * this.#options.fileBytes
  }

  /** The log whose entries a recovery could find for this partition. It may be an earlier replica. */
  heldOf(log: LogIdentity & TopicPartition): Log | undefined {
    const path = joinPath(this.#options.directory.path, partitionDirName(log))
    const held = [this.#newest, this.#older].map((file) => file?.logs.get(path))
    return held.find((each) => each?.topicId === log.topicId)
  }

  /** A new replica of this partition begins. A recovery must not give it the records of an earlier one. */
  cancel(log: LogIdentity & TopicPartition): void {
    const held = this.heldOf(log)
    if (held === undefined) return
    this.truncate(held, 0, 0)
    this.syncNow()
  }

  /** The entry is durable after the next `sync`. */
  add(log: Log, entry: JournalEntry): void {
    const bytes = ENTRY_HEADER_BYTES + entry.batch.length
    invariant(entry.batch.length <= JOURNALED_BYTES_MAX, 'only small batches are journaled')
    if (this.#frameEnd + bytes > FRAME_BYTES) this.#write()
    this.#frame ??= Buffer.allocUnsafeSlow(FRAME_BYTES)
    this.#newest ??= this.#createFile()
    this.#newest.logs.set(log.path, log)
    this.#frameEnd = writeEntry(this.#frame, this.#frameEnd, log, entry)
  }

  /** Cancels the log's entries from this place on. It is written at once, so that a kill does not undo it. */
  truncate(log: Log, segment: number, position: number): void {
    this.add(log, { segment, position, crcBefore: 0, batch: Buffer.alloc(0) })
    this.#write()
  }

  /** Makes all entries durable. The partitions of one request share the sync, so it begins after this step. */
  sync(): Promise<void> {
    this.#due ??= Promise.resolve().then(() => {
      this.#due = undefined
      return this.#commit()
    })
    return this.#due
  }

  /** Syncs on the event loop, for a caller that cannot wait. */
  syncNow(): void {
    const { directory, shared } = this.#options
    this.#write()
    // An older file that is being deleted was synced before.
    for (const file of [this.#older, this.#newest]) {
      if (file !== undefined && !file.isDeleted) directory.disk.sync(shared.files.fd(file.handle))
    }
    directory.disk.syncDirectory(directory.path)
  }

  /** From now on, the journal leaves the disk alone. */
  abandon(): void {
    this.#isAbandoned = true
  }

  #createFile(): JournalFile {
    const { directory, shared } = this.#options
    const handle = closedFile(directory.disk, joinPath(directory.path, journalName(this.#files++)))
    shared.files.make(handle)
    const flags = { isDirty: false, isNameSynced: false, isDeleted: false }
    return { handle, sizeBytes: 0, logs: new Map(), ...flags }
  }

  #write(): void {
    const [file, frame, end] = [this.#newest, this.#frame, this.#frameEnd]
    if (file === undefined || frame === undefined || end === FRAME_HEADER_BYTES) return
    const { directory, shared } = this.#options
    directory.disk.write(shared.files.fd(file.handle), sealFrame(frame, end), file.sizeBytes)
    file.sizeBytes += end
    file.isDirty = true
    this.#frameEnd = FRAME_HEADER_BYTES
  }

  async #syncFiles(): Promise<void> {
    if (this.#isAbandoned) return
    const { directory, shared } = this.#options
    this.#write()
    const syncs: (() => Promise<void>)[] = []
    for (const file of [this.#older, this.#newest]) {
      if (!file?.isDirty) continue
      syncs.push(() => shared.files.whilePinned(file.handle, directory.disk.datasync))
      if (!file.isNameSynced) syncs.push(directory.syncNames)
      file.isDirty = false
      file.isNameSynced = true
    }
    this.#emptyIfFull()
    const unlessAbandoned = (sync: () => Promise<void>) => async () => {
      if (!this.#isAbandoned) await sync()
    }
    await Promise.all(syncs.map((sync) => shared.syncs.run(directory, unlessAbandoned(sync), true)))
    // There may have been nothing to sync, because the sync that failed took it (S6).
    const failure = directory.disk.failure()
    if (failure !== undefined) throw failure
  }

  #emptyIfFull(): void {
    const { fileBytes, shared } = this.#options
    if (this.#older === undefined && (this.#newest?.sizeBytes ?? 0) >= fileBytes)
      this.empty().catch(ignoreOffline).catch(shared.halt)
  }

  async #removeNewest(): Promise<void> {
    const { directory, shared, flush } = this.#options
    const file = this.#newest
    if (file === undefined || this.#isAbandoned) return
    this.#write()
    this.#older = file
    this.#newest = undefined
    const logs = file.logs.values()
    async function flushNext() {
      for (const log of logs) await flush(log)
    }
    await Promise.all([this.sync(), ...Array.from({ length: FLUSHES_AT_ONCE }, flushNext)])
    if (this.#isAbandoned) return
    file.isDeleted = true
    shared.files.close(file.handle)
    directory.disk.unlink(file.handle.path)
    // If a power cut brought the file back, later files might no longer have the truncations of its entries.
    await directory.syncNames()
    this.#older = undefined
    // Without room, no log asks for a sync of the journal.
    this.#emptyIfFull()
  }
}
