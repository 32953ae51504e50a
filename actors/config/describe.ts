/**
 * Describes configurations for DescribeConfigs: the value, its source and all synonyms, strongest
 * first (KIP-226).
 *
 * As in Kafka, the list of synonyms is empty if the setting is set only by its other names. Values
 * are spelled as parsed, but those of brokers stay as typed in synonyms and in the cluster's defaults.
 */

import { match } from 'ts-pattern'
import type { ConfigSource, LayeredConfig } from './config.ts'
import {
  brokerConfigDefinition,
  brokerDefinitions,
  brokerSynonyms,
  clientMetricsDefinitions,
  groupDefinitions,
  overriddenBy,
  samsaDefinitions,
  topicDefinitions,
} from './definitions.ts'
import type { NodeConfigName } from './names.ts'
import { AS_KAFKA_3, removedTopicConfigs } from './of-kafka-3.ts'
import { asParsed } from './spelling.ts'
import { inheritedTopicConfig } from './topic-config.ts'
import type { ConfigDefinition, ConfigType } from './types.ts'
import { holdsPrivateKey } from './validation.ts'

/** The codes of `ConfigSource` in DescribeConfigs. */
export const configSources = {
  unknown: 0,
  dynamicTopic: 1,
  dynamicBroker: 2,
  dynamicDefaultBroker: 3,
  staticBroker: 4,
  default: 5,
  dynamicBrokerLogger: 6,
  clientMetrics: 7,
  group: 8,
} as const

const typeCodes: Record<ConfigType, number> = {
  boolean: 1,
  string: 2,
  int: 3,
  short: 4,
  long: 5,
  double: 6,
  list: 7,
  class: 8,
  password: 9,
}

const UNKNOWN_TYPE = 0

export type ConfigSynonym = { name: string; value: string | null; source: number }

export type DescribedConfig = {
  name: string
  value: string | null
  readOnly: boolean
  configSource: number
  isSensitive: boolean
  synonyms: ConfigSynonym[]
  configType: number
}

const sourceCode = (source: ConfigSource): number =>
  match(source)
    .with('dynamic-broker', () => configSources.dynamicBroker)
    .with('dynamic-default', () => configSources.dynamicDefaultBroker)
    .with('static', () => configSources.staticBroker)
    .with('default', () => configSources.default)
    .exhaustive()

/**
 * All values that are set for `name` or a synonym, strongest first. The list begins with the first
 * value of `name`.
 */
function synonymsOf(config: LayeredConfig, name: string, sensitive: boolean): ConfigSynonym[] {
  const entries = brokerSynonyms(name).flatMap((synonym) =>
    config.layers(synonym).map(({ value, source }) => ({
      name: synonym,
      value: sensitive ? null : value,
      source: sourceCode(source),
    })),
  )
  const ordered = entries.sort((a, b) => a.source - b.source)
  const own = ordered.findIndex((entry) => entry.name === name)
  return own < 0 ? [] : ordered.slice(own)
}

const parsed = (type: ConfigType, text: string | null) =>
  text === null ? null : asParsed(type, text)

const described = ({ mode }: ConfigDefinition) => mode !== 'internal'

/**
 * Describes the configurations of topics. Internal ones are shown only if they are set.
 *
 * @param spelling - CreateTopics returns the values as they were typed
 * @returns a function to call with the overrides of each topic, so that inherited values are looked up
 *   once per request
 */
export function topicConfigDescriber(
  config: LayeredConfig,
  spelling: 'parsed' | 'typed' = 'parsed',
): (overrides: ReadonlyMap<string, string>) => DescribedConfig[] {
  const spelled = (type: ConfigType, text: string | null) =>
    spelling === 'parsed' ? parsed(type, text) : text
  const inherited = [...topicDefinitions.values()].map((definition) => {
    const { name, type, brokerSynonym } = definition
    const synonyms = brokerSynonym === null ? [] : synonymsOf(config, brokerSynonym, false)
    const value = spelled(type, inheritedTopicConfig(config, name))
    const known: DescribedConfig = { ...resourceConfig(name, type, synonyms), value }
    return { known, type, isShownUnset: described(definition) }
  })
  for (const [name, { type }] of config.bool(AS_KAFKA_3) ? removedTopicConfigs : [])
    inherited.push({ known: resourceConfig(name, type, []), type, isShownUnset: false })
  return (overrides) =>
    inherited.flatMap(({ known, type, isShownUnset }) => {
      const { name, synonyms } = known
      const own = overrides.get(name)
      if (own === undefined) return isShownUnset ? known : []
      const value = spelled(type, own)
      const source = configSources.dynamicTopic
      const all = [{ name, value, source }, ...synonyms]
      return { ...known, value, configSource: source, synonyms: all }
    })
}

/** DescribeConfigs shows the values of Samsa's own booleans. It hides the others, because a URL can hold a password. */
const ownBooleans = new Map([...samsaDefinitions].filter(([, { type }]) => type === 'boolean'))

