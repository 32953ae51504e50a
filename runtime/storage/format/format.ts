/**
 * Prepares the log directories of nodes, like Kafka's storage tool: for one node at a time, or for
 * all nodes of a cluster at once. In the second case the directory ids of the voters need not be
 * given.
 *
 * `meta.properties` gets its name last, after all nodes have their voters. So directories count as
 * not formatted if the formatting was interrupted. Directories of another cluster or node are never
 * changed.
 */

import { match } from 'ts-pattern'
import { METADATA_VERSION_ZK_MAX } from '../../../actors/metadata/metadata-version.ts'
import { METADATA_DIR } from '../../../actors/metadata/topic-names.ts'
import type { Random } from '../../../actors/ports/random.ts'
import type { Voter } from '../../../actors/quorum/types.ts'
import type { MetadataRecord } from '../../../transport/records/metadata.ts'
import { present } from '../../../util/invariant.ts'
import { basename, dirname, join } from '../../../util/platform/paths.ts'
import { UserError } from '../../../util/user-error.ts'
import type { NodeConfig } from '../../config/types.ts'
import { migrates, migrationLacks } from '../../config/zookeeper.ts'
import { type Disk, exists } from '../../system/disk/disk.ts'
import { nodeDisk } from '../../system/disk/node-disk.ts'
import { systemRandom } from '../../system/random.ts'
import {
  checkOwner,
  META_DRAFT,
  META_PROPERTIES,
  type MetaProperties,
  readMetaProperties,
  writeMetaProperties,
} from '../files/meta-properties.ts'
import { replaceFile } from '../files/small-files.ts'
import { newVoterFile } from '../quorum/markers.ts'
import { listSnapshots, snapshotFileName } from '../quorum/snapshots.ts'
import {
  BOOTSTRAP_CHECKPOINT,
  encodeBootstrap,
  encodeVoters,
  readVoters,
  VOTERS_CHECKPOINT,
} from './checkpoints.ts'
import { bootstrapRecords } from './features.ts'
import { scramUserRecord } from './scram-users.ts'
import { parseInitialControllers, voterOf } from './voters.ts'

export type FormatOptions = {
  clusterId?: string | undefined
  standalone?: boolean
  /** The text of `--initial-controllers`. false: the node joins existing voters. */
  initialControllers?: string | false | undefined
  /** The current voters, so that a joining node need not search for the quorum. */
  knownVoters?: Voter[] | undefined
  ignoreFormatted?: boolean
  releaseVersion?: string | undefined
  features?: string[]
  /** The texts of `--add-scram`. */
  addScram?: string[]
  /** If absent: the disk of this process. */
  disk?: Disk
  /** Generates the cluster id and the directory ids. If absent: the system's generator. */
  random?: Random
}

export type FormatResult = { clusterId: string; directories: string[] }

const UUID_CHARACTERS = 22

type Directory = { path: string; meta: MetaProperties | undefined }
type Target = { disk: Disk; node: NodeConfig; directories: Directory[]; metadataDirectory: string }

function targetOf(disk: Disk, node: NodeConfig): Target {
  const paths = new Set([node.metadataLogDir, ...node.logDirs])
  const directories = [...paths].map((path) => ({ path, meta: readMetaProperties(disk, path) }))
  for (const { path, meta } of directories) {
    if (meta !== undefined) checkOwner(path, meta, node.nodeId)
  }
  return { disk, node, directories, metadataDirectory: join(node.metadataLogDir, METADATA_DIR) }
}

/** The path without symbolic links. The directory need not exist yet. */
function realPath(disk: Disk, path: string): string {
  if (exists(disk, path)) return disk.realPath?.(path) ?? path
  const parent = dirname(path)
  return parent === path ? path : join(realPath(disk, parent), basename(path))
}

/** Nodes that are formatted together share a machine, so they must not share a path. */
function checkDirsApart(targets: Target[]): void {
  const owners = new Map<string, number>()
  for (const { disk, node, directories } of targets) {
    for (const { path } of directories) {
      const owner = owners.get(realPath(disk, path))
      if (owner !== undefined) {
        throw new UserError(
          `nodes ${owner} and ${node.nodeId} both have ${path}; give each its own directory, or format each on its own machine with --initial-controllers`,
        )
      }
      owners.set(realPath(disk, path), node.nodeId)
    }
  }
}

/** As in Kafka, almost any text is valid, but it must not be an option or break a NATS subject. */
export function checkClusterId(requested: string): void {
  const isOption = /^--[a-z-]+$/.test(requested) && requested.length !== UUID_CHARACTERS
  if (/^\P{Cc}{1,255}$/u.test(requested) && requested.trim() !== '' && !isOption) return
  throw new UserError(
    `--cluster-id ${JSON.stringify(requested)}: give a line of up to 255 characters, such as one from samsa random-uuid`,
  )
}

