/** Creates the topics of the options at a start. A data directory may have them from an earlier one. */
import { effectiveTopicConfig } from '../../actors/config/topic-config.ts'
import type { MetadataImage } from '../../actors/metadata/image.ts'
import { unlessCode } from '../../runtime/client/failures.ts'
import type { RecordToSend } from '../../runtime/client/input/record-options.ts'
import { zonedTimeOf } from '../../runtime/client/time.ts'
import { type Disk, exists } from '../../runtime/system/disk/disk.ts'
import { KafkaError } from '../../transport/protocol/errors.ts'
import { join } from '../../util/platform/paths.ts'
import { UserError } from '../../util/user-error.ts'
import type { Kit } from '../kit.ts'
import { type Encoding, withEncodedRecords } from '../registry/serializers.ts'
import {
  deleteInBatches,
  seedTopics,
  type TopicOptions,
  type TopicsToCreate,
} from '../topics/topics.ts'

/**
 * Lists the topics that a start is filling. If it is killed, they may lack records. No client has used
 * them, so the next start creates them again.
 */
export const UNFINISHED = 'unfinished-topics'

export const hasUnfinishedTopics = (disk: Disk, dataDir: string): boolean =>
  exists(disk, join(dataDir, UNFINISHED))

type DataDirPorts = { dataDir: string; disk: Disk; warn(text: string): void }

/** Call it while clients are paused. */
export async function createFirstTopics(
  kit: Kit,
  topics: TopicsToCreate,
  { dataDir, disk, warn }: DataDirPorts,
  encoding: Encoding,
): Promise<void> {
  const file = join(dataDir, UNFINISHED)
  const isThere = (name: string) => kit.image()?.topicByName(name) !== undefined
  const unfinished = new Set(disk.readFile(file)?.toString().split('\n'))
  const missing = Object.entries(topics).filter(([name]) => unfinished.has(name) || !isThere(name))
  for (const [name, wanted] of Object.entries(topics)) {
    const difference = unfinished.has(name) ? undefined : differenceOf(name, wanted, kit.image())
    if (difference === undefined) continue
    warn(
      `the topic ${name} stays as it is, with ${difference}; delete it, and the next start creates it anew`,
    )
  }
  if (missing.length + unfinished.size === 0) return
  const encoded = await withEncodedRecords(kit.registry, Object.fromEntries(missing), encoding)
  await deleteInBatches(kit.client(), [...unfinished].filter(isThere))
  const filled = missing.flatMap(([name, { records }]) => (records?.length ? name : []))
  disk.writeFile(file, Buffer.from(filled.join('\n')))
  const finish = () => {
    disk.unlink(file)
    disk.syncDirectory(dataDir)
  }
  try {
    await (await seedTopics(kit.client(), encoded, kit.until)).commitGroups()
  } catch (why) {
    // Kafka may run in this directory next, and a later start would delete the records of its clients.
    await deleteIfCreated(kit, filled).then(finish, () => {})
    if (!(why instanceof KafkaError)) throw why
    throw Object.assign(new UserError(why.message, { cause: why }), { code: why.code })
  }
  finish()
}

/** Retention would soon delete records with old timestamps. Their topics get none, unless the options set one. */
export function keepingOldRecords(
  kit: Kit,
  {
    topics = {},
    config: ofNodes = {},
  }: { topics?: TopicsToCreate | undefined; config?: object | undefined },
): TopicsToCreate {
  const [broker] = kit.brokers()
  const isChosen = Object.keys(ofNodes).some((name) =>
    /^log\.retention\.(ms|minutes|hours)$/.test(name),
  )
  if (broker === undefined || isChosen) return topics
  const oldestMs =
    kit.clock.steady.now() - effectiveTopicConfig(broker.config, new Map()).retentionMs
  const isOld = ({ timestamp: time }: RecordToSend) => {
    const ms = zonedTimeOf(time) ?? Number(time ?? -1)
    return ms >= 0 && ms < oldestMs
  }
  const kept = Object.entries(topics).map(([name, topic]) => {
    const isAtRisk = topic.records?.some(isOld) && kit.image()?.topicByName(name) === undefined
    return [name, isAtRisk ? { ...topic, config: { 'retention.ms': -1, ...topic.config } } : topic]
  })
  return Object.fromEntries(kept)
}

/** Queries the controller, because the image may not have a new topic yet. */
async function deleteIfCreated(kit: Kit, names: readonly string[]): Promise<void> {
  for (const name of names) {
    await deleteInBatches(kit.client(), [name]).catch(unlessCode('UNKNOWN_TOPIC_OR_PARTITION'))
  }
}

function differenceOf(name: string, wanted: TopicOptions, image: MetadataImage | undefined) {
  const topic = image?.topicByName(name)
  if (topic === undefined) return undefined
  const { replicas, partitions = replicas?.length, replicationFactor, config = {} } = wanted
  const configs = image?.configs({ type: 'topic', name })
  const compared: [what: string, found: unknown, given: unknown][] = [
    ['partitions', topic.partitionCount(), partitions],
    ['replicationFactor', topic.partition(0)?.replicas.length, replicationFactor],
  ]
  const all = compared.filter(([, , given]) => given !== undefined && given !== -1)
  for (const [key, value] of Object.entries(config)) all.push([key, configs?.get(key), value])
  const [what, found, given] = all.find((each) => String(each[1]) !== String(each[2])) ?? []
  return what && `${what}=${found ?? 'the default'} and not ${given}`
}
