/**
 * DescribeVersion v0, Samsa's own: a node's version and its state at NATS, for `samsa nodes`. Other
 * nodes ask for its time.
 *
 * Clients often cannot reach a dedicated controller, so a broker forwards the request to it.
 */

import { DescribeVersion, NO_REPORT } from '../../transport/messages/describe-version.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { type Handler, handler } from '../requests/handler.ts'
import type { NodeVersions } from './hosts/versions.ts'

const UNTOLD = { errorCode: errorCodes.NONE, ...NO_REPORT, timeMs: -1 }

export const describeVersion = <Host extends NodeVersions>(): Handler<Host> =>
  handler<typeof DescribeVersion, Host>(
    DescribeVersion,
    { versions: [0, 0], needs: { 'Cluster:Describe': true } },
    async ({ controllerId }, _, host) => host.describeVersion?.(controllerId) ?? UNTOLD,
    (_, error) => ({ ...UNTOLD, errorCode: errorCodes[error] }),
  )
