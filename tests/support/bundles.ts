/**
 * Bundles programs of the project for tests. A loader that compiles file by file takes seconds of
 * CPU time in each process, and a whole test run starts about a thousand of them.
 */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { build, type Plugin, transform } from 'esbuild'
import { isBuildCurrent } from '../../build/sources.js'
import { withSlashes } from './platform.ts'

const root = fileURLToPath(new URL('../..', import.meta.url))

/** Modules find their fixtures by `import.meta.url`, so it must stay the address of the source. */
const sourceAddresses: Plugin = {
  name: 'source addresses',
  setup(builder) {
    builder.onLoad({ filter: /\.(ts|mjs)$/ }, async ({ path }) => {
      const text = readFileSync(path, 'utf8')
      if (!text.includes('import.meta.url')) return undefined
      const define = { 'import.meta.url': JSON.stringify(pathToFileURL(path).href) }
      return { contents: (await transform(text, { loader: 'ts', define })).code }
    })
  },
}

const namedTests: Plugin = {
  name: 'named tests',
  setup(builder) {
    const path = join(root, 'tests/runner/named-tests.ts')
    builder.onResolve({ filter: /^uvu$/ }, ({ importer }) =>
      importer === path ? undefined : { path },
    )
  },
}

/**
 * Node would load these packages file by file at the start of each process. In a bundle they cost
 * little, and those behind an `import()` run only on first use. Other packages stay outside.
 */
const INSIDE =
  /^(@bufbuild|@cfworker|fast-check|jose|kafkajs|pure-rand|ts-pattern|valibot|xstate)($|\/)/

const fewPackages: Plugin = {
  name: 'few packages',
  setup: ({ onResolve }) =>
    onResolve({ filter: /^[@a-z]/ }, ({ path, kind }) =>
      kind === 'entry-point' || INSIDE.test(path) ? undefined : { external: true },
    ),
}

/** KafkaJS calls `require`, which an ES module lacks. */
const WITH_REQUIRE = `import { createRequire as requireAt } from 'node:module'
const require = requireAt(import.meta.url);`

let bundles: string | undefined

function createDir(): string {
  // Within the project, so that Node finds the packages.
  const cache = join(root, '.cache')
  mkdirSync(cache, { recursive: true })
  const dir = mkdtempSync(join(cache, 'bundles-'))
  process.once('exit', () => rmSync(dir, { recursive: true, force: true }))
  return dir
}

/**
 * The bundles are deleted when this process ends.
 *
 * @param files paths from the root of the repository
 * @param options.splitting load the modules of `import()` on first use, as the package does
 * @returns a function that gives the path of a file's bundle
 */
async function bundleAll(files: string[], options: { splitting?: boolean } = {}) {
  bundles ??= createDir()
  const outdir = bundles
  await build({
    ...options,
    absWorkingDir: root,
    entryPoints: files,
    outbase: root,
    outdir,
    bundle: true,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    banner: { js: WITH_REQUIRE },
    plugins: [sourceAddresses, namedTests, fewPackages],
    logLevel: 'error',
  })
  return (file: string): string => join(outdir, file.replace(/\.ts$/, '.js'))
}

/** Bundles one file, for a child process to run or import. @returns the path of the bundle */
export const bundle = async (file: string): Promise<string> => (await bundleAll([file]))(file)

/** Writes a generated program beside the bundles. @returns its path from the root of the repository */
export function writeEntry(name: string, code: string): string {
  bundles ??= createDir()
  writeFileSync(join(bundles, name), code)
  return withSlashes(relative(root, join(bundles, name)))
}

/**
 * @param options.splitting the bundles share the files of their common modules, which is much
 * faster than a copy of the product for each
 * @returns a function that gives a file's bundle. It bundles all files on first use.
 */
export function bundleTogether(files: string[], options: { splitting: boolean }) {
  let all: ReturnType<typeof bundleAll> | undefined
  return async (file: string): Promise<string> => {
    all ??= bundleAll(files, options)
    return (await all)(file)
  }
}

/** Bundles the `samsa` command, unless the build is current, which starts twice as fast. @returns its file */
export async function bundleSamsa(): Promise<string> {
  if (isBuildCurrent(root)) return join(root, 'dist/runtime/cli/samsa.cjs')
  const source = 'cli/samsa.ts'
  return (await bundleAll([source], { splitting: true }))(source)
}
