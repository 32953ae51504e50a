/**
 * Writes `dist/`, which is what users install.
 *
 * The library and the commands that run nodes are one bundle of CommonJS files, which contains most of
 * their dependencies: `require` works everywhere, Jest loads a few modules instead of hundreds, and `import`
 * leads to the same instance. The admin commands and Kafka's scripts are a smaller bundle. Both are loaded
 * through a code cache.
 */

import { spawnSync } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { clientCodecs, startCodecs } from './codecs.ts'
import { buildPage } from './console/page.ts'
import { playgroundHtml } from './console/playground.ts'
import { licensesOf } from './licenses.ts'
import { describeSources, noteBuilt } from './sources.js'
import { buildSplit } from './split.ts'
import { copyTypes } from './types.ts'

const root = join(import.meta.dirname, '..')
const dist = join(root, 'dist')
const INDEX = 'packages/npm/index'

const commonJs = {
  absWorkingDir: root,
  outbase: '.',
  outdir: 'dist',
  bundle: true,
  platform: 'node',
  target: 'node26',
  logLevel: 'warning',
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  define: { 'import.meta.url': 'moduleUrl' },
  // The directive counts only as the first statement.
  banner: {
    js: "'use strict';const moduleUrl = require('node:url').pathToFileURL(__filename).href",
  },
} satisfies BuildOptions

/** Leaves out the commands that run in the other bundle. */
const without = (isOther: (importer: string, path: string) => boolean): Plugin => ({
  name: 'without-other-commands',
  setup({ onResolve }) {
    onResolve({ filter: /^\./ }, ({ kind, importer, path }) =>
      kind === 'dynamic-import' && isOther(importer, path) ? { external: true } : undefined,
    )
  },
})

const buildNodes = () =>
  buildSplit({
    root,
    folder: 'dist/runtime',
    entries: { library: './packages/npm/library.ts', command: './cli/samsa.ts' },
    core: './packages/npm/library.ts',
    // The main file of jsonc-parser requires its parts in a way that no bundler sees.
    external: ['nats', 'jsonc-parser'],
    plugins: [
      without(
        (importer, path) =>
          /admin[\\/][\w-]*commands?\.ts$/.test(importer) || path.includes('kafka-scripts'),
      ),
      lazyCharts,
      startCodecs,
    ],
  })

const buildClients = () =>
  buildSplit({
    root,
    folder: 'dist/runtime/cli',
    entries: { admin: './cli/samsa.ts', scripts: './packages/npm/scripts.ts' },
    core: './runtime/client/client.ts',
    external: ['@bufbuild/protobuf', '@cfworker/json-schema', 'jsonc-parser'],
    plugins: [
      without((importer) => /(cli[\\/]program|check-command|init[\\/]command)\.ts$/.test(importer)),
      clientCodecs,
    ],
  })

const lazyCharts: Plugin = {
  name: 'lazy-charts',
  setup({ onResolve }) {
    const path = join(root, 'packages/npm/lazy-charts.ts')
    onResolve({ filter: /^xstate$/ }, ({ importer }) =>
      importer.startsWith(join(root, 'machines')) ? { path } : undefined,
    )
  },
}

/**
 * `import` must get the same instance as `require`. Node parses an imported CommonJS file twice to find
 * its export names, so the imported file is kept small.
 */
function writeEntries(names: string[]): void {
  const file = (name: string, text: string) => writeFileSync(join(dist, 'runtime', name), text)
  const copies = names.map((name) => `exports.${name} = library.${name}\n`)
  file('index.cjs', `const { library } = require('./load.cjs')\n${copies.join('')}`)
  file('index.d.ts', `export * from '../${INDEX}.js'\n`)
  file('index.d.cts', `export * from '../${INDEX}.cjs'\n`)
  file('index.js', `export { ${names.join(', ')} } from './index.cjs'\n`)
}

function writeTypes(): void {
  const all = mkdtempSync(join(tmpdir(), 'samsa-types-'))
  try {
    const tsc = join(root, 'node_modules/typescript/bin/tsc')
    // `npm test` checks the types; an installation only needs the declarations.
    const args = [tsc, '-p', 'tsconfig.build.json', '--noCheck', '--outDir', all]
    const { status } = spawnSync(process.execPath, args, { cwd: root, stdio: 'inherit' })
    if (status !== 0) throw new Error(`tsc ended with ${status}`)
    copyTypes({ from: all, to: dist, entry: INDEX })
  } finally {
    rmSync(all, { recursive: true, force: true })
  }
}

const sources = describeSources(root)
if (existsSync(dist)) rmSync(dist, { recursive: true })
const [playground, page, nodes, clients] = await Promise.all([
  playgroundHtml(),
  buildPage(join(dist, 'console/page')),
  buildNodes(),
  buildClients(),
  build({
    ...commonJs,
    entryPoints: { 'runtime/cli/samsa': 'packages/npm/command.ts' },
  }),
  build({
    ...commonJs,
    entryPoints: { 'runtime/load': 'packages/npm/load.ts' },
    external: ['./library.cjs'],
  }),
  // The code that starts this thread is in `parts/`, and looks for the file there.
  build({
    ...commonJs,
    entryPoints: {
      'runtime/parts/validation-thread': 'runtime/storage/validation/validation-thread.ts',
    },
  }),
])
const bundled = { ...page.inputs, ...nodes, ...clients }
const heading = 'The .cjs files in runtime/, and console/page/, contain these packages:'
writeFileSync(join(dist, 'licenses.txt'), licensesOf(heading, bundled))
writeFileSync(join(dist, 'console/playground.html'), playground)
writeEntries(['UserError', 'checkApplication', 'startCluster', 'streamLogger'])
writeTypes()
chmodSync(join(dist, 'runtime/cli/samsa.cjs'), 0o755)
noteBuilt(root, sources)
