/** Kafka's rule for the names of topics, and the names of its internal ones. */
const LENGTH_MAX = 249

/** Why a topic cannot have this name; undefined if it can. */
export function topicNameFault(name: string): string | undefined {
  if (name === '') return 'the empty string is not allowed'
  if (name === '.' || name === '..') return `'${name}' is not allowed`
  if (name.length > LENGTH_MAX) {
    return `it is longer than the max allowed length, ${LENGTH_MAX}: '${name}'`
  }
  if (/^[a-zA-Z0-9._-]+$/.test(name)) return undefined
  return `'${name}' has characters other than ASCII alphanumerics, '.', '_' and '-'`
}

export const isValidTopicName = (name: string): boolean => topicNameFault(name) === undefined

/** The Schema Registry keeps its schemas here. Kafka does not count this topic as internal. */
export const SCHEMAS_TOPIC = '_schemas'

/** The log of the metadata quorum, and the directory of its only partition. */
export const METADATA_TOPIC = '__cluster_metadata'
export const METADATA_DIR = `${METADATA_TOPIC}-0`

export const OFFSETS_TOPIC = '__consumer_offsets'
export const TRANSACTION_TOPIC = '__transaction_state'
export const SHARE_STATE_TOPIC = '__share_group_state'

const internalTopics = new Set([OFFSETS_TOPIC, TRANSACTION_TOPIC, SHARE_STATE_TOPIC])

export const isInternalTopic = (topic: string): boolean => internalTopics.has(topic)

const internalContents = new Map([
  [OFFSETS_TOPIC, 'the offsets of all groups'],
  [TRANSACTION_TOPIC, 'the state of all transactions'],
  [SHARE_STATE_TOPIC, 'the progress of all share groups'],
  [SCHEMAS_TOPIC, 'all schemas of the registry'],
])

/** Says what the cluster keeps in an internal topic or in `_schemas`; undefined for a user's topic. */
export const internalContentOf = (topic: string): string | undefined => internalContents.get(topic)
