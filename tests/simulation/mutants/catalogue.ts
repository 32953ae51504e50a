/** All mutants. The tests fail if one is not caught. */

import { aclMutants } from './acls.ts'
import { backgroundReadMutants } from './background-reads.ts'
import { bulkWorkMutants } from './bulk-work.ts'
import { busyNodeMutants } from './busy-nodes.ts'
import { changedFileMutants } from './changed-files.ts'
import { cleanupMutants } from './cleanup.ts'
import { clientMutants } from './clients.ts'
import { consumerGroupMutants } from './consumer-groups.ts'
import { controllerMutants } from './controller.ts'
import { cutOffMutants } from './cut-off.ts'
import { directFetchMutants } from './direct-fetches.ts'
import { diskMutants } from './disks.ts'
import { edgeMutants } from './edges.ts'
import { groupMutants } from './groups.ts'
import { hangingSyncMutants } from './hanging-syncs.ts'
import { idleSessionMutants } from './idle-sessions.ts'
import { logMoveMutants } from './log-moves.ts'
import { loginMutants } from './logins.ts'
import { migrationMutants } from './migration.ts'
import type { Mutant } from './mutant.ts'
import { namedMutants } from './named.ts'
import { nodeMutants } from './nodes.ts'
import { outcomeMutants } from './outcomes.ts'
import { platformMutants } from './platforms.ts'
import { quorumMutants } from './quorum.ts'
import { quotaMutants } from './quotas.ts'
import { replicaMutants } from './replicas.ts'
import { schemaMutants } from './schemas.ts'
import { shareMutants } from './share-groups.ts'
import { singleRuleMutants } from './single-rules.ts'
import { slowDiskMutants } from './slow-disks.ts'
import { streamsMutants } from './streams.ts'
import { syncedCommitMutants } from './synced-commits.ts'
import { tcpMutants } from './tcp.ts'
import { threadMutants } from './threads.ts'
import { transactionMutants } from './transactions.ts'
import { unusedMutants } from './unused.ts'
import { versionMutants } from './versions.ts'
import { voterMutants } from './voters.ts'

const bugs: readonly Mutant[] = [
  ...busyNodeMutants,
  ...threadMutants,
  ...quorumMutants,
  ...voterMutants,
  ...replicaMutants,
  ...syncedCommitMutants,
  ...nodeMutants,
  ...tcpMutants,
  ...versionMutants,
  ...directFetchMutants,
  ...idleSessionMutants,
  ...cutOffMutants,
  ...namedMutants,
  ...controllerMutants,
  ...groupMutants,
  ...shareMutants,
  ...streamsMutants,
  ...aclMutants,
  ...consumerGroupMutants,
  ...edgeMutants,
  ...loginMutants,
  ...cleanupMutants,
  ...clientMutants,
  ...quotaMutants,
  ...diskMutants,
  ...platformMutants,
  ...hangingSyncMutants,
  ...backgroundReadMutants,
  ...slowDiskMutants,
  ...outcomeMutants,
  ...transactionMutants,
  ...unusedMutants,
  ...logMoveMutants,
  ...changedFileMutants,
  ...schemaMutants,
  ...migrationMutants,
  ...bulkWorkMutants,
]

export const mutants: readonly Mutant[] = [...bugs, ...singleRuleMutants(bugs)]
