import { migrationScript } from '../migration/stage.ts'
import type { MigrationScenario } from '../migration/story.ts'

export const scenario: MigrationScenario = {
  lesson:
    'KIP-866: the session with ZooKeeper expires in each step, also after a write was applied and ' +
    'before its answer. Then ZooKeeper is away while the admin goes on. The controller must claim ' +
    'its role again each time and write all that is missing, before the old brokers hear of it.',
  script: migrationScript(3, {
    zooKeeperMs: 5,
    traps: [
      { when: 'claimApplied', do: 'sessionExpires', forMs: 0 },
      { when: 'zkMigration', do: 'sessionExpires', forMs: 0 },
      { when: 'copyCommitted', do: 'sessionExpires', forMs: 0 },
      { when: 'writeApplied', skip: 3, do: 'sessionExpires', forMs: 0 },
      { when: 'writeApplied', skip: 10, do: 'zooKeeperStops', forMs: 6_000 },
    ],
  }),
}
