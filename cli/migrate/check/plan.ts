/** The lines for the property files of controllers and brokers. They never contain a secret. */
import { nodeConfigDefinition } from '../../../actors/config/definitions.ts'
import { isOfZooKeeper } from '../../../actors/config/tables/zookeeper.ts'
import { MIGRATION_ENABLE } from '../../../actors/metadata/zk-migration.ts'
import { STANDARD_AUTHORIZER } from '../../../runtime/config/authorizer.ts'
import { KAFKA } from '../../../runtime/config/plug-ins.ts'
import { isRemoved, ofOneListener } from '../../../runtime/config/spelling.ts'
import type { ConfiguredVoter, Properties } from '../../../runtime/config/types.ts'
import { shellWord } from '../../admin/names.ts'
import type { Contents } from './contents.ts'
import { type BrokerFile, type PlannedQuorum, protocolsIn, settingIn } from './quorum.ts'
import type { Releases } from './releases.ts'
import type { Edit, MigrationPlan, PropertyLine } from './report.ts'
import type { Signs } from './survey.ts'
import { BRIDGE_RELEASE, PROTOCOL_VERSION } from './upgrade.ts'

export type MigrationInputs = {
  clusterId: string
  quorum: PlannedQuorum
  contents: Contents
  signs: Signs
  releases: Releases
  files: BrokerFile[]
  /** The `zookeeper.*` and `password.encoder.*` settings that the check has used. */
  access: Properties
}

const TOKEN_KEY = 'delegation.token.secret.key'
const OLD_TOKEN_KEY = 'delegation.token.master.key'
const MECHANISM = 'sasl.mechanism.inter.broker.protocol'
const AUTHORIZER = 'authorizer.class.name'
const SET_ACL = 'zookeeper.set.acl'
const JAAS = 'zookeeper.sasl.jaas.config'
const LOGINS = [JAAS, 'zookeeper.digest.credentials', 'zookeeper.ssl.keystore.location']

/** In ZooKeeper mode brokers read these. In KRaft the controller does, from its own file. */
const OF_CONTROLLERS =
  /^(num\.partitions|default\.replication\.factor|min\.insync\.replicas|unclean\.leader\.election\.enable|auto\.leader\.rebalance\.enable|leader\.imbalance\.check\.interval\.seconds|delete\.topic\.enable|super\.users|allow\.everyone\.if\.no\.acl\.found|delegation\.token\.(max|expiry)\..*|ssl\..*|config\.providers.*)$/

