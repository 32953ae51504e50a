/** Defines the `samsa` command. Each subcommand imports its modules when it runs, so `--help` is fast. */

import { Command, Option } from 'commander'
import manifest from '../package.json' with { type: 'json' }
import { printable } from '../util/printable.ts'
import { UserError } from '../util/user-error.ts'
import { addAdminCommands } from './admin/commands.ts'
import { collect, countOption, rejectIgnoredOptions, repeatable } from './arguments/options.ts'
import { addCheck } from './check-command.ts'
import { controlledClusterCommand, inspectPort, logLevel } from './cluster-command.ts'
import { hintAfterErrors, reportFailure, withoutSecrets } from './failure.ts'
import { addInit, addInstall } from './init/command.ts'
import { addMigrate } from './migrate/commands.ts'
import { exit } from './output/exit.ts'

/** Runs a command. A failure becomes one line and exit code 1. */
async function running(json: boolean, work: () => Promise<void>, isServer = false): Promise<void> {
  await work().catch((error) => reportFailure(error, json))
  await exit(undefined, { isImpatient: isServer })
}

const serving = (json: boolean, work: () => Promise<void>) => running(json, work, true)

const fromEnv = () =>
  new Option(
    '--from-env',
    'run the node that KAFKA_* variables describe, as the images of Kafka do, and format its directory if it is empty',
  )

export const program = new Command('samsa')
  .version(manifest.version)
  .description('Apache Kafka without ZooKeeper, JVM or Docker.')
  .helpCommand(false)
  .exitOverride()
  .configureOutput({
    outputError: (text, write) => write(withoutSecrets(text).split('\n').map(printable).join('\n')),
  })
  .enablePositionalOptions()
  .showHelpAfterError('(samsa --help lists the commands)')
  .addHelpText(
    'after',
    `
A three-node cluster on ports 9092, 9093 and 9094, kept in ./data:
  $ samsa start

A temporary cluster on free ports, with output for a script:
  $ samsa start --port 0 --ephemeral --json

A cluster that lives as long as a command:
  $ samsa run -- npm test

Find where an application loses or doubles records:
  $ samsa check --setup orders.yaml -- node billing.js

Look into any Kafka cluster:
  $ samsa topics
  $ samsa consume orders --follow

One process per node over NATS:
  $ nats-server &
  $ samsa format -t "$(samsa random-uuid)" -c 1.properties -c 2.properties -c 3.properties
  $ samsa node 1.properties & samsa node 2.properties & samsa node 3.properties`,
  )

const KAFKA_PORT = 9092

program.commandsGroup('Run a cluster in one process:')

controlledClusterCommand(program.command('start'), KAFKA_PORT)
  .description('start a whole cluster in this process')
  .addOption(
    new Option('-d, --data <dir>', 'keep everything here').default(
      'data/embedded',
      './data/embedded',
    ),
  )
  .addOption(
    new Option(
      '--ephemeral',
      'keep everything in a temporary directory, and remove it at the end',
    ).conflicts('data'),
  )
  .option(
    '--console <port>',
    'serve the console and the metrics on this port, or on host:port; default: 9404, or a free port if you give --port',
  )
  .option('--no-console', 'serve no console and no metrics')
  .addOption(
    fromEnv().conflicts([
      'brokers',
      'controllers',
      'port',
      'racks',
      'clusterId',
      'defaultConfig',
      'data',
      'ephemeral',
      'host',
      'advertisedHost',
      'security',
      'saslMechanism',
    ]),
  )
  .option(
    '--default-config <key=value>',
    'like --config, but the setup file and --config override it; repeatable',
    collect,
  )
  .option('--json', 'print one JSON object a line, for scripts')
  .option(
    '--stop-at-eof',
    'stop when standard input ends; if a program starts samsa with a pipe, the cluster stops when that program ends or crashes',
  )
  // The packages for other languages put this event into their error.
  .exitOverride((error) => {
    const { exitCode, message } = error
    if (exitCode !== 0 && process.argv.includes('--json'))
      reportFailure(new UserError(message.replace(/^error: /, '').replaceAll('\n', ' ')), true)
    throw error
  })
  .addHelpText(
    'after',
    `
Examples:
  $ samsa start --brokers 1                       one node
  $ samsa start --controllers 3 --brokers 5       dedicated controllers
  $ samsa start --topic orders:6 --topic audit    with two topics
  $ samsa start --schema-registry                 with a Schema Registry on port 8081
  $ samsa start --setup kafka.yaml                with the contents of a file
  $ samsa start --config num.partitions=6 --config auto.create.topics.enable=false

For applications on this machine (port 9092) and in containers (port 19092):
  $ samsa start --host 0.0.0.0 --advertised-host localhost --advertised-host host.docker.internal`,
  )
  .action((options) =>
    serving(options.json ?? false, async () => {
      if (options.stopAtEof) (await import('./until-stopped.ts')).stopAtEof()
      if (options.fromEnv) return (await import('./from-env.ts')).startFromEnv(options, KAFKA_PORT)
      return (await import('./start.ts')).start(options, KAFKA_PORT)
    }),
  )

