/**
 * Bundles the simulation into one file, for the threads and processes that run it. A loader that
 * compiles file by file takes seconds at each start. It also sets the name of each function
 * whenever the function is created (`keepNames`), which costs a quarter of the time of an idle
 * cluster.
 */
import { createHash } from 'node:crypto'
import {
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build, type Plugin } from 'esbuild'
import { changed } from '../mutants/change.ts'
import type { Change } from '../mutants/mutant.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))
const here = fileURLToPath(new URL('..', import.meta.url))
const folder = join(root, '.cache/simulation')
/** A bundle that is older is deleted, since no thread starts from it any more. */
const keptMs = 24 * 3_600_000

/**
 * @param entry the text of a module; its imports are relative to this folder
 * @throws if a patch names a function that its file does not declare exactly once
 */
export async function bundle(entry: string, patches: readonly Change[] = []): Promise<Uint8Array> {
  const { outputFiles } = await build({
    stdin: { contents: entry, resolveDir: here, loader: 'ts' },
    bundle: true,
    platform: 'node',
    format: 'esm',
    target: 'node20',
    packages: 'external',
    plugins: patches.length > 0 ? [patching(patches)] : [],
    logLevel: 'silent',
    write: false,
  })
  return outputFiles[0]!.contents
}

/** Patches files while they are loaded. */
const patching = (patches: readonly Change[]): Plugin => ({
  name: 'patches',
  setup(builder) {
    // Each file that matches costs a message from esbuild's process.
    const filter = new RegExp(patches.map(({ file }) => basename(file)).join('|'))
    builder.onLoad({ filter }, ({ path }) => {
      const fitting = patches.filter(({ file }) => file === relative(root, path))
      if (fitting.length === 0) return undefined
      return { contents: changed(readFileSync(path, 'utf8'), fitting), loader: 'ts' }
    })
  },
})

/**
 * Writes the bundle where a thread can load it. It lies inside the project, so that packages are
 * found from there. Its name is a hash of its content, so that parallel runs do not collide.
 */
export async function bundleFile(entry: string): Promise<URL> {
  const contents = await bundle(entry)
  const name = createHash('sha256').update(contents).digest('hex').slice(0, 16)
  const path = join(folder, `${name}.mjs`)
  mkdirSync(folder, { recursive: true })
  prune()
  if (!existsSync(path)) {
    writeFileSync(`${path}.${process.pid}`, contents)
    renameSync(`${path}.${process.pid}`, path)
  }
  return pathToFileURL(path)
}

function prune(): void {
  for (const name of readdirSync(folder)) {
    const { mtimeMs } = statSync(join(folder, name), { throwIfNoEntry: false }) ?? {}
    if (mtimeMs !== undefined && Date.now() - mtimeMs > keptMs) {
      rmSync(join(folder, name), { force: true })
    }
  }
}
