/**
 * A disk that lives in the memory of this process. Syncs and locks have nothing to do there. If it
 * has a place to spill to, it keeps only the names and the latest bytes in memory.
 */
import { createBlobs, type Spill } from './blobs.ts'
import { type Content, type Contents, createContents } from './contents.ts'
import { type Disk, joinPath } from './disk.ts'

/** `links` counts its name and its handles, because an open file outlives its name. */
type File = Content & { modifiedMs: number; links: number }
type Folder = Map<string, File | Folder>

type Ports = {
  now(): number
  /** Resolves in a later turn of the event loop, as the calls of a real disk do. */
  later(): Promise<void>
  spill?: Spill
}

const errnos = { ENOENT: -2, EBADF: -9, ENOTDIR: -20, EISDIR: -21, ENOTEMPTY: -39 }

function fail(code: keyof typeof errnos, path: string): never {
  throw Object.assign(new Error(`${code}: ${path}`), { code, errno: errnos[code], path })
}

/** On Windows, a path has both kinds of slashes. */
const namesIn = (path: string): string[] => path.split(/[/\\]/).filter((name) => name !== '')

function createTree() {
  const root: Folder = new Map()

  function find(names: readonly string[]): File | Folder | undefined {
    let found: File | Folder | undefined = root
    for (const name of names) found = found instanceof Map ? found.get(name) : undefined
    return found
  }

  return {
    find: (path: string) => find(namesIn(path)),
    /** The folder that holds a path, and the name in it. */
    placeOf(path: string): [Folder, string] {
      const names = namesIn(path)
      const folder = find(names.slice(0, -1))
      return folder instanceof Map ? [folder, names.at(-1) ?? ''] : fail('ENOENT', path)
    },
    file(path: string): File {
      const found = find(namesIn(path)) ?? fail('ENOENT', path)
      return found instanceof Map ? fail('EISDIR', path) : found
    },
    mkdir(path: string): void {
      let [folder, reached] = [root, '']
      for (const name of namesIn(path)) {
        const next = folder.get(name) ?? new Map()
        reached = joinPath(reached, name)
        folder.set(name, next)
        folder = next instanceof Map ? next : fail('ENOTDIR', reached)
      }
    },
  }
}

type Tree = ReturnType<typeof createTree>

/** Ends the use of a file by a name or a handle. For a folder, it does so for all files below. */
function release(contents: Contents, entry: File | Folder): void {
  if (entry instanceof Map) for (const each of entry.values()) release(contents, each)
  else if (--entry.links === 0) contents.resize(entry, 0)
}

function fileCalls(tree: Tree, contents: Contents, { now }: Ports) {
  const opened = new Map<number, File>()
  let lastFd = 0
  const fileOf = (fd: number): File => opened.get(fd) ?? fail('EBADF', String(fd))

  function create(path: string): File {
    const [folder, name] = tree.placeOf(path)
    const file = folder.get(name) ?? { pieces: [], size: 0, modifiedMs: now(), links: 1 }
    if (file instanceof Map) fail('EISDIR', path)
    folder.set(name, file)
    truncate(file, 0)
    return file
  }

  function truncate(file: File, size: number): void {
    contents.resize(file, size)
    file.modifiedMs = now()
  }

  function write(file: File, bytes: Buffer, position: number): void {
    contents.write(file, bytes, position)
    file.modifiedMs = now()
  }

  return {
    open(path, mode) {
      const file = mode === 'create' ? create(path) : tree.file(path)
      file.links++
      opened.set(++lastFd, file)
      return lastFd
    },
    close(fd) {
      release(contents, fileOf(fd))
      opened.delete(fd)
    },
    read: (fd, into, at, length, position) => contents.read(fileOf(fd), into, at, length, position),
    write: (fd, bytes, position) => write(fileOf(fd), bytes, position),
    writev: (fd, parts, position) => write(fileOf(fd), Buffer.concat(parts), position),
    truncate: (fd, size) => truncate(fileOf(fd), size),
    readFile(path) {
      const file = tree.find(path) && tree.file(path)
      if (file === undefined) return undefined
      const bytes = Buffer.alloc(file.size)
      contents.read(file, bytes, 0, file.size, 0)
      return bytes
    },
    writeFile: (path, bytes) => write(create(path), bytes, 0),
  } satisfies Partial<Disk>
}

function nameCalls(tree: Tree, contents: Contents, { later }: Ports) {
  function remove(path: string): File | Folder {
    const [folder, name] = tree.placeOf(path)
    const removed = folder.get(name) ?? fail('ENOENT', path)
    folder.delete(name)
    return removed
  }

  return {
    rename(from, to) {
      const [folder, name] = tree.placeOf(to)
      const [moved, replaced] = [tree.find(from) ?? fail('ENOENT', from), folder.get(name)]
      if (moved === replaced) return
      if (replaced instanceof Map) {
        if (!(moved instanceof Map)) fail('EISDIR', to)
        if (replaced.size > 0) fail('ENOTEMPTY', to)
      } else if (replaced) {
        if (moved instanceof Map) fail('ENOTDIR', to)
        release(contents, replaced)
      }
      folder.set(name, remove(from))
    },
    unlink(path) {
      if (tree.find(path) instanceof Map) fail('EISDIR', path)
      release(contents, remove(path))
    },
    async removeTree(path) {
      await later()
      if (tree.find(path) !== undefined) release(contents, remove(path))
    },
  } satisfies Partial<Disk>
}

export function memoryDisk(ports: Ports): Disk {
  const { later, spill } = ports
  const tree = createTree()
  const contents = createContents(createBlobs(spill))

  return {
    ...fileCalls(tree, contents, ports),
    ...nameCalls(tree, contents, ports),
    isWindows: false,
    mkdir: tree.mkdir,
    readdir(path) {
      const found = tree.find(path) ?? fail('ENOENT', path)
      return found instanceof Map ? [...found.keys()].sort() : fail('ENOTDIR', path)
    },
    stat(path) {
      const found = tree.find(path)
      if (found instanceof Map) return { sizeBytes: 0, modifiedMs: 0, isDirectory: true }
      return found && { sizeBytes: found.size, modifiedMs: found.modifiedMs, isDirectory: false }
    },
    setModified(path, modifiedMs) {
      tree.file(path).modifiedMs = modifiedMs
    },
    space: () => spill?.files.space(),
    openFilesMax: () => undefined,
    sync() {},
    syncDirectory() {},
    datasync: later,
    datasyncDirectory: later,
    syncVolume: () => later().then(() => true),
    lock: () => ({ release() {} }),
  }
}
