/** Reads the cluster from ZooKeeper, and collects the problems that block its migration. */
import type { PassProgress, ZnodeSettings } from '../../../actors/migration/model/types.ts'
import { findProtected } from '../../../actors/migration/read/protection.ts'
import { readMetadata } from '../../../actors/migration/read/read.ts'
import {
  decodeEach,
  inGroups,
  pathsBelow,
  type ZnodeSource,
  znodeName,
  znodeSource,
} from '../../../actors/migration/read/source.ts'
import { SENSITIVE_PATHS } from '../../../actors/migration/znodes/access.ts'
import { ACL_STORES } from '../../../actors/migration/znodes/acls.ts'
import {
  BROKER_IDS_PATH,
  decodeBroker,
  type ZkBroker,
} from '../../../actors/migration/znodes/cluster.ts'
import {
  CONTROLLER_EPOCH_PATH,
  CONTROLLER_PATH,
  decodeController,
  decodeControllerEpoch,
  decodeMigration,
  MIGRATION_PATH,
} from '../../../actors/migration/znodes/controller.ts'
import {
  INT,
  numberNamed,
  parseJson,
  requiredField,
} from '../../../actors/migration/znodes/json.ts'
import { TOKENS_PATH } from '../../../actors/migration/znodes/tokens.ts'
import {
  DELETIONS_PATH,
  decodeReassignments,
  REASSIGNMENTS_PATH,
} from '../../../actors/migration/znodes/topics.ts'
import { systemRandom as random } from '../../../runtime/system/random.ts'
import type { ZooKeeper } from '../../../transport/zookeeper/zookeeper.ts'
import { Contents } from './contents.ts'
import { type MigrationFindings, NameCounter } from './report.ts'
import { UPGRADE } from './upgrade.ts'

/** The znodes reveal these static settings of the brokers. */
export type Signs = {
  /** `zookeeper.set.acl` */
  isProtected: boolean
  /** A broker has once started with AclAuthorizer. */
  hadAuthorizer: boolean
  /** A broker has once started with a key for delegation tokens. */
  hadTokenKey: boolean
}

export type ZkSurvey = MigrationFindings & { contents: Contents; brokers: ZkBroker[]; signs: Signs }

/** 100,000 topics without ids must not hide the other problems. */
const ALIKE_MAX = 20

/** Problems are alike if they end with the same advice. */
function blockerList() {
  const byAdvice = new Map<string, { count: number; messages: string[] }>()
  return {
    add({ message }: Error): void {
      const advice = message.slice(message.lastIndexOf('. ') + 2)
      const alike = byAdvice.getOrInsert(advice, { count: 0, messages: [] })
      if (alike.messages.includes(message)) return
      if (alike.count++ < ALIKE_MAX) alike.messages.push(message)
    },
    all: () =>
      [...byAdvice.values()].flatMap(({ count, messages }) =>
        count > ALIKE_MAX
          ? [...messages, `${count - ALIKE_MAX} more are like the last.`]
          : messages,
      ),
  }
}

const all = async <T>(groups: AsyncIterable<T[]>): Promise<T[]> =>
  (await Array.fromAsync(groups)).flat()

/** @returns undefined if the znode is missing or blocks the migration */
const readOne = async <T>(source: ZnodeSource, path: string, decode: (data: Buffer) => T) =>
  (await all(decodeEach(source, [path], (_, data) => [decode(data)])))[0]

export async function survey(
  zk: ZooKeeper,
  settings: ZnodeSettings,
  onProgress: (progress: PassProgress) => void,
): Promise<ZkSurvey> {
  const unreadable = blockerList()
  const source = znodeSource(zk, unreadable.add)
  const contents = new Contents()
  const options = { settings, random, onProgress, onObstacle: unreadable.add }
  for await (const slice of readMetadata(zk, options)) {
    for (const record of slice) contents.add(record)
  }
  const brokers = await all(
    decodeEach(source, await pathsBelow(source, BROKER_IDS_PATH), (path, data) => [
      decodeBroker(numberNamed(path, znodeName(path), 'broker'), data),
    ]),
  )
  brokers.sort((a, b) => a.id - b.id)
  const signs = await signsIn(zk, source)
  const parts = [
    await ofControllers(source, contents, brokers),
    { obstacles: await ofProtocol(source, brokers), notes: await ofLeftOut(source, contents) },
    contents.findings(),
    { obstacles: [], notes: await ofProtection(zk, source, signs, settings) },
  ]
  return {
    contents,
    brokers,
    signs,
    obstacles: [...parts.flatMap(({ obstacles }) => obstacles), ...unreadable.all()],
    notes: parts.flatMap(({ notes }) => notes),
  }
}