const line = (name: string, value: string | number): PropertyLine => ({
  name,
  value: String(value),
})
const toFill = (name: string, hint: string): PropertyLine => ({ name, value: null, hint })
const prefixOf = (listener: string): string => `listener.name.${listener.toLowerCase()}.`
const addressOf = ({ host, port }: ConfiguredVoter) =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`
const mapLine = (protocols: Iterable<readonly [string, string]>): PropertyLine =>
  line(
    'listener.security.protocol.map',
    [...new Map(protocols)].map((pair) => pair.join(':')).join(),
  )
const distinct = (lines: PropertyLine[]): PropertyLine[] => [
  ...new Map(lines.map((each) => [each.name, each])).values(),
]

/** Copies a setting, perhaps renamed. An unknown name may hold a secret. */
function copied(from: string, value: string, name = from): PropertyLine {
  const type = nodeConfigDefinition(from.replace(ofOneListener, ''))?.type
  const isPublic =
    type === undefined ? /^config\.providers\.[^.]+\.class$/.test(from) : type !== 'password'
  return isPublic ? line(name, value) : toFill(name, `the value of ${from} in your present file`)
}

const copies = (
  properties: Properties | undefined,
  isWanted: (name: string) => boolean,
): PropertyLine[] =>
  [...(properties ?? [])].flatMap(([name, value]) => (isWanted(name) ? copied(name, value) : []))

/** Brokers in Kafka use GSSAPI unless their file names a mechanism. */
export const mechanismIn = (file: BrokerFile): string => settingIn(file, MECHANISM) ?? 'GSSAPI'

function quorumLines({ quorum }: MigrationInputs, file: BrokerFile | undefined): PropertyLine[] {
  const { voters, controllerListener, interBrokerListener, protocol } = quorum
  const [from, to] = [prefixOf(interBrokerListener), prefixOf(controllerListener)]
  const lines = [
    line('controller.quorum.voters', voters.map((each) => `${each.id}@${addressOf(each)}`).join()),
    line('controller.listener.names', controllerListener),
  ]
  for (const [name, value] of file?.properties ?? []) {
    if (name.startsWith(`${from}ssl.`))
      lines.push(copied(name, value, to + name.slice(from.length)))
  }
  if (!protocol.startsWith('SASL')) return lines
  // Controllers have no SCRAM credentials before the copy.
  const login = `${KAFKA}plain.PlainLoginModule required username="USER" password="PASSWORD" user_USER="PASSWORD";`
  return [
    ...lines,
    line('sasl.mechanism.controller.protocol', 'PLAIN'),
    line(`${to}sasl.enabled.mechanisms`, 'PLAIN'),
    toFill(`${to}plain.sasl.jaas.config`, `the same credentials on all nodes, as ${login}`),
  ]
}

function interBrokerLines({ quorum, files: [file] }: MigrationInputs): PropertyLine[] {
  const { interBrokerListener, protocol } = quorum
  const prefix = prefixOf(interBrokerListener)
  const lines = copies(file?.properties, (name) => name.startsWith(`${prefix}ssl.`))
  if (protocol.endsWith('SSL') && file === undefined) {
    lines.push(toFill('ssl.*', "a key store for this host, and the brokers' trust store"))
  }
  if (!protocol.startsWith('SASL')) return lines
  const mechanism = file && mechanismIn(file)
  const jaas = `${prefix}${mechanism?.toLowerCase() ?? 'MECHANISM'}.sasl.jaas.config`
  return [
    ...lines,
    mechanism ? line(MECHANISM, mechanism) : toFill(MECHANISM, "the brokers' value"),
    toFill(jaas, "the brokers' value, or the entry KafkaServer of their JAAS file"),
  ]
}

/** Without a file, the directories of ACLs may be left from an authorizer that has been removed. */
function authorizerLines(
  { contents, signs }: MigrationInputs,
  file: BrokerFile | undefined,
): PropertyLine[] {
  const isKnown = file ? settingIn(file, AUTHORIZER) !== undefined : contents.counts.acls > 0
  if (isKnown) return [line(AUTHORIZER, STANDARD_AUTHORIZER)]
  if (file || !signs.hadAuthorizer) return []
  return [toFill(AUTHORIZER, `${STANDARD_AUTHORIZER}, if the brokers still have an authorizer`)]
}

function zooKeeperLines({ access, signs }: MigrationInputs): PropertyLine[] {
  const lines = copies(access, isOfZooKeeper)
  if (!signs.isProtected) return lines
  lines.push(line(SET_ACL, 'true'))
  if (LOGINS.some((name) => access.get(name))) return lines
  const hint =
    "the section Client of the brokers' JAAS file, on one line; if they authenticate with a certificate, copy their zookeeper.ssl.* instead"
  return [...lines, toFill(JAAS, hint)]
}

function controllerEdit(inputs: MigrationInputs, voter: ConfiguredVoter): Edit {
  const { quorum, signs } = inputs
  const { controllerListener, interBrokerListener, protocol } = quorum
  const [file] = inputs.files
  const hasTokens = file
    ? settingIn(file, TOKEN_KEY) || settingIn(file, OLD_TOKEN_KEY)
    : signs.hadTokenKey
  const add = [
    line('process.roles', 'controller'),
    line('node.id', voter.id),
    line('listeners', `${controllerListener}://${addressOf(voter)}`),
    line('log.dirs', `/var/lib/samsa/controller-${voter.id}`),
    line('inter.node.link', 'tcp'),
    ...quorumLines(inputs, file),
    line('inter.broker.listener.name', interBrokerListener),
    mapLine([interBrokerListener, controllerListener].map((name) => [name, protocol])),
    ...interBrokerLines(inputs),
    line(MIGRATION_ENABLE, 'true'),
    ...zooKeeperLines(inputs),
    ...copies(file?.properties, (name) => OF_CONTROLLERS.test(name)),
  ]
  if (hasTokens) add.push(toFill(TOKEN_KEY, `the brokers' value, or that of ${OLD_TOKEN_KEY}`))
  const authorizer = authorizerLines(inputs, file)
  if (authorizer.length > 0) {
    add.push(...authorizer)
    if (!file) add.push(toFill('allow.everyone.if.no.acl.found', "the brokers' value, or false"))
    if (!settingIn(file, 'super.users')) {
      add.push(toFill('super.users', 'the principals of brokers and controllers, as User:A;User:B'))
    }
  }
  return { id: voter.id, add: distinct(add), remove: [] }
}

