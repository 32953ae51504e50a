/**
 * Bundles a program as CommonJS files, which V8's code cache and Jest can load. Each module is in exactly
 * one file, and the code behind an `import()` is read only when it is needed.
 *
 * esbuild splits only ES modules, so its files are converted. It groups the modules by the entries that
 * need them, which would cut the code of a broker into hundreds of files. So each entry and each
 * `import()` also imports the module `core`, and all that this imports stays in one file.
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, relative, sep } from 'node:path'
import { build, type Metafile, type OutputFile, type Plugin, transform } from 'esbuild'

type Program = {
  root: string
  /** Relative to the root. It gets the entry files, and all others go into `parts` below it. */
  folder: string
  /** The module of each entry, by the name of its file. */
  entries: Record<string, string>
  core: string
  external: string[]
  plugins: Plugin[]
}

const WITH_CORE = 'with-core'

const withCore = ({ root, core }: Program): Plugin => ({
  name: WITH_CORE,
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /^\./ }, ({ kind, path, resolveDir }) =>
      kind === 'entry-point' || kind === 'dynamic-import'
        ? {
            path: relative(root, join(resolveDir, path)).replaceAll(sep, '/'),
            namespace: WITH_CORE,
          }
        : undefined,
    )
    onLoad({ filter: /^/, namespace: WITH_CORE }, ({ path }) => ({
      contents: `import '${core}'\nexport * from './${path}'`,
      resolveDir: root,
    }))
  },
})

async function writeAsCommonJs({ path, text }: OutputFile): Promise<void> {
  const url = "const moduleUrl = require('node:url').pathToFileURL(__filename).href;"
  const { code } = await transform(text, {
    sourcefile: basename(path),
    format: 'cjs',
    platform: 'node',
    target: 'node26',
    define: { 'import.meta.url': 'moduleUrl' },
    // The directive counts only as the first statement.
    banner: `'use strict';${text.includes('import.meta.url') ? url : ''}`,
    // Jest rejects `import()` in CommonJS.
    supported: { 'dynamic-import': false },
    // Names stay, for stack traces.
    minifyWhitespace: true,
    minifySyntax: true,
    lineLimit: 120,
  })
  mkdirSync(dirname(path), { recursive: true })
  writeFileSync(path, code)
}

/** @returns the inputs of all its files */
export async function buildSplit(program: Program): Promise<Metafile['inputs']> {
  const { outputFiles, metafile } = await build({
    absWorkingDir: program.root,
    entryPoints: program.entries,
    outdir: program.folder,
    outExtension: { '.js': '.cjs' },
    chunkNames: 'parts/[name]-[hash]',
    bundle: true,
    splitting: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    external: program.external,
    plugins: [...program.plugins, withCore(program)],
    logLevel: 'warning',
    metafile: true,
    write: false,
  })
  await Promise.all(outputFiles.map(writeAsCommonJs))
  return metafile.inputs
}
