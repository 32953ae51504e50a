/**
 * Brokers over the link in memory, with real logs in a temporary directory and a minimal controller.
 * Time moves only when a scenario moves it.
 */

import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { BrokerHost } from '../../../../actors/apis/hosts/broker.ts'
import { type Broker, type BrokerPorts, hostBroker } from '../../../../actors/broker/broker.ts'
import { layeredConfig } from '../../../../actors/config/layered-config.ts'
import { effectiveTopicConfig } from '../../../../actors/config/topic-config.ts'
import { createImage } from '../../../../actors/metadata/create-image.ts'
import { createDeltaBuilder } from '../../../../actors/metadata/delta.ts'
import type { MetadataImage, PartitionState } from '../../../../actors/metadata/image.ts'
import type { LogManager } from '../../../../actors/ports/log-store.ts'
import type { Logger } from '../../../../actors/ports/logger.ts'
import type { Caller, Handler } from '../../../../actors/requests/handler.ts'
import type { Sparse } from '../../../../runtime/client/message.ts'
import { writeMetaProperties } from '../../../../runtime/storage/files/meta-properties.ts'
import { type Directories, openDirectories } from '../../../../runtime/storage/store/log-dirs.ts'
import { openLogManager } from '../../../../runtime/storage/store/log-manager.ts'
import type { Disk } from '../../../../runtime/system/disk/disk.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import type { Bus } from '../../../../transport/links/bus.ts'
import { memoryNetwork } from '../../../../transport/links/memory/memory.ts'
import { linkOver } from '../../../../transport/links/rpc.ts'
import {
  type Api,
  decodeResponse,
  encodeResponse,
  type Request,
  type Response,
} from '../../../../transport/protocol/api.ts'
import type { MetadataRecord } from '../../../../transport/records/metadata.ts'
import type { NewBatch } from '../../../../transport/records/records.ts'
import { producedBatch } from '../../../support/bytes.ts'
import { caller } from '../../../support/caller.ts'
import { type FakeClock, fakeClock } from '../../../support/clock.ts'
import { SystemError, withFaults } from '../../../support/disk.ts'
import { removeFolder } from '../../../support/folders.ts'
import { sleep } from '../../../support/hang.ts'
import { loggerTo } from '../../../support/logger.ts'
import {
  partitionChange,
  partitionRecord,
  topicConfigRecord,
} from '../../../support/metadata-records.ts'
import { requestOf } from '../../../support/requests.ts'
import { countingRandom } from '../../../support/storage.ts'
import { directoryOf, fencing } from './changes.ts'
import { type ControllerHooks, servePlainController } from './plain-controller.ts'

export const clusterId = 'AAAAAAAAQACAAAAAAAAAAQ'
const controllerId = 100

export type Node = {
  id: number
  broker: Broker
  image(): MetadataImage
  store: LogManager
  /** Delays records for this node. */
  holdMetadata(): void
  releaseMetadata(): void
  /** Ends as after kill -9. */
  kill(): void
  /** Makes every further write to its disk fail. */
  failDisk(): void
  /** For a killed node: the next start finds a new, formatted disk. */
  replaceDisk(): void
  /** The directory of the first log directory. */
  folder: string
  halted: unknown[]
}

export type Rig = ControllerHooks & {
  clock: FakeClock
  nodes: Map<number, Node>
  node(id: number): Node
  /** Starts a node, or restarts it with the same directory. */
  start(
    id: number,
    properties?: Record<string, string>,
    where?: 'own' | 'spare' | 'both',
  ): Promise<Node>
  apply(...records: MetadataRecord[]): void
  createTopic(
    name: string,
    options?: { replicas?: number[][]; configs?: Record<string, string>; id?: string },
  ): string
  /** Creates a topic, and lets 50 ms pass, in which the brokers load its replicas. */
  loadedTopic: (...topic: Parameters<Rig['createTopic']>) => Promise<string>
  /** Creates a topic, and lets 600 ms pass, which is longer than a follower's fetch waits. */
  fetchedTopic: Rig['loadedTopic']
  partition(name: string, index?: number): PartitionState
  ask<A extends Api>(
    id: number,
    api: Handler<BrokerHost>,
    schema: A,
    version: number,
    request: Sparse<Request<A>>,
    caller?: Partial<Caller>,
  ): Promise<Response<A> | undefined>
  /** -1 means unfenced. */
  fence(brokerId: number, fenced: 1 | -1): void
  /** Kills a broker, fences it, and leaves this ISR in the first partition of the topic. */
  lose(brokerId: number, topicId: string, isr: number[]): void
  /** Can replace every response from one node to another. */
  onAnswer: (caller: number, api: string, response: Buffer) => Buffer
  network: ReturnType<typeof memoryNetwork>
  /** Makes a node the leader of the metadata quorum, as far as brokers know. */
  setController(id: number): void
  lastOffset(): number
}

