/**
 * The `KAFKA_*` variables of a container. Each reader removes those that it understands, so that the rest
 * can be reported.
 *
 * Source: the images apache/kafka (KafkaDockerWrapper), confluentinc/cp-kafka and bitnami/kafka.
 */
import { interBrokerListenerOf } from '../../actors/config/config.ts'
import { nodeConfigDefinition } from '../../actors/config/definitions.ts'
import { misconfigured } from '../../runtime/config/config-error.ts'
import { readText, secretOf } from '../../runtime/config/file-text.ts'
import { propertiesOf } from '../../runtime/config/properties.ts'
import { UserError } from '../../util/user-error.ts'

export type EnvVariables = Readonly<Record<string, string | undefined>>

export type PropertiesDraft = {
  /** The variables that no reader has taken yet. */
  left: Map<string, string>
  properties: Map<string, string>
  /** The variable behind each property, for messages. */
  sources: Map<string, string>
  warnings: string[]
}

const ofKafka =
  /^(KAFKA_(?!HOME$)|SCHEMA_REGISTRY_|SAMSA_(?!TOPICS$)\w*TOPIC|JMX_PORT$|CLUSTER_ID$|ALLOW_PLAINTEXT_LISTENER$)/
const script = /^((KAFKA_\w+|HOSTNAME|PORT|BROKER_ID|RACK)_COMMAND|CUSTOM_INIT_SCRIPT)$/

/** Kubernetes and Docker's links add these for each service, such as one that is called kafka. */
const isInjected = (name: string, value: string): boolean =>
  /_(SERVICE_(HOST|PORT(_\w+)?)|PORT_\d+_(TCP|UDP)(_\w+)?)$/.test(name) ||
  (name.endsWith('_PORT') && /^(tcp|udp):\/\//.test(value))

/** Compose passes an unset variable as an empty text. Only for these does empty have a meaning. */
const mayBeEmpty = /_(IDENTIFICATION_ALGORITHM|CLEANUP_POLICY)$/

export function propertiesDraftOf(env: EnvVariables): PropertiesDraft {
  const left = new Map<string, string>()
  for (const name of Object.keys(env).sort()) {
    const value = env[name]?.trim() ?? ''
    if (value === '' && !mayBeEmpty.test(name)) continue
    if (script.test(name)) {
      misconfigured(
        `${name}: Samsa does not run this shell command; remove it, and write its result instead`,
      )
    }
    if (ofKafka.test(name) && !isInjected(name, value)) left.set(name, value)
  }
  return { left, properties: new Map(), sources: new Map(), warnings: [] }
}

export function takeVariable({ left }: PropertiesDraft, variable: string): string | undefined {
  const value = left.get(variable)
  left.delete(variable)
  return value
}

export function setIfAbsent(
  draft: PropertiesDraft,
  name: string,
  value: string | undefined,
  source?: string,
) {
  if (value === undefined || draft.properties.has(name)) return
  draft.properties.set(name, value)
  if (source !== undefined) draft.sources.set(name, source)
}

/**
 * Rejects two variables with different values. The images differ in which wins, and a guess is
 * unsafe.
 */
export function setSecurityDefault(
  draft: PropertiesDraft,
  name: string,
  value: string | undefined,
  source: string,
) {
  const other = draft.sources.get(name)
  if (value !== undefined && other?.startsWith('KAFKA_') && draft.properties.get(name) !== value) {
    misconfigured(`${other} and ${source} differ; remove one of them`)
  }
  setIfAbsent(draft, name, value, source)
}

export const commaSeparated = (list = ''): string[] =>
  list.split(',').flatMap((entry) => entry.trim() || [])

/** `_` stands for a dot, `__` for an underscore and `___` for a hyphen. */
export const configNameOf = (variable: string): string =>
  variable
    .replace(/^KAFKA_(CFG_)?/, '')
    .toLowerCase()
    .replace(/_{1,3}/g, ({ length }) => '._-'.charAt(length - 1))

/** The variable that has set a configuration, or the one that would. */
export const variableOf = ({ sources }: PropertiesDraft, name: string): string =>
  sources.get(name) ??
  `KAFKA_${name.replace(/[._-]/g, (sign) => '_'.repeat('._-'.indexOf(sign) + 1)).toUpperCase()}`

/** A name without a dot, such as `listeners`, may also be an ordinary word. */
const configNames = /^[a-z]+(?=: )|(?<![\w./'=-])[a-z]+(\.[\w-]+)+(?![\w/'-])/g

export const inVariables = (draft: PropertiesDraft, text: string): string =>
  text.replace(configNames, (name) =>
    draft.sources.has(name) || nodeConfigDefinition(name) ? variableOf(draft, name) : name,
  )

export const interBrokerOf = ({ properties }: PropertiesDraft): string =>
  interBrokerListenerOf({ text: (name) => properties.get(name) })

export function protocolAt({ properties }: PropertiesDraft, listener: string): string {
  const pairs = commaSeparated(properties.get('listener.security.protocol.map')?.toUpperCase())
  const found = pairs.map((pair) => pair.split(/\s*:\s*/)).find(([name]) => name === listener)
  return found?.[1] ?? listener
}

/**
 * The images copy each value into a property file, so a backslash escapes the next character or
 * continues the line. Other line breaks stay, as those of a PEM text must.
 */
export function variableText(variable: string, written: string): string {
  if (!written.includes('\\')) return written
  const line = `${variable}=${written.replace(/(?<![\\\r])\r?\n/g, '\\n')}`
  return propertiesOf(line, 'environment')[0]?.value ?? ''
}

const adviceByCode = new Map([
  ['EACCES', 'let the user of the container read it'],
  ['EISDIR', 'Docker mounts a directory if the file is missing on the host, so correct that path'],
])

/** @param ifMissing - the advice if there is no such file */
export function fileText(
  variable: string,
  path: string,
  { ifMissing = 'mount the file there', read = readText } = {},
): string {
  try {
    return read(path)
  } catch (why) {
    if (why instanceof UserError) return misconfigured(`${variable}: ${why.message}`)
    const { code = '' } = why as NodeJS.ErrnoException
    const advice = adviceByCode.get(code) ?? ifMissing
    return misconfigured(`${variable}: cannot read ${path} (${code}); ${advice}`)
  }
}

export const secretIn = (variable: string, path: string): string =>
  secretOf(
    fileText(variable, path, {
      ifMissing: 'name a file that holds the password, and mount it there',
    }),
  )
