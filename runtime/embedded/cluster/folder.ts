/**
 * The data folder of an embedded cluster: one folder for each node, and a file that stores how many
 * brokers and controllers there are. A start with other numbers would wait for voters that do not
 * exist, so it is refused before anything is written.
 */
import { existsSync, mkdirSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import type { MetadataImage } from '../../../actors/metadata/image.ts'
import { ElectLeaders } from '../../../transport/schemas/43-elect-leaders.ts'
import type { Client } from '../../client/client.ts'
import { check } from '../../client/failures.ts'
import { grouped } from '../../client/grouped.ts'
import { readProperties } from '../../config/properties.ts'
import { META_DRAFT, readMetaProperties } from '../../storage/files/meta-properties.ts'
import { votersKnownIn } from '../../storage/format/format.ts'
import { metaOf } from '../../storage/format/lost-meta.ts'
import { rewriteLostVotes } from '../../storage/quorum/lost-votes.ts'
import { nodeDisk } from '../../system/disk/node-disk.ts'
import { UserError } from '../../system/user-error.ts'

export type Layout = { brokers: number; controllers: number }

const FILE_NAME = 'embedded.properties'
/** Exists from the loss of a node's folder until the election, since the start between may fail. */
const ELECTION_DUE = 'unclean-election-due'

/**
 * @returns whether an empty folder has replaced the lost one of a node, so that `electSurvivors` is due
 * @throws UserError if it contains another cluster; the operating system's error if it is not a
 * folder
 */
export function claimFolder(folder: string, layout: Layout, warn: (text: string) => void): boolean {
  const file = join(folder, FILE_NAME)
  mkdirSync(folder, { recursive: true })
  const paths = readdirSync(folder).flatMap((name) =>
    /^node-\d+$/.test(name) ? [join(folder, name)] : [],
  )
  const formatted = paths.filter((path) => {
    const nodeId = Number(path.slice(path.lastIndexOf('-') + 1))
    return metaOf(nodeDisk, path, { nodeId, metadataLogDir: path }) !== undefined
  })
  // If the first start was interrupted while it formatted the folder, this one completes it.
  const known = paths.filter(
    (path) => formatted.includes(path) || readMetaProperties(nodeDisk, path, META_DRAFT),
  )
  if (formatted.length === 0) {
    const text = `brokers=${layout.brokers}\ncontrollers=${layout.controllers}\n`
    nodeDisk.writeFile(file, Buffer.from(text))
    return false
  }
  checkLayout(folder, layout)
  const lost = Array.from({ length: layout.brokers + layout.controllers }, (_, index) =>
    join(folder, `node-${index + 1}`),
  ).filter((path) => !known.includes(path))
  if (lost.length > 0) checkReplaceable(lost, formatted)
  // A lost folder may have held the only trace of an election.
  if (lost.length === 0) {
    for (const path of rewriteLostVotes(nodeDisk, formatted)) {
      warn(`${path} was damaged or missing, and is written anew; no record is lost`)
    }
  }
  for (const path of lost) warn(`${path} begins empty; as a controller, this node has no vote`)
  const due = join(folder, ELECTION_DUE)
  if (lost.length > 0) nodeDisk.writeFile(due, Buffer.alloc(0))
  return existsSync(due)
}

function checkLayout(folder: string, layout: Layout): void {
  const file = join(folder, FILE_NAME)
  const stored = existsSync(file) ? readProperties(file) : new Map<string, string>()
  const held = {
    brokers: Number(stored.get('brokers')),
    controllers: Number(stored.get('controllers')),
  }
  if (!(held.brokers > 0 && held.controllers >= 0)) {
    throw new UserError(
      `${file} is missing or damaged; write the lines brokers=N and controllers=N into it, with the numbers of the first start`,
    )
  }
  if (described(held) === described(layout)) return
  throw new UserError(
    `${folder} holds a cluster of ${described(held)}, not ${described(layout)}; start it with --brokers ${held.brokers} --controllers ${held.controllers}, choose another folder (--data DIR), or keep nothing (--ephemeral)`,
  )
}

/**
 * A folder may only have been moved, so the user must agree to its loss by making an empty one. That
 * one gets a new directory id, which is no voter's (KIP-853).
 */
function checkReplaceable(lost: string[], formatted: string[]): void {
  const voters = formatted.map(votersKnownIn).find((some) => some.length > 0) ?? []
  const ids = formatted.map((path) => readMetaProperties(nodeDisk, path)?.directoryId)
  const left = voters.filter(({ directoryId }) => ids.includes(directoryId))
  if (left.length <= voters.length / 2) {
    throw new UserError(
      `${lost[0]} is missing, and the other nodes cannot elect a controller; put it back, or begin a new cluster in another folder`,
    )
  }
  const absent = lost.find((path) => !existsSync(path))
  if (absent === undefined) return
  throw new UserError(
    `${absent} is missing; put it back. If it is lost, make an empty folder of that name: the node then copies the records that other nodes have`,
  )
}

const UNCLEAN = 1
/** The controller refuses more than 10,000 elections in one request. */
const ELECTIONS_AT_ONCE = 2_500

/**
 * The broker that stops last is alone in the ISR of its partitions. If its folder is lost, they get a
 * leader only by an unclean election. Call this when all brokers serve, so that it concerns no others.
 */
export async function electSurvivors(
  client: Client,
  image: MetadataImage | undefined,
  folder: string,
): Promise<void> {
  const leaderless = [...(image?.walkPartitions({ by: 'leader', brokerId: -1 }) ?? [])]
  for (let from = 0; from < leaderless.length; from += ELECTIONS_AT_ONCE) {
    const some = leaderless.slice(from, from + ELECTIONS_AT_ONCE)
    const topicPartitions = [...grouped(some, ({ topicName }) => topicName)].map(
      ([topic, ofTopic]) => ({ topic, partitions: ofTopic.map((of) => of.partition.partition) }),
    )
    const body = { electionType: UNCLEAN, topicPartitions, timeoutMs: client.requestTimeoutMs }
    await client.retrying(async () => {
      check((await client.request(ElectLeaders, body)).errorCode, 'the election of leaders')
    })
  }
  nodeDisk.unlink(join(folder, ELECTION_DUE))
  nodeDisk.syncDirectory(folder)
}

const several = (count: number, what: string): string => `${count} ${what}${count === 1 ? '' : 's'}`

/** For messages. */
export const described = ({ brokers, controllers }: Layout): string =>
  controllers === 0
    ? several(brokers, 'combined node')
    : `${several(controllers, 'controller')} and ${several(brokers, 'broker')}`
