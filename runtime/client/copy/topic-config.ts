/** The configuration that the copy of a topic gets. */
import type { Client } from '../client.ts'
import { describeConfigs } from '../configs.ts'
import { unlessCode } from '../failures.ts'
import { planTopic } from '../topics.ts'

/** They would change or reject the copied records, or they describe the source's brokers or their vendor. */
const LEFT_OUT =
  /^(message\.timestamp\.(type|before\.max\.ms|difference\.max\.ms)|message\.(format\.version|downconversion\.enable)|min\.insync\.replicas|\w+\.replication\.throttled\.replicas)$/
const OF_KAFKA =
  /^(cleanup|compression|delete\.retention|file|flush|index|max\.(compaction|message)|message|min|preallocate|retention|segment|unclean)\b/

/** Kafka 4 rejects records that are more than an hour ahead. Earlier releases have no limit. */
const AFTER_MAX = { name: 'message.timestamp.after.max.ms', usual: '3600000' }
/** Kafka 4 rejects smaller segments. */
const SEGMENT_BYTES_MIN = 1024 * 1024

/** @returns undefined if the user may not read the configuration */
export async function configToCopy(client: Client, topic: string) {
  const all = await describeConfigs(client, { type: 'topic', name: topic }).catch(
    unlessCode('TOPIC_AUTHORIZATION_FAILED'),
  )
  if (all === undefined) return undefined
  const config: Record<string, string> = {}
  const leftOut: string[] = []
  for (const { name, value, source } of all) {
    const isSet =
      source !== 'DEFAULT_CONFIG' || (name === AFTER_MAX.name && value !== AFTER_MAX.usual)
    if (!isSet || value === null) continue
    const isTooSmall = name === 'segment.bytes' && Number(value) < SEGMENT_BYTES_MIN
    if (OF_KAFKA.test(name) && !LEFT_OUT.test(name) && !isTooSmall) config[name] = value
    else if (source === 'DYNAMIC_TOPIC_CONFIG') leftOut.push(name)
  }
  return { config, leftOut }
}

/** Kafka's defaults. Those of the target's brokers could replace timestamps, or compact records away. */
const KEEPING = new Map([
  ['message.timestamp.type', 'CreateTime'],
  ['cleanup.policy', 'delete'],
])

export type NewCopy = {
  topic: string
  partitions: number | undefined
  config: Record<string, string>
}

/** Asks what a missing topic would get, and adds to its `config` what keeps the records. @throws as `createTopic` */
export async function planCopy(client: Client, wanted: NewCopy) {
  const planned = await planTopic(client, wanted)
  for (const each of planned.configs) {
    const keeping = KEEPING.get(each.name)
    if (keeping === undefined || keeping === each.value || each.name in wanted.config) continue
    wanted.config[each.name] = keeping
    each.value = keeping
  }
  return planned
}
