/**
 * The methods of a cluster: first their types, then one table that declares and implements them.
 * Nodes, disks, the network, the clock and `until` have such tables beside their own types.
 */

import * as v from 'valibot'
import { partitionForId } from '../../actors/coordinators/base/partition.ts'
import type { TopicView } from '../../actors/metadata/image.ts'
import { OFFSETS_TOPIC } from '../../actors/metadata/topic-names.ts'
import { needsNoImport } from '../../runtime/client/import/importer.ts'
import {
  firstKeptOffset,
  hasSubject,
  type ProduceOptions,
  produceFields,
  type RecordsOptions,
  type RecordToSend,
  readOptionsOf,
  recordList,
  recordsFields,
  withoutSubject,
} from '../../runtime/client/input/record-options.ts'
import { produce } from '../../runtime/client/produce.ts'
import { type ReceivedRecord, readAllRecords } from '../../runtime/client/records.ts'
import type { Written } from '../../runtime/client/sender.ts'
import { FindCoordinator } from '../../transport/messages/10-find-coordinator.ts'
import { reject } from '../../transport/protocol/errors.ts'
import { name, options, ruled, whole } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import {
  about,
  type Controls,
  type Method,
  optionalObjectWith,
  withChecks,
} from '../controls/control.ts'
import { holdingProcess } from '../controls/process.ts'
import { describedTimeout, type TimeoutOptions } from '../controls/timeout.ts'
import { checkFault } from '../faults/check.ts'
import {
  effectFields,
  type Fault,
  type FaultEffect,
  type FaultMatch,
  matchFields,
  misplaced,
} from '../faults/types.ts'
import type { Kit } from '../kit.ts'
import type { DiskFaults } from '../ports/faulty-disk.ts'
import { peerGroups } from '../ports/network.ts'
import { decoding, withEncodedRecords } from '../registry/serializers.ts'
import { type ClientRequest, filterFields, type RequestFilter } from '../requests/requests.ts'
import { remembered } from '../reset/topic-users.ts'
import type { ClusterAccess, ClusterUser } from '../security/access.ts'
import { type AclRule, aclsOf, ruleList } from '../security/acl-rules.ts'
import { replaceAcls } from '../security/restore.ts'
import type { SecuredCluster } from '../security/secured.ts'
import { preparedRecords } from '../topics/prepared-records.ts'
import {
  deleteInBatches,
  deleteRecords,
  moveLeader,
  seedTopics,
  type TopicOptions,
  topicOptions,
} from '../topics/topics.ts'
import type { ClusterControllers } from './controllers.ts'
import type { ClusterNode } from './member.ts'
import { addBroker, addressesOf, type EmbeddedNodes, removeBroker } from './members.ts'
import { rebalanceGroup } from './rebalance.ts'

