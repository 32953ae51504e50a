/**
 * One controller on a simulated quorum. The test decides when this quorum commits, and who leads
 * it.
 */
import * as assert from 'uvu/assert'
import type { ControllerHost } from '../../../../actors/apis/hosts/controller.ts'
import { controllerTable } from '../../../../actors/apis/tables/controller.ts'
import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import { hostController } from '../../../../actors/controller/controller.ts'
import type {
  CommittedBatch,
  LeaderAndEpoch,
  QuorumListener,
} from '../../../../actors/metadata/committed.ts'
import { createImage, type MutableImage } from '../../../../actors/metadata/create-image.ts'
import { createReplay } from '../../../../actors/metadata/replay.ts'
import type { Random } from '../../../../actors/ports/random.ts'
import { NotLeaderError, type Quorum } from '../../../../actors/quorum/types.ts'
import type { Handler } from '../../../../actors/requests/handler.ts'
import type { Sparse } from '../../../../runtime/client/message.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { BrokerRegistration } from '../../../../transport/messages/62-broker-registration.ts'
import { BrokerHeartbeat } from '../../../../transport/messages/63-broker-heartbeat.ts'
import type { Api, Request, Response } from '../../../../transport/protocol/api.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import type { MetadataRecord } from '../../../../transport/records/metadata.ts'
import { caller } from '../../../support/caller.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { requestOf } from '../../../support/requests.ts'

export const selfId = 1

export type PaperQuorum = Quorum & {
  /** Every batch that was appended and not lost, including control batches. */
  readonly batches: CommittedBatch[]
  commits: 'at once' | 'when told'
  /** A candidate learns its epoch before it becomes the leader, unless its listeners lag. */
  lead(epoch: number, hears?: 'of its epoch' | 'of its leadership'): Promise<void>
  commit(): Promise<void>
  /** Another node leads, or none. Uncommitted records are lost, or committed by the new leader. */
  depose(lost: 'lost' | 'kept', by?: LeaderAndEpoch): Promise<void>
}

export function paperQuorum(clock: FakeClock): PaperQuorum {
  const batches: CommittedBatch[] = []
  const listeners: QuorumListener[] = []
  let published = 0
  let leader = { leaderId: -1, epoch: 0 }
  let waiters: { offset: number; resolve: () => void; reject: (why: unknown) => void }[] = []
  const endOffset = () => (batches.at(-1)?.lastOffset ?? -1) + 1

  function push(epoch: number, records: MetadataRecord[], offsets: number): number {
    const baseOffset = endOffset()
    const lastOffset = baseOffset + offsets - 1
    const appendTimestampMs = clock.now()
    batches.push({ baseOffset, lastOffset, epoch, appendTimestampMs, sizeBytes: 1, records })
    return lastOffset
  }

  async function commit(): Promise<void> {
    while (published < batches.length) {
      const batch = batches[published++]!
      for (const listener of listeners) listener.handleCommit(batch)
    }
    const committed = endOffset()
    for (const { offset, resolve } of waiters) if (offset < committed) resolve()
    waiters = waiters.filter(({ offset }) => offset >= committed)
    await settle()
  }

  const of: PaperQuorum = {
    batches,
    commits: 'at once',
    clusterId: 'cluster',
    self: { id: selfId, directoryId: 'dir' },
    async start() {},
    async stop() {},
    listen: (listener) => listeners.push(listener),
    leaderAndEpoch: () => leader,
    highWatermark: () => (published === 0 ? 0 : batches[published - 1]!.lastOffset + 1),
    endOffset,
    voters: () => [],
    append(epoch, records) {
      if (leader.leaderId !== selfId || leader.epoch !== epoch) throw new NotLeaderError('not led')
      const last = push(epoch, records, records.length)
      if (of.commits === 'at once') void Promise.resolve().then(commit)
      return last
    },
    committed(offset) {
      if (published > 0 && offset <= batches[published - 1]!.lastOffset) return Promise.resolve()
      if (batches.length === 0) return Promise.resolve()
      return new Promise((resolve, reject) => waiters.push({ offset, resolve, reject }))
    },
    resign: () => void of.depose('lost'),
    writeSnapshot: async () => undefined,
    sinceSnapshot: () => ({ bytes: 0, ms: 0 }),
    async lead(epoch, hears = 'of its epoch') {
      await commit()
      if (hears === 'of its epoch') {
        for (const listener of listeners) listener.handleLeaderChange({ leaderId: -1, epoch })
      }
      leader = { leaderId: selfId, epoch }
      push(epoch, [], 1)
      for (const listener of listeners) listener.handleLeaderChange(leader)
      await settle()
    },
    commit,
    async depose(lost, by = { leaderId: 2, epoch: leader.epoch + 1 }) {
      leader = by
      const open = waiters
      waiters = []
      if (lost === 'lost') batches.length = published
      for (const listener of listeners) listener.handleLeaderChange(leader)
      for (const { reject } of open) reject(new NotLeaderError('deposed'))
      await settle()
      if (leader.leaderId >= 0) push(leader.epoch, [], 1)
      await commit()
    },
  }
  return of
}