controlledClusterCommand(program.command('run'), 0)
  .description('start a cluster, run a command, and exit with its exit code')
  .argument('<command...>', 'what to run; put -- before it')
  .option('-d, --data <dir>', 'keep everything here; default: a temporary directory')
  .addOption(new Option('--ephemeral', 'use a temporary directory; the default').conflicts('data'))
  .option('--console <port>', 'serve the console and the metrics on this port; 0: a free port')
  .option('--check', 'end with the risks that the requests of clients show, such as acks=1')
  .passThroughOptions()
  .addHelpText(
    'after',
    `
The command finds the brokers in KAFKA_BROKERS and KAFKA_BOOTSTRAP_SERVERS, as host:port,host:port,
the address of --schema-registry in SCHEMA_REGISTRY_URL, that of --control in SAMSA_CONTROL,
and that of --console in SAMSA_CONSOLE.
With --security, it finds its credentials in KAFKA_SASL_USERNAME and further variables; see docs/operate/security.md.

Examples:
  $ samsa run -- npm test
  $ samsa run --check -- npm test
  $ samsa run --brokers 1 --config num.partitions=6 -- pytest -x
  $ samsa run -- sh -c 'kcat -L -b "$KAFKA_BROKERS"'`,
  )
  .action((command, options, run) => {
    const hasDefaultSize = run.getOptionValueSource('brokers') === 'default'
    return running(false, async () =>
      (await import('./run.ts')).runWithCluster(command, { ...options, hasDefaultSize }),
    )
  })

addCheck(program, (work) => running(false, work))

program
  .command('run-guard', { hidden: true })
  .action(() =>
    running(false, async () => (await import('../runtime/system/child/windows.ts')).guard()),
  )

program.commandsGroup('Run one process per node:')

addInit(program, (work) => running(false, work))
addInstall(program, (work) => running(false, work))

program
  .command('node')
  .description('start one node, which finds the others over NATS or TCP')
  .argument(
    '[file]',
    "a property file with Kafka's server.properties keys, and nats.servers or inter.node.link=tcp",
  )
  .option(
    '--override <key=value>',
    'a property that replaces the one in the file; repeatable',
    collect,
  )
  .addOption(fromEnv().conflicts('formatWith'))
  .addOption(
    new Option(
      '--validate',
      'only check the file and its certificates; ports and log directories are not opened',
    ).conflicts(['fromEnv', 'formatWith', 'inspect', 'inspectPort']),
  )
  .addOption(
    new Option(
      '--connect',
      'with --validate: also check the credentials, the permissions, the routes and the payload limit at each NATS server',
    ).conflicts('fromEnv'),
  )
  .addOption(
    new Option(
      '--cluster-id <id>',
      'with --connect: the id in the subjects; default: the one in meta.properties',
    ).conflicts('fromEnv'),
  )
  .option('--json', 'log JSON at a terminal, too')
  .option('--inspect', 'show the running statecharts in the Stately inspector')
  .addOption(inspectPort())
  .option(
    '--format-with <files...>',
    'on its first start, format it together with the nodes of these files',
  )
  .addOption(logLevel().default('info'))
  .action((file, options) =>
    serving(false, async () =>
      options.fromEnv
        ? (await import('./from-env.ts')).nodeFromEnv(file, options)
        : (await import('./node.ts')).runNodeCommand(file, options),
    ),
  )

