/** Loads the library for `require('samsa')` and `import 'samsa'`. It lies in a file beside this one. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { runInThisContext } from 'node:vm'
import { loadCached, loadInSandbox } from './code-cache.ts'
import type * as Library from './library.ts'
import { whyNodeIsTooOld } from './node-release.ts'
import { globalsOfNode } from './sandbox-globals.ts'

const file = join(__dirname, 'library.cjs')

function load(): typeof Library {
  const tooOld = whyNodeIsTooOld()
  if (tooOld !== undefined) throw new Error(tooOld)
  // If a user has bundled the library into a program, it is not a separate file.
  if (!existsSync(file)) return require('./library.cjs')
  // Jest runs each test file in a context with globals of its own, and the library belongs there.
  if (runInThisContext('globalThis') !== globalThis)
    return loadInSandbox(file, globalsOfNode()) as typeof Library
  const { exports, keep } = loadCached(file, 'library')
  const library = exports as typeof Library
  library.onFirstClose(keep)
  return library
}

export const library = load()
