/** Adds and removes voters (KIP-853). It first checks that a majority would stay alive. */

import { DescribeCluster } from '../../transport/messages/60-describe-cluster.ts'
import { AddRaftVoter } from '../../transport/messages/80-add-raft-voter.ts'
import { RemoveRaftVoter } from '../../transport/messages/81-remove-raft-voter.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { ZERO_UUID } from '../../transport/protocol/schema.ts'
import { errorMessage } from '../../util/error-message.ts'
import { isSameAddress } from '../../util/ip-addresses.ts'
import { sleep } from '../../util/timers.ts'
import { UserError } from '../../util/user-error.ts'
import type { Client } from './client.ts'
import { describeConfigs } from './configs.ts'
import { checkErrorCode, kafkaErrorOf } from './failures.ts'
import { isRetriableError } from './pool.ts'
import {
  type DescribedReplica,
  describeQuorum,
  lagOf,
  type QuorumDescription,
  type VoterEndpoint,
} from './quorum.ts'

export type VoterOptions = {
  timeoutMs: number
  dryRun: boolean
  /** Reports what the change waits for. */
  onWaiting(what: string): void
}

/** Missing parts are looked up in the cluster. */
export type NewVoter = { id: number; directoryId?: string; listeners?: VoterEndpoint[] }

export type VoterChange = {
  node: number
  directoryId: string
  /** The voters afterwards. */
  voters: number[]
  isChanged: boolean
}

type Key = Pick<DescribedReplica, 'id' | 'directoryId'>
type Watch = Awaited<ReturnType<typeof watchQuorum>>

const POLL_MS = 100
/** A replica that runs fetches about twice a second. */
const SILENCE_MS = 4_000
const CONTROLLERS = 2

const isSame = (a: Key, b: Key): boolean => a.id === b.id && a.directoryId === b.directoryId
const idsOf = (replicas: readonly Key[]): number[] =>
  replicas.map(({ id }) => id).sort((a, b) => a - b)

async function dynamicQuorum(client: Client): Promise<QuorumDescription> {
  const quorum = await describeQuorum(client)
  if (quorum === undefined) throw new UserError('this cluster has no metadata quorum (KRaft)')
  if (quorum.voters.every(({ directoryId }) => directoryId !== ZERO_UUID)) return quorum
  const { host, port } = (await client.metadata([])).brokers[0] ?? { host: 'HOST', port: 'PORT' }
  throw new UserError(
    `the quorum is static (kraft.version 0), so its voters cannot change; while all voters run Samsa or Kafka 4.1 or later, run kafka-features --bootstrap-server ${host}:${port} upgrade --feature kraft.version=1`,
  )
}

async function watchQuorum(client: Client, { timeoutMs, onWaiting }: VoterOptions) {
  const { clock } = client
  const deadline = clock.monotonic() + timeoutMs
  let quorum = await dynamicQuorum(client)
  /** The first sample from this leader. Other leaders have other clocks. */
  let first = quorum
  return {
    quorum: () => quorum,
    /** The replica has fetched since the first sample. */
    isLive: (replica: DescribedReplica): boolean =>
      isSame(replica, quorum.leader) || replica.lastFetchMs > first.leader.lastFetchMs,
    hasWatchedLong: (): boolean =>
      quorum.leader.lastFetchMs - first.leader.lastFetchMs >= SILENCE_MS,
    /** Looks again after a pause. @throws UserError with the advice if the time is up */
    async waitFor(what: string, advice = 'samsa nodes shows the quorum'): Promise<void> {
      if (clock.monotonic() > deadline)
        throw new UserError(`gave up waiting for ${what}; ${advice}`)
      onWaiting(what)
      await sleep(clock, POLL_MS)
      quorum = await dynamicQuorum(client)
      if (quorum.epoch !== first.epoch) first = quorum
    },
  }
}

