/** A few quorum replicas on one fake clock and network. Their disks survive them. */

import { unsupportedApiVersions } from '../../../../../actors/apis/18-api-versions.ts'
import { serveQuorum } from '../../../../../actors/apis/tables/quorum.ts'
import type { CommittedBatch, QuorumListener } from '../../../../../actors/metadata/committed.ts'
import type { Logger } from '../../../../../actors/ports/logger.ts'
import type { Random } from '../../../../../actors/ports/random.ts'
import { type HostedQuorum, hostQuorum } from '../../../../../actors/quorum/host.ts'
import type { QuorumConfig } from '../../../../../actors/quorum/replica.ts'
import type { Voter } from '../../../../../actors/quorum/types.ts'
import { draw } from '../../../../../machines/quorum/votes.ts'
import { silentLogger } from '../../../../../runtime/system/logging.ts'
import type { Link, StandIn } from '../../../../../transport/links/link.ts'
import { linkOver } from '../../../../../transport/links/rpc.ts'
import { ApiVersions } from '../../../../../transport/messages/18-api-versions.ts'
import { encoder } from '../../../../../transport/protocol/codec.ts'
import { KafkaError } from '../../../../../transport/protocol/errors.ts'
import type { MetadataRecord } from '../../../../../transport/records/metadata.ts'
import { type FakeClock, fakeClock } from '../../../../support/clock.ts'
import { writeBootstrapSnapshot } from '../../../../support/metadata-bytes.ts'
import { topicConfigRecord } from '../../../../support/metadata-records.ts'
import { type FakeDisk, fakeDisk } from './fake-disk.ts'
import { type FakeNetwork, fakeNetwork } from './fake-network.ts'

export const clusterId = 'xtzWWN4bTjitpL3kfd9s5g'

export type Node = {
  id: number
  disk: FakeDisk
  quorum: HostedQuorum | undefined
  /**
   * The names of the records that the listener heard, by offset, including those of loaded
   * snapshots.
   */
  told: Map<number, string>
  leaders: string[]
  incarnation: number
  halted: unknown
}

export type World = {
  clock: FakeClock
  network: FakeNetwork
  random: Random
  nodes: Map<number, Node>
  node(id: number): Node
  start(id: number): Promise<void>
  startAll(): Promise<void>
  kill(id: number): void
  /** Replaces the disk of a stopped node with an empty one. */
  wipe(id: number): void
  stop(id: number): Promise<void>
  leader(): Node | undefined
  /** Moves the clock until the condition holds. */
  until(holds: () => boolean, ms?: number): Promise<void>
  append(name: string): number
}

export const directoryOf = (id: number): string => `DIRECTORY${String(id).padStart(12, '0')}A`

export const seededRandom = (seed: number): Random => {
  let state = seed
  const next = () => {
    const drawn = draw(state)
    state = drawn.seed
    return drawn.value
  }
  const below = (bound: number) => Math.floor(next() * bound)
  const uuid = () => `uuid${String(below(1e9)).padStart(18, '0')}`
  return { next, below, uuid }
}

export const record = (name: string) => topicConfigRecord('topic', name, 'x')
const recordLabel = (of: MetadataRecord): string => (of.type === 'ConfigRecord' ? of.name : of.type)

export const voterOf = (id: number): Voter => ({
  id,
  directoryId: directoryOf(id),
  endpoints: [{ name: 'CONTROLLER', host: 'localhost', port: 9000 + id }],
  kraftVersion: { min: 0, max: 1 },
})

export const config: QuorumConfig = {
  electionTimeoutMs: 1000,
  fetchTimeoutMs: 2000,
  electionBackoffMaxMs: 1000,
  requestTimeoutMs: 2000,
  retryBackoffMs: 20,
  fetchMaxBytes: 1024 * 1024,
  fetchSnapshotMaxBytes: 100,
  retentionBytes: 100 * 1024 * 1024,
  retentionMs: -1,
}

export type WorldOptions = {
  /** How far the wall clocks are ahead of the time by which data expires. */
  aheadMs?: () => number
  voters: number[]
  observers?: number[]
  seed?: number
  /** Static voters: kraft.version 0. */
  statics?: boolean
  /** The highest kraft.version that a node names in ApiVersions, if it is not 1. */
  kraftVersionsMax?: Record<number, number>
  /** These voters cannot be asked for pre-votes, like those of Kafka 3.9. */
  withoutPreVotes?: number[]
  /** The highest version of AddRaftVoter that all nodes know; -1 for none. */
  addVoterVersionMax?: number
  config?: Partial<QuorumConfig>
  check?: (world: World) => void
  logger?: Logger
  setStandIn?: (voter: StandIn, id: number) => void
}

const withOlderVoters = (link: Link, older: number[] = []): Link => ({
  ...link,
  call: (api, version, to, request, options) =>
    older.includes(to) && api.name === 'Vote' && JSON.stringify(request).includes('"preVote":true')
      ? Promise.reject(new KafkaError('UNSUPPORTED_VERSION', 'Vote v1 has no preVote'))
      : link.call(api, version, to, request, options),
})

/** Agrees on a version as the TCP link does. */
const withOlderAddVoter = (link: Link, max = 1): Link => ({
  ...link,
  async call(api, version, to, asked, options) {
    if (api.name !== 'AddRaftVoter') return link.call(api, version, to, asked, options)
    if (max < 0) throw new KafkaError('UNSUPPORTED_VERSION', 'it offers nothing of AddRaftVoter')
    const request = asked instanceof Function ? asked(() => max) : asked
    // This throws if the version cannot carry the request.
    encoder(api.request, max)(request)
    return link.call(api, version, to, request, options)
  },
})

