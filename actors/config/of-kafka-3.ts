/**
 * What Kafka 3.9 accepts and Kafka 4 does not: three topic configurations, and small segments. A cluster takes all of it
 * if it stands in for such a release. During a migration it takes the three names, which brokers in ZooKeeper mode obey.
 */
import { KafkaError, reject } from '../../transport/protocol/errors.ts'
import type { ConfigDefinition, ConfigType } from './types.ts'
import { parseBound } from './validation.ts'

export const AS_KAFKA_3 = 'internal.kafka3.configs.enable'

const SEGMENT_BYTES_MIN = 14

const RELEASES = String.raw`0\.(8\.[0-2]|9\.0|10\.[0-2]|11\.0)|1\.[01]|2\.[0-8]|3\.\d`
/** The `-IV` versions that Kafka 3.9 accepts. */
const STEPS = [
  String.raw`(0\.10\.2|1\.[01]|2\.[56]|3\.[12489])-IV0`,
  String.raw`(0\.10\.0|2\.[02348]|3\.0)-IV[01]`,
  String.raw`(0\.10\.1|0\.11\.0|2\.[17]|3\.[56])-IV[0-2]`,
  String.raw`3\.3-IV[0-3]|3\.7-IV[0-4]`,
]

/** An old broker does not start if a topic has another value than these. */
export const removedTopicConfigs = new Map<string, { type: ConfigType; valid: RegExp }>([
  ['message.downconversion.enable', { type: 'boolean', valid: /^(true|false)$/i }],
  [
    'message.format.version',
    { type: 'string', valid: RegExp(`^(${RELEASES})(\\.\\d+)?$|^(${STEPS.join('|')})$`) },
  ],
  [
    'message.timestamp.difference.max.ms',
    { type: 'long', valid: /^(\d{1,18}|9223372036854775807)$/ },
  ],
])

/**
 * @returns the values that remain to be validated
 * @throws KafkaError INVALID_CONFIG
 */
export function withoutRemoved(values: ReadonlyMap<string, string>) {
  for (const [name, { valid }] of removedTopicConfigs) {
    const value = values.get(name)
    if (value === undefined || valid.test(value.trim())) continue
    reject('INVALID_CONFIG', `Invalid value ${value} for configuration ${name}`)
  }
  return new Map([...values].filter(([name]) => !removedTopicConfigs.has(name)))
}

export const withOlderBound = (
  definition: ConfigDefinition,
  isKafka3: boolean,
): ConfigDefinition =>
  isKafka3 && /^(log\.)?segment\.bytes$/.test(definition.name)
    ? { ...definition, bound: parseBound(`[${SEGMENT_BYTES_MIN},...]`) }
    : definition

/** Adds the way out to the error for a topic configuration that only Kafka 4 rejects. */
export function namingKafka3<T>(name: string, text: string, check: () => T): T {
  try {
    return check()
  } catch (why) {
    const isSmall =
      name === 'segment.bytes' && Number(text) >= SEGMENT_BYTES_MIN && Number(text) < 2 ** 20
    if (!(why instanceof KafkaError) || !(isSmall || removedTopicConfigs.has(name))) throw why
    return reject(
      why.code,
      `${why.message}. Only Kafka 3 accepts this; for tests, start Samsa with --kafka-version 3.9`,
    )
  }
}
