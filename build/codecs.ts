/**
 * Generates the codecs that a start, a first test, an admin command or a script needs. As part of a bundle they are in
 * its code cache, which does not keep what `new Function` compiles. Others are compiled on first use.
 *
 * `tests/real/package.test.ts` fails if a start needs a codec that is missing here.
 */
import type { Plugin } from 'esbuild'
import { EnvelopeWithOffset } from '../transport/messages/58-envelope.ts'
import { apisByName } from '../transport/messages/all.ts'
import * as control from '../transport/messages/records/control.ts'
import * as cluster from '../transport/messages/records/metadata-cluster.ts'
import * as topics from '../transport/messages/records/metadata-topics.ts'
import { DefaultPrincipalData } from '../transport/messages/records/principal.ts'
import { type Codec, layoutOf } from '../transport/protocol/codec.ts'
import { decoderSource } from '../transport/protocol/decoder.ts'
import { encoderSource } from '../transport/protocol/encoder.ts'
import { present } from '../util/invariant.ts'

const ofClient = { ApiVersions: 3, InitProducerId: 5, Metadata: 13, Produce: 12 }

const ofDailyCommands = {
  ...ofClient,
  CreateTopics: 7,
  DescribeCluster: 2,
  DescribeConfigs: 4,
  DescribeGroups: 6,
  DescribeQuorum: 2,
  Fetch: 12,
  FindCoordinator: 3,
  ListGroups: 5,
  ListOffsets: 11,
  OffsetFetch: 7,
}

const ofStart = {
  ...ofClient,
  AllocateProducerIds: 0,
  BeginQuorumEpoch: 1,
  BrokerHeartbeat: 1,
  BrokerRegistration: 4,
  ControllerRegistration: 0,
  CreateTopics: 7,
  Envelope: 0,
  Fetch: 18,
  Vote: 2,
}

/** A typical test uses these APIs. The versions are those of KafkaJS; the newest are built too. */
const ofFirstTest = {
  ApiVersions: 2,
  CreateTopics: 3,
  Fetch: 11,
  FindCoordinator: 2,
  Heartbeat: 3,
  JoinGroup: 5,
  LeaveGroup: 3,
  ListOffsets: 3,
  Metadata: 6,
  OffsetCommit: 5,
  OffsetFetch: 4,
  Produce: 7,
  SyncGroup: 3,
}

const recordVersions = [
  [cluster.BeginTransactionRecord, 0],
  [cluster.BrokerRegistrationChangeRecord, 0],
  [cluster.BrokerRegistrationChangeRecord, 1],
  [cluster.EndTransactionRecord, 0],
  [cluster.FeatureLevelRecord, 0],
  [cluster.NoOpRecord, 0],
  [cluster.ProducerIdsRecord, 0],
  [cluster.RegisterBrokerRecord, 4],
  [cluster.RegisterControllerRecord, 0],
  [control.ControlRecordTypeSchema, 0],
  [control.KRaftVersionRecord, 0],
  [control.LeaderChangeMessage, 0],
  [control.SnapshotFooterRecord, 0],
  [control.SnapshotHeaderRecord, 0],
  [control.VotersRecord, 0],
  [DefaultPrincipalData, 0],
  [topics.ConfigRecord, 0],
  [topics.PartitionRecord, 2],
  [topics.TopicRecord, 0],
] as const

const encoderOf = (codec: Codec, version: number): string =>
  `'encode ${codec.name} v${version}'(w) {${encoderSource(layoutOf(codec, version))}}`

const decoderOf = (codec: Codec, version: number): string =>
  `'decode ${codec.name} v${version}'(r) {${decoderSource(layoutOf(codec, version))}}`

const entriesOf = (codec: Codec, version: number): string[] => [
  encoderOf(codec, version),
  decoderOf(codec, version),
]

const apiNamed = (name: string) => present(apisByName.get(name), `${name} is an api`)

const apiEntries = (versions: Record<string, number>): string[] =>
  Object.entries(versions).flatMap(([name, version]) => {
    const { request, response } = apiNamed(name)
    return [...entriesOf(request, version), ...entriesOf(response, version)]
  })

const servedEntries = (versions: Record<string, number>): string[] =>
  Object.entries(versions).flatMap(([name, older]) => {
    const { request, response, versions } = apiNamed(name)
    return [older, versions[1]].flatMap((each) => [
      decoderOf(request, each),
      encoderOf(response, each),
    ])
  })

const pluginWith = (entries: string[]): Plugin => ({
  name: 'precompiled-codecs',
  setup({ onLoad }) {
    const contents = `export const precompiled = {${[...new Set(entries)].join(',\n')}}`
    onLoad({ filter: /protocol[\\/]precompiled\.ts$/ }, () => ({ contents }))
  },
})

export const clientCodecs = pluginWith(apiEntries(ofDailyCommands))
export const startCodecs = pluginWith([
  ...apiEntries(ofStart),
  ...entriesOf(EnvelopeWithOffset.request, 0),
  ...entriesOf(EnvelopeWithOffset.response, 0),
  ...servedEntries(ofFirstTest),
  ...recordVersions.flatMap(([{ codec }, version]) => entriesOf(codec, version)),
])