function clusterIdOf(targets: Target[], requested: string | undefined, random: Random): string {
  if (requested !== undefined) checkClusterId(requested)
  const known = targets.flatMap(({ directories }) =>
    directories.flatMap(({ path, meta }) => (meta ? [{ path, owner: meta.clusterId }] : [])),
  )
  const clusterId = requested ?? known[0]?.owner ?? random.uuid()
  for (const { path, owner } of known) {
    if (owner !== clusterId) {
      throw new UserError(`${path} belongs to cluster ${owner}, not ${clusterId}`)
    }
  }
  return clusterId
}

/** How the first voters are chosen; undefined with static voters. */
type VoterChoice = 'typed' | 'standalone' | 'joining' | 'all' | undefined

function choiceOf(targets: Target[], options: FormatOptions): VoterChoice {
  const { standalone = false, initialControllers } = options
  const isStatic = targets.some(({ node }) => node.staticVoters.length > 0)
  if (standalone && initialControllers !== undefined) {
    throw new UserError('--standalone and --initial-controllers exclude each other')
  }
  if (isStatic) {
    if (standalone || typeof initialControllers === 'string') {
      throw new UserError('controller.quorum.voters names the voters; remove it, or the option')
    }
    return undefined
  }
  if (typeof initialControllers === 'string') return 'typed'
  if (initialControllers === false || options.knownVoters !== undefined) return 'joining'
  const [first, ...others] = targets
  if (standalone) {
    if (others.length > 0 || !first?.node.roles.controller) {
      throw new UserError('--standalone is for one controller alone')
    }
    return 'standalone'
  }
  return others.length > 0 || first?.node.roles.controller ? 'all' : 'joining'
}

/** The voters in the newest snapshot. Retention may have deleted the one from formatting. */
function votersKnownIn(disk: Disk, metadataLogDir: string): Voter[] {
  const path = join(metadataLogDir, METADATA_DIR)
  const newest = exists(disk, path) ? listSnapshots(disk, path).at(-1) : undefined
  const snapshot = newest && disk.readFile(join(path, snapshotFileName(newest)))
  return snapshot === undefined ? [] : readVoters(snapshot)
}

/** The voters in the newest snapshot of the first formatted node that has any. */
function votersInForce(targets: Target[]): Voter[] {
  for (const { disk, node, directories } of targets) {
    const formatted = directories.some(({ path, meta }) => path === node.metadataLogDir && meta)
    const voters = formatted ? votersKnownIn(disk, node.metadataLogDir) : []
    if (voters.length > 0) return voters
  }
  return []
}

/** By the path of the directory. */
type DirectoryIds = Map<string, string>

const idOf = (ids: DirectoryIds, path: string): string =>
  present(ids.get(path), 'each log directory gets an id')

function allControllers(targets: Target[], ids: DirectoryIds): Voter[] {
  const inForce = votersInForce(targets)
  // A node that is added later, or that has an empty disk, does not become a voter by formatting.
  if (inForce.length > 0) return inForce
  const controllers = targets.filter(({ node }) => node.roles.controller)
  if (controllers.length === 0)
    throw new UserError(
      'none of these nodes is a controller; add a node with process.roles=controller',
    )
  if (controllers.some(({ directories }) => directories.some(({ meta }) => meta))) {
    throw new UserError(
      'some controllers are already formatted, without voters; format each of the others alone, with --no-initial-controllers if the cluster has run, otherwise with --initial-controllers',
    )
  }
  return controllers.map(({ node }) => voterOf(node, idOf(ids, node.metadataLogDir)))
}

function typedVoters(targets: Target[], text: string, ids: DirectoryIds): Voter[] {
  const name = targets[0]?.node.config.list('controller.listener.names')[0] ?? 'CONTROLLER'
  const voters = parseInitialControllers(text, name)
  for (const { node } of targets) {
    const own = voters.find(({ id }) => id === node.nodeId)
    if (own !== undefined) ids.set(node.metadataLogDir, own.directoryId)
    else if (node.roles.controller) {
      throw new UserError(
        `--initial-controllers: add node ${node.nodeId}, or give --no-initial-controllers`,
      )
    }
  }
  return voters
}

function votersOf(targets: Target[], options: FormatOptions, ids: DirectoryIds): Voter[] {
  return match(choiceOf(targets, options))
    .with('typed', () => typedVoters(targets, options.initialControllers as string, ids))
    .with('all', () => allControllers(targets, ids))
    .with('standalone', () =>
      targets.map(({ node }) => voterOf(node, idOf(ids, node.metadataLogDir))),
    )
    .with('joining', () => options.knownVoters ?? [])
    .with(undefined, () => [])
    .exhaustive()
}

