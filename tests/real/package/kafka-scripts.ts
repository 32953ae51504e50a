/** The entry point of the image, and the scripts that it has in place of those of other images. */
import { chownSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { scriptNames } from '../../../cli/arguments/script-names.ts'
import { endOf, type Program } from '../../support/processes.ts'
import type { Service } from './compose.ts'
import { app, healthy, up, volume } from './stage.ts'

async function outcome(program: Program): Promise<string> {
  program.child.stdin?.end()
  return `${await endOf(program)} ${[...program.lines, ...program.errors].join('\n')}`
}

const once = (service: Service) => outcome(up('kafka1', service))

async function commands(): Promise<void> {
  assert.is(await once({ command: `sh -c 'echo "$0"; exit 7' "two words"` }), '7 two words')
  const reading = up('kafka1', { command: 'cat' })
  reading.child.stdin?.write('a line\n')
  assert.is(await outcome(reading), '0 a line')
  assert.match(await once({ command: 'strat' }), /^1 .*unknown command 'strat'/)
  assert.match(await once({ command: 'node --help' }), /^0 Usage: samsa node/)

  // Each command of Samsa that has the name of a program needs an entry in the entry point.
  const help = await once({ command: '--help' })
  const names = help.match(/(?<=^ {2})[a-z][\w-]+(?= {2})/gm)!
  assert.ok(names.includes('start'))
  const found = await once({
    command: ['bash', '-c', 'type -P "$@" | xargs -n1 basename', 'bash', ...names],
  })
  assert.equal(found.split(/\s/), ['0', 'install', 'node', 'groups', 'users', 'script'])
  // Only this one stays the program, because `samsa install` needs systemd.
  assert.match(await once({ command: 'install --version' }), /^0 install \(GNU coreutils\)/)
}

async function onlyAScript(): Promise<void> {
  const environment = { KAFKA_BROKER_ID: 'ignored', KAFKA_ZOOKEEPER_CONNECT: 'ignored' }
  const tools = up('kafka1', { command: 'sh -c "echo waiting; sleep infinity; true"', environment })
  await tools.line(/waiting/)
  assert.is(await tools.untilHealth(0), 'this container runs no broker')
  assert.is(await tools.end('SIGTERM'), 143)
  const mounted = up('kafka1', { command: 'pwd', volumes: ['scripts:/home/appuser'] })
  assert.is(await mounted.line(/^\//), '/home/appuser')
  // Otherwise it may end just when the next test looks up its process to kill it.
  await endOf(mounted)
}

async function healthChecks(): Promise<void> {
  const kafka = up('kafka', {
    command: 'start-kafka.sh',
    user: 'root',
    environment: {
      KAFKA_ADVERTISED_HOST_NAME: 'kafka',
      SCHEMA_REGISTRY_LISTENERS: 'http://0.0.0.0:8081',
    },
    volumes: ['./data:/kafka'],
    healthcheck: { test: '</dev/tcp/localhost/9092' },
  })
  await kafka.line(/^ready/)
  await kafka.untilHealth(0)
  for (const check of [
    'nc -z localhost 9092',
    "netstat -ltn | awk '{ print $4 }' | grep :9092",
    'curl -fs http://localhost:8081/subjects',
    'ps ax | grep [s]amsa',
    'test -x ./opt/kafka/bin/kafka-topics.sh -a -x $KAFKA_HOME/bin/kafka-configs.sh',
  ]) {
    assert.match(await outcome(kafka.exec('sh', '-c', check)), /^0 /, check)
  }
  assert.is(statSync(volume('data/kafka-logs/meta.properties')).uid, 0)
  assert.is(await kafka.end('SIGTERM'), 0)
}

async function initContainer(): Promise<void> {
  const kafka = up('kafka', {
    environment: { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092' },
    healthcheck: {
      test: ['CMD', 'kafka-broker-api-versions', '--bootstrap-server', 'localhost:9092'],
    },
  })
  await kafka.line(/^ready/)
  assert.match(await kafka.untilHealth(0), 'kafka:9092')
  const on = '--bootstrap-server kafka:9092 --topic orders'
  const script = `
    cub kafka-ready -b kafka:9092 1 600
    /opt/bitnami/kafka/bin/kafka-topics.sh ${on} --create
    echo book | /bin/kafka-console-producer ${on}`
  assert.match(
    await once({ entrypoint: ['/bin/sh', '-ec'], command: [script] }),
    /^0 .*Created topic orders/s,
  )
  const command = `kafka-console-consumer.sh ${on} --from-beginning --max-messages 1`
  assert.match(await once({ command }), /^0 book\n/)
  assert.match(
    await once({ command: 'kafka-dump-log.sh' }),
    /^1 .*Samsa has no script kafka-dump-log/,
  )
  const paths = scriptNames.flatMap((name) =>
    name.startsWith('kafka')
      ? [`/usr/bin/${name}`, `/opt/kafka/bin/${name}.sh`]
      : `/usr/bin/${name}`,
  )
  assert.match(await outcome(kafka.exec('ls', '-L', ...paths)), /^0 /)
}

async function editedScripts(): Promise<void> {
  const script = `#!/bin/sh
    sed -i '/KAFKA_ZOOKEEPER_CONNECT/d' /etc/confluent/docker/configure
    sed -i 's/cub zk-ready/echo/' /etc/confluent/docker/ensure
    echo 'export KAFKA_NUM_PARTITIONS=2' >> /etc/confluent/docker/bash-config
    echo "kafka-storage format --ignore-formatted --cluster-id=MkU3OEVBNTcwNTJENDM2Qk -c /etc/kafka/kafka.properties" >> /etc/confluent/docker/ensure`
  writeFileSync(volume('edit.sh'), script, { mode: 0o755 })
  const kafka = await healthy(
    up('kafka', {
      command: "bash -c '/tmp/edit.sh && /etc/confluent/docker/run; echo never'",
      environment: { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka:9092' },
      volumes: ['./edit.sh:/tmp/edit.sh:ro', 'kafka:/var/lib/kafka/data'],
    }),
  )
  assert.match(readFileSync(volume('kafka/meta.properties'), 'utf8'), 'MkU3OEVBNTcwNTJENDM2Qk')
  await app('echo book | kcat -P -b kafka:9092 -t orders -p 1')
  // The shell ends at once, but the container waits for Samsa.
  assert.is(await kafka.end('SIGTERM'), 143)
  assert.is(kafka.lines.at(-1), 'stopped')
}

async function ofBitnami(): Promise<void> {
  const scripts = '/opt/bitnami/scripts/kafka'
  const kafka = await healthy(
    up('kafka', {
      entrypoint: [
        'sh',
        '-c',
        `${scripts}/setup.sh && exec ${scripts}/entrypoint.sh ${scripts}/run.sh`,
      ],
      user: 1001,
      environment: ['KAFKA_CFG_ADVERTISED_LISTENERS=PLAINTEXT://kafka:9092'],
      volumes: ['kafka:/bitnami/kafka'],
    }),
  )
  assert.is(statSync(volume('kafka/data/meta.properties')).uid, 1001)
  assert.is(await kafka.end('SIGTERM'), 0)
}

async function initScripts(): Promise<void> {
  mkdirSync(volume('init'))
  const put = (name: string, text: string, mode: number) =>
    writeFileSync(volume(`init/${name}`), text, { mode })
  const create = 'kafka-topics.sh --bootstrap-server localhost:9092 --create --topic orders'
  const later = `(until nc -z localhost 9092; do sleep 0.1; done; ${create}) &`
  put('1 topics.sh', `#!/bin/sh\n${later}`, 0o755)
  put('2.sh', '. /opt/bitnami/scripts/libkafka.sh\necho never', 0o644)
  put('notes.txt', 'echo never', 0o755)
  const volumes = ['./init:/docker-entrypoint-initdb.d:ro', 'kafka:/bitnami/kafka']
  const kafka = up('kafka', { user: 1001, volumes, environment: { KAFKA_CFG_NODE_ID: 1 } })
  await kafka.line(/^ready/)
  assert.match(kafka.errors.join(), 'warning: /docker-entrypoint-initdb.d/2.sh has failed')
  await kafka.line(/Created topic orders/)
  assert.not.match(kafka.lines.join(), 'never')
  assert.is(await kafka.end('SIGTERM'), 0)

  // They run until all have succeeded once, and only before a broker of Bitnami's.
  put('1 topics.sh', 'echo one', 0o755)
  put('2.sh', 'echo two', 0o644)
  const run = (command: string) => once({ user: 1001, volumes, command })
  assert.is(await run('true'), '0 ')
  assert.match(await run('start --from-env --wrong'), /^1 warning: the scripts in \/docker-entry/)
  assert.match(await run('/opt/bitnami/scripts/kafka/run.sh --wrong'), /^1 one\ntwo\nrun: --wrong/)
  assert.is(await run('/opt/bitnami/scripts/kafka/setup.sh'), '0 ')
}

async function editedProperties(): Promise<void> {
  // The wrong value ends each start early.
  const environment = { KAFKA_LISTENERS: 'wrong' }
  const run = (script: string, volumes: string[] = []) =>
    once({ command: ['sh', '-c', script], environment, volumes })
  const stock = '/opt/kafka/config/server.properties'
  const edit = `sed 's/^num.partitions=.*/num.partitions=6/' ${stock}`
  assert.match(
    await run(`${edit} -i; start-kafka.sh`),
    `warning: ${stock} had no settings in this image, so sed`,
  )
  assert.match(
    await run(`${edit} > /tmp/own; kafka-server-start.sh /tmp/own`),
    'warning: /tmp/own had no settings',
  )
  assert.match(await run(`kafka-server-start.sh ${stock}`), /^1 samsa: KAFKA_LISTENERS/)
  // Services mount their JAAS files there, and Confluent's script writes its file beside them.
  mkdirSync(volume('etc'))
  chownSync(volume('etc'), 1000, 0)
  assert.match(
    await run('/etc/confluent/docker/run', ['./etc:/etc/kafka']),
    /^1 samsa: KAFKA_LISTENERS/,
  )
}

async function ownFile(): Promise<void> {
  mkdirSync(volume('config'))
  const properties = [
    'process.roles=broker,controller',
    'node.id=4',
    'controller.quorum.bootstrap.servers=localhost:9093',
    'controller.listener.names=CONTROLLER',
    'listeners=PLAINTEXT://:9092,CONTROLLER://:9093',
    'log.dirs=/tmp/own',
  ]
  writeFileSync(volume('config/own.properties'), properties.join('\n'))
  const format =
    'kafka-storage.sh format --standalone -t $(kafka-storage.sh random-uuid) -c /config/own.properties'
  const start =
    'kafka-server-start.sh /config/own.properties --override advertised.listeners=PLAINTEXT://broker:9092'
  const kafka = await healthy(
    up('kafka', {
      entrypoint: '/__cacert_entrypoint.sh',
      command: ['sh', '-c', `${format} && ${start}`],
      hostname: 'broker',
      environment: { KAFKA_NODE_ID: 5 },
      volumes: ['./config:/config'],
    }),
  )
  assert.is(kafka.lines[0], '/tmp/own is formatted')
  assert.match((await app('kcat -L -b kafka:9092')).join(), 'broker 4 at broker:9092')
  assert.match(
    await outcome(kafka.exec('kafka-storage', 'info')),
    /^1 .*only format and random-uuid/,
  )
  assert.match(await outcome(kafka.exec('kafka-storage', 'r')), /^0 [\w-]{22}$/)
  assert.match(await outcome(kafka.exec('kafka-storage', 'fo', '--help')), /^0 Usage: samsa format/)
  assert.match(await outcome(kafka.exec('kafka-storage', 'f')), /^1 .*only format/)
  assert.match(await outcome(kafka.exec('kafka-server-start', '/missing')), /^1 samsa: .*\/missing/)
  await endOf(kafka.exec('kafka-server-stop.sh'))
  assert.is(await endOf(kafka), 0)
}

async function withZooKeeper(): Promise<void> {
  const script = `
    cd /opt/kafka
    echo clientPort=2182 > config/zookeeper.properties
    echo zookeeper.connect=localhost:2182 >> config/server.properties
    bin/zookeeper-server-start.sh -daemon config/zookeeper.properties
    until nc -z localhost 2182; do sleep 0.1; done
    kafka-storage.sh format -t any -c config/server.properties
    bin/kafka-server-start.sh config/server.properties`
  const kafka = await healthy(up('kafka', { command: ['sh', '-c', script] }))
  assert.match(kafka.errors[0]!, 'a broker with ZooKeeper formats its volume when it starts')
  assert.not.match(kafka.errors.join(), 'waiting for ZooKeeper')
}

export const kafkaScripts = {
  "the image runs a program, but Samsa's commands stay Samsa's": commands,
  'a container that only runs a script is healthy, and ends at a signal': onlyAScript,
  "wurstmeister's script runs as root, and the usual health checks pass": healthChecks,
  "a health check and an init container use Kafka's tools": initContainer,
  "a service edits Confluent's scripts, and Samsa stops cleanly below its shell": editedScripts,
  'a broker does not wait for the ZooKeeper that its own script starts': withZooKeeper,
  "Bitnami's scripts run as its user": ofBitnami,
  "Bitnami's init scripts run before the first start, and one that fails is named": initScripts,
  'an edit of a property file of the image gets a warning': editedProperties,
  'a service formats and starts with its own property file, which wins over the variables': ownFile,
}
