/**
 * The data directory of an embedded cluster: a directory per node, and a file that lists the nodes. A start
 * with other node counts would wait for missing voters, so it is rejected first.
 */

import type { MetadataImage, PartitionState } from '../../actors/metadata/image.ts'
import type { Voter } from '../../actors/quorum/types.ts'
import type { Client } from '../../runtime/client/client.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import { META_PROPERTIES } from '../../runtime/storage/files/meta-properties.ts'
import { removeFile } from '../../runtime/storage/files/small-files.ts'
import { rewriteLostVotes } from '../../runtime/storage/quorum/lost-votes.ts'
import { readSurvivingMetadata } from '../../runtime/storage/quorum/recover.ts'
import { type Disk, exists } from '../../runtime/system/disk/disk.ts'
import { ElectLeaders } from '../../transport/messages/43-elect-leaders.ts'
import { errorName } from '../../transport/protocol/errors.ts'
import { counted } from '../../util/format.ts'
import { dirname, join, resolve } from '../../util/platform/paths.ts'
import { UserError } from '../../util/user-error.ts'
import { AUTHORITY_FILE, SECURITY_FILE } from '../security/restore.ts'
import { UNFINISHED } from './first-topics.ts'
import { checkReplaceable, isLost, metaOfNode, newestMetadataLog } from './lost-directories.ts'
import { MIN_ISR_FILE } from './min-isr.ts'
import {
  firstNodeList,
  hasNodeList,
  NODE_LIST,
  type NodeCounts,
  type NodeList,
  nodeDir,
  nodeIdsOf,
  readNodeList,
  writeNodeList,
} from './node-list.ts'
import { PROTECTION_FILE } from './protection.ts'

/** This file exists from the loss of a node's directory until the election, in case a start fails. */
const ELECTION_DUE = 'unclean-election-due'

const OWN_FILES = [
  NODE_LIST,
  SECURITY_FILE,
  AUTHORITY_FILE,
  PROTECTION_FILE,
  MIN_ISR_FILE,
  UNFINISHED,
  ELECTION_DUE,
]

/** The directories of nodes, and the files that `samsa start` writes for clients. */
const alsoWritten =
  /^(node-\d+|\.gitignore|\.samsa-files|access\.json|kcat\.conf|ca\.pem|admin\.properties|client\.(properties|key|pem)|console\.password|control\.token)$/

type Claim = {
  nodeList: NodeList
  /** The voters, if a node has lost its directory and must join them. */
  knownVoters: Voter[] | undefined
  /** A node has lost its directory, so `electSurvivors` is due. */
  isElectionDue: boolean
}

/**
 * @throws UserError if it contains another cluster, or if it has lost a majority of its voters; the
 *   operating system's error if it is not a directory
 */
export function claimDataDir(
  { disk, dataDir, isKept }: { disk: Disk; dataDir: string; isKept: boolean },
  layout: NodeCounts,
  warn: (text: string) => void,
): Claim {
  disk.mkdir(dataDir)
  const names = disk.readdir(dataDir)
  // In a directory with other files, this would hide those from git, too.
  if (names.length === 0 && isKept) disk.writeFile(join(dataDir, '.gitignore'), Buffer.from('*\n'))
  // Others may need the user's own files in it.
  if (names.every((name) => OWN_FILES.includes(name) || alsoWritten.test(name)))
    disk.makePrivate?.(dataDir)
  const formatted = names
    .flatMap((name) => /^node-(\d+)$/.exec(name)?.slice(1).map(Number) ?? [])
    .filter((id) => metaOfNode(disk, dataDir, id) !== undefined)
  if (formatted.length === 0) {
    if (!hasNodeList(disk, dataDir)) rejectForeignFiles(dataDir, names)
    const nodeList = firstNodeList(layout)
    writeNodeList(disk, dataDir, nodeList)
    return { nodeList, knownVoters: undefined, isElectionDue: false }
  }
  const nodeList = readNodeList(disk, dataDir, (listed) =>
    unlistedBrokers(disk, dataDir, listed, formatted),
  )
  checkLayout(dataDir, nodeList, layout)
  const lost = nodeIdsOf(nodeList).filter(
    (id) => !formatted.includes(id) && isLost(disk, dataDir, id),
  )
  const [id] = lost
  let knownVoters: Voter[] | undefined
  if (id !== undefined) {
    knownVoters = newestMetadataLog(disk, dataDir, formatted)?.voters ?? []
    checkReplaceable(disk, dataDir, { id, voters: knownVoters, isKept: true })
    for (const each of lost) noteLoss(disk, dataDir, each, warn)
  } else {
    // A lost directory may have held the only trace of an election.
    const paths = formatted.map((each) => nodeDir(dataDir, each))
    for (const path of rewriteLostVotes(disk, paths)) {
      warn(`${path} was damaged or missing, and is written anew; no record is lost`)
    }
  }
  return { nodeList, knownVoters, isElectionDue: exists(disk, join(dataDir, ELECTION_DUE)) }
}

function rejectForeignFiles(dataDir: string, names: readonly string[]): void {
  const taken = names.find((name) => OWN_FILES.includes(name))
  if (taken === undefined) return
  throw new UserError(
    `a cluster would replace ${join(dataDir, taken)}; move that file, or choose another directory (--data DIR)`,
  )
}

/** The directory of a removed node stays, so only the metadata tells which brokers belong to the cluster. */
function unlistedBrokers(disk: Disk, dataDir: string, listed: NodeList, formatted: number[]) {
  const others = formatted.filter((id) => !nodeIdsOf(listed).includes(id))
  const newest = others.length > 0 && newestMetadataLog(disk, dataDir, formatted)
  if (!newest) return []
  const { image } = readSurvivingMetadata(disk, newest.directory)
  return others.filter((id) => image.brokers().has(id))
}

