/** Settings such as those of the charts of Bitnami and Confluent cause no warning. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { mount, newRoot, PLAIN, read } from './variables.ts'

test.before.each(newRoot)

const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required'
const ofNodes = `
  K_KRAFT_BOOTSTRAP_SCRAM_USERS=true
  K_INTER_BROKER_USER=brokers
  K_INTER_BROKER_PASSWORD=b
  K_CONTROLLER_USER=voters
  K_CONTROLLER_PASSWORD=v`
const ofAll = `${ofNodes}\nK_CLIENT_USERS=shop\nK_CLIENT_PASSWORDS=s`
const controller = 'process.roles=controller\nlisteners=CONTROLLER://127.0.0.1:9093'
const protocols = (client: string, quorum: string) =>
  `listener.security.protocol.map=CLIENT:${client},INTERNAL:SASL_PLAINTEXT,CONTROLLER:${quorum}`

/** Bitnami's chart mounts a whole file, and repeats its users in variables. */
function pod(variables: string, changes = '') {
  mount('proc/self/mounts', 'disk /bitnami/kafka ext4')
  mount(
    'opt/bitnami/kafka/config/server.properties',
    `node.id=0
    process.roles=controller,broker
    controller.quorum.bootstrap.servers=127.0.0.1:9093,127.0.0.2:9093,127.0.0.3:9093
    listeners=CLIENT://127.0.0.1:9092,INTERNAL://127.0.0.1:9094,CONTROLLER://127.0.0.1:9093
    ${protocols('SASL_PLAINTEXT', 'SASL_PLAINTEXT')}
    inter.broker.listener.name=INTERNAL
    log.dir=/bitnami/kafka/data
    logs.dir=/opt/bitnami/kafka/logs
    sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
    sasl.mechanism.inter.broker.protocol=PLAIN
    sasl.mechanism.controller.protocol=PLAIN
    listener.name.client.plain.sasl.jaas.config=${PLAIN} user_shop="s";
    listener.name.internal.plain.sasl.jaas.config=${PLAIN} username="brokers" password="b" user_brokers="b";
    listener.name.internal.scram-sha-512.sasl.jaas.config=${SCRAM} username="brokers" password="b";
    listener.name.controller.plain.sasl.jaas.config=${PLAIN} username="voters" password="v" user_voters="v";
    ${changes}`,
  )
  return read(`K_HEAP_OPTS=-Xmx1g\n${variables}`)
}

type Pod = ReturnType<typeof read>
const warningsOf = ({ warnings, node }: Pod) => [...warnings, ...node.warnings]
const stored = ({ scramUsers }: Pod) => scramUsers.map(([by, { name }]) => `${name} ${by}`)

test("the usual pods of Bitnami's chart have no warning", () => {
  const broker = 'process.roles=broker\nlisteners=CLIENT://127.0.0.1:9092,INTERNAL://127.0.0.1:9094'
  const withTlsOfBrokers = `${controller}\nssl.keystore.location=/certs/kafka.jks`
  for (const changes of ['', 'num.io.threads=16', broker, controller, withTlsOfBrokers]) {
    assert.equal(warningsOf(pod(ofAll, changes)), [], changes)
  }
  assert.equal(warningsOf(pod(ofNodes, protocols('PLAINTEXT', 'SASL_PLAINTEXT'))), [])
})

test('a separate controller stores the SCRAM users of the brokers, and invents none', () => {
  const open = `${controller}\n${protocols('SASL_PLAINTEXT', 'PLAINTEXT')}`
  const between = `${controller}\nsasl.mechanism.inter.broker.protocol=SCRAM-SHA-512`
  assert.equal(stored(pod(ofAll, controller)), ['shop SCRAM-SHA-512'])
  assert.equal(stored(pod(ofAll, open)), ['shop SCRAM-SHA-512'])
  assert.equal(stored(pod(ofNodes, between)), ['brokers SCRAM-SHA-512'])
  assert.equal(stored(pod('K_KRAFT_BOOTSTRAP_SCRAM_USERS=true', between)), [])
  assert.match(pod(ofAll, open).warnings.join(), 'protect nothing: KAFKA_CONTROLLER_PASSWORD')
})

test('the first voters may come from a file', () => {
  const voters = '0@127.0.0.1:9093:AAAAAAAAQACAAAAAAAAAAQ'
  const first = pod(`${ofAll}\nK_INITIAL_CONTROLLERS_FILE=${mount('voters', `${voters}\n`)}`)
  assert.equal([first.initialControllers, warningsOf(first)], [voters, []])
})

test('tuning, and values that ask for what Samsa does anyway, cause only a note', () => {
  for (const block of [
    'K_HEAP_OPTS=-Xmx1g',
    'K_JMX_OPTS=-Dcom.sun.management.jmxremote.ssl=false',
    'K_LOG4J_ROOT_LOGLEVEL=WARN',
    'K_CFG_SOCKET_SEND_BUFFER_BYTES=65536',
    'K_METRIC_REPORTERS=io.confluent.metrics.reporter.ConfluentMetricsReporter',
    'K_CONFLUENT_SUPPORT_METRICS_ENABLE=false',
    'K_ENABLE_KRAFT=true\nK_VOLUME_DIR=/bitnami/kafka',
    'K_ZOOKEEPER_PROTOCOL=PLAINTEXT\nK_CFG_ZOOKEEPER_CONNECTION_TIMEOUT_MS=6000',
    'K_CFG_ALLOW_EVERYONE_IF_NO_ACL_FOUND=true\nK_CFG_SUPER_USERS=User:admin',
    'K_SSL_ENDPOINT_IDENTIFICATION_ALGORITHM=\nK_SSL_CLIENT_AUTH=none',
    'K_TRANSACTION_TWO_PHASE_COMMIT_ENABLE=false',
  ]) {
    const described = read(block)
    assert.equal([warningsOf(described), described.notes.length], [[], 1], block)
  }
})

test('a variable whose lack of effect matters still causes a warning', () => {
  for (const block of [
    'K_OPTS=-Djava.security.auth.login.config=/jaas.conf',
    'K_OPTS=-Djdk.tls.ephemeralDHKeySize=4096',
    'K_ZOOKEEPER_PROTOCOL=SSL',
    'K_SUPER_USERS=User:admin',
    'K_SSL_CLIENT_AUTH=requested',
    'K_SASL_JAAS_CONFIG=a',
    'K_KRAFT_BOOTSTRAP_SCRAM_USERS=true',
    'K_CONFLUENT_LOG_PLACEMENT_CONSTRAINTS={}',
    'K_TRANSACTION_TWO_PHASE_COMMIT_ENABLE=true',
  ]) {
    const { warnings, notes } = read(block)
    assert.equal([warnings.length, notes], [1, []], block)
  }
})

test('a warning speaks of PLAINTEXT only if a listener has it', () => {
  const { warnings } = pod(`${ofAll}\nK_TLS_CLIENT_AUTH=required`)
  assert.match(warnings.join(), /nothing: KAFKA_TLS_CLIENT_AUTH\. .*CONTROLLER:SASL_PLAINTEXT$/)
})

test.run()
