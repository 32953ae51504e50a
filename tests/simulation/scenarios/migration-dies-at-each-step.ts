import type { Moment } from '../migration/plan.ts'
import { migrationScript } from '../migration/stage.ts'
import type { MigrationScenario } from '../migration/story.ts'

const moments: Moment[] = [
  'waitForControllerQuorum',
  'waitForBrokers',
  'becomeController',
  'claimApplied',
  'zkMigration',
  'copyCommitted',
  'syncKraftToZk',
  'kraftControllerToBrokerComm',
  'dualWrite',
  'writeApplied',
]

export const scenario: MigrationScenario = {
  lesson:
    'KIP-866: the active controller dies in each state of the migration, after its claim, between ' +
    'the end of the copy and /migration, and within a dual write. Its successor must find what is ' +
    'missing in ZooKeeper and on the old brokers.',
  script: migrationScript(1, { traps: moments.map((when) => ({ when, do: 'kill', forMs: 500 })) }),
}
