/**
 * Over NATS, this release runs only beside nodes of 0.7 or later. A node stops if it finds an older one at its
 * start, so the cluster goes on as it was. If the older node comes later, the others only log an error, because
 * one forgotten machine must not stop a cluster.
 *
 * Over TCP, an older node is like one of Kafka, and needs no such check.
 */
import type { Inboxes } from '../../transport/links/link.ts'
import { NO_TABLE, queryVersions } from '../../transport/links/versions.ts'
import { DescribeCluster } from '../../transport/messages/60-describe-cluster.ts'
import { DescribeVersion } from '../../transport/messages/describe-version.ts'
import { rethrowIfBroken } from '../../util/invariant.ts'
import { UserError } from '../../util/user-error.ts'
import type { NodeBase } from './base.ts'
import type { NodeMetadata } from './metadata.ts'

const CALL = { timeoutMs: 10_000, lane: 'control', mayLackInbox: true } as const
const UPGRADE_PATHS = 'upgrade all nodes to 0.7 first, or stop them all before you upgrade'

/** Call it when the quorum has started, and has read its voters from the log. */
export function refuseOlderReleases(
  { node: { nodeId }, link, log, halt }: NodeBase,
  { loader, quorum }: NodeMetadata,
): void {
  const incarnations = new Map<number, string>()
  let isStarting = true

  async function check(id: number): Promise<void> {
    const cameLater = !isStarting
    if (id === nodeId || !link.inboxes || !(await runsOlderRelease(link.inboxes, id))) return
    const why = `node ${id} runs Samsa 0.6 or older, which cannot run beside this release`
    if (cameLater) log.error({ peerId: id }, `${why}; stop that node, and upgrade it`)
    else halt(new UserError(`${why}; ${UPGRADE_PATHS}`))
  }

  for (const { id } of quorum.voters()) check(id).catch(halt)
  loader.listen((image) => {
    const dedicated = [...image.controllers().values()].filter(({ id }) => !image.brokers().has(id))
    for (const { id, incarnationId } of [...dedicated, ...image.brokers().values()]) {
      if (incarnations.get(id) !== incarnationId) check(id).catch(halt)
      incarnations.set(id, incarnationId)
    }
    isStarting = false
  })
}

/**
 * In 0.7, controllers began to serve the first of these requests on a bus, and brokers the second. An empty table
 * is that of `samsa install`, which connects with the id of its node.
 */
const runsOlderRelease = (inboxes: Inboxes, id: number): Promise<boolean> =>
  queryVersions(inboxes, id, CALL).then(
    ({ versions }) =>
      versions === NO_TABLE ||
      (versions.size > 0 &&
        !versions.has(DescribeVersion.name) &&
        !versions.has(DescribeCluster.name)),
    (why) => {
      rethrowIfBroken(why)
      return false
    },
  )