program
  .command('format')
  .description("prepare the directories of log.dirs, as Kafka's storage tool does")
  .requiredOption(
    '-c, --config <file>',
    'a property file; repeat it for all nodes of a cluster at once',
    collect,
  )
  .option('-t, --cluster-id <id>', 'the id of the cluster, the same for all its nodes')
  .option('-s, --standalone', 'this controller is the only voter')
  .option('-I, --initial-controllers <voters>', 'id@host:port:directoryId,...')
  .option('-N, --no-initial-controllers', 'this node joins an existing quorum, without a vote')
  .option('-g, --ignore-formatted', 'skip directories that are already formatted')
  .option('-r, --release-version <version>', 'the features of a release, such as 4.4 or 3.9-IV0')
  .option('-f, --feature <name=level>', 'the level of one feature; repeatable', collect)
  .option(
    '-S, --add-scram <user>',
    "a first user, as 'SCRAM-SHA-256=[name=alice,password=secret]'; repeatable",
    collect,
  )
  .option('--from-env', 'complete the file with KAFKA_* variables, and skip formatted directories')
  .addHelpText(
    'after',
    `
All nodes of a cluster at once, so that the voters need not be typed:
  $ samsa format -t "$(samsa random-uuid)" -c 1.properties -c 2.properties -c 3.properties

A new cluster with one controller:
  $ samsa format -t "$(samsa random-uuid)" -c 1.properties --standalone

One node after the other, as with Kafka's tool:
  $ samsa format -t ID -c 1.properties -I 1@a:9093:DIR1,2@b:9093:DIR2,3@c:9093:DIR3

A new disk or a further node, in an existing cluster. Never repeat -I or -s there: the node could
found another cluster.
  $ samsa format -t ID -c 1.properties --no-initial-controllers --ignore-formatted

A controller that takes over from ZooKeeper. Give the id of that cluster, and the
inter.broker.protocol.version of its brokers (3.9 by default):
  $ samsa format -t ID -c controller.properties --release-version 3.9`,
  )
  .action((options) =>
    running(false, async () =>
      options.fromEnv
        ? (await import('./container/format.ts')).formatFromEnv(options)
        : (await import('./format.ts')).format(options),
    ),
  )

program
  .command('recover-quorum')
  .description('continue a cluster that has lost the majority of its controllers for good')
  .option(
    '-c, --config <file>',
    'the property file of the stopped node that becomes the only voter',
  )
  .option('--lost <ids>', 'the nodes whose data is lost, such as 2,3', (text) =>
    text.split(',').map(countOption(0, 2 ** 31 - 1)),
  )
  .option('--from <dir>', "take the metadata from this copy of another node's directory")
  .addOption(
    new Option('-d, --data <dir>', 'the directory of a stopped embedded cluster').conflicts([
      'config',
      'lost',
      'from',
    ]),
  )
  .option('--execute', 'do it; without this, only tell what would be lost')
  .addHelpText(
    'after',
    `
Stop all nodes. See on each survivor, also on brokers, how far its metadata reaches:
  $ samsa recover-quorum -c server.properties

On one controller only, with the newest metadata:
  $ samsa recover-quorum -c server.properties --lost 2,3
  $ samsa recover-quorum -c server.properties --lost 2,3 --execute

Start it, then the other survivors. Replace the lost nodes with empty ones, and add them with samsa
nodes add-controller. Never start a lost node with its old directories.`,
  )
  .action((options) =>
    running(false, async () => (await import('./recover-quorum.ts')).runRecoverQuorum(options)),
  )

program
  .command('nats-config')
  .description("write the configuration of the NATS servers from a cluster's property files")
  .requiredOption('-c, --config <file>', 'a property file; repeat it for all nodes', collect)
  .option('-t, --cluster-id <id>', 'the id of the cluster; default: that of a formatted node')
  .option('-o, --out <dir>', 'the directory for the files', 'nats')
  .option(
    '--route-port <port>',
    'the port for routes between servers, given once or for each server; default: its port + 2000',
    repeatable(countOption(1, 65_535)),
  )
  .option('--cert-file <path>', "the path of each server's certificate, on its machine")
  .option('--key-file <path>', 'the path of its key')
  .option('--ca-file <path>', 'the path of the certificates that servers trust')
  .addHelpText(
    'after',
    `
Each address in nats.servers is one server, and gets the file <host>-<port>.conf. The file has a
user for each node, short pings, and routes to the other servers. Each node's property file needs:

  nats.servers=tls://kafka1:4222,tls://kafka2:4222,tls://kafka3:4222
  nats.user=node1
  nats.password=<a secret of this node>
  nats.sender.in.subject=true

With the last line, the node's user can speak only for that node.

Servers use TLS if a node does. Without --cert-file, a server takes the nats.tls.* files of the node
that lists it first. If all nodes have certificates, the servers demand them.

Write the files, copy each to its machine, and start the servers:
  $ samsa nats-config -t ID -c 1.properties -c 2.properties -c 3.properties
  $ nats-server -c nats/kafka1-4222.conf

To add a node, run it again in the same directory, which keeps the password of the routes. Then:
  $ nats-server --signal reload`,
  )
  .action((options) =>
    running(false, async () =>
      (await import('./nats-config/command.ts')).natsConfig(options, console),
    ),
  )

