/**
 * Writes the bundle of the daily commands. Each start reads all of it, so the code for schemas and
 * for administrators lies in files beside it, which work as the files beside the library do.
 */
import { mkdirSync } from 'node:fs'
import { join } from 'node:path'
import { build, type Plugin } from 'esbuild'
import { loadingParts, type Options, type Parts, writePart } from './apart.ts'
import { dailyCodecs } from './codecs.ts'

const inDaily = (...names: string[]) => names.map((name) => `./cli/daily/${name}.ts`)

const parts: Parts = {
  'daily-admin': inDaily(
    'acls',
    'users',
    'quotas',
    'transactions',
    'profiles',
    'completion/scripts',
  ),
  'daily-diagnosis': inDaily('diagnosis'),
  'daily-schemas': inDaily('schemas', 'encoding', 'decoding'),
}

/** `samsa.ts` imports the other commands when they run, which never happens in this bundle. */
const dailyOnly: Plugin = {
  name: 'daily-only',
  setup({ onResolve }) {
    onResolve({ filter: /^\./ }, ({ kind, importer }) =>
      kind === 'dynamic-import' && importer.endsWith('samsa.ts') ? { external: true } : undefined,
    )
  },
}

/** Offers the shared modules. Each of them runs only when a part asks for it. */
const offering = (root: string, paths: Iterable<string>): Plugin => ({
  name: 'offering',
  setup({ onResolve, onLoad }) {
    const getters = [...paths].map((path) => `get '${path}'() { return require('${path}') }`)
    onResolve({ filter: /^apart:offer$/ }, () => ({ path: 'offer', namespace: 'offer' }))
    onLoad({ filter: /^/, namespace: 'offer' }, () => ({
      contents: `module.exports = { ${getters.join()} }`,
      resolveDir: root,
    }))
  },
})

/** @returns the inputs of all its files */
export async function buildDaily(given: Options) {
  const { absWorkingDir: root } = given
  // Few commands need these, and all would read them.
  const options = { ...given, external: ['@bufbuild/protobuf', '@cfworker/json-schema', 're2js'] }
  const loading = loadingParts(root, parts, "require('apart:offer')")
  const bundle = (offered: Iterable<string>, write: boolean) =>
    build({
      ...options,
      entryPoints: { 'runtime/cli/daily': 'cli/samsa.ts' },
      plugins: [dailyOnly, loading, offering(root, offered), dailyCodecs],
      metafile: true,
      write,
    })
  const { metafile: alone } = await bundle([], false)
  const shared = new Set(Object.keys(alone.inputs).map((path) => `./${path}`))
  const folder = join(root, 'dist/runtime/cli')
  mkdirSync(folder, { recursive: true })
  const written = await Promise.all(
    Object.entries(parts).map(([name, modules]) =>
      writePart(options, join(folder, `${name}.cjs`), modules, shared, parts),
    ),
  )
  const offered = [...shared].filter((path) =>
    written.some(({ esm }) => esm.includes(`"shared:${path}"`)),
  )
  const { metafile } = await bundle(offered, true)
  const inputs = [metafile, ...written].flatMap((each) => Object.entries(each.inputs))
  return { inputs: Object.fromEntries(inputs) }
}
