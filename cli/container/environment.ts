/**
 * `--from-env`: the node that the variables of a container describe, as the images of Apache,
 * Confluent, Bitnami and wurstmeister read them.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { nodeConfig } from '../../runtime/config/config.ts'
import { ConfigError, configNameIn, misconfigured } from '../../runtime/config/config-error.ts'
import { hostNamesOf } from '../../runtime/config/console.ts'
import { likelyMistake } from '../../runtime/config/error-location.ts'
import { listenerSecurityOf } from '../../runtime/config/listener-security.ts'
import { brokerChannelOf } from '../../runtime/config/node-channels.ts'
import { readProperties } from '../../runtime/config/properties.ts'
import type { NodeConfig } from '../../runtime/config/types.ts'
import {
  checkJaasConfigured,
  dropMissingJaasFile,
  takeBitnamiUsers,
  takeJaasFile,
  takeUsersOfBrokers,
  zooKeeperLogin,
} from './authentication.ts'
import { takeBitnamiTls, takeSecretFiles } from './certificates.ts'
import { type HttpAddresses, putOwnListenerFirst, takeAddresses } from './embedded.ts'
import type { FirstStart } from './first-start.ts'
import { allowNames } from './hosts.ts'
import { completeLayout, securedListeners, usesTls } from './layout.ts'
import { forgive, likelyMistakes } from './mistakes.ts'
import { takeProperties, unusedVariables } from './properties.ts'
import {
  type Membership,
  type NamedZooKeeper,
  secureController,
  ZOOKEEPER_LOGIN,
} from './quorum.ts'
import { type TopicFromEnv, takeTopics } from './topics.ts'
import {
  commaSeparated,
  type EnvVariables,
  fileText,
  inVariables,
  type PropertiesDraft,
  propertiesDraftOf,
  setIfAbsent,
  takeVariable,
  variableOf,
} from './variables.ts'
import { completeLogDirs } from './volumes.ts'

export type FromEnvironment = FirstStart & {
  node: NodeConfig
  /** With references to `config.providers` as they were written. */
  properties: Map<string, string>
  /** The node is the whole cluster. */
  isAlone: boolean
  /** Only for a single node. They are not among its properties. */
  addresses: HttpAddresses
  topics: Map<string, TopicFromEnv>
  /** Where the node may discover other brokers. Until then, it counts as a single node. */
  zooKeeper: NamedZooKeeper | undefined
  /** In addition to the warnings of `node`. */
  warnings: string[]
  /** For the log, although nobody needs to act on them. */
  notes: string[]
  /** Replaces the names of configurations in a message by their variables. */
  reworded(text: string): string
}

export type ContainerInputs = {
  /** They replace the values of variables. */
  overrides?: ReadonlyMap<string, string>
  /** A property file, whose values the variables replace. */
  file?: string | undefined
  /** The `config` of a setup file, whose values the variables and the property file replace. */
  setup?: { file: string; config: object }
  /** Further names of the console. */
  allowedHosts?: readonly string[]
  /** Other nodes may join, whatever the variables say. */
  isOneOfSeveral?: boolean
  membership?: Membership
  /** The directory below which files are mounted. @default '/' */
  root?: string
}

const mountedFiles = ['mnt/shared', 'bitnami/kafka', 'opt/bitnami/kafka', 'opt/kafka'].map(
  (dir) => `${dir}/config/server.properties`,
)
const ofBitnami = /^KAFKA_(CFG_|(CLIENT|BROKER)_(USER|PASSWORD)|TLS_|KRAFT_BOOTSTRAP_SCRAM_)/
const clusterIds = ['CLUSTER_ID', 'KAFKA_KRAFT_CLUSTER_ID', 'KAFKA_CLUSTER_ID']