async function signsIn(zk: ZooKeeper, source: ZnodeSource): Promise<Signs> {
  const dirs = await Promise.all(ACL_STORES.map(({ path }) => source.children(path)))
  // Only an ACL keeps a session from listing the brokers.
  const [isProtected = true] = await source.attempt(async () => [!!(await findProtected(zk))])
  return {
    isProtected,
    hadAuthorizer: dirs.flat().length > 0,
    hadTokenKey: (await zk.access(TOKENS_PATH)) !== undefined,
  }
}

async function ofProtection(
  zk: ZooKeeper,
  source: ZnodeSource,
  { isProtected }: Signs,
  { setsAcls }: ZnodeSettings,
): Promise<string[]> {
  if (!isProtected) {
    const note =
      'The znodes are open, but zookeeper.set.acl is true. Remove it from the lines unless the brokers authenticate to ZooKeeper under the same name, or they cannot read the users that the controllers add.'
    return setsAcls ? [note] : []
  }
  const paths = await Promise.all(SENSITIVE_PATHS.map((path) => pathsBelow(source, path)))
  const ifOpen = async (path: string) => ((await zk.access(path)) === 'open' ? [path] : [])
  return new NameCounter(await all(inGroups(source, paths.flat(), ifOpen))).finding(
    'Other znodes are protected, but anybody can read and change these',
    'Protect them with zookeeper-security-migration.sh --zookeeper.acl=secure, and change their passwords.',
  )
}

/** Checks whether a migration has begun before, and whether the controller would wait forever. */
async function ofControllers(
  source: ZnodeSource,
  { withReplicas }: Contents,
  brokers: ZkBroker[],
): Promise<MigrationFindings> {
  const controller = await readOne(source, CONTROLLER_PATH, decodeController)
  await readOne(source, CONTROLLER_EPOCH_PATH, decodeControllerEpoch)
  // Brokers in KRaft mode are not in ZooKeeper, so none counts as missing.
  if (controller !== undefined && controller.kraftEpoch >= 0) {
    const note = `A migration is under way: KRaft controller ${controller.nodeId} has the controller's role. Do not format new controllers; see samsa migrate status. If its quorum is gone for good, delete /controller and /migration with zookeeper-shell.sh.`
    return { obstacles: [], notes: [note] }
  }
  const migration = await readOne(source, MIGRATION_PATH, decodeMigration)
  const leftover =
    'An earlier migration has left the znode /migration. Stop its controllers, empty their directories, and delete /migration with zookeeper-shell.sh.'
  const missing = [...withReplicas].filter((id) => !brokers.some((broker) => broker.id === id))
  const dead = new NameCounter(missing.sort((a, b) => a - b)).finding(
    'The brokers with these ids have replicas, but do not run',
    'The controller waits for each of them. Start them, or reassign their partitions.',
  )
  if (migration !== undefined && migration.position.offset >= 0) {
    return { obstacles: [leftover, ...dead], notes: [] }
  }
  const begun =
    'Controllers have begun a copy, and have not ended it. If you format new controllers, stop those first, and delete /migration with zookeeper-shell.sh.'
  return { obstacles: dead, notes: (migration?.kraftEpoch ?? -1) >= 0 ? [begun] : [] }
}

/** The formats of two znodes depend on inter.broker.protocol.version. */
async function ofProtocol(source: ZnodeSource, brokers: ZkBroker[]): Promise<string[]> {
  const old = new NameCounter(brokers.filter(({ version }) => version < 5).map(({ id }) => id))
  if (old.count > 0) {
    return old.finding(
      'The brokers with these ids have an inter.broker.protocol.version below 2.7',
      UPGRADE,
    )
  }
  // zookeeper-security-migration.sh creates it without data.
  const version = await readOne(source, '/feature', (data) =>
    data.length === 0 ? undefined : requiredField(parseJson('/feature', data), 'version', INT),
  )
  if (version !== 1) return []
  return [`The controller has an inter.broker.protocol.version below 3.3. ${UPGRADE}`]
}

async function ofLeftOut(source: ZnodeSource, { aclPaths }: Contents): Promise<string[]> {
  const deleted = await source.children(DELETIONS_PATH)
  const requested = (await readOne(source, REASSIGNMENTS_PATH, decodeReassignments)) ?? []
  const nested = await all(inGroups(source, aclPaths, (path) => pathsBelow(source, path)))
  return [
    ...new NameCounter(deleted).finding(
      'Topics wait for their deletion',
      'They do not move. Let the deletion end first, or their directories may stay on the brokers.',
    ),
    ...new NameCounter(requested.map(({ topic, partition }) => `${topic}-${partition}`)).finding(
      `${REASSIGNMENTS_PATH} asks for reassignments`,
      'Only those that have begun move. From then on, use kafka-reassign-partitions.sh with --bootstrap-server.',
    ),
    ...new NameCounter(nested).finding(
      'ACLs have a slash in their resource names',
      'They do not move, since Kafka itself forgets them at each restart. Add them again after the migration.',
    ),
  ]
}