export function quorumWorld(options: WorldOptions): World {
  const { voters, observers = [], seed = 1, statics = false } = options
  const random = seededRandom(seed)
  const clock = fakeClock(1_700_000_000_000, () => options.check?.(world))
  const network = fakeNetwork(clock, random)
  const nodes = new Map<number, Node>()
  for (const id of [...voters, ...observers]) {
    const disk = fakeDisk(clock, directoryOf(id))
    if (voters.includes(id) && !statics) {
      const writer = disk.store.createSnapshot({ offset: 0, epoch: 0 })
      writeBootstrapSnapshot(writer, { voters: voters.map(voterOf), nowMs: clock.now() })
    }
    const fresh = { quorum: undefined, told: new Map(), leaders: [], incarnation: 0 }
    nodes.set(id, { id, disk, ...fresh, halted: undefined })
  }

  const node = (id: number): Node => nodes.get(id)!

  function listener(of: Node): QuorumListener {
    return {
      handleCommit({ baseOffset, records }: CommittedBatch) {
        for (const [index, each] of records.entries())
          of.told.set(baseOffset + index, recordLabel(each))
      },
      handleLoadSnapshot({ lastContainedOffset, batches }) {
        of.told.clear()
        const names = [...batches].flat().map(recordLabel)
        for (const [index, name] of names.entries()) {
          of.told.set(lastContainedOffset - names.length + 1 + index, name)
        }
      },
      handleLeaderChange: ({ leaderId, epoch }) => void of.leaders.push(`${leaderId}@${epoch}`),
    }
  }

  const world: World = {
    clock,
    network,
    random,
    nodes,
    node,
    async start(id) {
      const of = node(id)
      of.incarnation++
      of.told = new Map()
      const self = { nodeId: id, incarnationId: `incarnation-${id}-${of.incarnation}` }
      const link = network.link(self, clusterId)
      const quorum = hostQuorum({
        clusterId,
        self: { id, directoryId: of.disk.store.directoryId },
        endpoints: voterOf(id).endpoints,
        ...(statics && { staticVoters: voters.map(voterOf) }),
        bootstrapIds: () => [...nodes.keys()],
        store: of.disk.store,
        log: of.disk.log,
        link: withOlderVoters(
          withOlderAddVoter(
            { ...linkOver(link), setStandIn: (voter) => options.setStandIn?.(voter, id) },
            options.addVoterVersionMax,
          ),
          options.withoutPreVotes,
        ),
        clock: { ...clock, now: () => clock.now() + (options.aheadMs?.() ?? 0) },
        expiryNow: clock.now,
        random,
        logger: options.logger ?? silentLogger,
        halt: (why) => {
          of.halted = why
          void link.close()
        },
        config: { ...config, ...options.config },
      })
      serveQuorum(quorum)
      const maxVersion = options.kraftVersionsMax?.[id] ?? 1
      quorum.rpc.replica.link.serve(ApiVersions, ApiVersions.versions, () => ({
        ...unsupportedApiVersions([4, 4]),
        errorCode: 0,
        supportedFeatures: [{ name: 'kraft.version', minVersion: 0, maxVersion }],
      }))
      of.quorum = quorum
      links.set(id, link)
      quorum.listen(listener(of))
      await link.connect()
      const started = quorum.start()
      // Opening the log takes a few turns of the clock.
      let isUp = false
      void Promise.allSettled([started]).then(() => {
        isUp = true
      })
      while (!isUp && (await clock.step())) {}
      await started
    },
    async startAll() {
      for (const id of nodes.keys()) await world.start(id)
    },
    kill(id) {
      const of = node(id)
      of.quorum?.abandon()
      of.quorum = undefined
      void links.get(id)?.close()
      of.disk.crash()
    },
    wipe(id) {
      const of = node(id)
      of.disk = fakeDisk(clock, of.disk.store.directoryId.replace('DIRECTORY', 'DIRECTOR2'))
    },
    async stop(id) {
      const of = node(id)
      let done = false
      const stopped = of.quorum!.stop().then(() => {
        done = true
      })
      while (!done && (await clock.step())) {}
      await stopped
      await links.get(id)?.close()
      of.quorum = undefined
    },
    leader() {
      const leaders = [...nodes.values()].filter(
        ({ quorum }) => quorum?.rpc.leadership() !== undefined,
      )
      return leaders.sort((a, b) => epochOf(b) - epochOf(a))[0]
    },
    async until(holds, ms = 30_000) {
      const deadline = clock.monotonic() + ms
      await clock.settled()
      while (!holds()) {
        if (clock.monotonic() > deadline) throw new Error(`not within ${ms} ms: ${holds}`)
        await clock.step()
      }
    },
    append(name) {
      const { quorum } = world.leader()!
      return quorum!.append(quorum!.rpc.leadership()!.epoch, [record(name)])
    },
  }
  const links = new Map<number, ReturnType<FakeNetwork['link']>>()
  return world
}

export const epochOf = ({ quorum }: Node): number => quorum?.role().context.epoch ?? -1

export const confirmed = (world: World, ms = 10_000) =>
  world.until(() => {
    const leader = world.leader()
    return leader !== undefined && leader.leaders.at(-1) === `${leader.id}@${epochOf(leader)}`
  }, ms)
