import { migrationScript } from '../migration/stage.ts'
import type { MigrationScenario } from '../migration/story.ts'

export const scenario: MigrationScenario = {
  lesson:
    'KIP-866: the brokers restart in KRaft mode one by one, and then the controllers restart ' +
    'without the setting. The migration must end, and no node may keep a session with ZooKeeper.',
  script: migrationScript(7, { ending: 'finalize' }),
}