export type ClusterControls = {
  /**
   * Connection options for a cluster with the option `security`, for its users `admin` and `client`.
   * @example new Kafka(cluster.access().kafkajs)
   */
  access(user?: ClusterUser): ClusterAccess
  /** The node with this `node.id`, to kill, stop, freeze or start it. */
  node(id: number): ClusterNode
  /** Starts one more broker, on a free port, and resolves when clients can use it. */
  addBroker(): Promise<ClusterNode>
  /**
   * Stops a broker and removes it from the cluster, as `kafka-cluster unregister` does. Partitions that have
   * replicas on it keep them. A broker that is also a voter needs `removeController` first.
   */
  removeBroker(id: number): Promise<void>
  /** Starts one more node that is only a controller, and resolves when it is a voter of the metadata quorum. */
  addController(): Promise<ClusterNode>
  /**
   * Removes a voter, running or not, and resolves when that is committed. A node that is also a broker
   * continues as a broker; any other stops and leaves the cluster. It rejects if the other voters would
   * have no live majority.
   */
  removeController(id: number): Promise<void>

  /** Creates a topic, with the records that it begins with. */
  createTopic(name: string, options?: TopicOptions): Promise<void>
  deleteTopic(name: string): Promise<void>
  /**
   * Writes records, for tests that need no client of their own. Creates the topic if necessary.
   * @example await cluster.produce('orders', [{ key: 'a', value: '1' }])
   */
  produce(
    topic: string,
    records: readonly RecordToSend[],
    options?: ProduceOptions,
  ): Promise<Written[]>
  /**
   * All records of a topic, in the order of their partitions and offsets.
   * @example const [first] = await cluster.records('orders'); assert.equal(first.text(), '1')
   */
  records(topic: string, options?: RecordsOptions): Promise<ReceivedRecord[]>
  /** Deletes the records of a partition before this offset. Consumers that are behind it are out of range. */
  deleteRecords(topic: string, partition: number, before: number): Promise<void>
  /** Makes this node the leader of a partition, as a reassignment does. */
  moveLeader(topic: string, partition: number, node: number): Promise<void>
  /** Makes this node the coordinator of a group, as after a failover. The group need not exist yet. */
  moveCoordinator(group: string, node: number): Promise<void>
  /**
   * Lets all members of a classic, consumer, share or streams group give up their partitions and get
   * partitions again. Resolves when the group is stable, which takes a heartbeat or two of each member.
   */
  rebalance(group: string, waitOptions?: TimeoutOptions): Promise<void>
  /**
   * Replaces all ACLs of a cluster with the option `acls`. Resolves when every running broker uses them.
   * @example await cluster.setAcls([{ allow: 'All', topic: '*' }, { deny: 'Write', topic: 'orders' }])
   */
  setAcls(rules: readonly AclRule[]): Promise<void>

  /**
   * Injects a fault into requests of clients. Faults apply in the order in which they were set.
   * @example cluster.fault({ api: 'Produce', topic: 'orders', times: 2 }, { error: 'NOT_LEADER_OR_FOLLOWER' })
   */
  fault(match: FaultMatch, effect: FaultEffect): Fault
  /** Removes all faults that `fault` has set. */
  clearFaults(): void
  /** The latest 10,000 requests of clients. */
  readonly requests: (filter?: RequestFilter) => ClientRequest[]
  /** Makes the disk of a node fail. */
  disk(node: number): DiskFaults
  /**
   * Separates the nodes into groups that cannot reach each other. Clients still reach all nodes.
   * @example cluster.partition([[1], [2, 3]])
   */
  partition(groups: number[][]): void
  /** Ends `partition()` and all faults of `network`. */
  heal(): void

  /**
   * Makes the cluster as it was after `startCluster`, for the next test: all nodes run on the same ports,
   * without faults, and with the topics, schemas, ACLs and users of the options. What `dataDir` had at the start stays.
   * Consumers that still run join their groups again, and then read the new records.
   */
  reset(): Promise<void>
}

type Parts = {
  kit: Kit
  members: EmbeddedNodes
  controllers: ClusterControllers
  secured: SecuredCluster | undefined
  reset(): Promise<void>
  /**
   * These settle when the latest `produce` has encoded its records, or the latest reset is done.
   */
  latest: { encoding: Promise<unknown>; preparing: number; reset: Promise<void> }
}

type Implementations = {
  [Key in keyof ClusterControls]: {
    run(parts: Parts, ...args: Parameters<ClusterControls[Key]>): ReturnType<ClusterControls[Key]>
  }
}

const topic = () => name('topic')
const node = () => about(whole(), 'The id of the node', 2)
const withNewId = { returns: { id: 4 }, response: ({ id }: ClusterNode) => ({ id }) }

