/**
 * Checks imports against the map in `docs/internals/architecture.md`, and looks for circles in the
 * product. Imports of types count, and so do `export … from` and `import()`.
 */
import { dirname, join } from 'node:path/posix'

/** The text of each file, by its path from the root. */
export type Sources = ReadonlyMap<string, string>

/** @example { parent: 'actors/', path: 'actors/ports/', layer: 1 } */
type Part = { parent: string; path: string; layer: number | undefined }
type Import = { from: string; to: string }
/** For each file or directory, its neighbours, and one import that leads to each. */
type Graph = Map<string, Map<string, Import>>

const MAP = 'docs/internals/architecture.md'
const REMEDY =
  'Move the shared code or type down, or let the lower file declare the small type that it needs.'

/** Reads the lines of the map, such as `  2 hosting/   runs the charts`. Indentation shows the parent. */
export function partsIn(page: string): Part[] {
  const [, map = ''] = /^```text\n(.*?)^```/ms.exec(page) ?? []
  const parents = ['']
  return Array.from(map.matchAll(/^( *)(?:(\d+) )?(\S+)/gm), ([, indent = '', layer, name]) => {
    const parent = parents[indent.length / 2]!
    parents[indent.length / 2 + 1] = parent + name
    return { parent, path: parent + name, layer: layer === undefined ? undefined : Number(layer) }
  })
}

const RELATIVE = /(?:\b(?:from|import)\s*['"]|\b(?:import|require)\(\s*['"`])(\.[^'"`\n]*)/g

function importsIn(sources: Sources): Import[] {
  return [...sources].flatMap(([from, text]) =>
    Array.from(text.matchAll(RELATIVE), ([, path = '']) => ({
      from,
      to: join(dirname(from), path.replace(/\.js$/, '.ts')),
    })).filter(({ to }) => sources.has(to)),
  )
}

const holds = ({ path }: Part, file: string): boolean =>
  path.endsWith('/') ? file.startsWith(path) : file === path

function layerFaults(parent: string, all: Part[], sources: Sources, imports: Import[]): string[] {
  const faults = new Set<string>()
  const parts = all.filter((part) => part.parent === parent)
  const files = [...sources.keys()].filter((file) => file.startsWith(parent))
  const partOf = new Map(files.map((file) => [file, parts.find((part) => holds(part, file))]))
  for (const [file, part] of partOf) {
    if (part !== undefined || parts.every(({ layer }) => layer === undefined)) continue
    faults.add(`${file} is in no layer. Enter it, or its directory, in the map in ${MAP}.`)
  }
  const used = new Set(partOf.values())
  for (const part of parts) {
    if (!used.has(part))
      faults.add(`${part.path} has no files, or is listed twice. Remove its entry from ${MAP}.`)
  }
  for (const { from, to } of imports) {
    const [own, other] = [partOf.get(from), partOf.get(to)]
    if (own?.layer === undefined || other?.layer === undefined || own === other) continue
    if (other.layer < own.layer) continue
    faults.add(
      `${from} (layer ${own.layer}) imports ${to} (layer ${other.layer}), but may import only from lower layers (${MAP}). ${REMEDY}`,
    )
  }
  return [...faults]
}

function graphOf(imports: Import[], endsOf: (one: Import) => [string, string]): Graph {
  const graph: Graph = new Map()
  for (const one of imports) {
    const [from, to] = endsOf(one)
    if (from !== to) graph.set(from, (graph.get(from) ?? new Map()).set(to, one))
  }
  return graph
}

/**
 * The two directories between which an import runs, directly below the directory that holds both files. The
 * files that lie in that directory itself count as one more directory.
 */
function dirsOf({ from, to }: Import): [string, string] {
  const [a, b] = [dirname(from).split('/'), dirname(to).split('/')]
  let shared = 0
  while (shared < a.length && a[shared] === b[shared]) shared++
  const name = (dirs: string[]) =>
    `${dirs.slice(0, shared + 1).join('/')}/${dirs.length === shared ? '*.ts' : ''}`
  return [name(a), name(b)]
}

/** The imports of the shortest way from `start` back to it; undefined if there is none. */
function shortestCircle(graph: Graph, start: string): Map<string, Import> | undefined {
  const ways = new Map([[start, new Map<string, Import>()]])
  for (const [at, way] of ways) {
    for (const [next, by] of graph.get(at) ?? []) {
      if (next === start) return new Map(way).set(at, by)
      if (!ways.has(next)) ways.set(next, new Map(way).set(at, by))
    }
  }
  return undefined
}

/** Removes everything that leads into no circle. In a sound product, nothing is left. */
function prune(graph: Graph): void {
  for (let size = -1; size !== graph.size;) {
    size = graph.size
    for (const [node, neighbours] of graph) {
      if (![...neighbours.keys()].some((next) => graph.has(next))) graph.delete(node)
    }
  }
}

/** One wrong import can close many circles, so this reports only the shortest. */
function circleFaults(of: 'files' | 'directories', graph: Graph): string[] {
  prune(graph)
  const [circle] = [...graph.keys()]
    .flatMap((start) => shortestCircle(graph, start) ?? [])
    .sort((a, b) => a.size - b.size)
  if (circle === undefined) return []
  const lines = Array.from(circle.values(), ({ from, to }) => `  ${from} imports ${to}`)
  const names = [...circle.keys()].join(', ')
  return [[`These ${of} form a circle: ${names}`, ...lines, REMEDY].join('\n')]
}

/** @returns one text for each fault */
export function faultsIn(sources: Sources, parts: Part[]): string[] {
  const imports = importsIn(sources)
  const parents = new Set(parts.map(({ parent }) => parent))
  const ofProduct = imports.filter(({ from }) => !from.startsWith('tests/'))
  const ofFiles = graphOf(ofProduct, ({ from, to }) => [from, to])
  return [
    ...[...parents].flatMap((parent) => layerFaults(parent, parts, sources, imports)),
    ...circleFaults('files', ofFiles),
    ...circleFaults('directories', graphOf(ofProduct, dirsOf)),
  ]
}
