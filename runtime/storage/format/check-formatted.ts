/**
 * Checks the log directories when a node starts. Directories of other nodes or clusters are
 * rejected. A directory that cannot be read is skipped, and the node continues with the others,
 * unless its metadata is there. A directory of an older Kafka gets its id here.
 */

import { METADATA_DIR } from '../../../actors/metadata/topic-names.ts'
import type { Random } from '../../../actors/ports/random.ts'
import { present } from '../../../util/invariant.ts'
import { join } from '../../../util/platform/paths.ts'
import { UserError } from '../../../util/user-error.ts'
import type { NodeConfig } from '../../config/types.ts'
import type { Disk } from '../../system/disk/disk.ts'
import { nodeDisk } from '../../system/disk/node-disk.ts'
import { systemRandom } from '../../system/random.ts'
import { addDirectoryId, checkOwner, type MetaProperties } from '../files/meta-properties.ts'
import { BOOTSTRAP_CHECKPOINT } from './checkpoints.ts'
import { metaOf } from './lost-meta.ts'

export type FormatInfo = {
  clusterId: string
  /** Path → id of each readable log directory and of the metadata directory, in their order. */
  directoryIds: Map<string, string>
  metadataDirectoryId: string
  /** The partition directory `__cluster_metadata-0`. */
  metadataPath: string
  bootstrapPath: string
}

/**
 * The advice is to join: with the options for a new cluster, a replaced disk could start a
 * second cluster.
 */
const FORMAT =
  'mount its disk, or run samsa format --config FILE --cluster-id ID --ignore-formatted ' +
  '--no-initial-controllers to join a cluster that has run. samsa format --help shows how to begin a new one'

/** @throws UserError with one line that says what to do */
export function checkFormatted(
  node: NodeConfig,
  disk: Disk = nodeDisk,
  random: Random = systemRandom,
): FormatInfo {
  const found = new Map<string, string | undefined>()
  let clusterId: string | undefined
  for (const path of new Set([...node.logDirs, node.metadataLogDir])) {
    const meta = readUnlessFailed(node, disk, path)
    if (meta === 'failed') continue
    if (meta === undefined) {
      throw new UserError(`${path} is not formatted; ${FORMAT}`)
    }
    checkOwner(path, meta, node.nodeId)
    clusterId ??= meta.clusterId
    if (meta.clusterId !== clusterId) {
      throw new UserError(
        `${path} belongs to cluster ${meta.clusterId}, the directories before to ${clusterId}; correct log.dirs`,
      )
    }
    const [twin] = [...found].find(([, id]) => id !== undefined && id === meta.directoryId) ?? []
    if (twin !== undefined) {
      throw new UserError(
        `${path} has the directory.id of ${twin}. If only meta.properties was copied, keep both directories in log.dirs and delete the copied file: the next start tells how to write it anew. ` +
          'If a whole directory is a copy, change log.dirs: name only the one there that the node used last',
      )
    }
    found.set(path, meta.directoryId)
  }
  const directoryIds = new Map<string, string>()
  for (const [path, known] of found) {
    const id = known ?? random.uuid()
    if (known === undefined) addDirectoryId(disk, path, id)
    directoryIds.set(path, id)
  }
  return {
    clusterId: present(clusterId, 'the metadata directory was read'),
    directoryIds,
    metadataDirectoryId: present(
      directoryIds.get(node.metadataLogDir),
      'the metadata directory was read',
    ),
    metadataPath: join(node.metadataLogDir, METADATA_DIR),
    bootstrapPath: join(node.metadataLogDir, BOOTSTRAP_CHECKPOINT),
  }
}

function readUnlessFailed(
  node: NodeConfig,
  disk: Disk,
  path: string,
): MetaProperties | 'failed' | undefined {
  try {
    return metaOf(disk, path, node)
  } catch (error) {
    if (error instanceof UserError || path === node.metadataLogDir) throw error
    return 'failed'
  }
}