addAdminCommands(program, { running: (work) => running(false, work) }, process.argv[2])

program.commandsGroup('Other tools:')

program
  .command('script')
  .description("run one of Kafka's tools, such as kafka-topics, without a JVM")
  .argument('[arguments...]')
  .helpOption(false)
  .allowUnknownOption()
  .passThroughOptions()
  .action(async (args) => (await import('./kafka-scripts/run.ts')).main(args, reportFailure))

addMigrate(program, running)

program
  .command('replay')
  .description('watch the trace of a simulation in the console, without a cluster')
  .argument('<file>', 'written by npm run simulate -- --seed N --trace FILE')
  .option(
    '-p, --port <port>',
    'the port on this machine; 0: a free port',
    countOption(0, 65_535),
    0,
  )
  .action((file, options) =>
    running(false, async () => (await import('./replay.ts')).runReplay(file, options)),
  )

program
  .command('playground')
  .description('write one HTML file with a cluster and a tour of KRaft, which needs only a browser')
  .argument('<file>', 'such as playground.html')
  .addHelpText(
    'after',
    '\nOpen the file in a browser, send it to a colleague, or put it on any web server. It needs no network.',
  )
  .action((file) =>
    running(false, async () => (await import('./playground.ts')).writePlayground(file)),
  )

program
  .command('raft-perf')
  .description('measure the metadata quorum alone: committed records a second, commit latency')
  .option('--record-size <bytes>', 'the size of each record', countOption(32, 1_000_000), 256)
  .option(
    '--throughput <records>',
    'records a second that the leader appends; 0: as many as possible',
    countOption(0, 10_000_000),
    5000,
  )
  .option(
    '--linger <ms>',
    "how long records wait to be appended together, as Kafka's controller.quorum.append.linger.ms",
    countOption(0, 10_000),
    25,
  )
  .option('--seconds <n>', 'how long to measure', countOption(1, 86_400), 20)
  .option('--warm-up <n>', 'seconds of the same load before that', countOption(0, 3_600), 5)
  .option(
    '--nats <servers>',
    'run a process for each voter, over these NATS servers; default: all in this process',
  )
  .addOption(
    new Option('--data <dir>', 'the disk to measure: logs are kept below, and removed').default(
      undefined,
      'the temporary directory',
    ),
  )
  .option('--json', 'print one JSON object a line, for scripts')
  .addHelpText(
    'after',
    `
Three voters elect a leader. It appends records, its followers fetch them, and each voter fsyncs
before it counts: a record is committed once two of three have it on disk. Latency is counted from
when the record was due until the leader knows that it is committed, linger included.

Kafka measures the same with kafka.tools.TestRaftServer, with --record-size and --throughput.
Its controllers linger 25 ms, which is the default here, too; Samsa's own controllers do not, and
sync together what arrives meanwhile. Compare at equal settings:

  $ samsa raft-perf                                      what a linger of 25 ms costs
  $ samsa raft-perf --linger 0                           the latency without linger
  $ samsa raft-perf --linger 0 --throughput 0            the highest throughput
  $ nats-server & samsa raft-perf --nats 127.0.0.1:4222  three processes`,
  )
  .action((options) =>
    running(options.json ?? false, async () =>
      (await import('./raft-perf/command.ts')).raftPerf(options),
    ),
  )

program
  .command('raft-perf-voter', { hidden: true })
  .argument('<file>')
  .argument('<plan>')
  .action((file, plan) =>
    running(false, async () =>
      (await import('./raft-perf/child.ts')).runVoter(file, JSON.parse(plan)),
    ),
  )

program
  .command('random-uuid')
  .description('print an id, for a cluster or a directory')
  .action(() =>
    running(false, async () =>
      console.log((await import('../runtime/system/random.ts')).systemRandom.uuid()),
    ),
  )

for (const command of program.commands) hintAfterErrors(command, `samsa ${command.name()}`)

// Arguments would leave little space for the descriptions. Each command's own help has them.
program.configureHelp({ subcommandTerm: (command) => command.name() })

rejectIgnoredOptions(program)
