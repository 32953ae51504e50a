/** All scenarios of the broker listeners. */

import { configScenarios } from './configs.ts'
import { consumerGroupScenarios } from './consumer-groups.ts'
import { foundScenarios } from './found.ts'
import { groupScenarios } from './groups.ts'
import { nodeScenarios } from './nodes.ts'
import { producedScenarios } from './produced.ts'
import { quotaScenarios } from './quotas.ts'
import type { Scenario } from './scenario.ts'
import { shareFetchScenarios } from './share-fetch.ts'
import { shareGroupScenarios } from './share-groups.ts'
import { streamsScenarios } from './streams.ts'
import { telemetryScenarios } from './telemetry.ts'
import { topicScenarios } from './topics.ts'
import { transactionScenarios } from './transactions.ts'
import { unusedScenarios } from './unused.ts'
import { waitScenarios } from './waits.ts'

export const scenarios: Scenario[] = [
  ...nodeScenarios,
  ...topicScenarios,
  ...configScenarios,
  ...producedScenarios,
  ...quotaScenarios,
  ...foundScenarios,
  ...groupScenarios,
  ...shareGroupScenarios,
  ...consumerGroupScenarios,
  ...transactionScenarios,
  ...shareFetchScenarios,
  ...streamsScenarios,
  ...unusedScenarios,
  ...telemetryScenarios,
  ...waitScenarios,
]
