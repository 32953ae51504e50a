/** The definition of a configuration, and its types. */
import type { NodeConfigName } from './names.ts'

export type ConfigType =
  'boolean' | 'string' | 'int' | 'short' | 'long' | 'double' | 'list' | 'class' | 'password'

/**
 * The mode says which dynamic values a broker applies. 'internal' means read-only and never
 * described.
 */
export type UpdateMode = 'read-only' | 'cluster-wide' | 'per-broker' | 'per-resource' | 'internal'

export type ConfigDefinition<Name extends string = string> = {
  name: Name
  type: ConfigType
  mode: UpdateMode
  /** The text of Kafka's default, or null if there is none. */
  defaultValue: string | null
  required: boolean
  bound: ConfigBound | null
  /** The broker configuration that applies if the topic or group does not set its own. */
  brokerSynonym: NodeConfigName | null
}

/** The operations of IncrementalAlterConfigs (KIP-339). */
export const configOperations = { set: 0, delete: 1, append: 2, subtract: 3 } as const

/** The valid values. */
export type ConfigBound =
  | { kind: 'range'; min: number; max: number; or: number | null }
  | { kind: 'oneOf'; values: string[]; anyCase: boolean }
  | { kind: 'nonEmpty' }
  | { kind: 'nonZero' }
  | { kind: 'throttledReplicas' }
  | { kind: 'offsetReset' }

/** Kafka's ConfigResource types. */
export type ConfigResource = { type: 'topic' | 'broker' | 'group' | 'client-metrics'; name: string }

/** Kafka's codes for these types, and for the loggers of a node. */
export const configResourceCodes = {
  topic: 2,
  broker: 4,
  'broker-logger': 8,
  'client-metrics': 16,
  group: 32,
}
