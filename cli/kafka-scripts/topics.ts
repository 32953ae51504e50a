/** `kafka-topics`. The formats are those of Kafka's TopicCommand. */
import { internalContentOf } from '../../actors/metadata/topic-names.ts'
import type { Client, ClusterMetadata } from '../../runtime/client/client.ts'
import { describeConfigs } from '../../runtime/client/configs.ts'
import { withEligible } from '../../runtime/client/eligible.ts'
import { checkErrorCode, unlessCode } from '../../runtime/client/failures.ts'
import { createTopics, deleteTopics, setPartitionCount } from '../../runtime/client/topics.ts'
import { ListPartitionReassignments } from '../../transport/messages/46-list-partition-reassignments.ts'
import { ZERO_UUID } from '../../transport/protocol/schema.ts'
import { errorMessage } from '../../util/error-message.ts'
import { UserError } from '../../util/user-error.ts'
import { confirmTopics } from '../admin/confirm.ts'
import { pairOf } from '../arguments/pairs.ts'
import { integerArgument } from './arguments.ts'
import { connected, connectionFlags, zooKeeperFlag } from './connect.ts'
import { topicMatcherOf, topicsSpeltIn } from './java.ts'
import type { Flag, Script, ScriptCall } from './script.ts'

const describing = ['--describe']
const sizing = ['--create', '--alter']

const flags = {
  ...connectionFlags,
  ...zooKeeperFlag,
  topic: { value: 'NAME', help: 'the topic; except with --create, a regular expression' },
  'topic-id': { value: 'ID', only: describing, help: 'the topic with this id' },
  partitions: { value: 'N', only: sizing, help: 'how many partitions' },
  'replication-factor': { value: 'N', only: ['--create'], help: 'how many replicas' },
  'replica-assignment': { value: '1:2,2:3', only: sizing, help: 'the brokers of each partition' },
  config: { value: 'NAME=VALUE', only: ['--create'], help: 'a configuration; repeatable' },
  'if-not-exists': { only: ['--create'], help: 'succeed if the topic exists' },
  'if-exists': { only: ['--alter', '--delete', ...describing], help: 'succeed if it is missing' },
  'exclude-internal': { only: ['--list', ...describing], help: "leave out Kafka's own topics" },
  'topics-with-overrides': { only: describing, help: 'only topics with configurations' },
  'under-replicated-partitions': { only: describing, help: 'only those with a replica behind' },
  'unavailable-partitions': { only: describing, help: 'only those without a leader' },
  'under-min-isr-partitions': { only: describing, help: 'only those below min.insync.replicas' },
  'at-min-isr-partitions': { only: describing, help: 'only those at min.insync.replicas' },
} satisfies Record<string, Flag>

type Name = keyof typeof flags
type Topics = ScriptCall<Name>
type Topic = ClusterMetadata['topics'][number] & { name: string }
type Work = (client: Client) => Promise<void>

/** @param how.mustExist - unless `--if-exists` is given */
async function chosen(
  client: Client,
  call: Topics,
  { mustExist = true, isSpared = (_name: string): boolean => false } = {},
): Promise<Topic[]> {
  const pattern = call.text('topic')
  const id = call.text('topic-id')?.replace(ZERO_UUID, '')
  const matches = topicMatcherOf(pattern)
  const found = (await client.retrying(() => client.metadata())).topics
    .map((topic) => ({ ...topic, name: topic.name ?? '' }))
    .filter(({ name, topicId }) => (id ? topicId === id : matches(name) && !isSpared(name)))
    .filter(({ isInternal }) => !(isInternal && call.has('exclude-internal')))
  if (found.length === 0 && (id || pattern !== undefined) && mustExist && !call.has('if-exists')) {
    throw new UserError(
      `${id ? `TopicId '${id}'` : `Topic '${pattern}'`} does not exist as expected`,
    )
  }
  return found.sort((a, b) => (a.name < b.name ? -1 : 1))
}