/** Accepts the variables of a separate registry service, except those for authentication. */
function takeRegistry(draft: PropertiesDraft): void {
  const [LISTENERS, NAME] = ['SCHEMA_REGISTRY_LISTENERS', 'schema.registry.listeners']
  setIfAbsent(draft, NAME, takeVariable(draft, LISTENERS), LISTENERS)
  const ofSecurity =
    /^SCHEMA_REGISTRY_(AUTHENTICATION|SSL|RESOURCE_EXTENSION|REST_SERVLET|CONFLUENT)_/
  const requested = [...draft.left.keys()].find((variable) => ofSecurity.test(variable))
  if (requested === undefined || !draft.properties.has(NAME)) return
  misconfigured(
    `${requested}: the registry takes its users and its certificate from the brokers; give them a listener with SASL or TLS, and remove this variable`,
  )
}

function takeSecurity(
  draft: PropertiesDraft,
  of: { isAlone: boolean; isBitnami: boolean; hasAddedController: boolean; root: string },
) {
  // An added controller listener gets the users of the inter-broker listener.
  const listeners = securedListeners(draft).filter(
    ({ isController }) => !(isController && of.hasAddedController),
  )
  const withTls = listeners.filter(({ protocol }) => protocol.endsWith('SSL'))
  const withSasl = listeners.filter(({ protocol }) => protocol.startsWith('SASL'))
  if (usesTls(draft)) takeSecretFiles(draft, of.root)
  if (withTls.length > 0 && of.isBitnami) takeBitnamiTls(draft, withTls, of.root)
  if (withSasl.length === 0) return takeUsersOfBrokers(draft, false)
  const isMissing = dropMissingJaasFile(draft, of.root, of.isBitnami)
  // A missing file counts, too, so that the variables for Bitnami's passwords stay optional.
  const hasJaasFile = isMissing || takeJaasFile(draft, withSasl, of.root)
  const users = of.isBitnami ? takeBitnamiUsers(draft, withSasl, { ...of, hasJaasFile }) : []
  if (isMissing) checkJaasConfigured(draft, withSasl)
  return [...users, ...takeUsersOfBrokers(draft, true)]
}

/** Bitnami's chart writes the list to a file. Only a first start needs it, so it may be missing. */
function takeInitialControllers(draft: PropertiesDraft): string | undefined {
  const FILE = 'KAFKA_INITIAL_CONTROLLERS_FILE'
  const given = takeVariable(draft, 'KAFKA_INITIAL_CONTROLLERS')
  const path = draft.left.get(FILE)
  if (given !== undefined || path === undefined || !existsSync(path)) return given
  draft.left.delete(FILE)
  return fileText(FILE, path).trim()
}

/** Bitnami's older images can be configured to reject plaintext listeners. */
function checkPlaintext(draft: PropertiesDraft, { listeners }: NodeConfig): void {
  const VARIABLE = 'ALLOW_PLAINTEXT_LISTENER'
  const open = listeners.broker.find(({ name }) => listeners.protocols.get(name) === 'PLAINTEXT')
  if (!/^(no|false|0)$/i.test(takeVariable(draft, VARIABLE) ?? '') || open === undefined) return
  misconfigured(
    `${VARIABLE}: the listener ${open.name} lets everybody in; secure it, or write yes here`,
  )
}

/** A script stored this user in ZooKeeper. Here, creating it would need the brokers to authenticate first. */
function checkScramBetween(node: NodeConfig, stored: FirstStart['scramUsers']): void {
  const { login } = brokerChannelOf(node)
  if (!login?.mechanism.startsWith('SCRAM')) return
  if (stored.some(([, { name }]) => name === login.username)) return
  misconfigured(
    `KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL: Samsa does not read SCRAM users from ZooKeeper, so the brokers cannot authenticate to each other; write PLAIN, and give them a user of PLAIN`,
  )
}

