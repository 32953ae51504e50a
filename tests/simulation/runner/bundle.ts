/**
 * Bundles code of the simulation for the threads that run it. A loader that compiles file by file
 * takes seconds at each start. It also sets the name of each function whenever the function is
 * created (`keepNames`), which costs a quarter of the time of an idle cluster.
 */
import { readFileSync } from 'node:fs'
import { basename, relative, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { build, type Plugin } from 'esbuild'
import { changed } from '../mutants/change.ts'
import type { Mutant } from '../mutants/mutant.ts'

const root = fileURLToPath(new URL('../../..', import.meta.url))

/**
 * @param entry a file of this directory
 * @param mutants the bundle contains their replacements, and `plantedMutant` chooses among them
 * @returns the text of a CommonJS module
 * @throws if a patch names a function that its file does not declare exactly once
 */
export async function bundle(
  entry: string,
  mutants: readonly Mutant[] = [],
  hasSourceMap = false,
): Promise<string> {
  const url = new URL(entry, import.meta.url)
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(url)],
    bundle: true,
    absWorkingDir: root,
    sourcemap: hasSourceMap && 'inline',
    platform: 'node',
    format: 'cjs',
    banner: { js: `'use strict';` },
    target: 'node26',
    packages: 'external',
    // On Windows, a node would put a drive before the paths of its simulated disk.
    alias: { 'node:path': 'node:path/posix' },
    // A function that `node:vm` compiled can require packages, but cannot import them.
    supported: { 'dynamic-import': false },
    define: { 'import.meta.url': JSON.stringify(url.href) },
    plugins: mutants.length > 0 ? [patching(mutants)] : [],
    logLevel: 'silent',
    write: false,
  })
  return outputFiles[0]!.text
}

/** Patches files while they are loaded. */
const patching = (mutants: readonly Mutant[]): Plugin => ({
  name: 'patches',
  setup(builder) {
    const changes = mutants.flatMap(({ name: mutant, patches }) =>
      patches.map((patch) => ({ ...patch, mutant })),
    )
    // Each file that matches costs a message from esbuild's process.
    const filter = new RegExp(changes.map(({ file }) => basename(file)).join('|'))
    builder.onLoad({ filter }, ({ path }) => {
      const loaded = relative(root, path).split(sep).join('/')
      const fitting = changes.filter(({ file }) => file === loaded)
      if (fitting.length === 0) return undefined
      return { contents: changed(readFileSync(path, 'utf8'), fitting), loader: 'ts' }
    })
  },
})