/** Unlike in Kafka, a regular expression matches no internal topic here, and a terminal is asked. */
async function confirmed(client: Client, call: Topics, verb: string): Promise<Topic[]> {
  const spelt = topicsSpeltIn(call.needed('topic'))
  const isSpared = (name: string) => internalContentOf(name) !== undefined && !spelt.includes(name)
  const found = await chosen(client, call, { isSpared })
  const topics = found.map(({ name }) => name)
  const isByPattern = topics.some((name) => !spelt.includes(name))
  const advice = 'to do it anyway, use samsa topics with --yes'
  await confirmTopics({ isUnattended: !call.isInteractive }, { verb, topics, isByPattern, advice })
  return found
}

function assignmentOf(call: Topics): number[][] | undefined {
  const brokerOf = (id: string) => integerArgument(id, 'a broker in --replica-assignment')
  const text = call.text('replica-assignment')
  return text ? text.split(',').map((replicas) => replicas.split(':').map(brokerOf)) : undefined
}

function create(call: Topics): Work {
  call.oneOf('replica-assignment', 'partitions')
  call.oneOf('replica-assignment', 'replication-factor')
  const usage = { option: '--config', form: 'name=value, such as retention.ms=60000' }
  const pairs = call.all('config').map((text) => pairOf(text, usage))
  const topic = call.needed('topic')
  const wanted = {
    topic,
    partitions: call.integer('partitions', 1),
    replicationFactor: call.integer('replication-factor', 1, 2 ** 15 - 1),
    assignment: assignmentOf(call),
    config: Object.fromEntries(pairs.map(([name, value]) => [name, value.trim()])),
  }
  return async (client) => {
    const failure = (await createTopics(client, [wanted]))[0]?.failure
    if (failure === undefined) call.print(`Created topic ${topic}.`)
    else if (!(failure.code === 'TOPIC_ALREADY_EXISTS' && call.has('if-not-exists'))) throw failure
  }
}

function alter(call: Topics): Work {
  call.needed('topic')
  const count = integerArgument(call.needed('partitions'), '--partitions', 1)
  const assignment = assignmentOf(call)
  return async (client) => {
    for (const { name, partitions } of await confirmed(client, call, 'Add partitions to')) {
      await setPartitionCount(client, name, count, assignment?.slice(partitions.length))
    }
  }
}

function remove(call: Topics): Work {
  call.needed('topic')
  return async (client) => {
    const names = (await confirmed(client, call, 'Delete')).map(({ name }) => name)
    if (names.length === 0) return
    for (const { failure } of await deleteTopics(client, names)) if (failure) throw failure
  }
}

const list =
  (call: Topics): Work =>
  async (client) => {
    const names = (await chosen(client, call, { mustExist: false })).map(({ name }) => name)
    // Without topics, Kafka prints an empty line.
    for (const name of names.length === 0 ? [''] : names) call.print(name)
  }

type Health = { hasLeader: boolean; inSync: number; replicas: number; minIsr: number }

const reports: [Name, (partition: Health) => boolean][] = [
  ['under-replicated-partitions', ({ inSync, replicas }) => inSync < replicas],
  ['unavailable-partitions', ({ hasLeader }) => !hasLeader],
  ['under-min-isr-partitions', ({ hasLeader, inSync, minIsr }) => !hasLeader || inSync < minIsr],
  ['at-min-isr-partitions', ({ inSync, minIsr }) => inSync === minIsr],
]

/** The reassignments by `topic-partition`. The user may not be authorized to list them. */
async function reassignments(client: Client) {
  const asking = client.retrying(async () => {
    const body = { timeoutMs: client.requestTimeoutMs, topics: null }
    const response = await client.request(ListPartitionReassignments, body, { node: 'controller' })
    checkErrorCode(response.errorCode, 'reassignments', response.errorMessage)
    return response.topics
  })
  const topics = await asking.catch(
    unlessCode('UNSUPPORTED_VERSION', 'CLUSTER_AUTHORIZATION_FAILED'),
  )
  return new Map(
    topics?.flatMap(({ name, partitions }) =>
      partitions.map((one) => [`${name}-${one.partitionIndex}`, one] as const),
    ),
  )
}

