import type { DescribeVersion } from '../../../transport/messages/describe-version.ts'
import type { Response } from '../../../transport/protocol/api.ts'

export type NodeVersions = {
  /** Describes a controller, or this node for -1. It is set by the code that connects the nodes. */
  describeVersion?: (controllerId: number) => Promise<Response<typeof DescribeVersion>>
}
