/** The options of `startCluster`, and the mistakes that a test can make with them. */
import * as v from 'valibot'
import type { InspectionEvent } from 'xstate'
import type { Logger } from '../../actors/ports/logger.ts'
import { saslMechanisms, securityProtocols } from '../../runtime/config/listeners.ts'
import {
  callback,
  check,
  either,
  flag,
  list,
  name,
  named,
  namedSecrets,
  type Optional,
  type OptionsOf,
  oneOf,
  options,
  ruled,
  type Shape,
  satisfying,
  text,
  whole,
} from '../../util/shape.ts'
import { type SchemasToRegister, schemasShape } from '../registry/options.ts'
import type { ApiLimits } from '../releases/advertised-versions.ts'
import type { ReleaseName } from '../releases/table.ts'
import { apiName } from '../requests/requests.ts'
import { type AclRule, ruleList } from '../security/acl-rules.ts'
import {
  belongsInConfig,
  configuration,
  type TopicsToCreate,
  topicOptions,
} from '../topics/topics.ts'

export const NODES_MAX = 100

/** The table of releases is loaded only if a test names one, and checks the name then. */
const release = (): Shape<ReleaseName> =>
  satisfying("a text, such as '3.9'", (given) => typeof given === 'string')

function apiLimits(): Shape<ApiLimits> {
  const version = whole(0, 32_767)
  const expected = 'a version, [lowest, highest] or false'
  const limit = either(
    expected,
    version,
    v.strictTuple([version, version], `give ${expected}`),
    v.literal(false),
  )
  return named(v.optional(limit), 'an object such as { Fetch: 11 }', apiName())
}

/** The message does not repeat the text, which may be a password. */
function oneLine(what: string): Shape<string> {
  const message = `a ${what} is a text of one line, with 1 to 1,000 characters`
  return v.pipe(v.string(message), v.regex(/^\P{Cc}{1,1000}$/u, message))
}

/** Loggers may be functions with methods. */
const logger = (): Shape<Logger> =>
  satisfying("a pino logger, or streamLogger(process.stderr, { level: 'info' })", (given) =>
    ['child', 'debug', 'info', 'warn', 'error'].every(
      (method) => typeof Object(given)[method] === 'function',
    ),
  )

const servedAt = () => either('true, a port or host:port', flag(), whole(0, 65_535), text())

