/**
 * A model of a ZooKeeper-mode broker with `zookeeper.metadata.migration.enable`. It talks to the quorum
 * over the simulated network, and holds no records. It does not fetch the metadata log either: its
 * heartbeats name the newest committed offset.
 */

import { LeaderAndIsr } from '../../../transport/messages/04-leader-and-isr.ts'
import { StopReplica } from '../../../transport/messages/05-stop-replica.ts'
import { UpdateMetadata } from '../../../transport/messages/06-update-metadata.ts'
import { ApiVersions } from '../../../transport/messages/18-api-versions.ts'
import { AlterPartition } from '../../../transport/messages/56-alter-partition.ts'
import { Envelope } from '../../../transport/messages/58-envelope.ts'
import { BrokerRegistration } from '../../../transport/messages/62-broker-registration.ts'
import { BrokerHeartbeat } from '../../../transport/messages/63-broker-heartbeat.ts'
import { AllocateProducerIds } from '../../../transport/messages/67-allocate-producer-ids.ts'
import {
  type Api,
  decodeRequest,
  encodeResponse,
  framed,
  peekRequestHeader,
  type Request,
  type Response,
} from '../../../transport/protocol/api.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { Dial } from '../../../transport/tcp/dial.ts'
import { frameReader } from '../../../transport/tcp/frames.ts'
import type { ListenerOptions } from '../../../transport/tcp/listener.ts'
import type { Accept } from '../../../transport/tcp/socket.ts'
import { createClient, ignoreNoAnswer } from '../clients/client.ts'
import type { ModelLife, SimNode } from '../world/node.ts'
import type { SimSockets } from '../world/sockets.ts'
import { NODE_PORTS } from '../world/tcp-network.ts'
import { forwardedChange } from './changes.ts'
import type { OldCluster } from './old-cluster.ts'
import { runOldController } from './old-controller.ts'
import type { Log, Replicas } from './replicas.ts'

/** 3.9-IV0 */
export const METADATA_LEVEL = 21
const HEARTBEAT_MS = 500
const CHANGE_MS = 400
const TIMEOUT_MS = 2_000

/** Resolves with undefined if there is no response, or if another controller is active. */
type Ask = <A extends Api>(
  api: A,
  version: number,
  request: Request<A>,
) => Promise<Response<A> | undefined>

export function runOldBroker(old: OldCluster, node: SimNode, life: ModelLife): void {
  const replicas = old.brokers.get(node.id)!
  replicas.restart()
  runOldController(old, node, life)
  const address = { host: `node-${node.id}`, port: NODE_PORTS.broker }
  const listener = life.openListener(address as ListenerOptions, serve(replicas))
  void listener.listen()
  life.onEnd(() => void listener.close())

  /** Each task has a connection of its own, as in Kafka. */
  function repeat(meanMs: number, task: (ask: Ask) => Promise<unknown>): void {
    const ask = channelOf(old, node, life)
    const again = () => life.clock.setTimeout(run, life.random.between(0.5, 1.5) * meanMs)
    const run = () => void task(ask).then(again, old.world.fail)
    again()
  }
  repeat(HEARTBEAT_MS, async (ask) => {
    if (replicas.brokerEpoch >= 0) return void (await heartbeat(old, node, replicas, ask))
    const response = await ask(BrokerRegistration, 3, {
      brokerId: node.id,
      clusterId: old.world.cluster.clusterId,
      rack: null,
      incarnationId: life.incarnationId,
      isMigratingZkBroker: true,
      logDirs: [node.directoryId],
      previousBrokerEpoch: -1,
      listeners: [{ name: 'BROKERS', ...address, securityProtocol: 0 }],
      features: [
        {
          name: 'metadata.version',
          minSupportedVersion: METADATA_LEVEL,
          maxSupportedVersion: METADATA_LEVEL,
        },
      ],
    })
    if (response?.errorCode === errorCodes.NONE) replicas.brokerEpoch = response.brokerEpoch
  })
  repeat(HEARTBEAT_MS, (ask) => expandIsrs(old, node, replicas, ask))
  repeat(CHANGE_MS, async (ask) => {
    if (!replicas.isForwarding || !old.isChanging) return
    const sender = { brokerId: node.id, brokerEpoch: replicas.brokerEpoch }
    if (life.random.chance(0.05)) await ask(AllocateProducerIds, 0, sender)
    else await ask(Envelope, 0, forwardedChange(life.random))
  })
}

