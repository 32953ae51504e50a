/** `samsa nodes`: lists brokers and controllers. */
import { describeCluster, type NodeDescription } from '../../client/nodes.ts'
import { printable } from '../../system/printable.ts'
import { table } from './table.ts'
import { type CommonOptions, show, withClient } from './with-client.ts'

function stateOf({ address, isBroker }: NodeDescription): string {
  if (!isBroker) return 'controller'
  return address === null ? 'broker, down' : 'broker'
}

export const nodes = (options: CommonOptions): Promise<void> =>
  withClient(options, async (client) => {
    const cluster = await describeCluster(client)
    const head = ['NODE', 'ADDRESS', 'RACK', 'ROLE', 'QUORUM', 'BEHIND', 'LEADS', 'REPLICAS']
    const rows = cluster.nodes.map((node) => [
      node.node,
      node.address,
      node.rack,
      stateOf(node),
      node.quorum,
      node.metadataLag,
      node.leads,
      node.replicas,
    ])
    const title = printable(`cluster ${cluster.clusterId ?? '-'}`)
    show(options, cluster, () => `${title}\n${table(head, rows)}`)
  })
