/** Declares the options that the commands with a cluster or a node share. */
import { type Command, Option } from 'commander'
import { collect, countOption } from './arguments/options.ts'

const LOG_LEVELS = ['debug', 'info', 'warn', 'error', 'silent']

export const logLevel = () =>
  new Option('--log-level <level>', 'what to log on standard error').choices(LOG_LEVELS)

export const inspectPort = () =>
  new Option('--inspect-port <port>', 'like --inspect, on this port; 0: any free one').argParser(
    countOption(0, 65_535),
  )

export const clusterCommand = (command: Command, port: number): Command =>
  command
    .option('-b, --brokers <n>', 'how many brokers', countOption(1, 100), 3)
    .option(
      '-c, --controllers <n>',
      'dedicated controllers; 0: each node is broker and controller',
      countOption(0, 9),
      0,
    )
    .option(
      '-p, --port <port>',
      `port of the first broker, the others follow; 0: free ports; default: ${port}`,
      countOption(0, 65_535),
    )
    .option('--racks <names>', 'broker.rack of each broker in turn, such as a,b,c', (text) =>
      text.split(',').map((name) => name.trim()),
    )
    .option(
      '--cluster-id <id>',
      "the cluster's id, as from samsa random-uuid; default: a random one",
    )
    .option('--topic <name:partitions>', 'create this topic, such as orders:6; repeatable', collect)
    .option(
      '--wait-for-new-topics',
      'let the first use of a missing topic succeed, as on Redpanda or on Kafka with ZooKeeper',
    )
    .option(
      '--setup <file>',
      'create the topics, records, schemas, users and ACLs of this JSON or YAML file, or of a directory from samsa copy',
    )
    .option(
      '--config <key=value>',
      "a configuration by Kafka's name, for all nodes; repeatable",
      collect,
    )
    .option(
      '--config-variable <name>',
      'like --config, with the key=value that this environment variable holds, so that no argument shows a password; repeatable',
      collect,
    )
    .option(
      '--schema-registry [port]',
      `serve a Schema Registry with Confluent's API on this port, or on host:port; 0: a free port${port === 0 ? ', as without a value' : '; without a value: 8081, or a free port if you give --port'}`,
    )
    .option(
      '--allow-host <name>',
      'accept this host name at the console, the control port and the Schema Registry, such as a Compose service; repeatable',
      collect,
    )
    .option(
      '--kafka-version <release>',
      'offer clients the APIs of an older Kafka release, from 2.8 on, such as 3.9',
    )
    .option(
      '--security <protocol>',
      'let clients in with TLS or a password only: SSL, SASL_PLAINTEXT or SASL_SSL',
    )
    .option(
      '--sasl-mechanism <name>',
      'how clients authenticate: PLAIN (default), SCRAM-SHA-256, SCRAM-SHA-512 or OAUTHBEARER',
    )
    .option('--acls', 'let clients do only what ACLs allow; the user admin may do everything')

/** In `start` and `run`, the user controls the cluster. */
export const controlledClusterCommand = (command: Command, port: number): Command =>
  clusterCommand(command, port)
    .option(
      '--host <address>',
      'listen on this address, such as 0.0.0.0; a port that you give to --console or --schema-registry opens there too; default: 127.0.0.1',
    )
    .option(
      '--advertised-host <name[:port]>',
      'the name by which applications reach the brokers; repeatable, each name gets ports of its own (9092, 19092, ...)',
      collect,
    )
    .option(
      '--control [port]',
      'let tests in any language inject faults over HTTP on this port; 0: a free port, as without a value',
    )
    .addOption(
      new Option(
        '--unmet-faults <reaction>',
        'if a fault has met no request at a reset or at the end; without it: warn',
      ).choices(['warn', 'error', 'ignore']),
    )
    .option('--inspect', 'show the running statecharts in the Stately inspector')
    .addOption(inspectPort())
    .addOption(logLevel().default('warn'))
    .addOption(
      new Option(
        '--log-format <format>',
        'default: text on a terminal, json elsewhere and with --json',
      ).choices(['text', 'json']),
    )
