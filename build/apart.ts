/**
 * Moves the console, the Schema Registry and the formats of schemas out of the library into files of their
 * own, so that a test without them does not pay for reading them.
 *
 * All files must use the same instance of each module that they share, or `instanceof` and the identity
 * of an API would fail. So each of these files is a function, and the library hands it what it imports.
 */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, relative, sep } from 'node:path'
import { type BuildOptions, build, type OnResolveArgs, type Plugin } from 'esbuild'

/** The modules of each file. An `import()` of one of them loads that file. */
export type Parts = Record<string, string[]>

const libraryParts: Parts = {
  console: [
    './testkit/cluster/console.ts',
    './runtime/observe/own-node.ts',
    './runtime/diagnosis/serve.ts',
  ],
  registry: ['./testkit/cluster/registry.ts'],
  migration: ['./runtime/node/migration/migration.ts'],
  avro: ['./runtime/schemas/avro/avro-schema.ts'],
  protobuf: ['./runtime/schemas/protobuf/schema.ts'],
  'json-schema': ['./runtime/schemas/json/schema.ts'],
}

/**
 * Shared, although the library does not need them. A chart and its actor must come from one XState, and
 * the errors of schemas cross the files. Other packages have no state, so each file has its own.
 */
const alsoShared = ['xstate', './runtime/schemas/common/schema.ts']

export type Options = BuildOptions & { absWorkingDir: string }
type Library = { in: string; out: string }
/** The names that the files import from each shared module; `*` for all. */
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
    entryPoints: [library],
    packages: 'external',
    plugins: [withoutLater],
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
    "import { offer } from 'apart:offer'",
    `offer.modules = () => ({ ${offers.map(({ entry }) => entry).join()} })`,
  ].join('\n')
}

const NAMESPACE = 'apart'

/** @param shared an expression for the shared modules */
export const loadingParts = (root: string, parts: Parts, shared: string): Plugin => ({
  name: 'loading-parts',
  setup({ onResolve, onLoad }) {
    onResolve({ filter: /\.cjs$/, namespace: NAMESPACE }, () => ({ external: true }))
    onResolve({ filter: /^\..*\.ts$/ }, (args) => {
      if (args.kind !== 'dynamic-import') return undefined
      const target = targetOf(root, args)
      const [name, modules] = Object.entries(parts).find(([, all]) => all.includes(target)) ?? []
      return modules && { path: `${name}.cjs#${modules.indexOf(target)}`, namespace: NAMESPACE }
    })
    onLoad({ filter: /#/, namespace: NAMESPACE }, ({ path }) => {
      const [file, index] = path.split('#')
      return { contents: `module.exports = require('./${file}')(${shared}).module${index}` }
    })
  },
})

/** Lets the library offer the shared modules. */
function offering(root: string, library: Library, imports: Imports): Plugin {
  const modules: Record<string, string> = {
    shared: offerOf(imports),
    offer: 'export const offer = {}',
  }
  return {
    name: 'offering',
    setup({ onResolve, onLoad }) {
      onResolve({ filter: /^apart:/ }, ({ path }) => ({
        path: path.slice('apart:'.length),
        namespace: 'offer',
      }))
      onLoad({ filter: /^/, namespace: 'offer' }, ({ path }) => ({
        contents: modules[path] ?? '',
        resolveDir: root,
      }))
      onLoad({ filter: /package[\\/]library\.ts$/ }, () => ({
        contents: `${readFileSync(join(root, library.in), 'utf8')}\nimport 'apart:shared'`,
        loader: 'ts',
      }))
    },
  }
}

/** @returns the text of the part as an ES module, and its inputs */
export async function writePart(
  options: Options,
  file: string,
  modules: string[],
  shared: Set<string>,
  parts: Parts,
) {
  const { absWorkingDir: root } = options
  const sharing: Plugin = {
    name: 'sharing',
    setup: ({ onResolve }) =>
      onResolve({ filter: /^(\.|xstate$)/ }, (args) => {
        const target = targetOf(root, args)
        return shared.has(target) ? { path: `shared:${target}`, external: true } : undefined
      }),
  }
  const contents = modules.map((path, at) => `export * as module${at} from '${path}'`).join('\n')
  const own = {
    ...options,
    stdin: { contents, resolveDir: root },
    plugins: [loadingParts(root, parts, '__shared'), sharing],
    banner: {},
    write: false as const,
    // Each import must stand whole in its line.
    minifyWhitespace: false,
    lineLimit: 0,
  }
  const [esm, commonJs] = await Promise.all([
    build({ ...own, format: 'esm' }),
    build({ ...own, metafile: true }),
  ])
  const body = commonJs.outputFiles[0]?.text.replace(
    /require\("shared:([^"]+)"\)/g,
    '__shared["$1"]',
  )
  const create = `const create = (__shared) => { const module = { exports: {} };\n${body}\nreturn module.exports }`
  const once = 'let part; module.exports = (shared) => (part ??= create(shared))'
  writeFileSync(file, `${options.banner?.['js']};${create}\n${once}\n`)
  return { esm: esm.outputFiles[0]?.text ?? '', inputs: commonJs.metafile.inputs }
}

/**
 * Writes the files beside the library.
 *
 * @param options those of the library, which must be CommonJS
 * @returns the plugins for the build of the library, and the inputs of the files
 */
export async function buildApart(options: Options, library: Library) {
  const { absWorkingDir: root } = options
  const shared = new Set([...(await alwaysLoaded(options, library)), ...alsoShared])
  const folder = join(root, 'dist', dirname(library.out))
  mkdirSync(folder, { recursive: true })
  const written = await Promise.all(
    Object.entries(libraryParts).map(([name, modules]) =>
      writePart(options, join(folder, `${name}.cjs`), modules, shared, libraryParts),
    ),
  )
  const imports = importsOf(written.map(({ esm }) => esm).join('\n'))
  return {
    plugins: [
      loadingParts(root, libraryParts, "require('apart:offer').offer.modules()"),
      offering(root, library, imports),
    ],
    inputs: Object.fromEntries(written.flatMap(({ inputs }) => Object.entries(inputs))),
  }
}