const heartbeat = ({ world }: OldCluster, { id }: SimNode, replicas: Replicas, ask: Ask) =>
  ask(BrokerHeartbeat, 0, {
    brokerId: id,
    brokerEpoch: replicas.brokerEpoch,
    wantFence: false,
    wantShutDown: false,
    offlineLogDirs: [],
    cordonedLogDirs: null,
    currentMetadataOffset: world.cluster.newestImage()?.offset ?? -1,
  })

/** A follower has caught up as soon as it runs and knows the leader's epoch. */
async function expandIsrs(old: OldCluster, { id }: SimNode, replicas: Replicas, ask: Ask) {
  function follows(follower: number, name: string, { topicId, role }: Log): boolean {
    const model = old.brokers.get(follower)
    const theirs = model?.logs.get(name)
    const knows = theirs?.topicId === topicId && theirs.role?.leaderEpoch === role?.leaderEpoch
    return old.world.cluster.node(follower).end !== undefined && (model === undefined || knows)
  }
  for (const [name, log] of [...replicas.logs]) {
    const { role, topicId } = log
    if (!replicas.isForwarding || role?.leader !== id) continue
    const joiner = role.replicas.find(
      (each) => !role.isr.includes(each) && follows(each, name, log),
    )
    if (joiner === undefined) continue
    const partitions = [
      { ...role, newIsr: [...role.isr, joiner], newIsrWithEpochs: [], resigns: false },
    ]
    const sender = { brokerId: id, brokerEpoch: replicas.brokerEpoch }
    await ask(AlterPartition, 2, { ...sender, topics: [{ topicId, partitions }] })
  }
}

function channelOf({ world }: OldCluster, node: SimNode, life: ModelLife): Ask {
  const addresses = world.cluster.founders.map(({ id }) => `node-${id}:${NODE_PORTS.controller}`)
  const client = createClient({
    name: `${node.id}`,
    addresses,
    random: life.random,
    sockets: socketsOf(life.dial),
    machine: { ...node.machine, ...life.clock },
  })
  let turn = 0
  return async (api, version, request) => {
    for (const _ of addresses) {
      const address = addresses[turn % addresses.length]!
      const response = await client
        .request(address, api, version, request, TIMEOUT_MS)
        .catch(ignoreNoAnswer)
      const errorCode = (response as { errorCode: number } | undefined)?.errorCode
      if (response && errorCode !== errorCodes.NOT_CONTROLLER) return response
      turn++
      if (!response) break
    }
    return undefined
  }
}

const socketsOf = (dial: Dial): Pick<SimSockets, 'connect'> => ({
  connect(address, events) {
    const [host = '', port] = address.split(':')
    const reader = frameReader(Number.POSITIVE_INFINITY)
    function bytes(chunk: Buffer): void {
      reader.push(chunk)
      for (let frame = reader.next(); frame; frame = reader.next()) events.frame(frame)
    }
    const socket = dial({ host, port: Number(port) }, { bytes, closed: events.closed })
    const send = (frame: Buffer) => socket.write(framed([frame]))
    return { send, close: () => socket.destroy(), trickle() {}, read() {} }
  },
})

const VERSIONS: Response<typeof ApiVersions> = {
  errorCode: 0,
  throttleTimeMs: 0,
  zkMigrationReady: true,
  supportedFeatures: [],
  finalizedFeatures: [],
  finalizedFeaturesEpoch: -1,
  apiKeys: [LeaderAndIsr, StopReplica, UpdateMetadata, ApiVersions].map(({ key, versions }) => ({
    apiKey: key,
    minVersion: versions[0],
    maxVersion: versions[1],
  })),
}

const serve =
  (replicas: Replicas): Accept =>
  (socket) => ({
    frame(frame) {
      const header = peekRequestHeader(frame)
      function respond<A extends Api>(api: A, handle: (request: Request<A>) => Response<A>): void {
        if (header.apiKey !== api.key) return
        const response = handle(decodeRequest(api, header, frame))
        socket.write(framed(encodeResponse(api, header.apiVersion, header.correlationId, response)))
      }
      respond(ApiVersions, () => VERSIONS)
      respond(LeaderAndIsr, (request) => replicas.leaderAndIsr(request))
      respond(StopReplica, (request) => replicas.stopReplica(request))
      respond(UpdateMetadata, (request) => replicas.updateMetadata(request))
    },
    drained() {},
    malformed() {},
    closed() {},
  })
