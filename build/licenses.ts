/** Collects the licences of bundled packages, which must ship with their code. */
import { readdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Metafile } from 'esbuild'

const root = join(import.meta.dirname, '..')

/** The licences of all packages among the inputs of a bundle. */
export function licensesOf(heading: string, inputs: Metafile['inputs']): string {
  const names = new Set(
    Object.keys(inputs).flatMap(
      (path) => /.*node_modules\/((?:@[^/]+\/)?[^/]+)/.exec(path)?.[1] ?? [],
    ),
  )
  const texts = [...names].sort().map((name) => {
    const dir = join(root, 'node_modules', name)
    const file = readdirSync(dir).find((each) => /^licen[cs]e/i.test(each))
    const { version, license } = JSON.parse(readFileSync(join(dir, 'package.json'), 'utf8'))
    const text = file === undefined ? '' : readFileSync(join(dir, file), 'utf8')
    return `${name} ${version} (${license})\n\n${text.trim()}\n`
  })
  return [`${heading}\n`, ...texts].join(`\n${'-'.repeat(72)}\n\n`)
}
