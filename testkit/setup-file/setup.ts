/** `--setup FILE`: what a cluster contains from its start, as the options of `startCluster` in JSON or YAML. */
import { existsSync } from 'node:fs'
import { dirname, isAbsolute, join } from 'node:path'
import * as v from 'valibot'
import { firstMistake, isObject, options, type Shape } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import { type ClusterOptions, clusterFields } from '../cluster/start-options.ts'
import { withPaths } from '../registry/options.ts'
import { aclsOf } from '../security/acl-rules.ts'
import { belongsInConfig } from '../topics/topics.ts'
import { type Document, type DocumentPath, readDocument, VALUE_MISSING } from './document.ts'
import {
  isContentOf,
  isRecordText,
  isValueOf,
  isValueText,
  lacksValue,
  recordsInFile,
} from './record-files.ts'
import { type SetupVariables, withVariables } from './variables.ts'

const contents = [
  'topics',
  'schemas',
  'users',
  'acls',
  'security',
  'saslMechanism',
  'config',
] as const
export type Setup = Pick<ClusterOptions, (typeof contents)[number]>

/** The options of `startCluster` that describe where a cluster runs, and not what it contains. */
const flags = new Map([
  ['brokers', '--brokers'],
  ['controllers', '--controllers'],
  ['ports', '--port'],
  ['racks', '--racks'],
  ['clusterId', '--cluster-id'],
  ['dataDir', '--data'],
  ['ephemeral', '--ephemeral'],
  ['kafkaVersion', '--kafka-version'],
  ['waitForNewTopics', '--wait-for-new-topics'],
  ['console', '--console'],
  ['unmetFaults', '--unmet-faults'],
  ['schemaRegistry', '--schema-registry'],
])

function setupShape() {
  const fields = clusterFields()
  const entries = Object.fromEntries(contents.map((name) => [name, fields[name]]))
  return options(
    { ...entries, check: v.optional(v.unknown()) },
    {
      expected: 'an object, such as { "topics": { "orders": {} } }',
      hint: (key) =>
        flags.has(key)
          ? `${key}: give ${flags.get(key)} on the command line`
          : belongsInConfig(key),
    },
  )
}

function isText([first, second, field, ...rest]: DocumentPath, isPlain: boolean): boolean {
  if (first === 'check') return second !== undefined && second !== 'bail'
  if (first === 'topics' && field === 'values') return isValueText(rest, isPlain)
  if (
    first === 'users' ||
    first === 'acls' ||
    first === 'config' ||
    (second === 'config' && first !== 'topics')
  )
    return true
  return first === 'topics' && (field === 'config' || (field === 'records' && isRecordText(rest)))
}

function isContent([first, , field, ...rest]: DocumentPath, given: unknown): boolean {
  // An anchor may hold a record's value. Each alias is treated according to its own path.
  if (String(first).startsWith('x-')) return true
  return first === 'topics' && isList(field) && isContentOf(field)(rest, given)
}

const isList = (field: unknown) => field === 'records' || field === 'values'

const isData = ([first, , field]: readonly string[]): boolean =>
  first === 'users' || String(first).startsWith('x-') || (first === 'topics' && isList(field))

const isValue = ([first, , field, ...rest]: DocumentPath): boolean =>
  first === 'topics' && isList(field) && isValueOf(field)(rest)

const readSetupDocument = (file: string): Document =>
  readDocument(file, { isText, isContent, isData, isValue })

const isBareValue = (record: unknown): boolean =>
  !isObject(record) || !Object.keys(record).some((name) => /^(key|value|headers)/.test(name))

/** A setup file from Windows must work for colleagues and in containers, so `\` counts as `/`. */
const beside = (file: string, path: string): string =>
  isAbsolute(path) ? path : join(dirname(file), path.replaceAll('\\', '/'))

/** A variable is always a text. */
const asNumber = (given: unknown): unknown =>
  typeof given === 'string' && /^-?\d+$/.test(given) ? Number(given) : given

