/** Asks another broker for its metadata offset, at a listener for clients (L10). */
import type { AskListener } from '../../actors/broker/ask-brokers.ts'
import type { LayeredConfig } from '../../actors/config/config.ts'
import { openWire } from '../../transport/client/wire.ts'
import { ApiVersions } from '../../transport/messages/18-api-versions.ts'
import { decodeResponse } from '../../transport/protocol/api.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { rethrowIfBroken } from '../../util/invariant.ts'
import { securityProtocols } from '../config/listeners.ts'
import type { NodeBase } from './base.ts'

/** In this version, only the expected broker responds (KIP-1242). */
const VERSION = 5
const SOFTWARE = { clientSoftwareName: 'samsa-node', clientSoftwareVersion: '1' }

const isRefusal = (why: unknown): boolean =>
  why instanceof Error && (('code' in why && why.code === 'ECONNREFUSED') || isRefusal(why.cause))

export const listenerAsker =
  (base: NodeBase, config: LayeredConfig): AskListener =>
  async (nodeId, endpoint, timeoutMs) => {
    const { node, clock, formatting } = base
    const request = { ...SOFTWARE, clusterId: formatting.clusterId, nodeId }
    try {
      const hasTls = securityProtocols[endpoint.securityProtocol]?.endsWith('SSL')
      const dial = hasTls
        ? (await import('./tcp/tls.ts')).unverifiedDial(config, endpoint.name)
        : base.dial
      const wire = openWire(endpoint, { clientId: `samsa-node-${node.nodeId}`, clock, dial })
      const frame = await wire.send(ApiVersions, VERSION, request, timeoutMs).finally(wire.close)
      const response = frame && decodeResponse(ApiVersions, VERSION, frame)
      return response?.errorCode === errorCodes.NONE ? response.finalizedFeaturesEpoch : undefined
    } catch (why) {
      rethrowIfBroken(why)
      return isRefusal(why) ? 'refused' : undefined
    }
  }
