/**
 * Decides what happens if nodes of an embedded cluster have lost their folders. They begin empty if a
 * majority of the voters still has its folders. Otherwise the user must recover the quorum.
 */
import { existsSync } from 'node:fs'
import { present } from '../../actors/common/invariant.ts'
import { METADATA_FOLDER } from '../../actors/metadata/topic-names.ts'
import type { Voter } from '../../actors/quorum/types.ts'
import { listed } from '../../console/model/words.ts'
import { isSame } from '../../machines/quorum/votes.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import type { NodeParts } from '../../runtime/observe/common/parts.ts'
import { RECOVERY_POINTS } from '../../runtime/storage/files/checkpoints.ts'
import {
  META_DRAFT,
  readMetaProperties,
  writeMetaProperties,
} from '../../runtime/storage/files/meta-properties.ts'
import { checkMetadataLeft } from '../../runtime/storage/format/lost-log.ts'
import { metaOf } from '../../runtime/storage/format/lost-meta.ts'
import { type Recovery, readSource } from '../../runtime/storage/quorum/recover.ts'
import { byRecency, readStoredMetadata } from '../../runtime/storage/quorum/stored-metadata.ts'
import { lockDirectory } from '../../runtime/storage/store/directories.ts'
import { nodeDisk } from '../../runtime/system/disk/node-disk.ts'
import { systemRandom } from '../../runtime/system/random.ts'
import { UserError } from '../../runtime/system/user-error.ts'
import { join } from '../../transport/platform/paths.ts'
import { nodeFolder, nodeIdsOf, readRoster, writeRoster } from './roster.ts'

/** @throws UserError if only its `meta.properties` is damaged or missing */
export function metaOfNode(folder: string, nodeId: number) {
  const path = nodeFolder(folder, nodeId)
  return metaOf(nodeDisk, path, { nodeId, metadataLogDir: path })
}

/** A folder with a draft is not lost: its formatting was interrupted, and will be completed. */
export const isLost = (folder: string, id: number): boolean =>
  (metaOfNode(folder, id) ?? readMetaProperties(nodeDisk, nodeFolder(folder, id), META_DRAFT)) ===
  undefined

/** An empty folder gets a new directory id, which is no voter's (KIP-853). */
const votersLeft = (folder: string, voters: readonly Voter[]): Voter[] =>
  voters.filter((voter) => {
    const directoryId = metaOfNode(folder, voter.id)?.directoryId
    return directoryId !== undefined && isSame(voter, { id: voter.id, directoryId })
  })

const isMajority = (left: readonly Voter[], voters: readonly Voter[]): boolean =>
  left.length > voters.length / 2

/** The newest metadata log of these stopped nodes. */
export const newestMetadata = (folder: string, ids: readonly number[]) =>
  ids
    .map((id) => readStoredMetadata(nodeDisk, nodeFolder(folder, id)))
    .sort(byRecency)
    .at(-1)

/**
 * @param isKept false if the folder ends with the cluster
 * @throws UserError if the other voters are no majority
 */
export function checkReplaceable(
  folder: string,
  { id, voters, isKept }: { id: number; voters: readonly Voter[]; isKept: boolean },
): void {
  if (isMajority(votersLeft(folder, voters), voters)) return
  const isAnyLeft = () => nodeIdsOf(readRoster(folder)).some((each) => !isLost(folder, each))
  const otherwise =
    isKept && isAnyLeft()
      ? `run samsa recover-quorum --data ${folder} while the cluster is stopped, which tells what would be lost`
      : 'begin a new cluster'
  throw new UserError(
    `${nodeFolder(folder, id)} is missing or empty, and the other nodes cannot elect a controller; put it back, or ${otherwise}`,
  )
}

/** @throws UserError if all controllers have lost their metadata logs */
export const checkAnyMetadata = (folder: string, nodes: readonly NodeConfig[]): void =>
  checkMetadataLeft(nodes, `samsa recover-quorum --data ${folder}`)

/** A voter that has lost synced records waits for a leader. @throws UserError if all voters do */
export function checkAnyVoterWhole(started: readonly NodeParts[]): void {
  const controllers = started.filter(({ node }) => node.roles.controller)
  if (!controllers.every(({ quorum }) => quorum.hasStarted() && quorum.role().context.isSuspect))
    return
  const logs = controllers.map(({ node }) => join(node.metadataLogDir, METADATA_FOLDER))
  throw new UserError(
    `the metadata log in ${listed(logs)} has lost records, and no other controller has them; put its files back, or restore all data folders from one backup. To go on without these records, which may include all topics, remove ${RECOVERY_POINTS} from there`,
  )
}

/**
 * Locks the folders of a cluster that has lost its majority, and chooses its next voter.
 *
 * @returns with `prepare`, which must run just before the recovery
 * @throws UserError
 */
export function embeddedRecovery(folder: string): Recovery & { prepare(): void } {
  if (!existsSync(folder)) throw new UserError(`${folder} does not exist`)
  const roster = readRoster(folder)
  const ids = nodeIdsOf(roster)
  const lost = ids.filter((id) => metaOfNode(folder, id) === undefined)
  const kept = ids.filter((id) => !lost.includes(id))
  for (const id of kept) lockDirectory(nodeDisk, nodeFolder(folder, id))
  const { directory: from, voters = [] } = newestMetadata(folder, kept) ?? {}
  const left = votersLeft(folder, voters).filter(
    ({ id }) => newestMetadata(folder, [id])?.voters.length,
  )
  const first = left[0] ?? voters[0]
  if (from === undefined || first === undefined) {
    throw new UserError(`no node in ${folder} knows the voters; begin a new cluster`)
  }
  if (isMajority(left, voters)) {
    const names = listed(left.map(({ id }) => id))
    throw new UserError(`a majority of the voters is left (${names}); just start the cluster`)
  }
  const known = metaOfNode(folder, first.id)
  const voter = { ...first, directoryId: known?.directoryId ?? systemRandom.uuid() }
  const directory = nodeFolder(folder, voter.id)
  return {
    source: readSource(nodeDisk, from),
    directory,
    voter,
    lost,
    prepare() {
      const joining = [...roster.joining, ...voters.map(({ id }) => id)]
      writeRoster(nodeDisk, folder, { ...roster, joining })
      if (known !== undefined) return
      const { clusterId } = present(readMetaProperties(nodeDisk, from), 'the source is formatted')
      const { id: nodeId, directoryId } = voter
      writeMetaProperties(nodeDisk, directory, { clusterId, nodeId, directoryId })
    },
  }
}
