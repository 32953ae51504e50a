/**
 * The configuration of a topic's logs, in bytes and ms: the topic's overrides, then the broker's
 * configuration.
 *
 * Source: Kafka 4.4, `LogConfig` and its synonyms. `log.retention.hours`, `.minutes` and `.ms` are
 *         one setting.
 */

import { reject } from '../../transport/protocol/errors.ts'
import type { LogConfig } from '../ports/partition-log.ts'
import type { Config } from './config.ts'
import { topicConfigDefinition } from './definitions.ts'
import type { NodeConfigName, TopicConfigName } from './names.ts'
import { AS_KAFKA_3, namingKafka3, withOlderBound, withoutRemoved } from './of-kafka-3.ts'
import type { ConfigDefinition } from './types.ts'
import { checkedValue, type ParsedValue, parseValue } from './validation.ts'

type Overrides = ReadonlyMap<string, string>

const MINUTE_MS = 60_000
const HOUR_MS = 60 * MINUTE_MS

/** The first alternative that is set applies, converted to ms. */
function milliseconds(
  config: Config,
  ...alternatives: [name: NodeConfigName<'int'>, unitMs: number][]
): string {
  for (const [name, unitMs] of alternatives) {
    const { value } = config.raw(name)
    if (value !== null) return unitMs === 1 ? value : `${config.int(name) * unitMs}`
  }
  return '-1'
}

const inheritedTimes: Record<string, (config: Config) => string> = {
  'retention.ms': (config) => {
    const text = milliseconds(
      config,
      ['log.retention.ms', 1],
      ['log.retention.minutes', MINUTE_MS],
      ['log.retention.hours', HOUR_MS],
    )
    return text.trim().startsWith('-') ? '-1' : text
  },
  'segment.ms': (config) => milliseconds(config, ['log.roll.ms', 1], ['log.roll.hours', HOUR_MS]),
  'segment.jitter.ms': (config) =>
    milliseconds(config, ['log.roll.jitter.ms', 1], ['log.roll.jitter.hours', HOUR_MS]),
  'flush.ms': (config) =>
    milliseconds(config, ['log.flush.interval.ms', 1], ['log.flush.scheduler.interval.ms', 1]),
}

function definitionOf(name: string): ConfigDefinition {
  return (
    topicConfigDefinition(name) ?? reject('INVALID_CONFIG', `Unknown topic config name: ${name}`)
  )
}

/** The value of `name` for a topic that does not set it, or null if there is none. */
export function inheritedTopicConfig(config: Config, name: string): string | null {
  const { brokerSynonym, defaultValue } = definitionOf(name)
  const time = inheritedTimes[name]
  if (time !== undefined) return time(config)
  return brokerSynonym === null ? defaultValue : config.raw(brokerSynonym).value
}

/**
 * Rejects overrides that are unknown, have the wrong type, are out of bounds or contradict each
 * other.
 *
 * @param overrides - all overrides that the topic would have
 * @param isMigrating - brokers in ZooKeeper mode may still run
 * @throws KafkaError INVALID_CONFIG
 */
export function validateTopicConfigs(
  config: Config,
  overrides: Overrides,
  isMigrating = false,
): void {
  const isKafka3 = config.bool(AS_KAFKA_3)
  const values = new Map<string, ParsedValue>()
  for (const [name, text] of isKafka3 || isMigrating ? withoutRemoved(overrides) : overrides) {
    const check = () => checkedValue(withOlderBound(definitionOf(name), isKafka3), text)
    values.set(name, namingKafka3(name, text, check))
  }
  if (values.get('remote.storage.enable') === true) {
    reject('INVALID_CONFIG', 'remote.storage.enable: tiered storage is not offered')
  }
  const { minCompactionLagMs, maxCompactionLagMs } = lags(config, overrides)
  if (minCompactionLagMs > maxCompactionLagMs) {
    reject(
      'INVALID_CONFIG',
      `min.compaction.lag.ms (${minCompactionLagMs}) is above max.compaction.lag.ms (${maxCompactionLagMs})`,
    )
  }
}

/** The effective value: the topic's override, the broker's configuration or the default. */
function effective(
  config: Config,
  overrides: Overrides,
  name: TopicConfigName,
): ParsedValue | null {
  const text = overrides.get(name) ?? inheritedTopicConfig(config, name)
  return text === null ? null : parseValue(name, definitionOf(name).type, text)
}

const lags = (config: Config, overrides: Overrides) => ({
  minCompactionLagMs: effective(config, overrides, 'min.compaction.lag.ms') as number,
  maxCompactionLagMs: effective(config, overrides, 'max.compaction.lag.ms') as number,
})

/** An effective number, such as `min.insync.replicas`. */
export const topicInt = (
  config: Config,
  overrides: Overrides,
  name: TopicConfigName<'int'>,
): number => effective(config, overrides, name) as number

/** An effective boolean, such as `unclean.leader.election.enable`. */
export const topicBool = (
  config: Config,
  overrides: Overrides,
  name: TopicConfigName<'bool'>,
): boolean => effective(config, overrides, name) as boolean

/** @param overrides - valid ones: they were checked before they were written to the metadata log */
export function effectiveTopicConfig(config: Config, overrides: Overrides): LogConfig {
  const int = (name: TopicConfigName<'int'>) => effective(config, overrides, name) as number
  const value = <T>(name: TopicConfigName) => effective(config, overrides, name) as T
  const compressionType = value<LogConfig['compressionType']>('compression.type')
  // In Kafka 3.9, the older name applies where the newer ones set no limit.
  const differenceMs =
    config.bool(AS_KAFKA_3) && overrides.get('message.timestamp.difference.max.ms')
  const timestampLimit = (name: TopicConfigName<'int'>) =>
    differenceMs && int(name) >= Number.MAX_SAFE_INTEGER
      ? Math.min(int(name), Number(differenceMs))
      : int(name)
  const hasLevel =
    compressionType === 'gzip' || compressionType === 'lz4' || compressionType === 'zstd'
  return {
    segmentBytes: value<number | null>('internal.segment.bytes') ?? int('segment.bytes'),
    segmentMs: int('segment.ms'),
    segmentJitterMs: int('segment.jitter.ms'),
    segmentIndexBytes: int('segment.index.bytes'),
    indexIntervalBytes: int('index.interval.bytes'),
    retentionBytes: Math.max(-1, int('retention.bytes')),
    retentionMs: int('retention.ms'),
    maxMessageBytes: int('max.message.bytes'),
    maxDecompressedMessageBytes: int('max.decompressed.message.bytes'),
    cleanupPolicy: value<LogConfig['cleanupPolicy']>('cleanup.policy'),
    messageTimestampType: value<LogConfig['messageTimestampType']>('message.timestamp.type'),
    messageTimestampBeforeMaxMs: timestampLimit('message.timestamp.before.max.ms'),
    messageTimestampAfterMaxMs: timestampLimit('message.timestamp.after.max.ms'),
    compressionType,
    compressionLevel: hasLevel ? int(`compression.${compressionType}.level`) : undefined,
    fileDeleteDelayMs: int('file.delete.delay.ms'),
    flushMessages: int('flush.messages'),
    flushMs: int('flush.ms'),
    flushesBeforeCommit: config.bool('log.flush.before.commit'),
    deleteRetentionMs: int('delete.retention.ms'),
    minCompactionLagMs: int('min.compaction.lag.ms'),
    maxCompactionLagMs: int('max.compaction.lag.ms'),
    minCleanableDirtyRatio: value<number>('min.cleanable.dirty.ratio'),
    producerIdExpirationMs: config.int('producer.id.expiration.ms'),
  }
}
