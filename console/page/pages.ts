import type { FunctionComponent } from 'preact'
import type { IconName } from './components/icon.tsx'
import { AccessPage } from './pages/access/access.tsx'
import { BrokersPage } from './pages/brokers/brokers.tsx'
import { ChartsPage } from './pages/charts/charts.tsx'
import { ClusterPage } from './pages/cluster/cluster.tsx'
import { FaultsPage } from './pages/faults/faults.tsx'
import { FollowPage } from './pages/follow/follow.tsx'
import { GroupsPage } from './pages/groups/groups.tsx'
import { MigrationPage } from './pages/migration/migration.tsx'
import { ReplayPage } from './pages/replay/replay.tsx'
import { RequestsPage } from './pages/requests/requests.tsx'
import { SchemasPage } from './pages/schemas/schemas.tsx'
import { TimelinePage } from './pages/timeline/timeline.tsx'
import { TopicsPage } from './pages/topics/topics.tsx'

/** The pages in the order of the navigation. A name is also the first part of the address. */
export const pages: { name: IconName; title: string; Content: FunctionComponent }[] = [
  { name: 'cluster', title: 'Cluster', Content: ClusterPage },
  { name: 'migration', title: 'Migration', Content: MigrationPage },
  { name: 'charts', title: 'Charts', Content: ChartsPage },
  { name: 'timeline', title: 'Timeline', Content: TimelinePage },
  { name: 'topics', title: 'Topics', Content: TopicsPage },
  { name: 'schemas', title: 'Schemas', Content: SchemasPage },
  { name: 'follow', title: 'Follow a record', Content: FollowPage },
  { name: 'groups', title: 'Groups', Content: GroupsPage },
  { name: 'access', title: 'Access', Content: AccessPage },
  { name: 'brokers', title: 'Brokers', Content: BrokersPage },
  { name: 'requests', title: 'Requests', Content: RequestsPage },
  { name: 'faults', title: 'Faults', Content: FaultsPage },
  { name: 'replay', title: 'Replay', Content: ReplayPage },
]
