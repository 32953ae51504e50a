/** Checks whether a node migrates from ZooKeeper. `runtime/zookeeper/` checks the details if it does. */
import { isOfZooKeeper } from '../../actors/config/tables/zookeeper.ts'
import { isMigrationEnabled, MIGRATION_ENABLE } from '../../actors/metadata/zk-migration.ts'
import { misconfigured } from './config-error.ts'
import type { NodeConfig } from './types.ts'

/**
 * @returns warnings
 * @throws ConfigError
 */
export function checkZooKeeper({ config, properties, roles, links }: NodeConfig): string[] {
  if (!roles.controller || !isMigrationEnabled(config)) {
    const names = [...properties.keys()].filter(isOfZooKeeper)
    const lines = names.length === 1 ? 'this line' : 'these lines'
    const advice = `no effect, except on a controller with ${MIGRATION_ENABLE}=true; remove ${lines}`
    return names.length === 0 ? [] : [`${names.join(', ')}: ${advice}`]
  }
  if (!config.text('zookeeper.connect')) {
    misconfigured(`zookeeper.connect: ${MIGRATION_ENABLE} needs it; copy the brokers' line`)
  }
  if (!links.tcp) {
    misconfigured(
      'inter.node.link: brokers in ZooKeeper mode reach their controllers over TCP; set it to tcp',
    )
  }
  if (!roles.broker) return []
  return [
    'process.roles: a KRaft broker cannot register until the metadata is copied from ZooKeeper; begin the migration with nodes that are only controllers',
  ]
}
