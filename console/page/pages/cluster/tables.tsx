/** The metadata quorum, and the partitions that lack a replica or a leader. */
import {
  type ClusterStatus,
  isStatusOutdated,
  newestMetadata,
  type PartitionStatus,
} from '../../../../runtime/observe/model/status.ts'
import { href } from '../../browser/route.ts'
import { Badge } from '../../components/parts.tsx'
import { type Column, numeric, TableCard } from '../../components/table.tsx'
import { count, duration } from '../../data/format.ts'
import { nodeViews, quorumLeadersOf } from './views.ts'

const known = (value: number | undefined, format = count) =>
  value === undefined || value < 0 ? '–' : format(value)

export function QuorumTable({ cluster }: { cluster: ClusterStatus }) {
  const leader = quorumLeadersOf(cluster)[0]?.status
  const rows = nodeViews(cluster).map((node) => {
    // The leader still has the last offset of a dead node.
    const seen = leader?.quorum.replicas.find(({ id }) => id === node.id)
    const end = node.status?.quorum.logEndOffset ?? seen?.logEndOffset ?? -1
    const lag = leader && end >= 0 ? Math.max(0, leader.quorum.logEndOffset - end) : -1
    const hasFetched = leader && seen && seen.lastFetchMs >= 0 && node.id !== leader.nodeId
    return {
      ...node,
      end,
      lag,
      fetchedMs: hasFetched ? Math.max(0, leader.timeMs - seen.lastFetchMs) : -1,
    }
  })
  const columns: Column<(typeof rows)[number]>[] = [
    {
      title: 'Node',
      cell: ({ id }) => <a href={href(['charts', 'quorum'], { node: id })}>{id}</a>,
    },
    { title: 'Role', cell: ({ role, tone }) => <Badge tone={tone}>{role}</Badge> },
    numeric('Epoch', ({ status }) => known(status?.quorum.epoch)),
    numeric('Log end', ({ end }) => known(end)),
    numeric('Lag', ({ lag }) => known(lag)),
    numeric('Last fetch', ({ fetchedMs }) => known(fetchedMs, (ms) => `${duration(ms)} ago`)),
  ]
  const named = rows.find(({ isLeader }) => isLeader)
  const without = named ? `Node ${named.id} leads, and cannot be asked` : 'There is no leader'
  return (
    <TableCard
      title="Metadata quorum"
      hint={leader ? `High watermark ${known(leader.quorum.highWatermark)}` : without}
      rows={rows}
      keyOf={({ id }) => id}
      empty="No node is known."
      visibleRows={8}
      columns={columns}
    />
  )
}

const Replicas = ({ replicas, isr, leader }: PartitionStatus) => (
  <span class="cluster-replicas">
    {replicas.map((id) =>
      isr.includes(id) ? (
        <Badge key={id} tone={id === leader ? 'leader' : 'follower'}>
          {id}
        </Badge>
      ) : (
        <Badge key={id} tone="bad">
          <s>{id}</s>
          <span class="only-read"> is out of sync</span>
        </Badge>
      ),
    )}
  </span>
)

const partitionColumns: Column<PartitionStatus>[] = [
  {
    title: 'Partition',
    cell: ({ topic, partition }) => (
      <a href={href(['topics', topic])}>
        {topic}-{partition}
      </a>
    ),
  },
  {
    title: 'Leader',
    cell: ({ leader }) => (leader < 0 ? <Badge tone="bad">Offline</Badge> : leader),
  },
  numeric('Leader epoch', ({ leaderEpoch }) => leaderEpoch),
  { title: 'Replicas', cell: Replicas },
  numeric('In sync', ({ isr, replicas }) => `${isr.length} of ${replicas.length}`),
  { title: 'Eligible leaders', cell: ({ elr }) => elr.join(', ') || '–' },
]

export function OutOfSync({ cluster }: { cluster: ClusterStatus }) {
  const metadata = isStatusOutdated(cluster) ? undefined : newestMetadata(cluster)
  const { outOfSync = [], offline = 0, underReplicated = 0 } = metadata ?? {}
  const all = offline + underReplicated
  return (
    <TableCard
      title="Partitions out of sync"
      hint={all > outOfSync.length && `The first ${outOfSync.length} of ${count(all)}`}
      rows={outOfSync}
      keyOf={({ topic, partition }) => `${topic} ${partition}`}
      empty={
        metadata
          ? 'Every partition has a leader, and all its replicas are in sync.'
          : 'No node that responds has the current metadata.'
      }
      visibleRows={8}
      columns={partitionColumns}
    />
  )
}
