/**
 * Loads the files of a bundle with V8's code cache. Without it, compiling takes a third of the CPU time
 * in which the library is imported and a cluster starts. Node has such a cache, but only
 * for all modules of a process, and that is the user's decision.
 *
 * By default, the cache lies beside the bundle: a user who can write there can also change the bundle itself.
 * If it is missing, damaged or cannot be written, a file is compiled as usual.
 */
import {
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'

/** Per use. Each Node version and each set of Node options has its own directory. */
const MAX_DIRS = 8
/**
 * A cache holds only functions that have run, and the first process may have had no clients, so a few
 * processes add to it. A cache of all functions would take twice as long to load.
 */
const MAX_WRITES = 4
const DIGEST_BYTES = 8

export type LoadedBundle = {
  exports: unknown
  /** Whether all files until now came from the cache. */
  isCached(): boolean
  /** Adds the functions that have run until now to the cache, unless enough processes have done so. */
  keep(): void
}

type Cached = { code: Buffer; writes: number }
type Compiled = { cache: string; source: Buffer; script: Script; cached: Cached | undefined }

type Wrapper = (exports: object, require: unknown, module: object, file: string) => void

/** The line break ends a comment in the last line. */
const wrapped = (source: Buffer): string =>
  `(function (exports, require, module, __filename) {${source}\n})`

/** Runs each file of a bundle once, also those that it requires later. @returns the entry's exports */
function loadFiles(entry: string, wrapperOf: (file: string) => Wrapper): unknown {
  const requirePackage = createRequire(entry)
  const modules = new Map<string, { exports: unknown }>()

  function load(file: string): unknown {
    const known = modules.get(file)
    if (known !== undefined) return known.exports
    const module = { exports: {} }
    const require = (name: string) =>
      name.startsWith('.') ? load(join(dirname(file), name)) : requirePackage(name)
    wrapperOf(file)(module.exports, require, module, file)
    modules.set(file, module)
    return module.exports
  }
  return load(entry)
}

/**
 * Loads a bundle with the globals of a test runner's sandbox, and without a cache. The runner's own `require`
 * does not fit: after Jest's `resetModules`, a file that is loaded later would get a second core.
 *
 * @param variables - take the place of the globals with these names
 */
export const loadInSandbox = (entry: string, variables: object = {}): unknown =>
  loadFiles(entry, (file) => {
    const scope = `(${Object.keys(variables).join()}) => ${wrapped(sourceOf(file))}`
    // biome-ignore lint/security/noGlobalEval: node:vm cannot name the context of its caller
    const enter = globalThis.eval(`${scope}\n//# sourceURL=${pathToFileURL(file)}`)
    return enter(...Object.values(variables))
  })

/**
 * @param use - names a separate cache, for a use of the bundle that runs other functions
 * @param elsewhere - a directory for a user who cannot write beside the bundle
 */
export function loadCached(entry: string, use: string, elsewhere?: string): LoadedBundle {
  // An upgrade does not empty that directory, so each build has its own cache there.
  const build = elsewhere ? [sourceOf(entry)] : []
  // V8 rejects code that was compiled with other flags. The code does not depend on the processor.
  const flags = crc32([...process.execArgv, process.env['NODE_OPTIONS'], ...build].join())
  const caches = join(elsewhere || dirname(entry), 'code-cache', use)
  const dir = join(caches, `${process.version}-${process.arch}-${flags}`)
  const toKeep: Compiled[] = []

  return {
    exports: loadFiles(entry, (file) => {
      const compiled = compile(file, join(dir, basename(file)))
      if ((compiled.cached?.writes ?? 0) < MAX_WRITES) toKeep.push(compiled)
      return compiled.script.runInThisContext()
    }),
    isCached: () => toKeep.every(({ cached }) => cached !== undefined),
    keep() {
      if (toKeep.length === 0) return
      try {
        evict(caches, dir)
        for (const each of toKeep) write(each)
      } catch {
        // The package may lie in a directory that only its owner can write to.
        toKeep.length = 0
      }
    },
  }
}

function sourceOf(file: string): Buffer {
  try {
    return readFileSync(file)
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw cause
    const remedy = 'if Samsa was upgraded or moved while this process ran, restart it'
    throw new Error(`${file} is missing; ${remedy}`, { cause })
  }
}

function compile(file: string, cache: string): Compiled {
  const source = sourceOf(file)
  const cached = read(cache, source)
  const script = new Script(wrapped(source), { filename: file, cachedData: cached?.code })
  return { cache, source, script, cached: script.cachedDataRejected ? undefined : cached }
}

/**
 * V8 crashes if the code was damaged, and compares only the length of the source. So a file has the code,
 * the number of its writes, and two checksums.
 */
const digestOf = (source: Buffer, content: Buffer): Buffer =>
  Buffer.from(Uint32Array.of(crc32(source), crc32(content)).buffer)

function read(cache: string, source: Buffer): Cached | undefined {
  try {
    const whole = readFileSync(cache)
    const content = whole.subarray(0, -DIGEST_BYTES)
    if (!digestOf(source, content).equals(whole.subarray(-DIGEST_BYTES))) return undefined
    return { code: content.subarray(0, -1), writes: content.readUInt8(content.length - 1) }
  } catch {
    return undefined
  }
}

function evict(caches: string, dir: string): void {
  mkdirSync(dir, { recursive: true, mode: 0o755 })
  // Remove only the oldest, or two caches in use could remove each other at every start.
  const others = readdirSync(caches)
    .filter((name) => name !== basename(dir))
    .map((name) => ({ path: join(caches, name), writtenMs: statSync(join(caches, name)).mtimeMs }))
    .sort((a, b) => b.writtenMs - a.writtenMs)
  for (const { path } of others.slice(MAX_DIRS - 1)) rmSync(path, { recursive: true })
}

function write(compiled: Compiled): void {
  const { cache, source, script, cached } = compiled
  // Other processes may read or write the same file meanwhile.
  const unfinished = `${cache}.${process.pid}`
  // Write an empty file first, to fail quickly in a read-only directory.
  writeFileSync(unfinished, '', { mode: 0o644 })
  const now = script.createCachedData()
  // In a long run, V8 drops the code of functions that only the start has needed.
  const code = cached !== undefined && cached.code.length > now.length ? cached.code : now
  const writes = (cached?.writes ?? 0) + 1
  const content = Buffer.concat([code, Buffer.of(writes)])
  writeFileSync(unfinished, Buffer.concat([content, digestOf(source, content)]))
  renameSync(unfinished, cache)
  compiled.cached = { code, writes }
}
