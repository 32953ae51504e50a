import { featuresToAdvertise } from '../../actors/apis/18-api-versions.ts'
import type { ControllerHost } from '../../actors/apis/hosts/controller.ts'
import { serveController } from '../../actors/apis/tables/controller.ts'
import { createControllerChannel } from '../../actors/broker/controller-channel.ts'
import { watchBrokers } from '../../actors/controller/broker-watch.ts'
import { type Controller, hostController } from '../../actors/controller/controller.ts'
import { registerSelf } from '../../actors/controller/register-self.ts'
import { supportedRange } from '../../actors/metadata/features.ts'
import { isMigrationEnabled } from '../../actors/metadata/zk-migration.ts'
import { createMutationQuotas } from '../../actors/quota/mutations.ts'
import { UserError } from '../../util/user-error.ts'
import { bootstrapOf } from '../storage/format/checkpoints.ts'
import { controllerAuthorizer, endWithoutAuthorizer } from './authorizers.ts'
import type { NodeBase } from './base.ts'
import { features } from './features.ts'
import { advertisedEndpoints, type BoundListener } from './listeners.ts'
import type { NodeMetadata } from './metadata.ts'
import { BEGAN_WITHOUT, checkMigrationBootstrap, migrationFault } from './zk-migration-checks.ts'

export type NodeController = { controller: Controller; host: ControllerHost }

/** A simulation hands this in, because it cannot wait for a real import. */
export type MigrationCode = typeof import('./migration/migration.ts')

export const loadMigration = (): Promise<MigrationCode> => import('./migration/migration.ts')

/** @param migrationCode - for a controller with `zookeeper.metadata.migration.enable` */
export function openController(
  base: NodeBase,
  metadata: NodeMetadata,
  migrationCode: MigrationCode | undefined,
): NodeController {
  const { node, formatting, loggers, clock, link } = base
  const { store, quorum, loader, config, kraftVersion } = metadata
  const log = loggers.of('controller')
  const isLogEmpty = store.log.endOffset() === 0
  const bootstrapRecords = bootstrapOf(formatting, isLogEmpty, base.disk)
  const isEnabled = isMigrationEnabled(config)
  if (isEnabled && isLogEmpty) checkMigrationBootstrap(node, bootstrapRecords)
  const controller = hostController({
    quorum,
    clock: { ...clock, now: base.expiry.stampNow },
    expiryNow: base.expiry.expiryNow,
    random: base.random,
    config,
    log,
    halt: base.halt,
    transitions: base.transitions,
    nodeId: node.nodeId,
    incarnationId: base.self.incarnationId,
    bootstrapRecords,
    listenToBrokers: () => metadata.prober?.listen(),
    lastHeard: link.bus?.lastHeard,
  })
  base.lifecycle.onKill(controller.stop)
  quorum.listen(controller)
  const isCurrent = () =>
    controller.isActive() ||
    loader.image().controllers().get(node.nodeId)?.incarnationId === base.self.incarnationId
  loader.listen((image, { fromSnapshot, featuresChanged }) => {
    const beganWithout = image.zkMigrationState() === 'none' && image.features().size > 0
    if (isEnabled && beganWithout && (fromSnapshot || featuresChanged)) log.warn({}, BEGAN_WITHOUT)
    const fault = migrationFault(image, node, isCurrent)
    if (fault !== undefined) base.halt(new UserError(fault))
  })
  const migration = migrationCode?.openMigration({ ...base, log, quorum, controller })
  if (migration !== undefined) base.lifecycle.onEnd(migration.stop)
  const host: ControllerHost = {
    config,
    log,
    clock,
    controller,
    quorum,
    image: loader.image,
    logLevels: loggers.levels,
    nodeId: node.nodeId,
    clusterId: formatting.clusterId,
    mutationQuotaOf: createMutationQuotas({ quotas: () => loader.image().quotas(), config, clock }),
    resolveHost: base.resolveHost,
    keepsDeletedUsers: base.keepsDeletedUsers,
    checkAuthorizer: (deniesByDefault) => endWithoutAuthorizer(base, deniesByDefault),
    authorizer: controllerAuthorizer(base, controller),
    activeControllerId: () => quorum.leaderAndEpoch().leaderId,
    ...featuresToAdvertise(features, loader.image, kraftVersion),
    zkMigrationReady: isEnabled,
    migration,
  }
  serveController(link, host, clock)
  return { controller, host }
}

/** Watches the brokers and registers this controller, once its listeners are bound. */
export function joinControllers(
  base: NodeBase,
  { prober, leader, loader, config }: NodeMetadata,
  { controller, listeners }: { controller: Controller; listeners: BoundListener[] },
): void {
  const { lifecycle, link, clock, log, self } = base
  const watch =
    prober && watchBrokers({ prober, controller, leaderId: () => leader.current().leaderId })
  lifecycle.onEnd(() => watch?.close())
  const registration = registerSelf({
    channel: createControllerChannel({ link, clock, leader }),
    clock,
    log,
    halt: base.halt,
    registration: {
      controllerId: self.nodeId,
      incarnationId: self.incarnationId,
      zkMigrationReady: isMigrationEnabled(config),
      listeners: advertisedEndpoints(listeners.filter(({ isController }) => isController)),
      features: features.map(supportedRange),
    },
  })
  loader.listen(registration.onMetadata)
  lifecycle.onEnd(registration.stop)
}
