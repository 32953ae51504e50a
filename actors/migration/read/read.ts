/**
 * Reads all metadata of a ZooKeeper-mode cluster as metadata records.
 *
 * Source: Kafka's ZkMigrationClient, whose order this keeps. Kafka takes a znode that is not JSON for
 *         empty, ignores unknown resource types, and copies encrypted passwords as they are if it lacks
 *         the secret. Here, each of these is a MigrationError.
 */

import type { MetadataRecord } from '../../../transport/records/metadata.ts'
import type { ZooKeeper } from '../../../transport/zookeeper/zookeeper.ts'
import { isEncryptedInZooKeeper } from '../../config/tables/zookeeper.ts'
import { configResourceCodes } from '../../config/types.ts'
import type { Random } from '../../ports/random.ts'
import type { MigrationError, PassProgress, ZnodeSettings } from '../model/types.ts'
import { ACL_STORES, decodeAcls, resourceTypeOf } from '../znodes/acls.ts'
import { BROKER_IDS_PATH, CLUSTER_ID_PATH, decodeClusterId } from '../znodes/cluster.ts'
import { brokerResourceName, configsPath, decodeConfigs } from '../znodes/configs.ts'
import { numberNamed } from '../znodes/json.ts'
import { decryptPassword } from '../znodes/passwords.ts'
import { decodeProducerIds, PRODUCER_IDS_PATH } from '../znodes/producer-ids.ts'
import { decodeQuotas } from '../znodes/quotas.ts'
import { decodeToken, TOKENS_PATH } from '../znodes/tokens.ts'
import {
  decodeEach,
  inGroups,
  pathsBelow,
  type RecordSlices,
  type ZnodeSource,
  znodeName,
  znodeSource,
} from './source.ts'
import { configRecords, readTopicZnodes } from './topics.ts'

const SLICE_RECORDS = 1_000

export type ReadOptions = {
  settings: ZnodeSettings
  /** For the ids of ACLs. */
  random: Random
  onProgress?: ((progress: PassProgress) => void) | undefined
  /** Collects all errors instead of throwing the first. The records are then incomplete. */
  onObstacle?: (problem: MigrationError) => void
}

/** @returns undefined if no broker has ever used this ZooKeeper and chroot */
export async function readClusterId(zk: ZooKeeper): Promise<string | undefined> {
  const znode = await znodeSource(zk).get(CLUSTER_ID_PATH)
  return znode && decodeClusterId(znode.data)
}

/** The brokers that have a session with ZooKeeper, in ascending order. */
export const runningBrokers = async (zk: ZooKeeper): Promise<number[]> =>
  (await pathsBelow(znodeSource(zk), BROKER_IDS_PATH))
    .map((path) => numberNamed(path, znodeName(path), 'broker'))
    .sort((a, b) => a - b)

/** @throws MigrationError if an operator must act; ZooKeeperError if the session fails */
export async function* readMetadata(zk: ZooKeeper, options: ReadOptions): RecordSlices {
  const source = znodeSource(zk, options.onObstacle)
  const kinds = [
    readTopicZnodes(source, options.onProgress),
    readBrokerConfigs(source, options.settings),
    readQuotas(source),
    readProducerIds(source),
    readAcls(source, options.random),
    readTokens(source),
  ]
  let slice: MetadataRecord[] = []
  for (const kind of kinds) {
    for await (const records of kind) {
      for (const record of records) {
        if (slice.push(record) < SLICE_RECORDS) continue
        yield slice
        slice = []
      }
    }
  }
  if (slice.length > 0) yield slice
}

async function* readBrokerConfigs(source: ZnodeSource, { passwords }: ZnodeSettings): RecordSlices {
  function decode(path: string, data: Buffer): MetadataRecord[] {
    const configs = Array.from(decodeConfigs(path, data), ([name, value]) => {
      const clear = isEncryptedInZooKeeper(name)
        ? decryptPassword({ path, name }, value, passwords)
        : value
      return [name, clear] as const
    })
    return configRecords(
      path,
      configResourceCodes.broker,
      brokerResourceName(znodeName(path)),
      configs,
    )
  }
  // One broker at a time, because each password costs milliseconds.
  yield* decodeEach(source, await pathsBelow(source, configsPath('brokers')), decode, 1)
}

async function* readQuotas(source: ZnodeSource): RecordSlices {
  const users = await pathsBelow(source, configsPath('users'))
  yield* decodeEach(source, users, quotaRecords)
  yield* decodeEach(source, await pathsBelow(source, configsPath('clients')), quotaRecords)
  const clientsOf = (user: string) => pathsBelow(source, `${user}/clients`)
  for await (const paths of inGroups(source, users, clientsOf)) {
    yield* decodeEach(source, paths, quotaRecords)
  }
  yield* decodeEach(source, await pathsBelow(source, configsPath('ips')), quotaRecords)
}

function quotaRecords(path: string, data: Buffer): MetadataRecord[] {
  const { entity, quotas, credentials } = decodeQuotas(path, data)
  const records = Array.from(
    quotas,
    ([key, value]): MetadataRecord => ({
      type: 'ClientQuotaRecord',
      entity,
      key,
      value,
      remove: false,
    }),
  )
  return [...credentials, ...records]
}

async function* readProducerIds(source: ZnodeSource): RecordSlices {
  yield* decodeEach<MetadataRecord>(source, [PRODUCER_IDS_PATH], (_, data) => {
    const ids = decodeProducerIds(data)
    return ids ? [{ type: 'ProducerIdsRecord', brokerEpoch: -1, ...ids }] : []
  })
}

async function* readAcls(source: ZnodeSource, random: Random): RecordSlices {
  for (const { path: storePath, patternType } of ACL_STORES) {
    for (const dir of await source.children(storePath)) {
      const paths = await pathsBelow(source, `${storePath}/${dir}`)
      yield* decodeEach<MetadataRecord>(source, paths, (path, data) => {
        const resourceType = resourceTypeOf(storePath, dir)
        const acls = decodeAcls({ resourceType, resourceName: znodeName(path), patternType }, data)
        return acls.map((acl) => ({ type: 'AccessControlEntryRecord', id: random.uuid(), ...acl }))
      })
    }
  }
}

async function* readTokens(source: ZnodeSource): RecordSlices {
  yield* decodeEach(source, await pathsBelow(source, TOKENS_PATH), (path, data) => {
    const token = decodeToken(path, data)
    return token ? [token] : []
  })
}
