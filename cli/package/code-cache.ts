/**
 * Loads the files of a bundle with V8's code cache. Without it, compiling takes a third of the CPU time
 * in which the library is imported and a cluster starts. Node has such a cache since version 22, but only
 * for all modules of a process, and that is the user's decision.
 *
 * The cache lies beside the bundle: a user who can write there can also change the bundle itself. If it is
 * missing, damaged or cannot be written, a file is compiled as usual.
 */
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { basename, dirname, join } from 'node:path'
import { Script } from 'node:vm'
import { crc32 } from 'node:zlib'

/** For each use. Each version of Node, and each set of its options, has a folder of its own. */
const MAX_FOLDERS = 8
const DIGEST_BYTES = 8

export type Loaded = {
  exports: unknown
  /** Whether all files until now came from the cache. */
  isCached(): boolean
  /** Writes the cache of each file that had none, with all functions that have run until now. */
  keep(): void
}

type Compiled = { cache: string; source: Buffer; script: Script }

/** @param use names a separate cache, for a use of the bundle that runs other functions */
export function loadCached(entry: string, use: string): Loaded {
  // V8 refuses code that was compiled with other flags. The code does not depend on the processor.
  const flags = crc32?.([...process.execArgv, process.env['NODE_OPTIONS']].join())
  const caches = join(dirname(entry), 'code-cache', use)
  const folder = join(caches, `${process.version}-${process.arch}-${flags}`)
  const requirePackage = createRequire(entry)
  const modules = new Map<string, { exports: unknown }>()
  const compiled: Compiled[] = []

  function load(file: string): unknown {
    const known = modules.get(file)
    if (known !== undefined) return known.exports
    const source = readFileSync(file)
    const cache = join(folder, basename(file))
    const cachedData = read(cache, source)
    // The line break ends a comment in the last line.
    const wrapped = `(function (exports, require, module, __filename) {${source}\n})`
    const script = new Script(wrapped, { filename: file, cachedData })
    if (cachedData === undefined || script.cachedDataRejected)
      compiled.push({ cache, source, script })
    const module = { exports: {} }
    const require = (name: string) =>
      name.startsWith('.') ? load(join(dirname(file), name)) : requirePackage(name)
    script.runInThisContext()(module.exports, require, module, file)
    modules.set(file, module)
    return module.exports
  }

  return {
    exports: load(entry),
    isCached: () => compiled.length === 0,
    keep() {
      if (compiled.length === 0) return
      try {
        makeRoom(caches, folder)
        for (const each of compiled) write(each)
      } catch {
        // The package may lie in a folder that only its owner can write to.
      }
      compiled.length = 0
    },
  }
}

/**
 * V8 crashes if the code was damaged, and compares only the length of the source. The checksums of both
 * follow the code. Node before 20.15 has no `crc32`, and runs without a cache.
 */
const digestOf = (source: Buffer, code: Buffer): Buffer =>
  Buffer.from(Uint32Array.of(crc32(source), crc32(code)).buffer)

function read(cache: string, source: Buffer): Buffer | undefined {
  try {
    const content = readFileSync(cache)
    const code = content.subarray(0, -DIGEST_BYTES)
    return digestOf(source, code).equals(content.subarray(-DIGEST_BYTES)) ? code : undefined
  } catch {
    return undefined
  }
}

function makeRoom(caches: string, folder: string): void {
  mkdirSync(folder, { recursive: true, mode: 0o755 })
  const others = readdirSync(caches).filter((name) => name !== basename(folder))
  for (const name of others.slice(MAX_FOLDERS - 1)) rmSync(join(caches, name), { recursive: true })
}

function write({ cache, source, script }: Compiled): void {
  // Other processes may read or write the same file meanwhile.
  const unfinished = `${cache}.${process.pid}`
  // An empty file first, so that a folder without the right to write costs no time.
  writeFileSync(unfinished, '', { mode: 0o644 })
  const code = script.createCachedData()
  writeFileSync(unfinished, Buffer.concat([code, digestOf(source, code)]))
  renameSync(unfinished, cache)
}
