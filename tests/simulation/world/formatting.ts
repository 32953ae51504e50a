/** Turns the shape of a simulated cluster into the configurations of its nodes, and formats their disks. */
import { nodeConfig } from '../../../runtime/config/config.ts'
import { writeMetaProperties } from '../../../runtime/storage/files/meta-properties.ts'
import { replaceFile } from '../../../runtime/storage/files/small-files.ts'
import {
  BOOTSTRAP_CHECKPOINT,
  encodeBootstrap,
  encodeVoters,
  VOTERS_CHECKPOINT,
} from '../../../runtime/storage/format/checkpoints.ts'
import { bootstrapRecords } from '../../../runtime/storage/format/features.ts'
import { voterOf } from '../../../runtime/storage/format/voters.ts'
import type { DiskSpeed } from './disk-medium.ts'
import type { LineShape } from './line.ts'
import type { NatsShape } from './nats-hops.ts'
import type { Formatted, SimLogDirectory, SimNode } from './node.ts'
import type { Platform } from './platforms.ts'
import type { WorkCosts } from './processor.ts'
import { NODE_PORTS, tcpProperties } from './tcp-network.ts'
import type { ThreadsShape } from './threads.ts'

export type ClusterShape = {
  brokers: number
  /** If 0, the brokers are also the controllers. */
  controllers: number
  /** So many controllers are voters at first. If absent, all are. */
  founders?: number
  /** `controller.quorum.voters` names the founders, so kraft.version is 0. */
  areVotersStatic?: boolean
  /** Controllers have `controller.quorum.auto.join.enable`. */
  autoJoin?: boolean
  /** The number of log directories of each broker. If absent, each has one. */
  directories?: number[]
  config: Record<string, string>
  /** `name=level`, for features that do not have the newest level. */
  features?: string[]
  /** Use the production link over a simulated NATS server. If absent, use simulated links. */
  nats?: NatsShape
  /** At each start, a node gets the link of a release that is drawn (`releases.ts`). */
  mixesReleases?: boolean
  /** The nodes ask each other for their time. If absent: only in a script with faults of the clocks. */
  comparesClocks?: boolean
  /** The nodes are at two sites. Only the production links use the line between them. */
  line?: LineShape
  /**
   * `tcp`: use the production link over simulated TCP connections instead. `direct`: with simulated links,
   * leaders call their followers, as in one process.
   */
  link?: 'tcp' | 'direct'
  /** How long a node's timer of 0 ms takes. If absent, no time, so no message arrives between two slices. */
  turnMs?: number
  /** The rules of the disks. If absent, those of Linux. */
  platform?: Platform
  disk?: DiskSpeed
  /** If absent, work takes no time. */
  costs?: WorkCosts
  /** If absent, a node validates all batches itself. */
  threads?: ThreadsShape
}

/** Each broker has a rack of its own if consumers may read from followers. */
export const rackOf = (nodeId: number): string => `rack-${nodeId}`

/** The second listener of a broker, if the cluster has `sasl.enabled.mechanisms`. */
export const loginAddressOf = (nodeId: number): string => `node-${nodeId}:9093`

const first = '/data'
const metadataPartition = `${first}/__cluster_metadata-0`
export const pathOf = (index: number) => (index === 0 ? first : `${first}-${index + 1}`)

export function createFormatting(shape: ClusterShape, nodes: SimNode[], clusterId: string) {
  const founders = nodes
    .filter(({ isController }) => isController)
    .slice(0, shape.founders)
    .map(({ id, directoryId }) => ({ id, directoryId }))

  const statics = founders.map(({ id }) => `${id}@node-${id}:${NODE_PORTS.controller}`).join()

  const configOf = (
    { id, isBroker, isController, address, directories, config }: Formatted,
    joins = false,
  ) => {
    const roles = [isBroker ? 'broker' : [], isController ? 'controller' : []].flat().join(',')
    const withLogins =
      'sasl.enabled.mechanisms' in shape.config ? [`SASL_PLAINTEXT://${loginAddressOf(id)}`] : []
    const listeners = isBroker ? [`PLAINTEXT://${address}`, ...withLogins] : []
    return nodeConfig(
      new Map([
        ['process.roles', roles],
        ['node.id', String(id)],
        ['controller.listener.names', 'CONTROLLER'],
        ['log.dirs', directories.map(({ path }) => path).join()],
        ...(isBroker ? [['listeners', listeners.join()] as const] : []),
        ...(shape.link === 'tcp'
          ? tcpProperties({ id, isBroker, isController }, listeners, nodes)
          : []),
        ...('replica.selector.class' in shape.config ? [['broker.rack', rackOf(id)] as const] : []),
        ...(joins ? [['controller.quorum.auto.join.enable', 'true'] as const] : []),
        ...(shape.areVotersStatic ? [['controller.quorum.voters', statics] as const] : []),
        ...Object.entries({ 'log.flush.before.commit': 'false', ...shape.config, ...config }),
      ]),
    )
  }

  function formatDirectory({ disk, id: nodeId }: Formatted, { path, id }: SimLogDirectory): void {
    disk.mkdir(path)
    writeMetaProperties(disk, path, { clusterId, nodeId, directoryId: id })
    disk.syncDirectory('')
    disk.syncDirectory(path)
  }

  function format(node: Formatted): void {
    const { disk, directories } = node
    const nowMs = node.machine.now()
    disk.mkdir(metadataPartition)
    replaceFile(
      disk,
      first,
      BOOTSTRAP_CHECKPOINT,
      encodeBootstrap(bootstrapRecords(undefined, shape.features ?? []), nowMs),
    )
    const content = encodeVoters(
      founders.map(({ id, directoryId }) => voterOf(configOf(nodes[id - 1]!), directoryId)),
      nowMs,
    )
    if (!shape.areVotersStatic) replaceFile(disk, metadataPartition, VOTERS_CHECKPOINT, content)
    for (const directory of directories) formatDirectory(node, directory)
  }

  return { founders, configOf, format, formatDirectory }
}