const asGiven: Rig['onAnswer'] = (_, __, response) => response

type Properties = Record<string, string>

/** Disposing of the rig ends the brokers, and fails if one of them has halted or a handler has thrown. */
export async function startBrokers(
  ids: number[],
  properties: Properties | ((id: number) => Properties) = {},
  ports: Pick<BrokerPorts, 'order' | 'validator'> = {},
): Promise<Rig & AsyncDisposable> {
  const propertiesOf = (id: number) =>
    typeof properties === 'function' ? properties(id) : properties
  const root = mkdtempSync(join(tmpdir(), 'samsa-broker-'))
  const clock = fakeClock(1_700_000_000_000)
  const random = countingRandom()
  const network = memoryNetwork({ clock })
  const history: MetadataRecord[][] = []
  const nodes = new Map<number, Node>()
  const opened: Directories[] = []
  const receivers = new Set<(records: MetadataRecord[], offset: number) => void>()
  const truth = createImage()
  const changed = new Set<() => void>()
  let controller = controllerId
  let offset = -1

  const apply = (...records: MetadataRecord[]) => {
    history.push(records)
    offset++
    for (const record of records) truth.apply(record)
    truth.advance(offset, 1, clock.now())
    for (const receive of [...receivers]) receive(records, offset)
  }

  const after = (ms: number, topicId: string) => clock.advance(ms).then(() => topicId)
  const rig: Rig = {
    clock,
    nodes,
    network,
    node: (id) => nodes.get(id)!,
    start,
    apply,
    alterations: [],
    assignments: [],
    fence: (brokerId, fenced) => apply(fencing(truth, brokerId, fenced)),
    lose(brokerId, topicId, isr) {
      rig.node(brokerId).kill()
      rig.fence(brokerId, 1)
      apply(partitionChange(topicId, 0, { isr }))
    },
    lastOffset: () => offset,
    setController: (id) => {
      controller = id
      for (const tell of changed) tell()
    },
    createTopic(name, { replicas = [ids], configs = {}, id = random.uuid() } = {}) {
      apply(
        { type: 'TopicRecord', name, topicId: id },
        ...Object.entries(configs).map(([key, value]) => topicConfigRecord(name, key, value)),
        ...replicas.map((of, partitionId) =>
          partitionRecord({
            partitionId,
            topicId: id,
            replicas: of,
            directories: of.map((id) => directoryOf(`directory-${id}`)),
          }),
        ),
      )
      return id
    },
    loadedTopic: (...topic) => after(50, rig.createTopic(...topic)),
    fetchedTopic: (...topic) => after(600, rig.createTopic(...topic)),
    partition: (name, index = 0) => truth.topicByName(name)!.partition(index)!,
    async ask(id, api, schema, version, given, more) {
      const request = requestOf(schema, given)
      const { host } = nodes.get(id)!.broker
      const response = (await api.handle(
        request,
        caller(version, more),
        host,
        silentLogger,
      )) as never
      // Decode as the client does, which fails if a field is set that does not exist in the
      // version.
      if (response === undefined) return undefined
      return decodeResponse(
        schema,
        version,
        Buffer.concat(encodeResponse(schema, version, 1, response)),
      )
    },
    onAlterPartition: async (_, honest) => honest(),
    onAnswer: asGiven,
    onEnvelope: () => {
      throw new Error('nothing is forwarded in this scenario')
    },
  }

  const controllerLink = network.link({
    clusterId,
    self: { nodeId: controllerId, incarnationId: random.uuid() },
    onHandlerError: (_, error) => failures.push(error),
  })
  const failures: unknown[] = []
  servePlainController({
    link: controllerLink,
    truth,
    apply,
    lastOffset: rig.lastOffset,
    hooks: rig,
  })
  await connectSoon(controllerLink.connect())
  for (const id of ids) await start(id)
  await clock.advance(200)
  return Object.assign(rig, { [Symbol.asyncDispose]: close })

  async function close() {
    for (const node of nodes.values()) failures.push(...node.halted)
    for (const node of nodes.values()) node.kill()
    for (const directories of opened) directories.release()
    await sleep(5)
    removeFolder(root)
    if (failures.length === 0) return
    // If the test has failed, too, a SuppressedError hides both errors.
    console.error(failures[0])
    throw failures[0]
  }

  async function start(
    id: number,
    own: Properties = propertiesOf(id),
    where: 'own' | 'spare' | 'both' = 'own',
  ): Promise<Node> {
    const dir = join(root, `node-${id}`)
    const format = (name: string, path = dir) =>
      writeMetaProperties(nodeDisk, path, { clusterId, nodeId: id, directoryId: directoryOf(name) })
    if (!nodes.has(id)) {
      format(`directory-${id}`)
      format(`spare-${id}`, `${dir}-spare`)
    }
    const logDirs = { own: [dir], spare: [`${dir}-spare`], both: [dir, `${dir}-spare`] }
    const failing = { on: false }
    const disk = failingDisk(failing)
    const directories = openDirectories({ disk, logDirs: logDirs[where], nodeId: id, clusterId })
    opened.push(directories)
    // Real syncs do not follow the clock of the rig, so writes wait for them only if a test asks for that.
    const given = { 'log.flush.before.commit': 'false', ...own }
    const config = layeredConfig(new Map(Object.entries(given)))
    const store = await openLogManager({
      directories,
      clock,
      random,
      logger: silentLogger,
      configOf: () => effectiveTopicConfig(config, new Map()),
    })
    const image = createImage()
    const plain = network.link({
      clusterId,
      self: { nodeId: id, incarnationId: random.uuid() },
      onHandlerError: (api, error) => node.halted.push({ api, error }),
    })
    const link: Bus = {
      ...plain,
      reachesAtOnce: (to) => (rig.onAnswer === asGiven ? plain.reachesAtOnce?.(to) : undefined),
      request: async (...asked) => {
        const response = await plain.request(...asked)
        if (rig.onAnswer === asGiven) return response
        return [rig.onAnswer(id, asked[1], Buffer.concat(response))]
      },
    }
    const broker = hostBroker({
      nodeId: id,
      clusterId,
      clock,
      expiryNow: clock.now,
      random,
      config,
      log: process.env['LOUD'] ? loud(id) : silentLogger,
      link: linkOver(link),
      askListener: async () => undefined,
      store,
      ...ports,
      kraftVersion: () => 1,
      leader: {
        current: () => ({ leaderId: controller, epoch: 1 }),
        onChange: (listener) => changed.add(listener),
      },
      image: () => image,
      endpoints: () => [
        { name: 'PLAINTEXT', host: `host-${id}`, port: 9000 + id, securityProtocol: 0 },
      ],
      features: [{ name: 'metadata.version', min: 7, max: 30 }],
      groups: () => ({ onMetadata() {}, partitionFor: () => 0, stop() {}, abandon() {} }) as never,
      halt: (why) => node.halted.push(why),
      giveUp: (why) => node.halted.push(why),
    })
    let held: (() => void)[] | undefined
    const receive = (records: MetadataRecord[], at: number) => {
      const take = () => {
        const changes = createDeltaBuilder()
        for (const record of records) image.apply(record, changes)
        image.advance(at, 1, clock.now())
        broker.onMetadata(image, changes.delta(false))
      }
      if (held) held.push(take)
      else take()
    }
    const node: Node = {
      id,
      folder: dir,
      broker,
      store,
      image: () => image,
      halted: [],
      failDisk: () => {
        failing.on = true
      },
      replaceDisk: () => {
        rmSync(dir, { recursive: true })
        format(`replaced-${id}`)
      },
      holdMetadata: () => {
        held ??= []
      },
      releaseMetadata: () => {
        const due = held ?? []
        held = undefined
        for (const take of due) take()
      },
      kill: () => {
        receivers.delete(receive)
        void link.close()
        broker.abandon()
        directories.release()
      },
    }
    nodes.set(id, node)
    await connectSoon(link.connect())
    // As a node replays its log: an image after each batch.
    history.forEach(receive)
    receivers.add(receive)
    void broker.start()
    return node
  }

  async function connectSoon(connecting: Promise<void>) {
    await clock.advance(1)
    await connecting
  }
}

/** The fake clock does not wait for real syncs and reads, and no test here cuts the power. */
const quickDisk: Disk = {
  ...nodeDisk,
  prefetch: async (ranges) => ranges.length,
  async datasync() {},
  async datasyncDirectory() {},
}

const writing = new Set(['write', 'writev', 'writeFile', 'truncate', 'sync'])
const failingDisk = (failing: { on: boolean }): Disk =>
  withFaults(quickDisk, {
    before({ what }) {
      if (failing.on && writing.has(what)) throw new SystemError('EIO')
    },
  })

const loud = (id: number): Logger =>
  loggerTo(({ message, fields }) => console.log(id, message, fields))

/** A producer's batch with one record for each value. */
export const batchOf = (values: string[], more: Partial<NewBatch> = {}): Buffer =>
  producedBatch({
    records: values.map((value) => ({
      key: null,
      value: Buffer.from(value),
      timestamp: 1_700_000_000_000,
    })),
    ...more,
  })