export const clusterControls: Controls<ClusterControls> & Implementations = {
  access: {
    parameters: () => ({ user: v.optional(name('user')) }),
    run({ secured, members, kit }, user = 'client') {
      if (secured) return secured.access(addressesOf(members.all), user, kit.registry?.urls[0])
      throw new UserError("access: start the cluster with a `security`, such as 'SASL_SSL'")
    },
  },
  node: { parameters: () => ({ id: whole() }), run: ({ members }, id) => members.byId(id).node },
  addBroker: {
    isAsync: true,
    route: 'POST /nodes',
    summary: 'Starts one more broker',
    ...withNewId,
    sentence: 'a broker is added',
    run: addBroker,
  },
  removeBroker: {
    isAsync: true,
    parameters: () => ({ id: whole() }),
    route: 'DELETE /nodes/{node}',
    summary: 'Stops a broker, and removes it from the cluster',
    sentence: 'node {node} is removed from the cluster',
    inConsole: { id: 'node' },
    run: removeBroker,
  },
  addController: {
    isAsync: true,
    route: 'POST /controllers',
    summary: 'Starts one more controller, and makes it a voter',
    ...withNewId,
    sentence: 'a controller is added',
    run: ({ controllers }) => controllers.add(),
  },
  removeController: {
    isAsync: true,
    parameters: () => ({ id: whole() }),
    route: 'DELETE /controllers/{node}',
    summary: 'Removes a voter, and stops it unless it is also a broker',
    sentence: 'node {node} is removed from the metadata quorum',
    inConsole: { id: 'node' },
    run: ({ controllers }, id) => controllers.remove(id),
  },
  createTopic: {
    isAsync: true,
    parameters: () => ({ name: topic(), options: v.optional(topicOptions()) }),
    async run({ kit }, name, options = {}) {
      const topics = await withEncodedRecords(kit.registry, { [name]: options })
      await (await seedTopics(kit.client(), topics, kit.until)).commitGroups()
    },
  },
  deleteTopic: {
    isAsync: true,
    parameters: () => ({ name: topic() }),
    route: 'DELETE /topics/{topic}',
    summary: 'Deletes a topic',
    async run({ kit }, name) {
      const found = kit.image()?.topicByName(name)
      const deleted = found && remembered(found)
      await deleteInBatches(kit.client(), [name])
      if (deleted) kit.topicUsers.noteDeletion(deleted)
    },
  },
  produce: {
    isAsync: true,
    parameters: () => ({
      topic: topic(),
      records: recordList(),
      options: v.optional(ruled(options(produceFields()), withoutSubject)),
    }),
    run({ kit, latest }, topic, all, options = {}) {
      const isReady = !hasSubject(options) && all.every(needsNoImport)
      if (isReady && latest.preparing === 0) return produce(kit.client(), topic, all, options)
      // Calls that are not awaited keep their order.
      latest.preparing++
      const prepared = latest.encoding
        .then(() => preparedRecords(kit, topic, all, options))
        .finally(() => latest.preparing--)
      const written = prepared.then((ready) => produce(kit.client(), topic, ready, options))
      latest.encoding = prepared.catch(() => {})
      return written
    },
  },
  records: {
    isAsync: true,
    parameters: () => ({ topic: topic(), options: v.optional(options(recordsFields())) }),
    async run({ kit }, topic, options = {}) {
      const found = await readAllRecords(kit.client(), topic, readOptionsOf(options))
      await decoding(kit.registry, topic)(found)
      return found
    },
  },
  deleteRecords: {
    isAsync: true,
    parameters: () => ({
      topic: topic(),
      partition: whole(),
      before: about(firstKeptOffset(), 'The first offset that stays'),
    }),
    route: 'DELETE /topics/{topic}/partitions/{partition}/records',
    summary: 'Deletes the records of a partition before an offset',
    run: ({ kit }, topic, partition, before) =>
      deleteRecords(kit.client(), topic, partition, Number(before)),
  },
  moveLeader: {
    isAsync: true,
    parameters: () => ({ topic: topic(), partition: whole(), node: node() }),
    route: 'POST /topics/{topic}/partitions/{partition}/leader',
    summary: 'Makes a node the leader of a partition',
    sentence: 'the leadership of {topic}-{partition} is moved to node {node}',
    run: ({ kit }, topic, partition, to) => moveLeader(kit, topic, partition, to),
  },
  moveCoordinator: {
    isAsync: true,
    parameters: () => ({ group: name('group'), node: node() }),
    route: 'POST /groups/{group}/coordinator',
    summary: 'Makes a node the coordinator of a group',
    sentence: 'the coordinator of group {group} is moved to node {node}',
    async run({ kit }, group, to) {
      const offsets = await offsetsTopic(kit, group)
      await moveLeader(kit, OFFSETS_TOPIC, partitionForId(group, offsets.partitionCount()), to)
    },
  },
  rebalance: {
    isAsync: true,
    parameters: () => ({ group: name('group'), options: optionalObjectWith(describedTimeout()) }),
    route: 'POST /groups/{group}/rebalance',
    summary: 'Rebalances a group of any kind, and responds when it is stable again',
    run: ({ kit }, group, options) => rebalanceGroup(kit, group, options),
  },
  setAcls: {
    isAsync: true,
    parameters: () => ({ rules: ruleList() }),
    run({ kit }, rules) {
      if (kit.hasAuthorizer()) return replaceAcls(kit, aclsOf(rules))
      throw new UserError('setAcls: start the cluster with the option acls, or with --acls')
    },
  },
  fault: {
    parameters: () => ({
      match: options(matchFields(), { hint: misplaced }),
      effect: options(effectFields(), { hint: misplaced }),
    }),
    sentence: 'a fault for {match} {effect}',
    run({ kit, members }, match, effect) {
      checkFault(match, effect)
      members.checkBroker(match.node)
      if (match.registry === undefined || kit.registry) return kit.faults.add(match, effect)
      throw new UserError(
        'fault: registry: start the cluster with the option schemaRegistry, or with --schema-registry',
      )
    },
  },
  clearFaults: {
    sentence: 'all faults of requests are removed',
    run: ({ kit }) => kit.faults.clear(),
  },
  requests: {
    parameters: () => ({ filter: v.optional(options(filterFields())) }),
    run({ kit, members }, filter) {
      members.checkBroker(filter?.node)
      return kit.requests.find(filter)
    },
  },
  disk: {
    parameters: () => ({ node: whole() }),
    run: ({ kit, members }, id) => kit.nodeKit(members.byId(id).node.id).disk,
  },
  partition: {
    parameters: () => ({ groups: peerGroups() }),
    run: ({ kit }, groups) => kit.network.partition(groups),
  },
  heal: { sentence: 'the network is healed', run: ({ kit }) => kit.network.heal() },
  reset: {
    isAsync: true,
    sentence: 'the cluster is reset',
    run({ latest, reset }) {
      // Concurrent tests may call it at the same time.
      latest.reset = latest.reset.catch(() => {}).then(reset)
      return latest.reset
    },
  },
}

