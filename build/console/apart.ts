/**
 * Moves the console's server out of the library into a file of its own, so that a test without a console
 * does not pay for reading it.
 *
 * Both files must use the same instance of each module that they share, or `instanceof` and the identity
 * of an API would fail. So the console's file is a function, and the library hands it what it imports.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { type BuildOptions, build, type OnResolveArgs, type Plugin } from 'esbuild'

/** The library reaches the console only through these, and only by `import()`. */
const entries = {
  './runtime/embedded/cluster/console.ts': 'prepareConsole',
  './runtime/observe/own-node.ts': 'replyTo',
}
const FILE = 'console.cjs'

type Options = BuildOptions & { absWorkingDir: string }
type Library = { in: string; out: string }
/** The names that the console imports from each shared module; `*` for all. */
type Imports = Map<string, Set<string>>

/** The name of a package, or the path of a module from the root. */
const targetOf = (root: string, { path, resolveDir }: OnResolveArgs): string =>
  path.startsWith('.') ? `./${relative(root, join(resolveDir, path)).replaceAll(sep, '/')}` : path

/** The modules of the project that the library loads in any case. */
async function alwaysLoaded(options: Options, library: Library): Promise<string[]> {
  const withoutLater: Plugin = {
    name: 'without-later-imports',
    setup: ({ onResolve }) =>
      onResolve({ filter: /^\./ }, ({ kind }) =>
        kind === 'dynamic-import' ? { external: true } : undefined,
      ),
  }
  const { metafile } = await build({
    ...options,
    ...{ entryPoints: [library], packages: 'external', plugins: [withoutLater] },
    write: false,
    metafile: true,
  })
  return Object.keys(metafile.inputs).map((path) => `./${path}`)
}

/** Only the format of ES modules lists the imported names. */
function importsOf(esm: string): Imports {
  const imports: Imports = new Map()
  for (const [, clause = '', path = ''] of esm.matchAll(/^import ([^;]+) from "shared:(.+)";$/gm)) {
    const names = clause.startsWith('*')
      ? ['*']
      : Array.from(clause.matchAll(/[{,]\s*(\w+)/g), ([, name = '']) => name)
    imports.set(path, new Set([...(imports.get(path) ?? []), ...names]))
  }
  return imports
}

/**
 * Code for the library's entry, which offers the shared modules. If the module that is loaded later
 * imported them itself, esbuild would wrap each of them in a function, and the start would be slower.
 */
function offerOf(imports: Imports): string {
  const offers = [...imports].map(([path, names], index) => {
    const aliases = [...names].map((name) => [name, `${name}_${index}`])
    const listed = (between: string) => `{ ${aliases.map((pair) => pair.join(between)).join()} }`
    const [clause, value] = names.has('*')
      ? [`* as all_${index}`, `all_${index}`]
      : [listed(' as '), listed(':')]
    return { statement: `import ${clause} from '${path}'`, entry: `'${path}': ${value}` }
  })
  return [
    ...offers.map(({ statement }) => statement),
    "import { offer } from 'console:offer'",
    `offer.modules = () => ({ ${offers.map(({ entry }) => entry).join()} })`,
  ].join('\n')
}

/** Lets the library offer the shared modules, and load the console's file in place of the entries. */
function libraryPlugin(root: string, library: Library, imports: Imports): Plugin {
  const modules: Record<string, string> = {
    shared: offerOf(imports),
    offer: 'export const offer = {}',
    loader: `import { offer } from 'console:offer'
      export const { ${Object.values(entries)} } = require('./${FILE}')(offer.modules())`,
  }
  const namespace = 'console'
  return {
    name: 'console-apart',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^console:/ }, ({ path }) => ({
        path: path.slice('console:'.length),
        namespace,
      }))
      onResolve({ filter: /\.cjs$/, namespace }, () => ({ external: true }))
      onResolve({ filter: /\/(console|own-node)\.ts$/ }, (args) =>
        targetOf(root, args) in entries ? { path: 'loader', namespace } : undefined,
      )
      onLoad({ filter: /^/, namespace }, ({ path }) => ({
        contents: modules[path] ?? '',
        resolveDir: root,
      }))
      onLoad({ filter: /package[\\/]library\.ts$/ }, () => ({
        contents: `${readFileSync(join(root, library.in), 'utf8')}\nimport 'console:shared'`,
        loader: 'ts',
      }))
    },
  }
}

/**
 * Writes the console's file beside the library.
 *
 * @param options those of the library, which must be CommonJS
 * @returns the plugin for the build of the library, and the inputs of the console's file
 */
export async function buildConsoleApart(options: Options, library: Library) {
  const { absWorkingDir: root } = options
  // A chart and its actor must come from one XState. Other packages have no state, so each file has its own.
  const shared = new Set([...(await alwaysLoaded(options, library)), 'xstate'])
  const sharing: Plugin = {
    name: 'sharing',
    setup: ({ onResolve }) =>
      onResolve({ filter: /^(\.|xstate$)/ }, (args) => {
        const target = targetOf(root, args)
        return shared.has(target) ? { path: `shared:${target}`, external: true } : undefined
      }),
  }
  const contents = Object.entries(entries)
    .map(([path, name]) => `export { ${name} } from '${path}'`)
    .join('\n')
  const own = {
    ...options,
    ...{ stdin: { contents, resolveDir: root }, plugins: [sharing], banner: {} },
    write: false as const,
    // Each import must stand whole in its line.
    ...{ minifyWhitespace: false, lineLimit: 0 },
  }
  const [esm, commonJs] = await Promise.all([
    build({ ...own, format: 'esm' }),
    build({ ...own, metafile: true }),
  ])
  const body = commonJs.outputFiles[0]?.text.replace(
    /require\("shared:([^"]+)"\)/g,
    '__shared["$1"]',
  )
  const file = join(root, 'dist', dirname(library.out), FILE)
  const opening = 'module.exports = (__shared) => { const module = { exports: {} };'
  mkdirSync(dirname(file), { recursive: true })
  writeFileSync(file, `${options.banner?.['js']};${opening}\n${body}\nreturn module.exports }\n`)
  const imports = importsOf(esm.outputFiles[0]?.text ?? '')
  return { plugin: libraryPlugin(root, library, imports), inputs: commonJs.metafile.inputs }
}
