import { status } from '../../common/source.ts'
import { Badge, Card, Page } from '../../components/parts.tsx'
import { Table } from '../../components/table.tsx'

export const ClusterPage = () => (
  <Page title="Cluster" about="The nodes, their roles and the metadata quorum.">
    <Card title="Nodes" isFlush>
      <Table
        label="Nodes"
        rows={status.value?.nodes ?? []}
        keyOf={({ id }) => id}
        empty="Loading…"
        columns={[
          { title: 'Node', cell: ({ id }) => id },
          {
            title: 'Quorum',
            cell: (node) => <Badge>{node.status?.quorum.state ?? node.condition}</Badge>,
          },
        ]}
      />
    </Card>
  </Page>
)