/** Repeats a request until its change is committed. An error may hide that it was carried out. */
async function change(
  watch: Watch,
  what: string,
  send: () => Promise<{ errorCode: number; errorMessage: string | null }>,
  isDone: (voters: readonly Key[]) => boolean,
): Promise<void> {
  const doneBefore: readonly number[] = [errorCodes.DUPLICATE_VOTER, errorCodes.VOTER_NOT_FOUND]
  for (let attempt = 0; !isDone(watch.quorum().voters); attempt++) {
    const failure = await send().then(
      ({ errorCode, errorMessage }) => {
        if (errorCode === 0) return undefined
        const rejection = kafkaErrorOf(errorCode, 'the metadata quorum', errorMessage)
        if (isRetriableError(rejection) || (attempt > 0 && doneBefore.includes(errorCode)))
          return rejection
        throw rejection
      },
      (why: Error) => (isRetriableError(why) ? why : Promise.reject(why)),
    )
    if (failure === undefined) return
    await watch.waitFor(`the leader to ${what}`, failure.message)
  }
  const end = watch.quorum().leader.logEndOffset
  while (watch.quorum().highWatermark < end) await watch.waitFor('the new voters to be committed')
}

/** A broker observes the quorum like a new controller, but it cannot vote. */
export async function hasControllerRole(client: Client, id: number): Promise<boolean> {
  const { brokers } = await client.metadata([])
  if (!brokers.some(({ nodeId }) => nodeId === id)) return true
  const configs = await describeConfigs(client, { type: 'broker', name: String(id) })
  return configs.some(
    ({ name, value }) => name === 'process.roles' && value?.includes('controller'),
  )
}

async function checkIsController(client: Client, id: number): Promise<void> {
  if (await hasControllerRole(client, id)) return
  throw new UserError(`node ${id} is only a broker; a voter needs controller in its process.roles`)
}

/** The leader accepts any node at the address, so a wrong one would add an unreachable voter. */
export async function checkOwnListeners(client: Client, { id, listeners = [] }: NewVoter) {
  const voters = (await describeQuorum(client))?.nodes ?? []
  const taken = [
    ...voters
      .filter(({ nodeId }) => nodeId !== id)
      .flatMap((voter) => voter.listeners.map((at) => ({ at, by: `controller ${voter.nodeId}` }))),
    ...(await client.metadata([])).brokers.map((at) => ({ at, by: `broker ${at.nodeId}` })),
  ]
  for (const own of listeners) {
    const other = taken.find(({ at }) => isSameAddress(at, own))
    if (other === undefined) continue
    throw new UserError(
      `${own.host}:${own.port} is the address of ${other.by}; give the controller listener of node ${id}, or only its id`,
    )
  }
}

/** Only a controller listener reports the controllers' endpoints, and only those of its own name. */
async function registeredListener(client: Client, { name, host, port }: VoterEndpoint, id: number) {
  const controller = client.fork(`[${host}]:${port}`)
  try {
    const response = await controller.request(DescribeCluster, { endpointType: CONTROLLERS })
    checkErrorCode(response.errorCode, 'controllers', response.errorMessage)
    const found = response.brokers.find(({ brokerId }) => brokerId === id)
    return found && { name, host: found.host, port: found.port }
  } catch (cause) {
    const reason = errorMessage(cause).split('; ')[0]
    throw new UserError(
      `the leader's listener ${name} does not tell the address of controller ${id} (${reason}); add --listener ${name}://HOST:PORT, or give the controller's property file`,
      { cause },
    )
  } finally {
    controller.close()
  }
}

async function registeredListeners(
  client: Client,
  watch: Watch,
  id: number,
): Promise<VoterEndpoint[]> {
  for (;;) {
    const { listeners } = watch.quorum()
    const found = await Promise.all(listeners.map((each) => registeredListener(client, each, id)))
    if (found.length === 0 || found[0] !== undefined) return found.flatMap((each) => each ?? [])
    const advice = `it needs a controller listener named ${listeners[0]?.name}`
    await watch.waitFor(`controller ${id} to register`, advice)
  }
}

