/**
 * Runs the disk of temporary clusters beside the simulated disks (S25). All nodes share it, as they
 * do in one process, and its memory is so small that it spills all the time. It repeats each call
 * that changes a node's disk, and must then hold the same bytes.
 *
 * It draws no random number and sets no timer, so a history is the same with and without it. Faults
 * change the files of a stopped node, so each start copies them.
 */
import { blobFiles } from '../../../runtime/system/disk/blob-files.ts'
import type { Disk } from '../../../runtime/system/disk/disk.ts'
import { memoryDisk } from '../../../runtime/system/disk/memory-disk.ts'
import { Violation } from '../checkers/violation.ts'
import { calmAlter, createDisk, type SimDisk } from './disk.ts'
import type { SimNode } from './node.ts'
import { seededRandom } from './random.ts'
import { createMachine, createScheduler } from './scheduler.ts'

type Ports = { onFailure(node: SimNode, why: unknown): void }
type Life = { disk: SimDisk; end(): void }

export function createTemporaryDisk({ onFailure }: Ports) {
  const volume = createDisk(createMachine(createScheduler()), seededRandom(1))
  const files = blobFiles({ ...volume, openFilesMax: () => 16 }, '')
  const spill = { files, bytesMax: 8_192, tailBytesMax: 512 }
  const shared = memoryDisk({ now: () => 0, later: async () => {}, spill })
  const lives = new Map<SimNode, Life>()

  return {
    /** @returns the disk for this life of the node */
    starting(node: SimNode): SimDisk {
      const differs = (path: string) => {
        const words = 'the disk of a temporary cluster holds the bytes that were written'
        onFailure(node, new Violation('S25', words, { node: node.id, path }))
      }
      const life = repeating(node.disk, shared, `/${node.id}-${node.lives}`, differs)
      lives.set(node, life)
      return life.disk
    },
    ended(node: SimNode): void {
      lives.get(node)?.end()
      lives.delete(node)
    },
  }
}

/** The paths below a folder, each folder before its content. */
const pathsIn = (disk: SimDisk, folder: string): string[] =>
  disk.names(folder).flatMap((name) => {
    const path = `${folder}/${name}`
    return disk.file(path) ? [path] : [path, ...pathsIn(disk, path)]
  })

function repeating(
  own: SimDisk,
  shared: Disk,
  root: string,
  differs: (path: string) => void,
): Life {
  const handles = new Map<number, { fd: number; path: string }>()
  let isAlike = true
  let removals = 0

  /** A call that fails may have written a part of its bytes, so the comparison ends there. */
  function repeated<Args extends unknown[]>(
    call: (...args: Args) => void,
    again: (...args: Args) => void,
  ) {
    return (...args: Args) => {
      const wasAlike = isAlike
      isAlike = false
      call(...args)
      if (wasAlike) again(...args)
      isAlike = wasAlike
    }
  }
  const fdOf = (fd: number) => handles.get(fd)!.fd

  /** The name must be gone at once, as it is on the node's disk. */
  function remove(path: string): void {
    if (!isAlike || own.stat(path) || !shared.stat(root + path)) return
    const trash = `${root}/trash-${++removals}`
    shared.rename(root + path, trash)
    void shared.removeTree(trash)
  }

  shared.mkdir(root)
  for (const path of pathsIn(own, '')) {
    const file = own.file(path)
    if (file) shared.writeFile(root + path, file.data)
    else shared.mkdir(root + path)
  }

  const disk: SimDisk = {
    ...own,
    open(path, mode) {
      const fd = own.open(path, mode)
      if (isAlike) handles.set(fd, { fd: shared.open(root + path, mode), path })
      return fd
    },
    close(fd) {
      own.close(fd)
      if (handles.has(fd)) shared.close(fdOf(fd))
      handles.delete(fd)
    },
    read(fd, into, at, length, position) {
      const count = own.read(fd, into, at, length, position)
      if (!isAlike || own.faults.alter !== calmAlter) return count
      const bytes = Buffer.allocUnsafe(length)
      const found = bytes.subarray(0, shared.read(fdOf(fd), bytes, 0, length, position))
      if (!found.equals(into.subarray(at, at + count))) differs(handles.get(fd)!.path)
      return count
    },
    write: repeated(own.write, (fd, bytes, at) => shared.write(fdOf(fd), bytes, at)),
    writev: repeated(own.writev, (fd, parts, at) => shared.writev(fdOf(fd), parts, at)),
    truncate: repeated(own.truncate, (fd, size) => shared.truncate(fdOf(fd), size)),
    rename: repeated(own.rename, (from, to) => shared.rename(root + from, root + to)),
    mkdir: repeated(own.mkdir, (path) => shared.mkdir(root + path)),
    unlink: repeated(own.unlink, (path) => shared.unlink(root + path)),
    writeFile: repeated(own.writeFile, (path, bytes) => shared.writeFile(root + path, bytes)),
    removeTree(path) {
      const removing = own.removeTree(path)
      // To return the promise of `then` would change the order of the node's steps.
      removing.then(
        () => remove(path),
        () => {},
      )
      return removing
    },
  }

  function end(): void {
    for (const path of isAlike ? pathsIn(own, '') : []) {
      const file = own.file(path)
      if (file && !shared.readFile(root + path)?.equals(file.data)) differs(path)
    }
    isAlike = false
    for (const { fd } of handles.values()) shared.close(fd)
    handles.clear()
    void shared.removeTree(root)
  }
  return { disk, end }
}