/** The directory id from an interrupted formatting. Other nodes may have it already. */
const idInDraft = (disk: Disk, path: string): string | undefined =>
  readMetaProperties(disk, path, META_DRAFT)?.directoryId

function acceptDraft(disk: Disk, path: string): void {
  disk.rename(join(path, META_DRAFT), join(path, META_PROPERTIES))
  disk.syncDirectory(path)
}

function firstRecords(
  nodes: NodeConfig[],
  options: FormatOptions,
  voters: Voter[],
): MetadataRecord[] {
  const isMigrating = nodes.some(migrates)
  const [lacks] = nodes.filter(migrates).flatMap((node) => migrationLacks(node) ?? [])
  if (lacks !== undefined) throw new UserError(lacks)
  if (isMigrating && options.clusterId === undefined) {
    throw new UserError(
      '--cluster-id is missing. A migration needs the id of the cluster in ZooKeeper, which samsa migrate check shows',
    )
  }
  const features = bootstrapRecords(options.releaseVersion, options.features ?? [], isMigrating)
  const [first] = features
  const isBefore39 =
    first?.type === 'FeatureLevelRecord' && first.featureLevel < METADATA_VERSION_ZK_MAX
  if (isBefore39 && voters.length > 0) {
    throw new UserError('releases before 3.9 know only static voters; set controller.quorum.voters')
  }
  return [...features, ...(options.addScram ?? []).map(scramUserRecord)]
}

type Content = { bootstrap: Buffer; voters: Buffer | undefined; areVotersTyped: boolean }

function writeCheckpoints({ disk, node, metadataDirectory }: Target, content: Content): void {
  disk.mkdir(node.metadataLogDir)
  replaceFile(disk, node.metadataLogDir, BOOTSTRAP_CHECKPOINT, content.bootstrap)
  if (content.voters === undefined) return
  disk.mkdir(metadataDirectory)
  replaceFile(disk, metadataDirectory, VOTERS_CHECKPOINT, content.voters)
  // A typed directory id may be that of a lost disk (R23).
  if (content.areVotersTyped && node.roles.controller)
    newVoterFile(disk, metadataDirectory).setNewVoter(true)
}

/**
 * @param nodes - all nodes of the cluster, unless the options name the voters
 * @param nowMs - the wall clock, for the timestamps in the checkpoints
 * @throws UserError with one line that says what to do; then nothing was written
 */
export function formatNodes(
  nodes: NodeConfig[],
  options: FormatOptions,
  nowMs: number,
): FormatResult {
  const { disk = nodeDisk, random = systemRandom } = options
  const nodeIds = nodes.map(({ nodeId }) => nodeId)
  if (new Set(nodeIds).size < nodeIds.length) throw new UserError('two files have the same node.id')
  const targets = nodes.map((node) => targetOf(disk, node))
  checkDirsApart(targets)
  const clusterId = clusterIdOf(targets, options.clusterId, random)
  const all = targets.flatMap((target) =>
    target.directories.map((directory) => ({ target, directory })),
  )
  const formatted = all.find(({ directory }) => directory.meta !== undefined)
  if (formatted !== undefined && !options.ignoreFormatted) {
    const { path } = formatted.directory
    throw new UserError(
      `log directory ${path} is already formatted; use --ignore-formatted to leave it as it is`,
    )
  }
  const fresh = all.filter(({ directory }) => directory.meta === undefined)
  if (fresh.length === 0) return { clusterId, directories: [] }

  const ids: DirectoryIds = new Map(
    all.map(({ directory: { path, meta } }) => [
      path,
      meta?.directoryId ?? idInDraft(disk, path) ?? random.uuid(),
    ]),
  )
  const voters = votersOf(targets, options, ids)
  const content: Content = {
    bootstrap: encodeBootstrap(firstRecords(nodes, options, voters), nowMs),
    voters: voters.length === 0 ? undefined : encodeVoters(voters, nowMs),
    areVotersTyped: typeof options.initialControllers === 'string',
  }
  for (const { target, directory } of fresh) {
    const { path } = directory
    const { nodeId, metadataLogDir } = target.node
    if (path === metadataLogDir) writeCheckpoints(target, content)
    const directoryId = idOf(ids, path)
    writeMetaProperties(disk, path, { clusterId, nodeId, directoryId }, META_DRAFT)
  }
  for (const { directory } of fresh) acceptDraft(disk, directory.path)
  return { clusterId, directories: fresh.map(({ directory }) => directory.path) }
}
