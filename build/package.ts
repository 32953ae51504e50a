/**
 * Writes `dist/`, which is what users install.
 *
 * The library is one CommonJS file that contains most of its dependencies: `require` works everywhere,
 * Jest loads one module instead of hundreds, and `import` leads to the same instance. A small file
 * beside it loads it through a code cache. The daily commands and Kafka's scripts are loaded in the same
 * way. The other commands are split, so that each loads only its own part. The charts are there in both
 * formats.
 */

import { spawnSync } from 'node:child_process'
import { chmodSync, existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join, sep } from 'node:path'
import { fileURLToPath } from 'node:url'
import { type BuildOptions, build, type Plugin } from 'esbuild'
import { buildApart } from './apart.ts'
import { scriptCodecs, startCodecs } from './codecs.ts'
import { buildPage } from './console/page.ts'
import { playgroundHtml } from './console/playground.ts'
import { buildDaily } from './daily.ts'
import { licensesOf } from './licenses.ts'
import { describeSources, noteBuilt } from './sources.js'
import { copyTypes } from './types.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const dist = join(root, 'dist')
/** Its place in `dist/` is `runtime/index`, and that of the command `runtime/cli/`: scripts name both. */
const INDEX = 'cli/package/index'

const shared = {
  absWorkingDir: root,
  outbase: '.',
  outdir: 'dist',
  bundle: true,
  platform: 'node',
  target: 'node20',
  logLevel: 'warning',
} satisfies BuildOptions

const commonJs = {
  ...shared,
  format: 'cjs',
  outExtension: { '.js': '.cjs' },
  define: { 'import.meta.url': 'moduleUrl' },
  // The directive counts only as the first statement.
  banner: {
    js: "'use strict';const moduleUrl = require('node:url').pathToFileURL(__filename).href",
  },
  // Jest refuses `import()` in CommonJS.
  supported: { 'dynamic-import': false },
} satisfies BuildOptions

const split = {
  ...shared,
  format: 'esm',
  packages: 'external',
  splitting: true,
  chunkNames: 'chunks/[name]-[hash]',
} satisfies BuildOptions

const cached = {
  ...commonJs,
  metafile: true,
  // Names stay, for stack traces.
  minifyWhitespace: true,
  minifySyntax: true,
  lineLimit: 120,
} satisfies BuildOptions

const charts = readdirSync(join(root, 'machines'), { recursive: true, encoding: 'utf8' })
  .filter((name) => name.endsWith('.ts'))
  .map((name) => `machines/${name.replaceAll(sep, '/')}`)

/**
 * Texts that few clients ask for become a file of their own, so that `import 'samsa'` need not parse
 * them. They import nothing, so that no module is there twice.
 */
const DOCUMENTATION = 'actors/config/documentation/documentation'
const documentationApart: Plugin = {
  name: 'documentation-apart',
  setup({ onResolve }) {
    onResolve({ filter: /\/documentation\.ts$/ }, ({ kind }) =>
      kind === 'dynamic-import' ? { path: `../${DOCUMENTATION}.cjs`, external: true } : undefined,
    )
  },
}

/**
 * The daily commands and Kafka's scripts run in their own bundles. Here, they would cut the shared code
 * into more files.
 */
const withoutDaily: Plugin = {
  name: 'without-daily',
  setup({ onResolve }) {
    onResolve({ filter: /^\./ }, ({ kind, importer, path }) =>
      kind === 'dynamic-import' &&
      (/daily[\\/][\w-]*commands?\.ts$/.test(importer) || path.includes('kafka-scripts'))
        ? { external: true }
        : undefined,
    )
  },
}

const lazyCharts: Plugin = {
  name: 'lazy-charts',
  setup({ onResolve }) {
    const path = join(root, 'cli/package/lazy-charts.ts')
    onResolve({ filter: /^xstate$/ }, ({ importer }) =>
      importer.startsWith(join(root, 'machines')) ? { path } : undefined,
    )
  },
}

/**
 * `import` gets the instance that `require` gets, so that a process never has two. Node reads a file
 * that is imported from CommonJS twice, the first time slowly, to find its names: it gets a small one.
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
    copyTypes({ from: all, to: dist, entries: [INDEX, ...charts] })
  } finally {
    rmSync(all, { recursive: true, force: true })
  }
}

const sources = describeSources(root)
if (existsSync(dist)) rmSync(dist, { recursive: true })
const LIBRARY = { in: 'cli/package/library.ts', out: 'runtime/library' }
const apart = await buildApart(cached, LIBRARY)
const [playground, page, library, daily, scripts] = await Promise.all([
  playgroundHtml(),
  buildPage(join(dist, 'console/page')),
  build({
    ...cached,
    entryPoints: [LIBRARY],
    external: ['nats'],
    plugins: [documentationApart, ...apart.plugins, lazyCharts, startCodecs],
  }),
  buildDaily(cached),
  build({
    ...cached,
    entryPoints: { 'runtime/cli/scripts': 'cli/package/scripts.ts' },
    plugins: [scriptCodecs],
  }),
  build({
    ...shared,
    format: 'esm',
    entryPoints: { 'runtime/cli/samsa': 'cli/package/command.ts' },
  }),
  build({
    ...commonJs,
    entryPoints: {
      'runtime/load': 'cli/package/load.ts',
      'runtime/cli/load-daily': 'cli/package/load-daily.ts',
      'runtime/cli/load-scripts': 'cli/package/load-scripts.ts',
    },
    external: ['./library.cjs'],
  }),
  build({ ...commonJs, entryPoints: [`${DOCUMENTATION}.ts`] }),
  build({ ...commonJs, entryPoints: charts, packages: 'external' }),
  // In one build, each chart would be a file of its own for the command, too, which slows its start.
  build({
    ...split,
    entryPoints: { 'runtime/cli/program': 'cli/samsa.ts' },
    plugins: [withoutDaily],
  }),
  build({ ...split, entryPoints: charts, chunkNames: 'machines/chunks/[name]-[hash]' }),
])
const bundled = {
  ...page.inputs,
  ...apart.inputs,
  ...library.metafile.inputs,
  ...daily.inputs,
  ...scripts.metafile.inputs,
}
const heading = 'The .cjs files in runtime/, and console/page/, contain these packages:'
writeFileSync(join(dist, 'licenses.txt'), licensesOf(heading, bundled))
writeFileSync(join(dist, 'console/playground.html'), playground)
writeEntries(['UserError', 'startCluster', 'streamLogger'])
writeTypes()
chmodSync(join(dist, 'runtime/cli/samsa.js'), 0o755)
noteBuilt(root, sources)
