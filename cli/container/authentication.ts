/** The users of SASL listeners, from a JAAS file or from Bitnami's variables. */

import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { ConfigError, misconfigured } from '../../runtime/config/config-error.ts'
import { readText } from '../../runtime/config/file-text.ts'
import {
  checkedJaasLineOf,
  jaasLineOf,
  type LoginModule,
  loginSectionsOf,
  withoutJaasComments,
} from '../../runtime/config/jaas.ts'
import { saslMechanisms } from '../../runtime/config/listeners.ts'
import { KAFKA } from '../../runtime/config/plug-ins.ts'
import { rejectVariables } from '../../runtime/config/unexpanded.ts'
import type { SecuredListener } from './layout.ts'
import {
  commaSeparated,
  configNameOf,
  fileText,
  interBrokerOf,
  type PropertiesDraft,
  secretIn,
  setIfAbsent,
  takeVariable,
} from './variables.ts'

export type JaasUser = { name: string; password: string }

const bitnamiFiles = ['bitnami/kafka/config', 'opt/bitnami/kafka/config'].map(
  (dir) => `${dir}/kafka_jaas.conf`,
)
const accounts = { CONTROLLER: 'controller_user', INTER_BROKER: 'user' }
const SEPARATOR = /[,;\s]+/
const OPTS = 'KAFKA_OPTS'
const BITNAMI_CLIENTS = /^KAFKA_(CLIENT|BROKER)_PASSWORDS?(_FILE)?$/

const missingPassword = (variable: string): never =>
  misconfigured(
    `${variable}: set it; the default of Bitnami's image, bitnami, would let everybody in`,
  )

const modules = new Map([
  ['PLAIN', 'plain.PlainLoginModule'],
  ['OAUTHBEARER', 'oauthbearer.OAuthBearerLoginModule'],
])
const moduleOf = (mechanism: string): string =>
  KAFKA + (modules.get(mechanism) ?? 'scram.ScramLoginModule')

const settingOf = (listener: string, mechanism: string): string =>
  `listener.name.${listener}.${mechanism}.sasl.jaas.config`.toLowerCase()

/** Bitnami's image also reads a secret from the file that `NAME_FILE` names. */
export function takeSecret(draft: PropertiesDraft, variable: string): string | undefined {
  const file = takeVariable(draft, `${variable}_FILE`)
  return file === undefined ? takeVariable(draft, variable) : secretIn(`${variable}_FILE`, file)
}

/** Names and passwords are escaped in JAAS lines, so the node's own check cannot find a variable in them. */
function takeLogin(draft: PropertiesDraft, variable: string): string | undefined {
  const text = draft.left.has(`${variable}_FILE`) ? '' : (draft.left.get(variable) ?? '')
  const advice = `write the value, or name a file with it in ${variable}_FILE`
  for (const part of [text, ...text.split(SEPARATOR)])
    rejectVariables(configNameOf(variable), part, advice, variable)
  return takeSecret(draft, variable)
}

