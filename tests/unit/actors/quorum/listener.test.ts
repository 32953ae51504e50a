/** The quorum's APIs at the listeners of a controller whose nodes do not talk over TCP. */
import assert from 'node:assert/strict'
import { suite } from 'uvu'
import { TOPIC_ID, TOPIC_NAME } from '../../../../actors/quorum/replica.ts'
import { type Client, openClient } from '../../../../runtime/client/client.ts'
import { STANDARD_AUTHORIZER } from '../../../../runtime/config/authorizer.ts'
import { startCluster } from '../../../../runtime/index.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import { batches } from '../../../../transport/records/batch.ts'
import { Fetch } from '../../../../transport/schemas/01-fetch.ts'
import { Vote } from '../../../../transport/schemas/52-vote.ts'
import { freePorts } from '../../../support/ports.ts'

const test = suite('the quorum at a controller listener')
const jaas = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_node="secret";'
const withAcls = {
  'authorizer.class.name': STANDARD_AUTHORIZER,
  'super.users': 'User:node;User:ANONYMOUS',
}

async function startController(config: Record<string, string>) {
  const [plain, secured] = await freePorts(2)
  const cluster = await startCluster({
    brokers: 1,
    config: {
      listeners: `PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:${plain},NODES://127.0.0.1:${secured}`,
      'controller.listener.names': 'CONTROLLER,NODES',
      'listener.security.protocol.map':
        'PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,NODES:SASL_PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN',
      'listener.name.nodes.plain.sasl.jaas.config': jaas,
      ...config,
    },
  })
  const anonymous = openClient({ bootstrapServers: `127.0.0.1:${plain}` })
  const node = openClient({
    bootstrapServers: `127.0.0.1:${secured}`,
    credentials: { mechanism: 'PLAIN', username: 'node', password: 'secret' },
  })
  return {
    ...{ anonymous, node, port: secured },
    async [Symbol.asyncDispose]() {
      anonymous.close()
      node.close()
      await cluster.close()
    },
  }
}

/** Asks as Kafka's replicas do, without a limit for the partition. */
function fetchLog(client: Client, upTo: number, currentLeaderEpoch = 1) {
  const lastFetchedEpoch = upTo < 12 ? -1 : 0
  const partitions = [{ partition: 0, currentLeaderEpoch, fetchOffset: 0, lastFetchedEpoch }]
  const topics = [{ topic: TOPIC_NAME, topicId: TOPIC_ID, partitions }]
  return client.request(Fetch, { maxBytes: 1024 * 1024, topics }, { upTo })
}

function askVote(client: Client, upTo: number, replicaEpoch: number) {
  const partitions = [{ partitionIndex: 0, replicaEpoch, replicaId: 7, lastOffsetEpoch: 0 }]
  const topics = [{ topicName: TOPIC_NAME, partitions }]
  return client.request(Vote, { clusterId: null, topics }, { upTo })
}

test('a client cannot read the log or vote unless it has logged in and has ClusterAction', async () => {
  await using open = await startController({})
  await using guarded = await startController(withAcls)
  for (const client of [open.anonymous, open.node, guarded.anonymous]) {
    assert.equal(errorName((await fetchLog(client, 18)).errorCode), 'CLUSTER_AUTHORIZATION_FAILED')
    assert.equal(errorName((await askVote(client, 2, 9)).errorCode), 'CLUSTER_AUTHORIZATION_FAILED')
  }
})

test('each version is answered as Kafka does, with the address of the same listener', async () => {
  await using controller = await startController(withAcls)
  const { node, port } = controller
  for (let version = 7; version <= 12; version++) {
    assert.equal(errorName((await fetchLog(node, version)).errorCode), 'INVALID_REQUEST')
  }
  for (let version = 13; version <= 18; version++) {
    const { responses, nodeEndpoints } = await fetchLog(node, version)
    const { records, currentLeader } = responses[0]!.partitions[0]!
    assert.ok([...batches(records!)].length > 1)
    assert.deepEqual(currentLeader, { leaderId: 1, leaderEpoch: 1 })
    const ports = nodeEndpoints.map((endpoint) => endpoint.port)
    assert.deepEqual(ports, version < 17 ? [] : [port])
  }
  const fenced = await fetchLog(node, 18, 0)
  assert.equal(errorName(fenced.responses[0]!.partitions[0]!.errorCode), 'FENCED_LEADER_EPOCH')
  assert.equal(fenced.nodeEndpoints.length, 1)
  for (const version of [0, 1, 2]) {
    const { topics, nodeEndpoints } = await askVote(node, version, 1)
    assert.equal(topics[0]!.partitions[0]!.voteGranted, false)
    assert.equal(nodeEndpoints.length, version === 0 ? 0 : 1)
  }
})

test.run()
