/**
 * Lists the files of the built program and its dependencies, for the wheel and the jar. The list leaves out the
 * optional native code, so one file serves all platforms.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs'
import { dirname, join, resolve } from 'node:path'
import { isBuildCurrent } from './sources.js'

export type PackageManifest = {
  version: string
  description: string
  license: string
  engines: { node: string }
}
type Lock = { packages: Record<string, { dev?: true; optional?: true; devOptional?: true }> }

/** The lock file lists nested packages separately. */
const unneeded = /^(node_modules|code-cache|__pycache__|\..*)$|\.([cm]?ts|map)$/

export const root = join(import.meta.dirname, '..')
export const read = (path: string) => readFileSync(join(root, path))
export const lines = (...all: string[]) => Buffer.from(`${all.join('\n')}\n`)
export const manifest: PackageManifest = JSON.parse(String(read('package.json')))

export const filesIn = (dir: string): string[] =>
  readdirSync(join(root, dir), { withFileTypes: true })
    .filter(({ name }) => !unneeded.test(name))
    .flatMap((entry) => {
      const path = `${dir}/${entry.name}`
      return entry.isDirectory() ? filesIn(path) : path
    })
    .sort()

/** Builds the program first, if a source has changed. */
export async function programFiles(): Promise<string[]> {
  if (!isBuildCurrent(root)) await import('./package.ts')
  const { packages }: Lock = JSON.parse(String(read('package-lock.json')))
  const dependencies = Object.entries(packages)
    .filter(([path, { dev, optional, devOptional }]) => path && !(dev || optional || devOptional))
    .map(([path]) => path)
  const dirs = ['dist/runtime', 'dist/console', ...dependencies]
  return ['package.json', 'dist/licenses.txt', ...dirs.flatMap(filesIn)]
}

/** Writes a file to the directory that the command names, and prints its path. */
export function deliver(name: string, content: Buffer): void {
  // npm runs a script in the clone, and names the directory in which the user has called it.
  const dir = resolve(
    process.env['INIT_CWD'] ?? '.',
    process.argv.slice(2).find((word) => !word.startsWith('--')) ?? '.',
  )
  mkdirSync(dirname(join(dir, name)), { recursive: true })
  writeFileSync(join(dir, name), content)
  console.log(join(dir, name))
}
