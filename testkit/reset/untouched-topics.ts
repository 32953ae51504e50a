/** Finds the topics that a reset need not create again, because nothing has happened to them. */
import type { BrokerHost } from '../../actors/apis/hosts/broker.ts'
import type { MetadataImage } from '../../actors/metadata/image.ts'
import { nextTurn } from '../../runtime/system/clock.ts'
import type { TopicOptions, TopicsToCreate } from '../topics/topics.ts'

/** Checking this many takes a few milliseconds. */
const PARTITIONS_PER_TURN = 5_000

/** A partition has epoch 0 until its first change. */
function isAsCreated(image: MetadataImage, name: string, wanted: TopicOptions): boolean {
  const { replicas = [], config = {}, records = [] } = wanted
  const topic = image.topicByName(name)
  const configs = image.configs({ type: 'topic', name })
  return (
    records.length === 0 &&
    wanted.groups === undefined &&
    topic?.partitionCount() === replicas.length &&
    configs.size === Object.keys(config).length &&
    Object.entries(config).every(([key, value]) => configs.get(key) === String(value)) &&
    replicas.every((ids, index) => {
      const state = topic.partition(index)
      return (
        state?.partitionEpoch === 0 &&
        state.isr.length === ids.length &&
        state.replicas.length === ids.length &&
        state.replicas.every((id, index) => id === ids[index])
      )
    })
  )
}

/**
 * A replica that is not loaded has no records, and no client waits for it. In a small cluster all
 * replicas are loaded, so no topic is found there.
 *
 * @param topics - with their `replicas`
 */
export async function untouchedTopics(
  topics: TopicsToCreate,
  image: MetadataImage,
  brokers: readonly BrokerHost[],
): Promise<Set<string>> {
  const loaded = new Set<string>()
  for (const { replicas } of brokers) for (const { topic } of replicas.loaded()) loaded.add(topic)
  const untouched = new Set<string>()
  let seen = 0
  for (const [name, wanted] of Object.entries(topics)) {
    if (loaded.has(name)) continue
    if (isAsCreated(image, name, wanted)) untouched.add(name)
    seen += wanted.replicas?.length ?? 0
    if (seen < PARTITIONS_PER_TURN) continue
    seen = 0
    await nextTurn()
  }
  return untouched
}