/** Errors name the variable, which is what the user has written. */
function checkedNode(draft: PropertiesDraft, isAlone: boolean): NodeConfig {
  const { properties } = draft
  try {
    const node = nodeConfig(properties, isAlone ? 'memory' : undefined)
    for (const listener of node.listeners.protocols.keys()) listenerSecurityOf(node, listener)
    return node
  } catch (error) {
    const name = error instanceof ConfigError ? configNameIn(error.message) : undefined
    if (!(error instanceof ConfigError) || name === undefined) throw error
    const value = properties.get(name) ?? ''
    if (forgive(draft, name)) return checkedNode(draft, isAlone)
    const mistake = likelyMistake({ name, value, written: '', line: 0 })
    const variable = variableOf(draft, name)
    const message = error.message.replace(`${name}: `, (subject) =>
      error.message.startsWith(subject) ? '' : subject,
    )
    return misconfigured(
      `${variable}: ${inVariables(draft, message)}${mistake ? `; ${mistake}` : ''}`,
    )
  }
}

/** @throws ConfigError with one line that names the variable and says what to do */
export function readEnvironment(
  env: EnvVariables,
  surroundings: ContainerInputs = {},
): FromEnvironment {
  const { overrides = [], allowedHosts = [], setup, root = '/' } = surroundings
  const isContainer = Boolean(env['SAMSA_CONTAINER'])
  const draft = propertiesDraftOf(env)
  const isBitnami = [...draft.left.keys()].some((variable) => ofBitnami.test(variable))
  for (const [name, value] of overrides) setIfAbsent(draft, name, value, name)
  // The file passed to the image's `kafka-server-start`. Kafka reads nothing else, so it wins.
  const own = env['SAMSA_SERVER_PROPERTIES']
  for (const [name, value] of own ? readProperties(own) : [])
    setIfAbsent(draft, name, value, `${own}: ${name}`)
  takeProperties(draft)
  const mounted = isContainer ? mountedFiles.map((path) => join(root, path)) : []
  const file = surroundings.file ?? mounted.find((path) => existsSync(path))
  for (const [name, value] of file ? readProperties(file) : [])
    setIfAbsent(draft, name, value, `${file}: ${name}`)
  for (const [name, value] of Object.entries(setup?.config ?? {}))
    setIfAbsent(draft, name, String(value), `${setup?.file}: ${name}`)
  takeRegistry(draft)
  const { isAlone, zooKeeper, hasAddedController } = completeLayout(draft, {
    ...surroundings,
    isContainer,
  })
  const login = zooKeeper && zooKeeperLogin(draft, root)
  if (login) zooKeeper.settings.set(ZOOKEEPER_LOGIN, login)
  completeLogDirs(draft, isContainer ? root : undefined)
  const scramUsers = takeSecurity(draft, { isAlone, isBitnami, hasAddedController, root })
  if (hasAddedController) secureController(draft)
  const clusterIdVariable = clusterIds.find((variable) => draft.left.has(variable))
  const [clusterId] = clusterIds.flatMap((variable) => takeVariable(draft, variable) ?? [])
  const initialControllers = takeInitialControllers(draft)
  const topics = takeTopics(draft, isAlone)
  const { properties } = draft
  const hosts = commaSeparated(properties.get('advertised.listeners')).map((each) =>
    each.replace(/^.*\/\/|:\d+$/g, ''),
  )
  allowNames(properties, [
    ...(properties.get('console.listeners') ? hosts : []),
    ...hostNamesOf('--allow-host', allowedHosts),
  ])
  const hasTls = usesTls(draft)
  if (isAlone || topics.size > 0) putOwnListenerFirst(draft)
  const addresses = isAlone ? takeAddresses(draft) : {}
  const node = checkedNode(draft, isAlone)
  checkPlaintext(draft, node)
  if (hasAddedController) checkScramBetween(node, scramUsers)
  const unused = unusedVariables(draft, node, hasTls)
  const firstStart = {
    clusterId,
    clusterIdVariable,
    agreedId: surroundings.membership?.clusterId,
    initialControllers,
    scramUsers,
  }
  return {
    ...firstStart,
    reworded: (text) => inVariables(draft, text),
    node,
    properties,
    isAlone,
    addresses,
    topics,
    zooKeeper,
    warnings: [...draft.warnings, ...likelyMistakes(draft), ...unused.warnings],
    notes: unused.notes,
  }
}
