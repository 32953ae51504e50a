/** The property files that come with Kafka need only `inter.node.link=tcp`. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeConfig } from '../../../../runtime/config/config.ts'

const common = `
  inter.node.link=tcp
  node.id=1
  controller.listener.names=CONTROLLER
  num.network.threads=3
  num.io.threads=8
  socket.send.buffer.bytes=102400
  socket.receive.buffer.bytes=102400
  socket.request.max.bytes=104857600
  log.dirs=/var/lib/kafka
  num.partitions=1
  num.recovery.threads.per.data.dir=1
  offsets.topic.replication.factor=1
  transaction.state.log.replication.factor=1
  transaction.state.log.min.isr=1
  log.retention.hours=168
  log.segment.bytes=1073741824
  log.retention.check.interval.ms=300000`
const ofBrokers = `
  inter.broker.listener.name=PLAINTEXT
  listener.security.protocol.map=CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SSL:SSL,SASL_PLAINTEXT:SASL_PLAINTEXT,SASL_SSL:SASL_SSL`

const files = {
  'a combined node of 4.x': `${ofBrokers}
    process.roles=broker,controller
    controller.quorum.bootstrap.servers=localhost:9093
    listeners=PLAINTEXT://:9092,CONTROLLER://:9093
    advertised.listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093
    share.coordinator.state.topic.replication.factor=1
    share.coordinator.state.topic.min.isr=1`,
  'a combined node of 3.9, with settings that Kafka 4 has removed': `${ofBrokers}
    process.roles=broker,controller
    broker.id=1
    controller.quorum.voters=1@localhost:9093
    listeners=PLAINTEXT://0.0.0.0:9092,CONTROLLER://0.0.0.0:9093
    advertised.listeners=PLAINTEXT://localhost:9092
    inter.broker.protocol.version=3.9
    log.message.format.version=3.0
    zookeeper.connection.timeout.ms=18000`,
  'a broker': `${ofBrokers}
    process.roles=broker
    controller.quorum.voters=2@localhost:9093
    listeners=PLAINTEXT://localhost:9092`,
  'a controller': `
    process.roles=controller
    controller.quorum.voters=1@localhost:9093
    listeners=CONTROLLER://:9093`,
}

for (const [name, own] of Object.entries(files)) {
  test(`the file of ${name} is accepted`, () => {
    const lines = (common + own).trim().split(/\s+/)
    const { links, listeners } = nodeConfig(
      new Map(lines.map((line) => line.split('=') as [string, string])),
    )
    assert.equal(links, { nats: false, tcp: true })
    for (const { host } of listeners.advertisedController) assert.is.not(host, '0.0.0.0')
  })
}

test.run()
