/** All workloads, in the order in which they run and are shown. */
import { compaction } from './compaction.ts'
import { consumeWorkloads } from './consume.ts'
import { controlWorkloads } from './control.ts'
import { firstTest } from './first-test.ts'
import { javaClientWorkloads } from './java-clients.ts'
import { mixedWorkloads } from './mixed.ts'
import { produceWorkloads } from './produce.ts'
import { raftWorkloads } from './raft.ts'
import { shareWorkload } from './share.ts'
import { transactionWorkloads } from './transactions.ts'
import type { Workload } from './workload.ts'

export const workloads: readonly Workload[] = [
  ...produceWorkloads,
  ...consumeWorkloads,
  shareWorkload,
  compaction,
  ...transactionWorkloads,
  ...mixedWorkloads,
  ...controlWorkloads,
  firstTest,
  ...raftWorkloads,
  ...javaClientWorkloads,
]
