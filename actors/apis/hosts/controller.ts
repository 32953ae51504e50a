/** The interface between a controller and its handlers, over the link and on a listener. */

import type { ResolveHost } from '../../../util/ip-addresses.ts'
import type { LayeredConfig } from '../../config/config.ts'
import type { Controller } from '../../controller/controller.ts'
import type { Features } from '../../metadata/features.ts'
import type { MetadataImage } from '../../metadata/image.ts'
import type { MigrationView } from '../../migration/model/status.ts'
import type { Clock } from '../../ports/clock.ts'
import type { Logger, LogLevels } from '../../ports/logger.ts'
import type { QuorumHost } from '../../quorum/rpc.ts'
import type { MutationQuotas } from '../../quota/mutations.ts'
import type { Authorizer } from '../../security/authorizer/authorization.ts'
import type { NodeVersions } from './versions.ts'

export type ControllerHost = NodeVersions &
  Features &
  QuorumHost & {
    readonly nodeId: number
    readonly clusterId: string
    readonly config: LayeredConfig
    readonly log: Logger
    readonly clock: Clock
    readonly controller: Controller
    /** Only a controller with `zookeeper.metadata.migration.enable` has this. */
    readonly migration?: MigrationView | undefined
    readonly mutationQuotaOf: MutationQuotas
    readonly resolveHost?: ResolveHost | undefined
    /** Authorizes clients, also those whose requests a broker forwards. */
    readonly authorizer?: Authorizer | undefined
    /** A broker with an authorizer relies on this controller's. @throws KafkaError if the node stops for lack of one */
    checkAuthorizer?(deniesByDefault: boolean): void
    /** As in Kafka, the delegation tokens of a deleted user stay valid. */
    readonly keepsDeletedUsers?: boolean
    /** If absent, the node has no loggers whose levels can change. */
    readonly logLevels?: LogLevels
    /** The committed state, which all nodes share. */
    image(): MetadataImage
    /** The leader of the metadata quorum; -1 if unknown. */
    activeControllerId(): number
  }