/** @param file - the broker's own, or another one that is probably like it */
function migratingEdit(inputs: MigrationInputs, id: number, file: BrokerFile | undefined): Edit {
  const { advertised, controllerListener, protocol } = inputs.quorum
  const add = [
    line('broker.id', id),
    // Otherwise Kafka rejects an id that it has generated itself.
    line('broker.id.generation.enable', 'false'),
    inputs.releases.areCurrent
      ? line(PROTOCOL_VERSION, BRIDGE_RELEASE)
      : toFill(
          PROTOCOL_VERSION,
          `${BRIDGE_RELEASE}, once all brokers run Kafka ${BRIDGE_RELEASE}; an older one does not start with it`,
        ),
    line(MIGRATION_ENABLE, 'true'),
    ...quorumLines(inputs, file),
    mapLine([...protocolsIn(file), ...advertised, [controllerListener, protocol]]),
  ]
  // A file that was already edited keeps its credentials.
  const isDone = ({ name, value }: PropertyLine) =>
    value === null && name !== PROTOCOL_VERSION && file?.id === id && settingIn(file, name)
  return { id, add: add.filter((each) => !isDone(each)), remove: [] }
}

function kraftEdit(inputs: MigrationInputs, id: number, file: BrokerFile | undefined): Edit {
  const add = [line('process.roles', 'broker'), line('node.id', id), line('inter.node.link', 'tcp')]
  add.push(...authorizerLines(inputs, file))
  if (settingIn(file, OLD_TOKEN_KEY) && !settingIn(file, TOKEN_KEY)) {
    add.push(copied(OLD_TOKEN_KEY, '', TOKEN_KEY))
  }
  const remove = [
    ...['broker.id', 'broker.id.generation.enable', 'zookeeper.*', 'password.encoder.*'],
    PROTOCOL_VERSION,
    ...(file ? [...file.properties.keys()].filter(isRemoved) : ['control.plane.listener.name']),
  ]
  return { id, add, remove: [...new Set(remove)] }
}

export function planOf(inputs: MigrationInputs): MigrationPlan {
  const { quorum, files, clusterId } = inputs
  const fileOf = (id: number) => files.find((file) => file.id === id) ?? files[0]
  return {
    controllers: quorum.voters.map((voter) => controllerEdit(inputs, voter)),
    // An id may begin with a hyphen.
    format: `samsa format --cluster-id=${shellWord(clusterId)} --release-version ${BRIDGE_RELEASE} --config controller.properties`,
    migratingBrokers: quorum.brokerIds.map((id) => migratingEdit(inputs, id, fileOf(id))),
    kraftBrokers: quorum.brokerIds.map((id) => kraftEdit(inputs, id, fileOf(id))),
  }
}

/** The properties after an edit. Lines that the operator must fill in are missing. */
export function edited(properties: Properties, { add, remove }: Edit): Map<string, string> {
  const isGone = (name: string) =>
    remove.some((gone) => (gone.endsWith('*') ? name.startsWith(gone.slice(0, -1)) : name === gone))
  const after = new Map([...properties].filter(([name]) => !isGone(name)))
  for (const { name, value } of add) if (value !== null) after.set(name, value)
  return after
}
