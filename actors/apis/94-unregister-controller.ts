/**
 * UnregisterController v0, decided by the active controller, forwarded by brokers.
 *
 * - The voters of the quorum do not change. If the controller still runs, it registers again.
 * - The api needs metadata.version 33. The active controller does not unregister itself.
 */
import type { Request, Response } from '../../transport/protocol/api.ts'
import type { ErrorName } from '../../transport/protocol/errors.ts'
import { UnregisterController } from '../../transport/schemas/94-unregister-controller.ts'
import { unregisterController as decide } from '../controller/brokers.ts'
import { errorOf, noError } from '../controller/cluster.ts'
import { handler } from '../requests/handler.ts'
import { forwarded } from './common/forwarded.ts'
import type { ControllerHost } from './hosts/controller.ts'

const versions = [0, 0] as const

const failed = (
  _: Request<typeof UnregisterController>,
  error: ErrorName,
  message: string | null,
): Response<typeof UnregisterController> => ({ throttleTimeMs: 0, ...errorOf(error, message) })

export const unregisterController = handler<typeof UnregisterController, ControllerHost>(
  UnregisterController,
  { versions, needs: { 'Cluster:Alter': true } },
  async ({ controllerId }, _, { controller, nodeId }) => {
    await controller.write((cluster) => decide(cluster, controllerId, nodeId))
    return { throttleTimeMs: 0, ...noError }
  },
  failed,
)

export const forwardUnregisterController = forwarded(UnregisterController, versions, failed)
