/**
 * A whole cluster in this process: the nodes are connected by the link in memory, with real
 * listeners and real disks. `samsa start` runs it, and tests start it.
 */

import type { NodeOptions } from '../../runtime/node/node.ts'
import { backgroundWorld, systemWorld } from '../../runtime/node/world.ts'
import { backgroundClock, isFaked } from '../../runtime/system/clock.ts'
import { nodeDisk } from '../../runtime/system/disk/node-disk.ts'
import { temporaryDisk } from '../../runtime/system/disk/temporary-disk.ts'
import { explainSystemError } from '../../runtime/system/system-errors.ts'
import { temporaryDir } from '../../runtime/system/temporary-directory.ts'
import { UserError } from '../../util/user-error.ts'
import { laterAtCallSite } from '../controls/call-site.ts'
import { holdingProcess, isWithinTest } from '../controls/process.ts'
import { defaultWaitMs } from '../controls/timeout.ts'
import type { ClusterUse } from './life.ts'
import { type ClusterOptions, namesLogDirs } from './options.ts'
import { type ClusterWorld, startClusterIn } from './start.ts'
import { checkOptions } from './start-options.ts'
import type { Cluster } from './type.ts'

/**
 * Starts a Kafka cluster in this process, and resolves when clients can use it.
 *
 * @example
 * const cluster = await startCluster({ brokers: 1 })
 * const kafka = new Kafka({ brokers: cluster.brokers })
 * // ...
 * await cluster.close()
 *
 * @throws UserError with one line that says what to do
 */
export function startCluster(options: ClusterOptions = {}): Promise<Cluster> {
  return laterAtCallSite(startCluster, () => startObservedCluster(options, undefined))
}

/**
 * @param observe - gets the parts of each node before they start, also if it restarts or joins later
 */
export async function startObservedCluster(
  options: ClusterOptions,
  observe: NodeOptions['observe'],
  use: ClusterUse & Pick<NodeOptions, 'checkPassword'> = {
    startedBy: 'library',
    isControlled: true,
  },
): Promise<Cluster> {
  checkOptions(options)
  defaultWaitMs() // rejects a wrong value now, and not in the middle of a test
  if (isFaked) {
    throw new UserError('timers were faked before samsa was imported; import it first')
  }
  const { schemas, schemaRegistry = schemas !== undefined } = options
  const given = schemaRegistry === false ? options : { ...options, schemaRegistry }
  const starting = startClusterIn(thisProcess(given), given, { observe, ...use })
  return holdingProcess(starting).catch((why: unknown) => Promise.reject(explainSystemError(why)))
}

const thisProcess = (options: ClusterOptions): ClusterWorld => ({
  ...((options.keepAlive ?? !isWithinTest()) ? systemWorld : backgroundWorld),
  timers: backgroundClock,
  openDataDir(beforeExit) {
    if (options.dataDir !== undefined) return { dataDir: options.dataDir, disk: nodeDisk }
    const temporary = temporaryDir(beforeExit)
    const disk = namesLogDirs(options) ? nodeDisk : temporaryDisk
    return { dataDir: temporary.path, temporary, disk }
  },
})
