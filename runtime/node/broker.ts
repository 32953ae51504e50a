import { type Broker, hostBroker } from '../../actors/broker/broker.ts'
import { effectiveTopicConfig } from '../../actors/config/topic-config.ts'
import { createGroupCoordinator } from '../../actors/coordinators/group/coordinator.ts'
import type { Eviction } from '../../actors/coordinators/group/shard/environment.ts'
import { UserError } from '../../util/user-error.ts'
import { isCordonedIn } from '../config/log-dirs.ts'
import { openLogManager } from '../storage/store/log-manager.ts'
import { createBatchValidator } from '../storage/validation/validation-job.ts'
import { listenerAsker } from './ask-listener.ts'
import type { NodeBase } from './base.ts'
import { features } from './features.ts'
import { advertisedEndpoints, type BoundListener } from './listeners.ts'
import type { NodeMetadata } from './metadata.ts'

/** @param listeners - those of the node, once they are bound */
export async function openBroker(
  base: NodeBase,
  { loader, leader, config, kraftVersion }: NodeMetadata,
  listeners: () => BoundListener[],
  onEviction: (eviction: Eviction) => void,
): Promise<Broker> {
  const { lifecycle, loggers, random, halt, transitions } = base
  const { expiryNow, stampNow } = base.expiry
  // Records, markers and offsets must not look old because this machine's clock is behind (S31).
  const clock = { ...base.clock, now: stampNow }
  const dataClock = { ...base.dataClock, now: stampNow }
  const { nodeId } = base.node
  const store = await lifecycle.unlessHalted(
    openLogManager({
      directories: base.directories,
      clock: dataClock,
      expiryNow,
      random,
      logger: loggers.of('storage'),
      halt,
      nodesInProcess: base.nodesInProcess,
      flushesBeforeCommit: config.bool('log.flush.before.commit'),
      configOf: (topic) =>
        effectiveTopicConfig(config, loader.image().configs({ type: 'topic', name: topic })),
      isCordoned: isCordonedIn(config),
    }),
  )
  const shared = { nodeId, config, clock, expiryNow, random, halt, transitions }
  const broker = hostBroker({
    ...shared,
    dataClock,
    clusterId: base.formatting.clusterId,
    log: loggers.of('broker'),
    replicaLog: loggers.of('replica'),
    logLevels: loggers.levels,
    link: base.link,
    askListener: listenerAsker(base, config),
    isEmbedded: base.isEmbedded,
    order: base.order,
    validator: base.threads && createBatchValidator(base.threads, clock, loggers.of('storage')),
    store,
    leader,
    image: loader.image,
    endpoints: () => advertisedEndpoints(listeners().filter(({ isController }) => !isController)),
    features,
    kraftVersion,
    groups: (replicas, persister) =>
      createGroupCoordinator({
        ...shared,
        clock: dataClock,
        log: loggers.of('group'),
        image: loader.image,
        replicas,
        persister,
        onEviction,
      }),
    giveUp: (why) => halt(new UserError(why)),
  })
  lifecycle.onKill(broker.abandon)
  loader.listen(broker.onMetadata)
  return broker
}
