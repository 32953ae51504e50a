/** Makes a used cluster like new, in milliseconds, because its nodes keep running. */

import { isElrEnabled, MIN_ISR } from '../../actors/metadata/elr-version.ts'
import type { MetadataImage } from '../../actors/metadata/image.ts'
import { allQuotas } from '../../actors/metadata/quotas.ts'
import { OFFSETS_TOPIC, SCHEMAS_TOPIC } from '../../actors/metadata/topic-names.ts'
import { alterConfigs } from '../../runtime/client/configs.ts'
import { checkErrorCode } from '../../runtime/client/failures.ts'
import { listGroups } from '../../runtime/client/groups.ts'
import { offsetsOf } from '../../runtime/client/offsets.ts'
import { AlterClientQuotas } from '../../transport/messages/49-alter-client-quotas.ts'
import { restoreMinIsr } from '../data-directory/min-isr.ts'
import type { NodeDirs } from '../data-directory/node-directories.ts'
import type { Kit } from '../kit.ts'
import type { RegisterSeeds } from '../registry/seeds.ts'
import { withEncodedRecords } from '../registry/serializers.ts'
import type { Ends } from '../reset/starting-points.ts'
import { type OldTopic, raisedEpochs, remembered } from '../reset/topic-users.ts'
import { untouchedTopics } from '../reset/untouched-topics.ts'
import { restoreSecurity, type SecurityState } from '../security/restore.ts'
import type { SecuredCluster } from '../security/secured.ts'
import { deleteInBatches, seedTopics, type TopicsToCreate } from '../topics/topics.ts'
import type { ClusterControllers } from './controllers.ts'
import type { EmbeddedNode } from './member.ts'
import { type EmbeddedNodes, removeBroker } from './members.ts'

async function resetConfigs(kit: Kit, image: MetadataImage): Promise<void> {
  for (const { type, name } of [...image.configResources()]) {
    const changes = new Map([...image.configs({ type, name }).keys()].map((key) => [key, null]))
    if (type === 'broker' && isElrEnabled(image)) changes.delete(MIN_ISR)
    if (type === 'topic' || changes.size === 0) continue
    await alterConfigs(kit.client(), { type, name }, changes)
  }
  await restoreMinIsr(kit)
}

async function resetQuotas(kit: Kit, image: MetadataImage): Promise<void> {
  const entries = allQuotas(image.quotas()).map(({ entity, values }) => ({
    entity,
    ops: Array.from(values.keys(), (key) => ({ key, remove: true })),
  }))
  if (entries.length === 0) return
  const client = kit.client()
  await client.retrying(async () => {
    const removed = await client.request(AlterClientQuotas, { entries })
    for (const { errorCode, errorMessage } of removed.entries)
      checkErrorCode(errorCode, 'a quota', errorMessage)
  })
}

export type Beginning = {
  topics: TopicsToCreate
  security: SecurityState
  seeds: RegisterSeeds | undefined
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
async function endsOf({ consumers, client }: Kit, topics: TopicsToCreate): Promise<Ends> {
  const ends = new Map<string, Map<number, number>>()
  if (!consumers.areThere()) return ends
  for (const [name, { records = [] }] of Object.entries(topics)) {
    if (records.length > 0) ends.set(name, await offsetsOf(client(), name, { at: 'latest' }))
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
  const added = members.all.filter((each) => each.isBroker && !members.isFirst(each))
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
    await restoreSecurity(kit, beginning.security)
    secured?.users?.reset()
    await renew(kit, beginning)
    kit.consumers.noteReset(await endsOf(kit, beginning.topics))
  } finally {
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

async function renew(kit: Kit, { topics, seeds }: Beginning): Promise<void> {
  const image = kit.image()
  const old = image && kit.topicUsers.needEpochs() && Array.from(image.topics(), remembered)
  const hadGroups = image?.topicByName(OFFSETS_TOPIC) !== undefined
  const kept = image ? await untouchedTopics(topics, image, kit.brokers()) : new Set<string>()
  // The registry clears its topic itself, because that must keep the highest ids.
  if (kit.registry !== undefined) kept.add(SCHEMAS_TOPIC)
  if (image !== undefined) {
    // Quotas go first, because they could throttle the other steps.
    await resetQuotas(kit, image)
    const names = Array.from(image.topics(), ({ name }) => name).filter((name) => !kept.has(name))
    await deleteInBatches(
      kit.client(),
      names,
      (name) => image.topicByName(name)?.partitionCount() ?? 1,
    )
    await resetConfigs(kit, image)
  }
  await kit.registry?.reset()
  const missing = Object.entries(topics).filter(([name]) => !kept.has(name))
  if (kit.registry) await seeds?.(kit.registry.send)
  const encoded = await withEncodedRecords(kit.registry, Object.fromEntries(missing))
  await seedTopics(kit.client(), encoded, kit.until)
  if (old) await keepLeaderEpochs(kit, old)
  if (!hadGroups) return
  // A coordinator forgets its groups only after its broker has deleted the replicas.
  for (const { group } of await listGroups(kit.client())) await kit.until.group(group, 'Dead')
}
