/**
 * Kafka 4 has removed the first versions of many APIs. Sarama and kafka-go send some of them whatever the broker
 * advertises, so a cluster with an older `kafkaVersion` serves these.
 *
 * Source: the message definitions of Kafka 3.9.
 */
import { configSources } from '../../actors/config/describe.ts'
import { patternTypes } from '../../actors/metadata/acls.ts'
import type { Handler, ResponseOrNone } from '../../actors/requests/handler.ts'
import type { DescribeConfigs } from '../../transport/messages/32-describe-configs.ts'
import { type Api, api, type Response } from '../../transport/protocol/api.ts'
import {
  array,
  boolean,
  ignorable,
  int8,
  millis,
  nodeOf,
  type Schema,
  type Struct,
  since,
  until,
} from '../../transport/protocol/schema.ts'
import { invariant, present } from '../../util/invariant.ts'

type Change = (struct: Struct) => Struct

type Removed = {
  /** @default 0 */
  lowest?: number
  request?: Change
  response?: Change
  /** Adds the fields of the removed versions to a response, and the defaults of Kafka 3. */
  complete?(response: Response<Api>): Response<Api>
}

/** These are defaults of Kafka 3, which the cluster has as settings of its nodes. */
const OLD_DEFAULT =
  /^(min\.insync\.replicas=1|(log\.)?message\.timestamp\.after\.max\.ms=9223372036854775807)$/

/** Changes the entries of the array with this name. */
const inEach =
  (name: string, change: Change): Change =>
  (struct) => {
    const node = nodeOf(present(struct[name], 'the message has the field'))
    invariant(node.type === 'array' && node.of.type === 'struct', 'it is a list of structs')
    return { ...struct, [name]: array(change(node.of.fields)) }
  }

const addedIn =
  (version: number, ...names: string[]): Change =>
  (struct) =>
    Object.fromEntries(
      Object.entries(struct).map(([name, of]) => [
        name,
        names.includes(name) ? ignorable(since(version, of)) : of,
      ]),
    )

const insertAfter = (struct: Struct, previous: string, name: string, of: Schema): Struct =>
  Object.fromEntries(
    Object.entries(struct).flatMap((each) => (each[0] === previous ? [each, [name, of]] : [each])),
  )

const onlyLiteral =
  (name: string): Change =>
  (struct) => ({ ...struct, [name]: since(1, int8, patternTypes.literal) })

const withCommitTime = inEach('partitions', (partition) =>
  insertAfter(partition, 'committedOffset', 'commitTimestamp', until(1, millis)),
)

const withIsDefault = inEach('configs', (config) =>
  insertAfter(
    addedIn(1, 'configSource', 'synonyms')(config),
    'readOnly',
    'isDefault',
    ignorable(until(0, boolean)),
  ),
)

function markDefaults(given: Response<Api>): Response<Api> {
  const response = given as Response<typeof DescribeConfigs>
  const results = response.results.map((result) => ({
    ...result,
    configs: result.configs.map((of) => {
      const isOld =
        of.configSource === configSources.staticBroker && OLD_DEFAULT.test(`${of.name}=${of.value}`)
      if (!isOld) return { ...of, isDefault: of.configSource === configSources.default }
      const source = configSources.default
      const synonyms = of.synonyms.slice(0, 1).map((first) => ({ ...first, source }))
      return { ...of, configSource: source, synonyms, isDefault: true }
    }),
  }))
  return { ...response, results }
}

/** Without changes, the declaration of Kafka 4 describes the removed versions, too. */
const removed: Partial<Record<string, Removed>> = {
  // v0 stores its offsets in ZooKeeper.
  OffsetCommit: {
    lowest: 1,
    request: (request) => inEach('topics', withCommitTime)(addedIn(2, 'retentionTimeMs')(request)),
  },
  CreateTopics: {},
  DeleteTopics: {},
  DescribeAcls: {
    request: onlyLiteral('patternTypeFilter'),
    response: inEach('resources', addedIn(1, 'patternType')),
  },
  CreateAcls: { request: inEach('creations', onlyLiteral('resourcePatternType')) },
  DeleteAcls: {
    request: inEach('filters', onlyLiteral('patternTypeFilter')),
    response: inEach('filterResults', inEach('matchingAcls', addedIn(1, 'patternType'))),
  },
  DescribeConfigs: {
    request: addedIn(1, 'includeSynonyms'),
    response: inEach('results', withIsDefault),
    complete: markDefaults,
  },
  DescribeLogDirs: {},
}

/** Lets the handler treat the removed versions of its API as its lowest one. */
export function withRemovedVersions<Host>(handler: Handler<Host>): Handler<Host> {
  const { request, response, ...declaration } = handler.api
  const old = removed[declaration.name]
  if (old === undefined) return handler
  const [current, highest] = handler.versions
  const versions = [old.lowest ?? 0, highest] as const
  const complete = (given: ResponseOrNone<Api>) => given && (old.complete?.(given) ?? given)
  return {
    ...handler,
    api: api(
      { ...declaration, versions },
      old.request?.(request.struct) ?? request.struct,
      old.response?.(response.struct) ?? response.struct,
    ),
    versions,
    handle(given, caller, ...rest) {
      const as = caller.apiVersion < current ? { ...caller, apiVersion: current } : caller
      const result = handler.handle(given, as, ...rest)
      return result instanceof Promise ? result.then(complete) : complete(result)
    },
  }
}
