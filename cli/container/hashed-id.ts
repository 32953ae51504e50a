/**
 * Before 0.5, Samsa hashed a cluster id that was not a UUID. An empty volume now gets the plain text, as in
 * Kafka, but its node may belong to a cluster with the hashed id.
 *
 * The node looks for that cluster while it runs. If it waited before its start, all nodes of a new cluster
 * would wait for each other.
 */
import { rmSync } from 'node:fs'
import { join } from 'node:path'
import type { NodeConfig } from '../../runtime/config/types.ts'
import { linkOf } from '../../runtime/node/link.ts'
import { addressOf, findQuorum } from '../../runtime/node/quorum-finder.ts'
import { fetchNothing, NO_NODE } from '../../runtime/node/tcp/bootstrap.ts'
import { systemWorld } from '../../runtime/node/world.ts'
import { RECOVERY_POINTS } from '../../runtime/storage/files/checkpoints.ts'
import {
  readMetaProperties,
  writeMetaProperties,
} from '../../runtime/storage/files/meta-properties.ts'
import { isPartitionDir } from '../../runtime/storage/format/lost-log.ts'
import { storedEpoch } from '../../runtime/storage/quorum/lost-votes.ts'
import { backgroundClock } from '../../runtime/system/clock.ts'
import { silentLogger } from '../../runtime/system/logging.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import type { Address } from '../../transport/tcp/socket.ts'
import { present, rethrowIfBroken } from '../../util/invariant.ts'
import { sleep } from '../../util/timers.ts'
import { hashedId } from './first-start.ts'

const RESPONSE_MS = 2_000
const AGAIN_MS = 250
const UUID = /^[\w-]{22}$/

const { disk, random, dial } = systemWorld

/** The node has never voted or followed a leader, and has no partitions. */
const isUnused = (node: NodeConfig): boolean =>
  storedEpoch(disk, node.metadataLogDir) === 0 &&
  !node.logDirs.some((dir) => disk.readdir(dir).some(isPartitionDir))

/** The metadata directory comes first, so the next start can complete an interrupted change. */
function changeId(node: NodeConfig, clusterId: string): void {
  for (const dir of [node.metadataLogDir, ...node.logDirs]) {
    const meta = readMetaProperties(disk, dir)
    if (meta?.directoryId === undefined || hashedId(meta.clusterId) !== clusterId) continue
    // With this empty list of partitions, a controller would warn that it has lost its metadata log.
    rmSync(join(dir, RECOVERY_POINTS), { force: true })
    writeMetaProperties(disk, dir, { ...meta, directoryId: meta.directoryId, clusterId })
  }
}

/** Uses a separate link, because the NATS subjects contain the cluster id. */
async function searchCluster(node: NodeConfig, clusterId: string) {
  const { promise: found, resolve } = Promise.withResolvers<undefined>()
  const { nodeId, staticVoters, bootstrapServers, links } = node
  const ports = { clock: backgroundClock, log: silentLogger, halt: rethrowIfBroken }
  const self = { nodeId, incarnationId: random.uuid() }
  const known = () => undefined
  const link = await linkOf({ ...ports, node, clusterId, self, random, dial, known })
  const needsIds = links.nats && staticVoters.length === 0
  const finder = needsIds ? findQuorum(bootstrapServers, { ...ports, link }) : undefined
  let isStopped = false
  // Only a controller of that cluster accepts the fetch. Other searching nodes use the same subjects.
  const ask = (to: number, address?: Address) =>
    fetchNothing(link, to, { timeoutMs: RESPONSE_MS, ...(address && { address }) }).then(
      ({ errorCode }) => errorCode === errorCodes.NONE && resolve(undefined),
      rethrowIfBroken,
    )
  async function repeat(): Promise<void> {
    await link.connect()
    while (!isStopped && isUnused(node)) {
      const ids = finder?.ids() ?? staticVoters.map(({ id }) => id)
      await Promise.all([
        ...ids.filter((id) => id !== nodeId).map((id) => ask(id)),
        ...(links.tcp ? bootstrapServers : []).map((server) => ask(NO_NODE, addressOf(server))),
      ])
      await sleep(backgroundClock, AGAIN_MS)
    }
  }
  let closed: Promise<void> | undefined
  function stop(): Promise<void> {
    isStopped = true
    finder?.stop()
    closed ??= link.close()
    return closed
  }
  // The node reports what is wrong with its link or its disk.
  void repeat().catch(rethrowIfBroken).finally(stop)
  return { found, stop }
}

/**
 * Runs a formatted node, and meanwhile looks for a cluster with the hash of its id.
 *
 * @returns true if the node has stopped to adopt the hashed id, and must run again
 */
export async function runUntilHashedId(
  node: NodeConfig,
  run: (outdated?: Promise<unknown>) => Promise<void>,
  warn: (text: string) => void,
): Promise<boolean> {
  const meta = readMetaProperties(disk, node.metadataLogDir)
  const { clusterId: held } = present(meta, 'the volume is formatted')
  const isNew = isUnused(node)
  if (isNew) changeId(node, held)
  if (!isNew || UUID.test(held)) return run().then(() => false)
  const hashed = hashedId(held)
  const search = await searchCluster(node, hashed)
  let isFound = false
  const outdated = search.found.then(() => {
    isFound = true
    warn(
      `the id of the cluster is ${hashed}, not ${held}, because an earlier Samsa has hashed it; this node starts again`,
    )
  })
  await run(outdated).finally(search.stop)
  if (isFound && isUnused(node)) changeId(node, hashed)
  return isFound
}