/** The process stays up while a test waits for one of these methods. */
export function controlsOf(given: Omit<Parts, 'latest'>): ClusterControls {
  const parts = {
    ...given,
    latest: { encoding: Promise.resolve(), preparing: 0, reset: Promise.resolve() },
  }
  const methods = Object.entries(clusterControls).map(([key, { isAsync, run }]) => {
    const method: Method = (...args) => (run as Method)(parts, ...args)
    const holding: Method = (...args) => holdingProcess(Promise.resolve(method(...args)))
    return [key, isAsync ? holding : method]
  })
  return withChecks<ClusterControls>('', clusterControls, Object.fromEntries(methods))
}

/** Later versions of FindCoordinator take a list of keys. */
const SINGLE_KEY_UP_TO = 3

/** Brokers create the topic at the first FindCoordinator, and respond before it exists. */
async function offsetsTopic({ client, until, image }: Kit, group: string): Promise<TopicView> {
  const topic = () => image()?.topicByName(OFFSETS_TOPIC)
  if (topic() === undefined) {
    await client().request(FindCoordinator, { key: group }, { upTo: SINGLE_KEY_UP_TO })
    await until.topic(OFFSETS_TOPIC)
  }
  return topic() ?? reject('COORDINATOR_NOT_AVAILABLE', `${OFFSETS_TOPIC} was deleted`)
}
