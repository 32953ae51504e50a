/** Prepares `samsa recover-quorum` for the data directory of an embedded cluster. */

import { listed } from '../../console/model/words.ts'
import {
  readMetaProperties,
  writeMetaProperties,
} from '../../runtime/storage/files/meta-properties.ts'
import { type QuorumRecovery, readSurvivingMetadata } from '../../runtime/storage/quorum/recover.ts'
import { lockDirectory } from '../../runtime/storage/store/log-dirs.ts'
import { exists } from '../../runtime/system/disk/disk.ts'
import { nodeDisk } from '../../runtime/system/disk/node-disk.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { present } from '../../util/invariant.ts'
import { UserError } from '../../util/user-error.ts'
import { isMajority, metaOfNode, newestMetadataLog, votersLeft } from './lost-directories.ts'
import { nodeDir, nodeIdsOf, readNodeList, writeNodeList } from './node-list.ts'

/**
 * Locks the directories of a cluster that has lost its majority, and chooses its next voter.
 *
 * @returns with `prepare`, which must run just before the recovery
 */
export function embeddedRecovery(dataDir: string): QuorumRecovery & { prepare(): void } {
  if (!exists(nodeDisk, dataDir)) throw new UserError(`${dataDir} does not exist`)
  const nodeList = readNodeList(nodeDisk, dataDir)
  const ids = nodeIdsOf(nodeList)
  const lost = ids.filter((id) => metaOfNode(nodeDisk, dataDir, id) === undefined)
  const kept = ids.filter((id) => !lost.includes(id))
  for (const id of kept) lockDirectory(nodeDisk, nodeDir(dataDir, id))
  const { directory: from, voters = [] } = newestMetadataLog(nodeDisk, dataDir, kept) ?? {}
  // A single node lies in `node-1` whatever its id.
  const isSingle = ids.length === 1 && voters.length === 1
  const left = isSingle
    ? voters
    : votersLeft(nodeDisk, dataDir, voters).filter(
        ({ id }) => newestMetadataLog(nodeDisk, dataDir, [id])?.voters.length,
      )
  const first = left[0] ?? voters[0]
  if (from === undefined || first === undefined) {
    throw new UserError(`no node in ${dataDir} knows the voters; begin a new cluster`)
  }
  if (isMajority(left, voters)) {
    const names = listed(left.map(({ id }) => id))
    throw new UserError(`a majority of the voters is left (${names}); just start the cluster`)
  }
  const known = metaOfNode(nodeDisk, dataDir, first.id)
  const voter = { ...first, directoryId: known?.directoryId ?? systemRandom.uuid() }
  const directory = nodeDir(dataDir, voter.id)
  return {
    source: readSurvivingMetadata(nodeDisk, from),
    directory,
    voter,
    lost,
    prepare() {
      const joining = [...nodeList.joining, ...voters.map(({ id }) => id)]
      writeNodeList(nodeDisk, dataDir, { ...nodeList, joining })
      if (known !== undefined) return
      const { clusterId } = present(readMetaProperties(nodeDisk, from), 'the source is formatted')
      const { id: nodeId, directoryId } = voter
      writeMetaProperties(nodeDisk, directory, { clusterId, nodeId, directoryId })
    },
  }
}
