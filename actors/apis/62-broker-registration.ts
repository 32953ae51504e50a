/**
 * BrokerRegistration v0-4, answered by the active controller (KIP-631, 858, 966).
 *
 * - The broker epoch is the offset of the registration record. If the same incarnation registers
 *   again, it keeps its epoch.
 * - Another incarnation gets DUPLICATE_BROKER_REGISTRATION while the session of the previous one
 *   lasts.
 * - `previousBrokerEpoch` shows whether the last shutdown was clean. It is ignored, since only
 *   eligible leader replicas need it, and that feature is not finalized.
 */
import { errorCodes } from '../../transport/protocol/errors.ts'
import { BrokerRegistration } from '../../transport/schemas/62-broker-registration.ts'
import { registerBroker } from '../controller/brokers.ts'
import { handler } from '../requests/handler.ts'
import type { ControllerHost } from './hosts/controller.ts'

export const brokerRegistration = handler<typeof BrokerRegistration, ControllerHost>(
  BrokerRegistration,
  { versions: [0, 4], needs: { 'Cluster:ClusterAction': true } },
  async (request, _, { controller, clusterId }) => ({
    throttleTimeMs: 0,
    errorCode: errorCodes.NONE,
    // The changes after the end of the last incarnation may exceed one batch. The registration
    // comes last.
    brokerEpoch: await controller.writeCut((cluster) =>
      registerBroker(cluster, clusterId, request, controller),
    ),
  }),
  (_, error) => ({ throttleTimeMs: 0, errorCode: errorCodes[error], brokerEpoch: -1 }),
)
