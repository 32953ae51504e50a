import { DescribeVersion, type VersionReport } from '../../transport/messages/describe-version.ts'
import { inTime } from '../../util/in-time.ts'
import type { Client } from './client.ts'
import { ignoreKafkaError } from './failures.ts'
import type { NodeDescription } from './nodes.ts'

/** A broker that is silent, but not yet fenced, must not delay the list for long. */
const PATIENCE_MS = 3_000

/** The reports by node id. A node is left out if it is down, is one of Kafka, or may not be described. */
export async function describeVersions(
  client: Client,
  nodes: readonly NodeDescription[],
): Promise<Map<number, VersionReport>> {
  const versions = new Map<number, VersionReport>()
  async function note(id: number, asking: Promise<VersionReport>) {
    const found = await inTime(client.clock, PATIENCE_MS, asking.catch(ignoreKafkaError))
    if (found !== 'late' && found?.version) versions.set(id, found)
  }
  const running = nodes.filter(({ address }) => address !== null)
  await Promise.all(
    running.map(({ node }) =>
      note(node, client.request(DescribeVersion, { controllerId: -1 }, { node })),
    ),
  )
  const [node] = versions.keys()
  if (node === undefined) return versions
  // A broker handles the requests of a connection in order, so a silent controller delays the next ones.
  for (const { node: controllerId } of nodes.filter(({ isBroker }) => !isBroker)) {
    await note(controllerId, client.request(DescribeVersion, { controllerId }, { node }))
  }
  return versions
}
