/** Checks whether a node migrates from ZooKeeper. `runtime/zookeeper/` checks the details if it does. */
import { isOfZooKeeper } from '../../actors/config/tables/zookeeper.ts'
import { isMigrationEnabled, MIGRATION_ENABLE } from '../../actors/metadata/zk-migration.ts'
import type { NodeConfig } from './types.ts'

export const migrates = ({ roles, config }: NodeConfig): boolean =>
  roles.controller && isMigrationEnabled(config)

/**
 * Why a controller with the setting cannot migrate. That is an error only in a new cluster and during a
 * migration: earlier releases ignored the setting, so other clusters may still have it.
 */
export function migrationLacks({ config, links }: NodeConfig): string | undefined {
  if (!config.text('zookeeper.connect')) {
    return `zookeeper.connect: ${MIGRATION_ENABLE} needs it; copy the brokers' line`
  }
  if (links.tcp) return undefined
  return 'inter.node.link: brokers in ZooKeeper mode reach their controllers over TCP; set it to tcp'
}

/** @returns warnings */
export function checkZooKeeper(node: NodeConfig): string[] {
  if (!migrates(node)) {
    const names = [...node.properties.keys()].filter(isOfZooKeeper)
    const lines = names.length === 1 ? 'this line' : 'these lines'
    const advice = `no effect, except on a controller with ${MIGRATION_ENABLE}=true; remove ${lines}`
    return names.length === 0 ? [] : [`${names.join(', ')}: ${advice}`]
  }
  if (!node.roles.broker) return []
  return [
    'process.roles: a KRaft broker cannot register until the metadata is copied from ZooKeeper; begin the migration with nodes that are only controllers',
  ]
}
