#!/usr/bin/env node
/**
 * The installed `samsa`. Loading code takes most of a command's time, so all code comes through a cache.
 * The commands that are only clients have a smaller bundle than those that contain a node.
 */
import { realpathSync } from 'node:fs'
import { join } from 'node:path'
import { isAdminCommand } from '../../cli/admin/command-names.ts'
import { enlargePool } from '../../runtime/system/disk/pool-size.ts'
import { loadCached } from './code-cache.ts'
import { whyNodeIsTooOld } from './node-release.ts'
import type * as Scripts from './scripts.ts'
import { haveFlagsChanged, tuneForCopy, tuneForNodes } from './v8-flags.ts'

/** A node is often killed, so write its first cache early. Its first clients have connected by then. */
const KEEP_AFTER_MS = 5_000

const [called = '', ...args] = process.argv.slice(process.argv[2] === '--' ? 3 : 2)
const nameOf = (word = '') => /^[a-z_][a-z_-]*/.exec(word)?.[0] ?? 'help'

/** A node with many partitions changes V8's flags before `KEEP_AFTER_MS`, and would never get a cache. */
let keepFirstCache = (): void => {}

function load(file: string, use: string): unknown {
  // With --preserve-symlinks-main, this file has the name of its link in node_modules/.bin.
  const entry = join(realpathSync(__filename), '..', file)
  const { exports, isCached, keep } = loadCached(entry, use, process.env['SAMSA_CACHE_DIR'])
  // Only a command that did real work fills its cache.
  if (args.some((word) => /^--?(h|help|version|validate)$/.test(word))) return exports
  process.once('exit', (code) => void (code === 0 && !haveFlagsChanged() && keep()))
  keepFirstCache = () => void (isCached() || haveFlagsChanged() || keep())
  setTimeout(keepFirstCache, KEEP_AFTER_MS).unref()
  return exports
}

const tooOld = whyNodeIsTooOld()
if (tooOld !== undefined) {
  console.error(tooOld)
  process.exitCode = 1
} else if (called === 'script') {
  const { main, reportFailure } = load('scripts.cjs', `script-${nameOf(args[0])}`) as typeof Scripts
  void main(args, reportFailure)
} else {
  const name = nameOf(called)
  const isClient = name === 'help' || name === '__complete' || isAdminCommand(name)
  if (!isClient) tuneForNodes(() => keepFirstCache())
  if (name === 'copy') tuneForCopy()
  // With --from-env, a process may be one node of several.
  if (name === 'node' || (name === 'start' && args.includes('--from-env')))
    enlargePool(require.main === module && Object.keys(require.cache).length === 1)
  load(isClient ? 'admin.cjs' : '../command.cjs', name)
}
