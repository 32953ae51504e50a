/**
 * Tells whether `dist/` was built from the sources as they are now. The build notes the name, size and
 * time of each source, which is much faster to compare than their contents. Plain JavaScript, since it
 * decides whether tsx is loaded.
 */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/** The directories of the product. */
export const PRODUCT = [
  'actors',
  'check',
  'cli',
  'console',
  'http',
  'machines',
  'packages/npm',
  'playground',
  'registry',
  'runtime',
  'testkit',
  'transport',
  'util',
]
const FOLDERS = [...PRODUCT, 'build']
const FILES = ['package.json', 'package-lock.json', 'tsconfig.json']

const noteIn = (root) => join(root, 'dist/sources.txt')

/** Editors keep files of their own beside the sources, with a dot in front or another ending. */
const isSource = (name) => /^[^.].*\.(tsx?|c?js|json|css|svg|html)$/.test(name)

const sourcesIn = (root, folder) =>
  readdirSync(join(root, folder), { withFileTypes: true }).flatMap((entry) => {
    const path = `${folder}/${entry.name}`
    if (entry.isDirectory()) return sourcesIn(root, path)
    return isSource(entry.name) ? [path] : []
  })

export function describeSources(root) {
  const paths = [...FILES, ...FOLDERS.flatMap((folder) => sourcesIn(root, folder))]
  const lines = paths.sort().map((path) => {
    const stats = statSync(`${root}/${path}`, { throwIfNoEntry: false })
    return `${path} ${stats?.size} ${stats?.mtimeMs}\n`
  })
  return lines.join('')
}

/** The files that the command loads. A build that is interrupted may have removed only some. */
const describeBuild = (root) =>
  ['dist/runtime', 'dist/runtime/parts', 'dist/runtime/cli', 'dist/runtime/cli/parts']
    .flatMap((folder) => readdirSync(join(root, folder)).map((name) => `${folder}/${name}\n`))
    .filter((line) => line.endsWith('js\n'))
    .sort()
    .join('')

export const noteBuilt = (root, sources) =>
  writeFileSync(noteIn(root), sources + describeBuild(root))

export function isBuildCurrent(root) {
  try {
    return readFileSync(noteIn(root), 'utf8') === describeSources(root) + describeBuild(root)
  } catch {
    return false
  }
}