function jaasFileOf(draft: PropertiesDraft, root: string) {
  const [, named] =
    /-Djava\.security\.auth\.login\.config==?["']?([^\s"']+)/.exec(draft.left.get(OPTS) ?? '') ?? []
  const path =
    named ?? bitnamiFiles.map((file) => join(root, file)).find((file) => existsSync(file))
  return { named, path }
}

/** The section `Client`. Without a listener with SASL, a file that cannot be read does not stop the start. */
export function zooKeeperLogin(draft: PropertiesDraft, root: string): string | undefined {
  const { path } = jaasFileOf(draft, root)
  try {
    const [module] = (path && loginSectionsOf(path, jaasText(path)).get('Client')) || []
    return module && jaasLineOf(module)
  } catch (why) {
    if (why instanceof ConfigError) return undefined
    throw why
  }
}

/**
 * Kafka reads the JAAS file only for a listener without its own JAAS line, so it may be missing.
 *
 * @returns whether it is missing. If so, call `checkJaasConfigured` after all users are set.
 */
export function dropMissingJaasFile(
  draft: PropertiesDraft,
  root: string,
  isBitnami: boolean,
): boolean {
  const { named } = jaasFileOf(draft, root)
  const hasUsers = [...draft.left.keys()].some((name) => BITNAMI_CLIENTS.test(name))
  if (named === undefined || existsSync(named)) return false
  if (!hasJaasLine(draft) && !(isBitnami && hasUsers)) return false
  // The missing file may have restricted which unsigned tokens are accepted.
  if (
    [...draft.properties.values()].some((value) => value.includes('OAuthBearerUnsecuredValidator'))
  )
    return false
  draft.left.delete(OPTS)
  draft.warnings.push(
    `${OPTS}: ${named} is missing, so only the users of other settings can authenticate; mount the file there, or remove this option`,
  )
  return true
}

/** A login module without options rejects every client. */
export function checkJaasConfigured(draft: PropertiesDraft, listeners: SecuredListener[]): void {
  for (const { name } of listeners)
    for (const mechanism of modules.keys())
      setIfAbsent(draft, settingOf(name, mechanism), `${moduleOf(mechanism)} required;`, OPTS)
}

const hasJaasLine = ({ properties }: PropertiesDraft): boolean =>
  [...properties.keys()].some((name) => name.endsWith('.jaas.config'))

/** As in Kafka, a listener takes the section `<listener>.KafkaServer`, or else `KafkaServer`. */
export function takeJaasFile(
  draft: PropertiesDraft,
  listeners: SecuredListener[],
  root: string,
): boolean {
  const { named, path } = jaasFileOf(draft, root)
  if (path === undefined) return false
  if (named !== undefined) draft.left.delete(OPTS)
  const sections = loginSectionsOf(path, jaasText(path))
  for (const { name } of listeners) {
    const section = sections.get(`${name.toLowerCase()}.KafkaServer`) ?? sections.get('KafkaServer')
    for (const mechanism of saslMechanisms) {
      const module = section?.find((each) => each.name === moduleOf(mechanism))
      setIfAbsent(draft, settingOf(name, mechanism), module && checkedJaasLineOf(module), OPTS)
    }
  }
  return true
}

/** @param hasOthers - other users exist, so these variables are not needed */
function takeClients(draft: PropertiesDraft, hasOthers: boolean): JaasUser[] {
  const listed = (variable: string) => takeLogin(draft, variable)?.split(SEPARATOR).filter(Boolean)
  // In the image, the older names with BROKER win.
  const [names, given] = ['USER', 'PASSWORD'].map(
    (kind) =>
      listed(`KAFKA_BROKER_${kind}`) ??
      listed(`KAFKA_CLIENT_${kind}S`) ??
      listed(`KAFKA_CLIENT_${kind}`),
  )
  if (names === undefined && given === undefined && hasOthers) return []
  const passwords = given ?? missingPassword('KAFKA_CLIENT_PASSWORDS')
  if ((names?.length ?? 1) !== passwords.length) {
    misconfigured('KAFKA_CLIENT_PASSWORDS: give one password for each of KAFKA_CLIENT_USERS')
  }
  return passwords.map((password, at) => ({ name: names?.[at] ?? 'user', password }))
}

/** A single node authenticates nowhere, so it needs no user of its own. */
function takeOwnUser(
  draft: PropertiesDraft,
  kind: keyof typeof accounts,
  clients: JaasUser[],
  isAlone: boolean,
): JaasUser[] {
  const named = takeLogin(draft, `KAFKA_${kind}_USER`) ?? accounts[kind]
  const password =
    takeLogin(draft, `KAFKA_${kind}_PASSWORD`) ??
    clients.find(({ name }) => name === named)?.password
  if (password !== undefined) return [{ name: named, password }]
  return isAlone ? [] : missingPassword(`KAFKA_${kind}_PASSWORD`)
}

function loginOf(mechanism: string, users: JaasUser[], own: JaasUser | undefined): LoginModule {
  const options = new Map(own && Object.entries({ username: own.name, password: own.password }))
  if (mechanism === 'PLAIN')
    for (const { name, password } of users) options.set(`user_${name}`, password)
  return { name: moduleOf(mechanism), options }
}

/**
 * Only a controller can store the first SCRAM users, so Bitnami's chart also passes the brokers' users to
 * controllers.
 */
export function takeUsersOfBrokers(
  draft: PropertiesDraft,
  hasSasl: boolean,
): [mechanism: string, user: JaasUser][] {
  const { left, properties } = draft
  const VARIABLE = 'KAFKA_KRAFT_BOOTSTRAP_SCRAM_USERS'
  if (!/^(true|yes|1)$/i.test(left.get(VARIABLE) ?? '')) return []
  const isBroker = properties.get('process.roles')?.includes('broker')
  if (hasSasl || !isBroker) left.delete(VARIABLE)
  if (isBroker) return []
  const clients = takeClients(draft, true)
  const brokers = takeOwnUser(draft, 'INTER_BROKER', clients, true)
  const by = (setting: string, users: JaasUser[]) =>
    commaSeparated(properties.get(setting))
      .filter((mechanism) => mechanism.startsWith('SCRAM'))
      .flatMap((mechanism) => users.map((user): [string, JaasUser] => [mechanism, user]))
  return [
    ...by('sasl.enabled.mechanisms', clients),
    ...by('sasl.mechanism.inter.broker.protocol', brokers),
  ]
}

/** @returns the users for `--add-scram`, by mechanism */
export function takeBitnamiUsers(
  draft: PropertiesDraft,
  listeners: SecuredListener[],
  { isAlone, hasJaasFile }: { isAlone: boolean; hasJaasFile: boolean },
): [mechanism: string, user: JaasUser][] {
  const { properties } = draft
  const hasOthers = hasJaasFile || hasJaasLine(draft)
  setIfAbsent(draft, 'sasl.enabled.mechanisms', 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512')
  const clients = listeners.some(({ isController }) => !isController)
    ? takeClients(draft, hasOthers)
    : []
  return listeners.flatMap(({ name, isController }) => {
    const between = properties.get(
      `sasl.mechanism.${isController ? 'controller' : 'inter.broker'}.protocol`,
    )
    const [own] = isController
      ? takeOwnUser(draft, 'CONTROLLER', [], isAlone || hasOthers)
      : name === interBrokerOf(draft)
        ? takeOwnUser(draft, 'INTER_BROKER', clients, isAlone || hasOthers)
        : []
    const enabled = `listener.name.${name.toLowerCase()}.sasl.enabled.mechanisms`
    if (isController) setIfAbsent(draft, enabled, between)
    const users = [...(isController ? [] : clients), ...(own ? [own] : [])]
    const mechanisms = commaSeparated(
      properties.get(enabled) ?? properties.get('sasl.enabled.mechanisms'),
    )
    return mechanisms.flatMap((mechanism) => {
      if (mechanism === 'OAUTHBEARER') return []
      // A SCRAM user is valid on every listener, so a node's own user is stored only if needed.
      const known = users.filter(
        (user) => user !== own || mechanism === between || mechanism === 'PLAIN',
      )
      // A single node creates its topics as one of these users.
      const login = isAlone ? known[0] : own
      const line = jaasLineOf(loginOf(mechanism, known, login))
      setIfAbsent(draft, settingOf(name, mechanism), line, 'KAFKA_CLIENT_USERS')
      return mechanism === 'PLAIN' ? [] : known.map((user): [string, JaasUser] => [mechanism, user])
    })
  })
}

const jaasText = (path: string): string =>
  fileText(OPTS, path, { read: (file) => readText(file, withoutJaasComments) })
