/**
 * Refuses a `controller.quorum.voters` whose added voters are a majority. They can elect a leader
 * without any of the former voters, and so begin an empty cluster with the same id. A node that
 * followed this leader would mix two metadata logs.
 *
 * Kafka does not check this. `quorum-state` names the static voters of the last run.
 */
import { METADATA_FOLDER } from '../../../actors/metadata/topic-names.ts'
import type { NodeConfig } from '../../config/types.ts'
import { type Disk, joinPath } from '../../system/disk/disk.ts'
import { UserError } from '../../system/user-error.ts'
import { readStaticVoters } from './quorum-state.ts'
import { readStoredMetadata } from './stored-metadata.ts'

const ADD_VOTERS =
  'To add voters, run kafka-features upgrade --feature kraft.version=1, and replace controller.quorum.voters with controller.quorum.bootstrap.servers. ' +
  'Then format each new node with --no-initial-controllers, start the added controllers, and run samsa nodes add-controller for each'

/** Call it before the node changes its metadata log. @throws UserError */
export function checkStaticVoters(disk: Disk, node: NodeConfig): void {
  const ids = node.staticVoters.map(({ id }) => id)
  if (ids.length === 0) return
  const folder = joinPath(node.metadataLogDir, METADATA_FOLDER)
  const former = readStaticVoters(disk, folder)
  const added = ids.filter((id) => !former.includes(id))
  if (former.length === 0 || added.length <= ids.length / 2) return
  const { endOffset, voters } = readStoredMetadata(disk, node.metadataLogDir)
  // An empty log cannot be mixed with another, and voters in the log replace the static ones.
  if (endOffset === 0 || voters.length > 0) return
  const mayFollow = node.roles.controller
    ? ''
    : `If these voters already serve this cluster's topics, move ${folder} away, and this broker fetches it again. Otherwise: `
  throw new UserError(
    `controller.quorum.voters names ${ids.join(', ')}, but this node last ran with ${former.join(', ')}. The added voters are a majority, so they can begin an empty cluster. ` +
      `${mayFollow}Stop the added voters (${added.join(', ')}), move away the folders that were formatted for this change, and start the former nodes with their former settings. ${ADD_VOTERS}`,
  )
}