export const clusterFields = () => ({
  /**
   * How many brokers, with the ids 1, 2, 3 and so on, or from the `node.id` in `config` on. Without `controllers`, each is a controller, too.
   * @default 3
   */
  brokers: v.optional(whole(1, NODES_MAX)),
  /**
   * How many nodes are only controllers. Their ids follow those of the brokers.
   * @default 0
   */
  controllers: v.optional(whole(0, NODES_MAX)),
  /**
   * The port of the first broker; the others take the next ones. 0: the system chooses free ports.
   * @default 0
   */
  ports: v.optional(whole(0, 65_535)),
  /** Keeps topics, records and offsets in this directory, where the next start finds them again. */
  dataDir: v.optional(name('folder')),
  /**
   * Uses a temporary directory, which `close()` removes.
   * @default true without `dataDir`
   */
  ephemeral: v.optional(flag()),
  /**
   * The `broker.rack` of each broker, in order. A shorter list repeats.
   * @example ['a', 'b', 'c']
   */
  racks: v.optional(list(name('rack'), "a list of names, such as ['a', 'b']")) as Optional<
    string[]
  >,
  /**
   * Kafka's configurations, for all nodes.
   * @example { 'num.partitions': 6, 'auto.create.topics.enable': false }
   */
  config: v.optional(configuration()),
  /**
   * A uuid in Kafka's notation, such as 'MkU3OEVBNTcwNTJENDM2Qg'.
   * @default a random one
   */
  clusterId: v.optional(text()),
  /**
   * Requires TLS, a password, or both. `access()` of the cluster returns the client options.
   * @default 'PLAINTEXT'
   */
  security: v.optional(oneOf('security protocol', securityProtocols)),
  /**
   * Turns authorization on: clients may do only what ACLs allow. The user `admin` may do everything.
   * @example [{ user: 'client', allow: ['Read', 'Write'], topic: 'orders', group: 'billing' }]
   */
  acls: v.optional(ruleList()) as Optional<readonly AclRule[]>,
  /**
   * How clients authenticate if `security` is SASL_SSL or SASL_PLAINTEXT.
   * @default 'PLAIN'
   */
  saslMechanism: v.optional(oneOf('SASL mechanism', saslMechanisms)),
  /**
   * Passwords by user name, which add to or replace those of `admin` and `client`. It needs a `security` with SASL.
   * @example { billing: 'billing-secret' }
   */
  users: v.optional(
    namedSecrets(
      oneLine('password'),
      "an object such as { billing: 'secret' }",
      oneLine('user name'),
    ),
  ),
  /**
   * Topics that exist from the beginning, with their records. Those that `dataDir` has already stay as they are.
   * @example { orders: { partitions: 6, records: [{ key: 'a', value: '1' }] }, audit: {} }
   */
  topics: v.optional(
    named(topicOptions(), 'an object such as { orders: {} }'),
  ) as Optional<TopicsToCreate>,
  /**
   * The first use of a missing topic waits until the broker has created it, as on Redpanda. Kafka 4 responds
   * with an error meanwhile, at which KafkaJS and kafka-go give up.
   * @default false, but true with a `kafkaVersion` up to 3.2
   */
  waitForNewTopics: v.optional(flag()),
  /**
   * Decides which brokers get the replicas of a topic, and so its leaders and the coordinators of groups. It
   * also decides which requests get a fault with a `chance`, and which messages are lost or late.
   * @default 1
   */
  seed: v.optional(whole(Number.MIN_SAFE_INTEGER, Number.MAX_SAFE_INTEGER)),
  /**
   * `reset()` and `close()` warn of a fault that has matched no request. With 'error', they finish and then reject.
   * @default 'warn'
   */
  unmetFaults: v.optional(oneOf('reaction', ['warn', 'error', 'ignore'])),
  /**
   * Advertises only the APIs and versions of this Kafka release, as far as Samsa has them.
   * @default those of Kafka 4.4
   */
  kafkaVersion: v.optional(release()),
  /**
   * Advertises fewer versions of single APIs: a maximum, a range, or none.
   * @example { Fetch: 11, Metadata: [4, 8], DescribeTopicPartitions: false }
   */
  apiVersions: v.optional(apiLimits()),
  /**
   * A pino logger, or `streamLogger(process.stderr, { level: 'info' })`. Without it, nothing is logged.
   */
  log: v.optional(logger()),
  /**
   * Serves the console and the metrics: `true` on a free port, or on this port, or on `host:port`.
   * `consoleUrl` of the cluster has the address.
   */
  console: v.optional(servedAt()),
  /**
   * Serves a Schema Registry with Confluent's REST API: `true` on a free port, or on this port, or on
   * `host:port`. `schemaRegistryUrl` of the cluster has the address.
   */
  schemaRegistry: v.optional(servedAt()),
  /**
   * Schemas that the registry has from the beginning, by subject. A list holds several versions.
   * This option turns `schemaRegistry` on.
   * @example { 'orders-value': { file: 'order.avsc' }, 'orders-key': 'string' }
   */
  schemas: v.optional(schemasShape()) as Optional<SchemasToRegister>,
  /** Gets the events of all statecharts, as `inspect` of XState's `createActor` does. */
  inspect: v.optional(callback<(event: InspectionEvent) => void>()),
  /**
   * Whether the process stays up until the cluster is closed.
   * @default true, but false in a test framework
   */
  keepAlive: v.optional(flag()),
})
export type ClusterOptions = OptionsOf<typeof clusterFields>

/** Options that contradict each other, so that one of them would have no effect. */
function contradiction(given: ClusterOptions): string | undefined {
  const { brokers = 3, ports = 0, racks = [], config = {}, dataDir, ephemeral, security } = given
  if (ports > 65_536 - brokers) {
    return `ports: ${ports} leaves too few ports for ${brokers} brokers; choose 1 to ${65_536 - brokers}, or 0 for free ones`
  }
  if (ports !== 0 && 'listeners' in config) {
    return 'ports: `listeners` in config names the ports, too; leave one of them out'
  }
  if (racks.length > 0 && 'broker.rack' in config) {
    return 'racks: `broker.rack` in config names the rack, too; leave one of them out'
  }
  if (ephemeral === true && dataDir !== undefined) {
    return 'dataDir: with `ephemeral: true`, nothing is kept there; leave one of them out'
  }
  if (ephemeral === false && dataDir === undefined) {
    return 'ephemeral: false needs a directory that keeps the data; name it as dataDir'
  }
  if (given.schemas !== undefined && given.schemaRegistry === false) {
    return 'schemas: with `schemaRegistry: false`, no registry holds them; leave one of them out'
  }
  if (given.saslMechanism !== undefined && !security?.startsWith('SASL')) {
    return `${given.saslMechanism} needs the security SASL_SSL or SASL_PLAINTEXT`
  }
  if (given.users !== undefined && !security?.startsWith('SASL')) {
    return 'users: passwords need the security SASL_PLAINTEXT or SASL_SSL'
  }
  return undefined
}

/** @throws UserError that names the option */
export function checkOptions(given: unknown): void {
  const shape = options(clusterFields(), {
    expected: 'an object of options, such as { brokers: 3 }',
    hint: belongsInConfig,
  })
  check(ruled(shape, contradiction), given)
}
