/**
 * Prints the directory with the console's page as the sources have it now, and builds it if necessary.
 * A checkout that runs its sources uses this. Plain JavaScript, so that it is fast if nothing has changed.
 */
import { createHash } from 'node:crypto'
import { existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { describeSources } from '../sources.js'

const root = join(import.meta.dirname, '../..')
const cache = join(root, '.cache/console')
const folder = join(
  cache,
  createHash('sha256').update(describeSources(root)).digest('hex').slice(0, 16),
)

if (!existsSync(folder)) {
  await import('tsx/esm')
  const { buildPage } = await import('./page.ts')
  mkdirSync(cache, { recursive: true })
  const building = mkdtempSync(join(cache, 'building-'))
  await buildPage(building)
  // Another process may build the same page meanwhile.
  if (existsSync(folder)) rmSync(building, { recursive: true })
  else renameSync(building, folder)
  for (const name of readdirSync(cache)) {
    const isOld = !name.startsWith('building-') && join(cache, name) !== folder
    if (isOld) rmSync(join(cache, name), { recursive: true, force: true })
  }
}
console.log(folder)
