/** The checks at the end of a run. */
import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { METADATA_TOPIC } from '../../../actors/metadata/topic-names.ts'
import type { Client } from '../../../runtime/client/client.ts'
import { offsetsOf } from '../../../runtime/client/offsets.ts'
import { describeQuorum } from '../../../runtime/client/quorum.ts'
import type { Machine, Site } from '../site/site.ts'
import { anomaliesOf, type Finding } from './anomalies.ts'
import { type History, isPromised } from './history.ts'
import { cleanupOf, differenceOf, readLog, type Stored } from './replicas.ts'

/** The partitions in which a group has not reached the last acknowledged record. */
export function unreadPartitions({ writes, reads }: History): string[] {
  const goals = new Map<string, number>()
  for (const write of writes.values()) {
    const { partition, offset = -1 } = write
    if (!isPromised(write) || offset < (goals.get(partition) ?? 0)) continue
    goals.set(partition, offset)
    if (cleanupOf(partition) !== 'delete') goals.set(`${partition} (late)`, offset)
  }
  for (const { client, partition, offset } of reads) {
    const goal = client === 'late' ? `${partition} (late)` : partition
    if (offset >= (goals.get(goal) ?? 0)) goals.delete(goal)
  }
  return [...goals.keys()]
}

/** The first of `ids` is the leader, and `end` is the high watermark. */
async function partitionsOf(admin: Client) {
  const { highWatermark, voters } = (await describeQuorum(admin))!
  const all = [{ name: `${METADATA_TOPIC}-0`, ids: voters.map(({ id }) => id), end: highWatermark }]
  for (const { name, partitions } of (await admin.metadata()).topics) {
    const ends = await offsetsOf(admin, name!, { at: 'latest' })
    for (const { partitionIndex, leaderId, replicaNodes } of partitions) {
      const ids = [...new Set([leaderId, ...replicaNodes])]
      all.push({ name: `${name}-${partitionIndex}`, ids, end: ends.get(partitionIndex)! })
    }
  }
  return all
}

/** Saves the replicas of `events` that a healthy broker is about to lose, so that they are compared, too. */
export async function saveReplicas({ admin, discarded, folder }: Site, { id, disk }: Machine) {
  const ends = await offsetsOf(admin, 'events', { at: 'latest' })
  for (const { partitionIndex, isrNodes } of (await admin.metadata(['events'])).topics[0]!
    .partitions) {
    if (!isrNodes.includes(id)) continue
    const name = `events-${partitionIndex}`
    const path = join(folder, `discarded/${discarded.length}`)
    cpSync(join(disk.path, name), path, {
      recursive: true,
      filter: (file) => file.endsWith(name) || file.endsWith('.log'),
    })
    discarded.push({ id, name, path, end: ends.get(partitionIndex)! })
  }
}

/** Stops the nodes, and holds their logs against each other and against the history. */
export async function auditLogs(
  { admin, members, discarded }: Site,
  history: History,
): Promise<Finding[]> {
  const partitions = await partitionsOf(admin)
  await Promise.all([...members].map(({ node }) => node.stop()))
  const paths = new Map([...members].map(({ id, disk }) => [id, disk.path]))
  const written = new Set([...history.writes.values()].map(({ partition }) => partition))
  const findings: Finding[] = []
  const logs = new Map<string, Stored[]>()
  function compare(name: string, replicas: Map<number | string, Stored[]>, end: number): void {
    const difference = differenceOf(replicas, cleanupOf(name), end)
    if (difference) findings.push({ kind: 'replicas differ', text: `${name}: ${difference}` })
  }
  for (const { name, ids, end } of partitions) {
    const replicas = new Map(ids.map((id) => [id, readLog(join(paths.get(id)!, name))]))
    compare(name, replicas, end)
    if (written.has(name)) logs.set(name, replicas.get(ids[0]!)!)
  }
  for (const { id, name, path, end } of discarded) {
    const both = {
      [`${id} before it lost that replica`]: readLog(path),
      'that leads': logs.get(name)!,
    }
    compare(name, new Map(Object.entries(both)), end)
  }
  return findings.concat(anomaliesOf(history, logs))
}
