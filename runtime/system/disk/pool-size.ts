/**
 * How many threads of Node's pool the disks of a process may take (L9).
 *
 * Node reads `UV_THREADPOOL_SIZE` when the pool is first used, and does not report the size. So a larger
 * value proves nothing, unless the process has set it before any other code ran.
 */
import { availableParallelism } from 'node:os'

const USUAL_THREADS = 4
/** A busy node makes 15 syncs at a time, and DNS lookups that hang can take half of the pool. */
const THREADS_OF_A_NODE = 32

/** It is global, because the launcher and the node are separate bundles. */
const IS_SIZE_CERTAIN = Symbol.for('samsa.isThreadPoolSizeCertain')
/** These options may start the loader of ES modules, which uses the pool. */
const ES_LOADER = /--(import|(experimental-)?(loader|default-type|(default-)?config-file))\b/

/** @param isFirstModule - the caller is the main module, and no other one was required before it */
export function enlargePool(isFirstModule: boolean): void {
  const { env, execArgv, platform, versions } = process
  env['UV_THREADPOOL_SIZE'] ??= `${THREADS_OF_A_NODE}`
  // On Windows and in Bun, the pool does not see a change of the environment.
  if (platform === 'win32' || versions['bun'] !== undefined) return
  const hasEsLoader = ES_LOADER.test([...execArgv, env['NODE_OPTIONS']].join(' '))
  Object.assign(globalThis, { [IS_SIZE_CERTAIN]: isFirstModule && !hasEsLoader })
}

/** One thread is always left for DNS lookups and the user's own code. */
export function poolThreadsForDisks(): number {
  // Node takes a size that is no number as 1.
  const given = Number.parseInt(process.env['UV_THREADPOOL_SIZE'] ?? `${USUAL_THREADS}`, 10) || 1
  // Bun has a thread for each core.
  const usual = process.versions['bun'] === undefined ? USUAL_THREADS : availableParallelism()
  const besideLookups = Reflect.get(globalThis, IS_SIZE_CERTAIN) ? Math.floor(given / 2) : 0
  return Math.max(Math.min(given, usual, USUAL_THREADS), besideLookups) - 1
}