export async function settle(): Promise<void> {
  for (let i = 0; i < 30; i++) await null
}

/** Returns small numbers in sequence instead of random ones. */
export function countingRandom(): Random {
  let n = 0
  return {
    next: () => (n++ % 7) / 7,
    below: (bound) => n++ % bound,
    uuid: () => `u${n++}`.padEnd(22, 'A'),
  }
}

export const bootstrapRecords: MetadataRecord[] = [
  { type: 'FeatureLevelRecord', name: 'metadata.version', featureLevel: 33 },
]

/** Writes metadata.version without the checks of UpdateFeatures, as an older log may contain it. */
export const setMetadataVersion = (it: World, featureLevel: number): Promise<undefined> =>
  it.controller.write(() => ({
    records: [{ type: 'FeatureLevelRecord', name: 'metadata.version', featureLevel }],
    response: undefined,
  }))

export function world(properties: Record<string, string> = {}) {
  const clock = fakeClock()
  const quorum = paperQuorum(clock)
  const config = layeredConfig(
    new Map(
      Object.entries({
        'node.id': '1',
        'metadata.max.idle.interval.ms': '0',
        'auto.leader.rebalance.enable': 'false',
        ...properties,
      }),
    ),
  )
  const faults: unknown[] = []
  /** Brokers that a prober would report as alive. */
  const heard = new Set<number>()
  /** For each broker, the time since which no message has arrived from it. */
  const silentSince = new Map<number, number>()
  /** Brokers from which no message has ever arrived. */
  const neverHeard = new Set<number>()
  const controller = hostController({
    quorum,
    nodeId: selfId,
    clock,
    expiryNow: clock.now,
    random: countingRandom(),
    config,
    log: silentLogger,
    halt: (why) => faults.push(why),
    bootstrapRecords,
    listenToBrokers() {
      for (const id of heard) controller.noteBrokerAlive(id, registration(id).incarnationId)
    },
    lastHeard: ({ nodeId }) =>
      neverHeard.has(nodeId) ? undefined : (silentSince.get(nodeId) ?? clock.monotonic()),
  })
  /** The metadata image that any other node builds from the committed log. */
  let committed: MutableImage = createImage()
  let replay = createReplay(committed)
  quorum.listen(controller)
  quorum.listen({
    handleCommit: (batch) => replay.apply(batch),
    handleLoadSnapshot() {
      committed = createImage()
      replay = createReplay(committed)
    },
    handleLeaderChange() {},
  })
  const host = {
    nodeId: selfId,
    clusterId: 'cluster',
    config,
    log: silentLogger,
    controller,
    image: () => committed,
    activeControllerId: () => quorum.leaderAndEpoch().leaderId,
    supportedFeatures: () => [],
    finalizedFeatures: () => ({ epoch: -1, features: [] }),
    mutationQuotaOf: () => undefined,
    clock,
    quorum: undefined as unknown as ControllerHost['quorum'],
  } satisfies ControllerHost
  const tool = caller(0, { correlationId: 7, listenerName: 'CONTROLLER' })

  /** Calls the handler, in its newest version by default. */
  function askAsGiven<A extends Api>(
    api: A,
    request: Request<A>,
    version?: number,
  ): Promise<Response<A>> {
    const handler = controllerTable.get(api.key) as Handler<ControllerHost>
    const apiVersion = version ?? handler.versions[1]
    const response = handler.handle(request, { ...tool, apiVersion }, host, silentLogger)
    return Promise.resolve(response) as Promise<Response<A>>
  }

  const ask = <A extends Api>(api: A, request: Sparse<Request<A>>, version?: number) =>
    askAsGiven(api, requestOf(api, request), version)

  const register = async (
    brokerId: number,
    more: Partial<Request<typeof BrokerRegistration>> = {},
  ) => {
    const response = await ask(BrokerRegistration, registration(brokerId, more))
    return { error: errorName(response.errorCode), epoch: response.brokerEpoch }
  }

  const beat = (
    brokerId: number,
    brokerEpoch: number,
    more: Partial<Request<typeof BrokerHeartbeat>> = {},
  ) =>
    ask(BrokerHeartbeat, {
      brokerId,
      brokerEpoch,
      currentMetadataOffset: quorum.endOffset(),
      wantFence: false,
      wantShutDown: false,
      ...more,
    })

  /** Registers these brokers and unfences them. */
  async function brokers(...ids: number[]): Promise<Map<number, number>> {
    const epochs = new Map<number, number>()
    for (const id of ids) {
      const { error, epoch } = await register(id)
      assert.is(error, 'NONE')
      epochs.set(id, epoch)
      const response = await beat(id, epoch)
      assert.is(response.isFenced, false)
    }
    return epochs
  }

  /** Advances the clock while these brokers send heartbeats. */
  async function live(ms: number, epochs: ReadonlyMap<number, number>): Promise<void> {
    for (let left = ms; left > 0; left -= 1_000) {
      await clock.advance(Math.min(1_000, left))
      for (const [id, epoch] of epochs) await beat(id, epoch)
    }
  }

  const records = () => quorum.batches.flatMap((batch) => batch.records)
  return {
    clock,
    quorum,
    controller,
    heard,
    silentSince,
    neverHeard,
    faults,
    host,
    caller: tool,
    ask,
    askAsGiven,
    register,
    beat,
    brokers,
    live,
    records,
    committed: () => committed,
  }
}

export type World = ReturnType<typeof world>

/** A controller that leads in epoch 1, with the bootstrap records committed. */
export async function active(properties: Record<string, string> = {}): Promise<World> {
  const it = world(properties)
  await it.quorum.lead(1)
  await settle()
  return it
}

/** An active controller with these unfenced brokers. */
export async function activeWith(...brokerIds: number[]): Promise<World> {
  const it = await active()
  await it.brokers(...brokerIds)
  return it
}

export const registration = (
  brokerId: number,
  more: Partial<Request<typeof BrokerRegistration>> = {},
) =>
  requestOf(BrokerRegistration, {
    brokerId,
    clusterId: 'cluster',
    incarnationId: `incarnation${brokerId}`.padEnd(22, 'A'),
    listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, securityProtocol: 0 }],
    features: [{ name: 'metadata.version', minSupportedVersion: 7, maxSupportedVersion: 33 }],
    rack: null,
    logDirs: [`directory${brokerId}`.padEnd(22, 'A')],
    ...more,
  })

export const incarnation = (name: string): string => name.padEnd(22, 'A')
