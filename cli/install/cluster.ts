/**
 * Finds out whether the cluster runs, and what it knows of this node.
 *
 * Only a refused connection shows that no broker runs on a machine. A silent machine, a failed login
 * and a cluster without a leader show nothing.
 */
import { connect } from 'node:net'
import { join } from 'node:path'
import { addressesOf, type Client, openClient } from '../../runtime/client/client.ts'
import { readClientFile } from '../../runtime/client/client-file.ts'
import { describeCluster } from '../../runtime/client/nodes.ts'
import { describeQuorum } from '../../runtime/client/quorum.ts'
import { readMetaProperties } from '../../runtime/storage/files/meta-properties.ts'
import { parseInitialControllers } from '../../runtime/storage/format/voters.ts'
import { readStoredMetadata } from '../../runtime/storage/quorum/stored-metadata.ts'
import { systemClock } from '../../runtime/system/clock.ts'
import { nodeDisk } from '../../runtime/system/disk/node-disk.ts'
import { errorMessage } from '../../transport/error-message.ts'
import { ipv4First } from '../../transport/tcp/ip.ts'
import { sleep } from '../../transport/timers.ts'
import { epochsOf } from './epochs.ts'
import type { Folder } from './folder.ts'
import type { Found } from './machine.ts'

const ANSWER_MS = 5_000
/** The other machines may be starting at this moment. */
const ATTEMPTS = 4
const PAUSE_MS = 2_000

const unknown = (detail: string): Found<'cluster'> => ({ is: 'unknown', detail })

/** @returns 'open', or the code of the error */
function tryToConnect(host: string, port: number): Promise<string> {
  const socket = connect({ host, port, lookup: ipv4First, timeout: ANSWER_MS })
  return new Promise<string>((resolve) => {
    socket.on('connect', () => resolve('open'))
    socket.on('timeout', () => resolve('ETIMEDOUT'))
    socket.on('error', ({ code }: NodeJS.ErrnoException) => resolve(code ?? 'UNKNOWN'))
  }).finally(() => socket.destroy())
}

const firstVoters = ({ voters }: Folder) =>
  voters ? parseInitialControllers(voters, 'CONTROLLER') : []

async function haveNeverRun(folder: Folder, hosts: string[]): Promise<boolean> {
  const voters = firstVoters(folder).filter(
    ({ id, endpoints }) =>
      id !== folder.nodeId && endpoints.some(({ host }) => hosts.includes(host)),
  )
  if (voters.length < hosts.length) return false
  const epochs = await epochsOf(
    folder,
    voters.map(({ id }) => id),
    ANSWER_MS,
  )
  return epochs.every((epoch) => epoch === 0)
}

async function askBrokers(client: Client, folder: Folder): Promise<Found<'cluster'>> {
  const [{ clusterId, nodes }, quorum] = await Promise.all([
    describeCluster(client),
    describeQuorum(client),
  ])
  if (clusterId !== folder.clusterId)
    return unknown(`the brokers belong to another cluster, ${clusterId}`)
  const isThis = ({ id }: { id: number }) => id === folder.nodeId
  const voter = quorum?.voters.find(isThis)
  if (voter === undefined) return { is: 'runs' }

  const directory = folder.node.metadataLogDir
  // A voter syncs its log before it tells the leader how long that is.
  const isOldCopy =
    readMetaProperties(nodeDisk, directory)?.directoryId === voter.directoryId &&
    readStoredMetadata(nodeDisk, directory).endOffset < voter.logEndOffset
  if (isOldCopy) return { is: 'knowsMore' }

  const first = firstVoters(folder).find(isThis)
  const hasRun =
    voter.lastFetchMs >= 0 || nodes.some(({ node, isBroker }) => node === folder.nodeId && isBroker)
  return { is: first?.directoryId === voter.directoryId && !hasRun ? 'awaitsNode' : 'runs' }
}

async function look(folder: Folder, down: string[]): Promise<Found<'cluster'>> {
  const { properties, security } = readClientFile(join(folder.path, 'admin.properties'))
  const listed = addressesOf(properties.get('bootstrap.servers') ?? '')
  const machines = await Promise.all(
    folder.hosts.map(async (host) => {
      const { port = 9092 } = listed.find((each) => each.host === host) ?? listed[0] ?? {}
      return { host, place: `${host}:${port}`, state: await tryToConnect(host, port) }
    }),
  )
  const open = machines.filter(({ state }) => state === 'open')
  if (
    open.length > 0 &&
    !(await haveNeverRun(
      folder,
      open.map(({ host }) => host),
    ))
  ) {
    const bootstrapServers = open.map(({ place }) => place)
    const client = openClient({
      ...security,
      bootstrapServers,
      requestTimeoutMs: ANSWER_MS,
      apiTimeoutMs: ANSWER_MS,
    })
    const advice =
      'Check the password in admin.properties, that this machine reaches NATS, and that a majority of the voters runs'
    return askBrokers(client, folder)
      .catch((why) =>
        unknown(
          `${bootstrapServers[0]} is open, but cannot be asked (${errorMessage(why)}). ${advice}`,
        ),
      )
      .finally(client.close)
  }

  const silent = machines.filter(
    ({ state, host }) => !['open', 'ECONNREFUSED'].includes(state) && !down.includes(host),
  )
  if (silent.length > 0) {
    const places = silent.map(({ place, state }) => `${place} (${state})`).join(', ')
    return unknown(
      `this machine cannot reach ${places}. If you are sure that no node runs there, add --down ${[...down, ...silent.map(({ host }) => host)].join()}`,
    )
  }
  return { is: open.length > 0 ? 'isNew' : 'stopped' }
}

/** @param down the operator knows that no node runs on these hosts */
export async function findCluster(folder: Folder, down: string[]): Promise<Found<'cluster'>> {
  for (let attempt = 1; ; attempt++) {
    const found = await look(folder, down)
    if (found.is !== 'unknown' || attempt === ATTEMPTS) return found
    await sleep(systemClock, PAUSE_MS)
  }
}