/**
 * Rejects a node's log directory, where the new node directories would look like partitions. In the image,
 * the default log directory is the volume itself.
 */
export function rejectLogDirectory(disk: Disk, dataDir: string, firstId: number): void {
  const found = [dataDir, dirname(resolve(dataDir))].find((each) =>
    exists(disk, join(each, META_PROPERTIES)),
  )
  if (found === undefined || exists(disk, nodeDir(dataDir, firstId))) return
  throw new UserError(
    `${found} holds the data of a single node; continue it with samsa start --from-env and KAFKA_LOG_DIRS, or choose another directory (--data DIR)`,
  )
}

/** Call it before the node's directory is formatted again. */
export function noteLoss(
  disk: Disk,
  dataDir: string,
  id: number,
  warn: (text: string) => void,
): void {
  const path = nodeDir(dataDir, id)
  warn(`${path} is missing or empty; the node begins again, and copies what the other nodes have`)
  disk.writeFile(join(dataDir, ELECTION_DUE), Buffer.alloc(0))
}

function checkLayout(dataDir: string, held: NodeCounts, layout: NodeCounts): void {
  const otherwise = 'choose another directory (--data DIR), or keep nothing (--ephemeral)'
  if (held.brokers !== layout.brokers || held.controllers !== layout.controllers) {
    throw new UserError(
      `${dataDir} holds a cluster of ${described(held)}, not ${described(layout)}; start it with --brokers ${held.brokers} --controllers ${held.controllers}, ${otherwise}`,
    )
  }
  if (held.firstId === layout.firstId) return
  throw new UserError(
    `${dataDir} holds a cluster whose ids begin at ${held.firstId}, not ${layout.firstId}; start it with --config node.id=${held.firstId}, ${otherwise}`,
  )
}

const UNCLEAN = 1
/** The controller rejects more than 10,000 elections in one request. */
const ELECTIONS_AT_ONCE = 2_500

/** The controller elects one of these replicas if it returns with its records. */
const awaitedBy = ({ isr, elr, lastKnownElr }: PartitionState) => [...isr, ...elr, ...lastKnownElr]

/**
 * A partition waits for the brokers that left its ISR last. If their directories are lost, it gets a
 * leader only by an unclean election.
 *
 * @param emptied - the brokers that have lost their directories. Leave it out if all brokers serve.
 * @returns false if the election is still due, because a partition waits for another broker
 */
export async function electSurvivors(
  { client, image }: { client(): Client; image(): MetadataImage | undefined },
  disk: Disk,
  dataDir: string,
  emptied?: ReadonlySet<number>,
): Promise<boolean> {
  const isEmptied = (id: number) => emptied?.has(id) ?? true
  const concerned = [...(image()?.walkPartitions({ by: 'leader', brokerId: -1 }) ?? [])].filter(
    ({ partition }) => emptied === undefined || awaitedBy(partition).some(isEmptied),
  )
  const leaderless = concerned.filter(({ partition }) => awaitedBy(partition).every(isEmptied))
  // An eligible replica that was killed leaves the ELR when it returns, and is not elected.
  let isComplete = leaderless.length === concerned.length
  for (let from = 0; from < leaderless.length; from += ELECTIONS_AT_ONCE) {
    const some = leaderless.slice(from, from + ELECTIONS_AT_ONCE)
    const topicPartitions = [...Map.groupBy(some, ({ topicName }) => topicName)].map(
      ([topic, ofTopic]) => ({ topic, partitions: ofTopic.map((of) => of.partition.partition) }),
    )
    const body = { electionType: UNCLEAN, topicPartitions, timeoutMs: client().requestTimeoutMs }
    await client().retrying(async () => {
      const { errorCode, replicaElectionResults } = await client().request(ElectLeaders, body)
      checkErrorCode(errorCode, 'the election of leaders')
      isComplete &&= replicaElectionResults
        .flatMap(({ partitionResult }) => partitionResult)
        .every((result) => errorName(result.errorCode) !== 'ELIGIBLE_LEADERS_NOT_AVAILABLE')
    })
  }
  if (!isComplete && emptied !== undefined) return false
  removeFile(disk, dataDir, ELECTION_DUE)
  return true
}

/** Also counts the nodes that were added to the cluster of this directory, or removed from it. */
export function describedIn(
  disk: Disk,
  dataDir: string,
  layout: Omit<NodeCounts, 'firstId'>,
): string {
  const { brokers } = layout
  const list = listedNodes(disk, dataDir)
  if (list?.brokers !== brokers || list.controllers !== layout.controllers) return described(layout)
  const controllers = list.controllerIds.length
  const added = list.addedBrokerIds.length
  if (layout.controllers > 0) return described({ brokers: brokers + added, controllers })
  const others = Object.entries({ broker: added, controller: controllers })
    .filter(([, count]) => count > 0)
    .map(([role, count]) => counted(count, `added ${role}`, String))
  return [described(layout), ...others].join(' and ')
}

function listedNodes(disk: Disk, dataDir: string): NodeList | undefined {
  try {
    return readNodeList(disk, dataDir)
  } catch {
    // This is a first start, or the start itself reports what is wrong with the directory.
    return undefined
  }
}

/** Uses plain digits, because creating a number format would slow each start. */
export const described = ({ brokers, controllers }: Omit<NodeCounts, 'firstId'>): string =>
  controllers === 0
    ? counted(brokers, 'combined node', String)
    : `${counted(controllers, 'controller', String)} and ${counted(brokers, 'broker', String)}`
