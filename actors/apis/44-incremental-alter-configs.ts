/**
 * IncrementalAlterConfigs v0-1, decided by the active controller, forwarded by brokers (KIP-339).
 *
 * - It sets, deletes, appends to and subtracts from single properties. The changes of one resource
 *   succeed or fail together.
 * - If unclean elections become allowed, the partitions that wait for one get a leader before the
 *   response.
 * - A change of logger levels applies to the node that gets the request, and is not sent to the
 *   controller.
 */

import { IncrementalAlterConfigs } from '../../transport/messages/44-incremental-alter-configs.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { isKnownConfig } from '../config/definitions.ts'
import { notBuiltAmong } from '../config/effects.ts'
import { RESERVED_IDS_PREFIX } from '../config/reserved-ids.ts'
import { configOperations, configResourceCodes } from '../config/types.ts'
import { incrementalAlterConfigs as decide } from '../controller/configs.ts'
import type { Controller } from '../controller/controller.ts'
import { electMissingLeaders } from '../controller/elections.ts'
import type { Logger } from '../ports/logger.ts'
import { handler } from '../requests/handler.ts'
import { alterWithLoggers, type LoggersHost } from './configs/broker-loggers.ts'
import { rejectUnauthorized } from './configs/config-authorization.ts'
import {
  ALTER_TIMEOUT_MS,
  alterThrough,
  type ConfigForwarder,
  failedConfigs,
} from './configs/forwarded-configs.ts'
import { alterSome } from './configs/split-resources.ts'
import type { ControllerHost } from './hosts/controller.ts'

const versions = [0, 1] as const

export const handleIncrementalAlterConfigs = handler<
  typeof IncrementalAlterConfigs,
  ControllerHost
>(
  IncrementalAlterConfigs,
  {
    versions,
    needs: {
      'Topic:AlterConfigs': 'inHandler',
      'Group:AlterConfigs': 'inHandler',
      'Cluster:AlterConfigs': 'inHandler',
      'Cluster:ClusterAction': 'inHandler',
    },
  },
  (request, caller, host) =>
    alterWithLoggers(request, { host, caller, action: 'Cluster:ClusterAction' }, (rest) =>
      alterSome(rest, rejectUnauthorized(caller), async (others) => {
        const { controller, log } = host
        const change = { ...others, isForwarded: caller.forwarded === true }
        const responses = await controller.write((cluster) => decide(cluster, change))
        if (!others.validateOnly)
          warnOfNoEffect(log, acceptedResources(others.resources, responses))
        await electWhereNowAllowed(controller, others)
        return { throttleTimeMs: 0, responses }
      }),
    ),
  failedConfigs,
)

export const forwardIncrementalAlterConfigs = handler<
  typeof IncrementalAlterConfigs,
  ConfigForwarder & LoggersHost
>(
  IncrementalAlterConfigs,
  { versions, needs: { 'Cluster:AlterConfigs': 'inHandler' } },
  (request, caller, host) =>
    alterWithLoggers(request, { host, caller, action: 'Cluster:AlterConfigs' }, (others) =>
      alterThrough(others, host, { how: 'incremental', caller }, (rest) =>
        host.controller.forward(IncrementalAlterConfigs, rest, caller, ALTER_TIMEOUT_MS),
      ),
    ),
  failedConfigs,
)

const UNCLEAN_ELECTION = 'unclean.leader.election.enable'

/** Runs the unclean elections that the change has allowed, without waiting for the periodic check. */
export async function electWhereNowAllowed(
  controller: Controller,
  { resources, validateOnly }: { resources: Named[]; validateOnly: boolean },
): Promise<void> {
  const touched = resources.some(({ configs }) =>
    configs.some(({ name }) => name === UNCLEAN_ELECTION),
  )
  if (validateOnly || !touched) return
  await controller.startJob(electMissingLeaders, 'last')
}

export const acceptedResources = (resources: Named[], responses: Responded[]): Named[] =>
  resources.filter((_, at) => responses[at]?.errorCode === errorCodes.NONE)

/**
 * Warns of properties that have no effect, since the response only says that the value is valid. A deleted
 * property causes no warning: every few minutes, MirrorMaker deletes all that have their default.
 */
export function warnOfNoEffect(log: Logger, changed: Named[]): void {
  const set = changed.flatMap(({ resourceType, configs }) =>
    configs.flatMap(({ name, value, configOperation }) =>
      value === null || configOperation === configOperations.delete ? [] : { resourceType, name },
    ),
  )
  const configs = notBuiltAmong(new Set(set.map(({ name }) => name)))
  if (configs.length > 0) log.warn({ configs }, 'these configurations have no effect yet')
  // As in Kafka, only brokers accept unknown property names.
  const unknown = set.filter(
    ({ resourceType, name }) =>
      resourceType === configResourceCodes.broker &&
      !isKnownConfig(name) &&
      !name.startsWith(RESERVED_IDS_PREFIX),
  )
  if (unknown.length === 0) return
  log.warn(
    { configs: unknown.map(({ name }) => name) },
    'these broker configurations are unknown and have no effect',
  )
}

type Named = {
  resourceType?: number
  configs: { name: string; value: string | null; configOperation?: number }[]
}
type Responded = { errorCode: number }