/** Waits until the newcomer fetches, and has the records that were committed a moment ago. */
async function caughtUp(watch: Watch, { id, directoryId }: NewVoter): Promise<DescribedReplica> {
  const isNewcomer = (each: Key) =>
    each.id === id && (directoryId ?? each.directoryId) === each.directoryId
  for (let committed = watch.quorum().highWatermark; ;) {
    const quorum = watch.quorum()
    const live = [...quorum.voters, ...quorum.observers].filter(isNewcomer).find(watch.isLive)
    if (live !== undefined && live.logEndOffset >= committed) return live
    committed = quorum.highWatermark
    if (live !== undefined) {
      await watch.waitFor(`controller ${id} to catch up, ${lagOf(quorum, live)} records behind`)
    } else {
      const advice =
        "format it with the cluster's id and --no-initial-controllers, and start it. If it runs, its log tells why it finds no leader"
      await watch.waitFor(`controller ${id} to fetch the metadata log`, advice)
    }
  }
}

/** @throws UserError, KafkaError */
export async function addVoter(
  client: Client,
  newcomer: NewVoter,
  options: VoterOptions,
): Promise<VoterChange> {
  const watch = await watchQuorum(client, options)
  await checkIsController(client, newcomer.id)
  const key = await caughtUp(watch, newcomer)
  const { id, directoryId } = key
  const { voters } = watch.quorum()
  const known = voters.find((voter) => voter.id === id)
  const result = { node: id, directoryId }
  if (known !== undefined) {
    if (isSame(known, key)) return { ...result, voters: idsOf(voters), isChanged: false }
    throw new UserError(
      `controller ${id} is still a voter with its former directory ${known.directoryId}; first run samsa nodes remove-controller ${id}`,
    )
  }
  const listeners = newcomer.listeners ?? (await registeredListeners(client, watch, id))
  // The leader must respond before the client gives up.
  const timeoutMs = Math.floor(client.requestTimeoutMs / 2)
  const body = { clusterId: null, timeoutMs, voterId: id, voterDirectoryId: directoryId, listeners }
  const send = () => client.request(AddRaftVoter, body)
  const at = listeners[0] === undefined ? '' : ` at ${listeners[0].host}:${listeners[0].port}`
  const isAdded = (now: readonly Key[]) => now.some((each) => isSame(each, key))
  if (!options.dryRun) await change(watch, `add controller ${id}${at}`, send, isAdded)
  return { ...result, voters: idsOf([...voters, key]), isChanged: true }
}

/** Waits until a majority of the other voters has fetched. @returns these voters */
async function liveRest(watch: Watch, key: Key): Promise<DescribedReplica[]> {
  for (;;) {
    const rest = watch.quorum().voters.filter((voter) => !isSame(voter, key))
    if (rest.length === 0)
      throw new UserError(`controller ${key.id} is the only voter; add another one first`)
    const silent = rest.filter((voter) => !watch.isLive(voter))
    if (silent.length < rest.length / 2) return rest
    const names = idsOf(silent).join(', ')
    if (watch.hasWatchedLong()) {
      throw new UserError(
        `without controller ${key.id}, only ${rest.length - silent.length} of ${rest.length} voters would run, which is no majority; first start or remove the voters that are down: ${names}`,
      )
    }
    await watch.waitFor(`a sign of life from voters ${names}`)
  }
}

/** @throws UserError, KafkaError */
export async function removeVoter(
  client: Client,
  id: number,
  options: VoterOptions,
): Promise<VoterChange> {
  const watch = await watchQuorum(client, options)
  const { voters } = watch.quorum()
  const key = voters.find((voter) => voter.id === id)
  if (key === undefined) {
    throw new UserError(`node ${id} is not a voter; the voters are ${idsOf(voters).join(', ')}`)
  }
  const rest = await liveRest(watch, key)
  const { directoryId } = key
  const body = { clusterId: null, voterId: id, voterDirectoryId: directoryId }
  const send = () => client.request(RemoveRaftVoter, body)
  const isRemoved = (now: readonly Key[]) => !now.some((each) => isSame(each, key))
  if (!options.dryRun) await change(watch, `remove controller ${id}`, send, isRemoved)
  return { node: id, directoryId, voters: idsOf(rest), isChanged: true }
}