const typeOf = (name: string) =>
  (brokerConfigDefinition(overriddenBy(name) ?? name) ?? ownBooleans.get(name))?.type

/**
 * Passwords and unknown names are never shown. Neither is a private key that an earlier release accepted
 * instead of a file name.
 */
const isSensitive = (name: string, values: string[] = []): boolean =>
  (typeOf(name) ?? 'password') === 'password' || values.some(holdsPrivateKey)

function describeBrokerConfig(
  config: LayeredConfig,
  definition: ConfigDefinition<NodeConfigName>,
): DescribedConfig {
  const { name, type, mode } = definition
  const sensitive = isSensitive(name)
  const synonyms = synonymsOf(config, name, sensitive)
  return {
    name,
    value: sensitive ? null : parsed(type, config.raw(name).value),
    readOnly: mode === 'read-only' || mode === 'internal',
    configSource: synonyms[0]?.source ?? configSources.default,
    isSensitive: sensitive,
    synonyms,
    configType: typeCodes[type],
  }
}

/** Describes a listener's override, or an unknown name, which may hold a plug-in's secret. */
function describeForeignConfig(config: LayeredConfig, name: string): DescribedConfig {
  const type = typeOf(name)
  const values = config.layers(name).map(({ value }) => value)
  const sensitive = isSensitive(name, values)
  const synonyms = synonymsOf(config, name, sensitive)
  return {
    name,
    value: synonyms[0]?.value ?? null,
    readOnly: true,
    configSource: synonyms[0]?.source ?? configSources.default,
    isSensitive: sensitive,
    synonyms,
    configType: type === undefined ? UNKNOWN_TYPE : typeCodes[type],
  }
}

/** The configuration of this broker. */
export const describeBrokerConfigs = (config: LayeredConfig): DescribedConfig[] => [
  ...[...brokerDefinitions.values()]
    .filter((definition) => described(definition))
    .filter(({ name }) => !isThrottle(name) || config.raw(name).source !== 'default')
    .map((definition) => describeBrokerConfig(config, definition)),
  // An operator must be able to see whether a broker syncs, also if its file does not say so.
  ...[...new Set(['log.flush.before.commit', ...config.names()])]
    .filter((name) => !brokerDefinitions.has(name))
    .map((name) => {
      const own = ownBooleans.get(name)
      return own ? describeBrokerConfig(config, own) : describeForeignConfig(config, name)
    }),
]

/** Replication throttles are not in the node's file. They are shown only if they are set. */
export const isThrottle = (name: string): boolean =>
  /^(leader|follower)\.replication\.throttled\.rate$/.test(name) ||
  name === 'replica.alter.log.dirs.io.max.bytes.per.second'

/** The dynamic values that apply to all brokers (resource name ''). */
export function describeClusterConfigs(values: ReadonlyMap<string, string>): DescribedConfig[] {
  return [...values].map(([name, value]) => {
    const sensitive = isSensitive(name, [value])
    const shown = sensitive ? null : value
    return {
      name,
      value: shown,
      readOnly: false,
      configSource: configSources.dynamicDefaultBroker,
      isSensitive: sensitive,
      synonyms: [{ name, value: shown, source: configSources.dynamicDefaultBroker }],
      configType: typeCodes[typeOf(name) ?? 'string'],
    }
  })
}

/**
 * The configuration of a group. Values that are not set are inherited from the broker's
 * configuration for this kind of group.
 */
export const describeGroupConfigs = (
  config: LayeredConfig,
  values: ReadonlyMap<string, string>,
): DescribedConfig[] =>
  [...groupDefinitions.values()].flatMap((definition) => {
    const { name, type, brokerSynonym, defaultValue } = definition
    const own = values.get(name)
    if (own === undefined && !described(definition)) return []
    const inherited =
      brokerSynonym === null
        ? [{ name, value: defaultValue, source: configSources.default }]
        : synonymsOf(config, brokerSynonym, false)
    const synonyms =
      own === undefined
        ? inherited
        : [{ name, value: asParsed(type, own), source: configSources.group }, ...inherited]
    return resourceConfig(name, type, synonyms)
  })

/**
 * A subscription to client metrics. Values that are not set have their default, without synonyms.
 */
export const describeClientMetrics = (values: ReadonlyMap<string, string>): DescribedConfig[] =>
  [...clientMetricsDefinitions.values()].map(({ name, type, defaultValue }) => {
    const own = values.get(name)
    if (own === undefined) return { ...resourceConfig(name, type, []), value: defaultValue }
    return resourceConfig(name, type, [
      { name, value: asParsed(type, own), source: configSources.clientMetrics },
    ])
  })

const resourceConfig = (
  name: string,
  type: ConfigType,
  synonyms: ConfigSynonym[],
): DescribedConfig => ({
  name,
  value: parsed(type, synonyms[0]?.value ?? null),
  readOnly: false,
  configSource: synonyms[0]?.source ?? configSources.default,
  isSensitive: false,
  synonyms,
  configType: typeCodes[type],
})