const fields = (all: Record<string, unknown>): string =>
  Object.entries(all)
    .filter(([, value]) => value !== undefined)
    .map(([name, value]) => `${name}: ${value}`)
    .join('\t')

type Moves = Awaited<ReturnType<typeof reassignments>>

async function described(client: Client, call: Topics, topic: Topic, moves: Moves) {
  const { name, topicId } = topic
  const configs = await describeConfigs(client, { type: 'topic', name })
  const own = configs.filter(({ source }) => source !== 'DEFAULT_CONFIG')
  const minIsr = Number(configs.find((each) => each.name === 'min.insync.replicas')?.value)
  const placed = topic.partitions
    .map(({ partitionIndex: partition, leaderId, replicaNodes: replicas, isrNodes: isr }) => {
      const move = moves.get(`${name}-${partition}`)
      const factor = replicas.length - (move?.addingReplicas.length ?? 0)
      return { partition, leader: leaderId < 0 ? null : leaderId, replicas, isr, move, factor }
    })
    .sort((a, b) => a.partition - b.partition)
  const head = fields({
    Topic: name,
    TopicId: topicId === ZERO_UUID ? undefined : topicId,
    PartitionCount: placed.length,
    ReplicationFactor: placed[0]?.factor,
    Configs: own.map((each) => `${each.name}=${each.value}`),
  })
  if (call.has('topics-with-overrides')) return own.length > 0 ? [head] : []
  const asked = reports.filter(([flag]) => call.has(flag))
  const reported = placed.filter(({ leader, isr, factor }) => {
    const health = { hasLeader: leader !== null, inSync: isr.length, replicas: factor, minIsr }
    return asked.length === 0 || asked.some(([, applies]) => applies(health))
  })
  const lines = (await withEligible(client, name, reported)).map((one) =>
    fields({
      '\tTopic': name,
      Partition: one.partition,
      Leader: one.leader ?? 'none',
      Replicas: one.replicas,
      Isr: one.isr,
      'Adding Replicas': one.move?.addingReplicas,
      'Removing Replicas': one.move?.removingReplicas,
      Elr: one.elr,
      LastKnownElr: one.lastKnownElr,
    }),
  )
  return asked.length === 0 ? [head, ...lines] : lines
}

function describe(call: Topics): Work {
  for (const [flag] of reports) call.oneOf('topics-with-overrides', flag)
  return async (client) => {
    const [topics, moves] = await Promise.all([chosen(client, call), reassignments(client)])
    for (const topic of topics) {
      for (const line of await described(client, call, topic, moves)) call.print(line)
    }
  }
}

/** Invalid flags fail before the wait for a broker. Other failures also go to standard output. */
const action = (help: string, prepare: (call: Topics) => Work) => ({
  help,
  async run(call: Topics) {
    call.oneOf('bootstrap-server', 'zookeeper')
    await connected(call, prepare(call)).catch((why: unknown) => {
      const message = errorMessage(why).replace(/^topic \S+: /, '')
      call.print(`Error while executing topic command : ${message}`)
      throw why
    })
  },
})

export const script: Script<Name> = {
  actions: {
    '--list': action('print the names of the topics', list),
    '--describe': action('print their configurations and partitions', describe),
    '--create': action('create a topic', create),
    '--alter': action('add partitions; kafka-configs changes configurations', alter),
    '--delete': action('delete topics', remove),
  },
  flags,
  rejected: {
    '--delete-config': 'use kafka-configs --alter --topic NAME --delete-config KEY',
    '--partition-size-limit-per-response': 'leave it out',
  },
  examples: [
    '--bootstrap-server localhost:9092 --list',
    '--bootstrap-server localhost:9092 --create --if-not-exists --topic orders --partitions 3',
  ],
}