/** Turns the forms that only a file has into those of `startCluster`. */
async function topicOf(
  name: string,
  given: unknown,
  { file, mistake, readRecords }: Source,
): Promise<unknown> {
  // This is `orders:` without a value.
  if (given === null) return {}
  if (typeof asNumber(given) === 'number') return { partitions: asNumber(given) }
  if (!isObject(given)) return given
  const { values, ...topic } = given
  for (const key of ['partitions', 'replicationFactor', 'schemaVersion', 'keySchemaVersion']) {
    if (key in topic) topic[key] = asNumber(topic[key])
  }
  const field = values === undefined ? 'records' : 'values'
  const rejection = (why: string) =>
    mistake(['topics', name, field], `topics.${name}.${field}: ${why}`)
  if (values !== undefined && 'records' in topic)
    throw rejection('give records or values, not both')
  const source = given[field]
  if (typeof source === 'string') {
    const path = beside(file, source)
    if (!existsSync(path)) throw rejection(`there is no file ${path}; name one, or write a list`)
    const textOf = (each: unknown) => (typeof each === 'string' ? each : undefined)
    const subjects = { subject: textOf(topic['subject']), keySubject: textOf(topic['keySubject']) }
    return { ...topic, records: await readRecords(path, { field, topic: name, ...subjects }) }
  }
  if (isObject(source) || (values !== undefined && !Array.isArray(values))) {
    throw rejection('write a list, or the name of a file')
  }
  const bare = Array.isArray(source) && field === 'records' ? source.findIndex(isBareValue) : -1
  if (bare >= 0) {
    const why =
      'a record is { key: ..., value: ... }; write values in place of records if these are only values'
    throw mistake(['topics', name, field, bare], `topics.${name}.records[${bare}]: ${why}`)
  }
  return Array.isArray(values) ? { ...topic, records: values.map((value) => ({ value })) } : topic
}

/** In a setup file, `order.avsc` is short for `{ file: order.avsc }`. */
function withFiles(given: unknown): unknown {
  if (Array.isArray(given)) return given.map(withFiles)
  if (isObject(given) && 'versions' in given)
    return { ...given, versions: withFiles(given['versions']) }
  return typeof given === 'string' && /^[^{\n]+\.(avsc|proto|json)$/i.test(given)
    ? { file: given }
    : given
}

type Source = Pick<Document, 'mistake'> & { file: string; readRecords: typeof recordsInFile }

/** Leaves out the section `check`. @param path - a file, or a directory of `samsa copy` */
export async function readSetup(
  path: string,
  environment: SetupVariables = process.env,
  readRecords = recordsInFile,
): Promise<Setup> {
  const inside = join(path, 'setup.yaml')
  const file = existsSync(inside) ? inside : path
  return setupIn(readSetupDocument(file), file, environment, readRecords)
}

/** Also reads the section `check`. Variables are filled only into its `env`, because the shell fills those of commands. */
export async function readSetupOfCheck<Section>(
  file: string,
  shape: Shape<Section>,
): Promise<{ setup?: Setup; check?: Section }> {
  const document = readSetupDocument(file)
  const { value, mistake } = document
  const setup = await setupIn(document, file, process.env)
  const check = (isObject(value) ? value['check'] : undefined) ?? {}
  if (isObject(check)) {
    const inEnv: Document['mistake'] = (path, why) => mistake(['check', 'env', ...path], why)
    check['env'] = withVariables({ value: check['env'] ?? {}, mistake: inEnv }, process.env)
  }
  const found = firstMistake(options({ check: shape }), { check })
  if (found !== undefined) throw mistake(found.path, found.message)
  return { setup, check: check as Section }
}

async function setupIn(
  { value, mistake }: Document,
  file: string,
  environment: SetupVariables,
  readRecords = recordsInFile,
): Promise<Setup> {
  const rest = isObject(value) ? { ...value, check: null } : value
  const setup = withVariables({ value: rest, mistake }, environment) ?? {}
  if (isObject(setup)) {
    for (const [key, each] of Object.entries(setup)) {
      // Removing the last rule must not turn authorization off.
      if (key === 'acls') setup[key] = each ?? []
      else if (each === null) delete setup[key]
      else if (/^(security|saslMechanism)$/.test(key)) setup[key] = String(each).toUpperCase()
    }
    const { topics, schemas } = setup
    if (isObject(schemas)) {
      const entries = Object.entries(schemas).map(([subject, each]) => [subject, withFiles(each)])
      setup['schemas'] = Object.fromEntries(entries)
    }
    if (isObject(topics)) {
      const read: [string, unknown][] = []
      for (const [name, topic] of Object.entries(topics)) {
        read.push([name, await topicOf(name, topic, { file, mistake, readRecords })])
      }
      setup['topics'] = Object.fromEntries(read)
    }
  }
  const found = firstMistake(setupShape(), setup)
  if (found !== undefined) throw mistake(found.path, found.message)
  const checked: Setup = setup
  for (const [name, { records = [] }] of Object.entries(checked.topics ?? {})) {
    const bare = records.findIndex(lacksValue)
    if (bare >= 0) throw mistake(['topics', name, 'records', bare], VALUE_MISSING)
  }
  for (const [index, rule] of (checked.acls ?? []).entries()) {
    try {
      aclsOf([rule])
    } catch (why) {
      throw why instanceof UserError ? mistake(['acls', index], why.message) : why
    }
  }
  const { schemas } = checked
  return schemas
    ? { ...checked, schemas: withPaths(schemas, (path) => beside(file, path)) }
    : checked
}
