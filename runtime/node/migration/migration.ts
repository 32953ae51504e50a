/** The migration from ZooKeeper on a controller. Other nodes do not load this folder. */
import type { Controller } from '../../../actors/controller/controller.ts'
import { hostMigration, type Migration } from '../../../actors/migration/migration.ts'
import type { Quorum } from '../../../actors/quorum/types.ts'
import { zooKeeperOf } from '../../zookeeper/settings.ts'
import type { NodeBase } from '../base.ts'
import { oldBrokersOf } from './old-brokers.ts'

/** @throws ConfigError */
export function openMigration(base: NodeBase, quorum: Quorum, controller: Controller): Migration {
  const { node, clock, random, dial, halt, transitions } = base
  const log = base.loggers.of('controller')
  const migration = hostMigration({
    ...{ clock, random, log, halt, transitions, controller },
    nodeId: node.nodeId,
    clusterId: base.formatting.clusterId,
    zooKeeper: zooKeeperOf(node.config, { dial, clock, random }),
    driveOldBrokers: oldBrokersOf({ ...base, log }),
    voters: () => quorum.voters().map(({ id }) => id),
  })
  base.lifecycle.onEnd(migration.stop)
  quorum.listen(migration)
  return migration
}
