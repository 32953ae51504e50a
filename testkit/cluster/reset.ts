/**
 * Makes a used cluster like new, in milliseconds, because its nodes keep running.
 * Only new records in the topics of earlier starts need a restart.
 */

import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../actors/metadata/topic-names.ts'
import { listGroups } from '../../runtime/client/groups.ts'
import { offsetsOf } from '../../runtime/client/offsets.ts'
import type { NodeDirs } from '../data-directory/node-directories.ts'
import { waitForFollowers } from '../data-directory/rejoin.ts'
import type { Kit } from '../kit.ts'
import type { RegisterSeeds } from '../registry/seeds.ts'
import { type Encoding, withEncodedRecords } from '../registry/serializers.ts'
import type { EarlierData } from '../reset/earlier-data.ts'
import { removeMembers } from '../reset/earlier-members.ts'
import type { Ends } from '../reset/starting-points.ts'
import { type OldTopic, raisedEpochs, remembered } from '../reset/topic-users.ts'
import { untouchedTopics } from '../reset/untouched-topics.ts'
import { restoreSecurity, type SecurityState } from '../security/restore.ts'
import type { SecuredCluster } from '../security/secured.ts'
import { deleteInBatches, seedTopics, type TopicsToCreate } from '../topics/topics.ts'
import type { ClusterControllers } from './controllers.ts'
import type { EmbeddedNode } from './member.ts'
import { type EmbeddedNodes, removeBroker } from './members.ts'
import { type ClusterSettings, restoreConfigs, restoreQuotas } from './settings.ts'

export type Beginning = {
  topics: TopicsToCreate
  earlier: EarlierData
  settings: ClusterSettings
  security: SecurityState
  /** False if the data directory ends with the cluster. */
  isKept: boolean
  seeds: RegisterSeeds | undefined
  encodedRecords: NonNullable<Encoding['cache']>
}

type Ports = {
  kit: Kit
  members: EmbeddedNodes
  controllers: ClusterControllers
  nodeDirs: NodeDirs
  secured: SecuredCluster | undefined
}

export function endFaults(kit: Kit, members: readonly EmbeddedNode[]): void {
  kit.faults.clear()
  kit.network.heal()
  for (const { node } of members) {
    kit.nodeKit(node.id).disk.heal()
    node.thaw()
  }
}

/** Only consumers that run during the reset need the end offsets. */
async function endsOf({ consumers, client }: Kit, { topics, earlier }: Beginning): Promise<Ends> {
  const ends = new Map<string, Map<number, number>>()
  if (!consumers.areThere()) return ends
  const seeded = Object.keys(topics).filter((name) => topics[name]?.records?.length)
  for (const name of new Set([...seeded, ...earlier.names()])) {
    ends.set(name, await offsetsOf(client(), name, { at: 'latest' }))
  }
  return ends
}

export async function resetCluster(
  { kit, members, controllers, nodeDirs, secured }: Ports,
  beginning: Beginning,
): Promise<void> {
  kit.checkOpen()
  kit.operations.report({ call: 'reset' })
  kit.clock.resetDate()
  // A broker that has got replicas of an earlier topic may have the only ones.
  const added = members.all.filter(
    (each) =>
      each.isBroker && !members.isFirst(each) && !beginning.earlier.hasReplicaOn(each.node.id),
  )
  members.restore()
  const hadWaiting = kit.faults.endDelays()
  endFaults(kit, members.all)
  // Brokers can be removed only when the quorum works.
  const stopped = members.all.filter((each) => !each.node.isRunning() && !added.includes(each))
  await Promise.all(stopped.map(({ node }) => node.start()))
  for (const { node } of added) await removeBroker({ members, kit }, node.id)
  await kit.until.ready()
  // Writes that faults or expensive batches have delayed must go to the old topics.
  await kit.writes.whenQuiet(hadWaiting)
  // A connected client could auto-create a topic with a Metadata request.
  const resume = kit.pauseClients()
  kit.consumers.beginReset()
  try {
    await kit.writes.whenResponded()
    await kit.transactions.save()
    await restoreSecurity(kit, beginning.security, beginning.isKept)
    if (!beginning.isKept) secured?.users?.reset()
    await renew(kit, members.all, beginning)
    kit.consumers.noteReset(await endsOf(kit, beginning), [
      SCHEMAS_TOPIC,
      ...beginning.earlier.names(),
    ])
  } finally {
    kit.consumers.endReset()
    resume()
  }
  kit.requests.clear()
  kit.topicUsers.warnOfStranded()
  await nodeDirs.removeNewStrays()
  await controllers.restore()
}

async function keepLeaderEpochs(kit: Kit, old: OldTopic[]): Promise<void> {
  await kit.writeMetadata(({ image }) => old.flatMap((topic) => raisedEpochs(topic, image)))
  const now = kit.image()
  kit.topicUsers.noteReset(old.filter(({ name }) => !now?.topicByName(name)))
}

/** The controllers stop first and fence no broker, so the leaders stay. */
async function removeNewRecords(kit: Kit, members: readonly EmbeddedNode[], earlier: EarlierData) {
  for (const member of members) member.stopController()
  await earlier.truncate()
  await Promise.all(members.map((member) => member.stop(0)))
  await Promise.all(members.map(({ node }) => node.start()))
  await kit.until.ready()
  earlier.forgetProducers()
  await waitForFollowers(kit)
}

async function renew(
  kit: Kit,
  members: readonly EmbeddedNode[],
  beginning: Beginning,
): Promise<void> {
  const { topics, seeds, earlier, settings } = beginning
  const earlierNames = new Set(earlier.names())
  const image = kit.image()
  const old = image && kit.topicUsers.needEpochs() && Array.from(image.topics(), remembered)
  const deletesGroups = image?.topicByName(OFFSETS_TOPIC) && !earlierNames.has(OFFSETS_TOPIC)
  const kept = image ? await untouchedTopics(topics, image, kit.brokers()) : new Set<string>()
  for (const name of earlierNames) kept.add(name)
  // The registry clears its topic itself, because that must keep the highest ids.
  if (kit.registry !== undefined) kept.add(SCHEMAS_TOPIC)
  if (image !== undefined) {
    // Quotas go first, because they could throttle the other steps.
    await restoreQuotas(kit, image, settings)
    const names = Array.from(image.topics(), ({ name }) => name).filter((name) => !kept.has(name))
    await deleteInBatches(
      kit.client(),
      names,
      (name) => image.topicByName(name)?.partitionCount() ?? 1,
    )
    await restoreConfigs(kit, image, settings, earlierNames)
  }
  if (earlier.hasNewRecords()) await removeNewRecords(kit, members, earlier)
  if (earlierNames.has(OFFSETS_TOPIC)) {
    await removeMembers(kit.client())
    earlier.keepGroups()
  }
  await kit.registry?.reset()
  const missing = Object.entries(topics).filter(([name]) => !kept.has(name))
  const formerIds = kit.registry && (await seeds?.(kit.registry.send))
  const encoding = { formerIds, cache: beginning.encodedRecords }
  const encoded = await withEncodedRecords(kit.registry, Object.fromEntries(missing), encoding)
  const seeded = await seedTopics(kit.client(), encoded, kit.until)
  if (old) await keepLeaderEpochs(kit, old)
  // A coordinator forgets its groups only after its broker has deleted the replicas.
  for (const { group } of deletesGroups ? await listGroups(kit.client()) : [])
    await kit.until.group(group, 'Dead')
  await seeded.commitGroups()
}
