/**
 * Compares our declarations with the specifications in Kafka's jars: every message, version and
 * field.
 */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { apis } from '../../../../transport/messages/all.ts'
import {
  absentOf,
  type FieldNode,
  isNullable,
  nodeOf,
  placementOf,
  type StructNode,
} from '../../../../transport/protocol/schema.ts'
import { kafkaLibs, olderKafkaLibs, skipUnless } from '../../../support/peers.ts'
import { declared, declaredForZooKeeperMode, recordTypes, zooKeeperModeApis } from './declared.ts'
import { type Line, linesOfSpec, range, readSpecs, type Spec, within } from './specs.ts'

/** Types that have another name in Kafka's specifications. */
const kafkaTypes: Partial<Record<FieldNode['type'], string>> = {
  boolean: 'bool',
  millis: 'int64',
  hash64: 'int64',
}

/** Samsa's own tagged fields, which Kafka skips. Their tags are far above Kafka's. */
const ownTags: Record<string, number> = {
  syncedOffset: 10_000,
  isSyncSlow: 10_001,
  resigns: 10_000,
}

const kafkaFields = (of: StructNode) =>
  Object.entries(of.fields).filter(([name, schema]) => nodeOf(schema).tag !== (ownTags[name] ?? -1))

const linesOfDeclaration = (of: StructNode, version: number): Line[] =>
  kafkaFields(of).map(([name, schema]) => {
    const field = nodeOf(schema)
    const place = placementOf(field, version)
    const absent = plain(absentOf(field))
    if (place === 'lacking') return { name, lacking: true, ignorable: field.ignorable, absent }
    const isTagged = place === 'tagged'
    const element = field.type === 'array' ? field.of : field
    return {
      name,
      type: (field.type === 'array' ? '[]' : '') + (kafkaTypes[element.type] ?? element.type),
      nullable: isNullable(field, version),
      tag: isTagged ? field.tag : undefined,
      absent: isTagged ? absent : undefined,
      fields: element.type === 'struct' ? linesOfDeclaration(element, version) : undefined,
    }
  })

/** Converts empty bytes and a zero hash to the form of the specifications. */
const plain = (absent: unknown): unknown =>
  Buffer.isBuffer(absent) ? 'no bytes' : absent === '0000000000000000' ? 0 : absent

const specName = (name: string) =>
  name.replace(/ request$/, 'Request').replace(/ response$/, 'Response')

if (skipUnless('kafka-jars')) comparisons(readSpecs(kafkaLibs))

function comparisons(from: Map<string, Spec>) {
  const versioned = [...from.values()].filter(({ validVersions }) => validVersions !== 'none')

  test('every message and record type of Kafka is declared, and no others', () => {
    const ours = new Set(declared.map(({ codec }) => specName(codec.name)))
    // Headers are not declared, because their own form depends on the fields that they contain.
    const theirs = versioned.map(({ name }) => name).filter((name) => !name.endsWith('Header'))
    assert.equal([...ours].sort(), theirs.sort())
  })

  test('versions, flexible versions, keys and listeners are the same as in Kafka', () => {
    for (const api of apis) {
      const spec = from.get(`${api.name}Request`)!
      assert.is(api.key, spec.apiKey, api.name)
      assert.equal([...api.listeners].sort(), [...spec.listeners!].sort(), api.name)
      assert.is(api.unstable ?? false, spec.latestVersionUnstable ?? false, api.name)
    }
    for (const type of recordTypes) assert.is(type.key, from.get(type.name)!.apiKey, type.name)
    for (const { codec, flexible, version, title } of declared) {
      const spec = from.get(specName(codec.name))!
      assert.equal(codec.versions, range(spec.validVersions), title)
      assert.is(flexible, within(version, range(spec.flexibleVersions)), title)
    }
  })

  test('every field of every version is the same as in Kafka', () => {
    for (const { codec, struct, version, title } of declared) {
      const theirs = linesOfSpec(from.get(specName(codec.name))!, version)
      assert.equal(linesOfDeclaration(struct, version), theirs, title)
    }
  })
}

if (skipUnless('older-kafka')) {
  test('the requests to ZooKeeper-mode brokers are those of Kafka 3.9, in their last version', () => {
    const from = readSpecs(olderKafkaLibs, '3.9.1')
    for (const api of zooKeeperModeApis) {
      assert.is(api.key, from.get(`${api.name}Request`)!.apiKey, api.name)
      assert.not.ok(apis.includes(api), `${api.name} could be served`)
    }
    for (const { codec, struct, version, flexible, title } of declaredForZooKeeperMode) {
      const spec = from.get(specName(codec.name))!
      assert.is(version, range(spec.validVersions)[1], title)
      assert.is(flexible, within(version, range(spec.flexibleVersions)), title)
      const theirs = linesOfSpec({ ...spec, validVersions: `${version}` }, version)
      assert.equal(linesOfDeclaration(struct, version), theirs, title)
    }
  })
}

test.run()
