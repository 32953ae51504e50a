import { migrationScript } from '../migration/stage.ts'
import type { MigrationScenario } from '../migration/story.ts'

export const scenario: MigrationScenario = {
  lesson:
    'KIP-866: the operator stops the controllers amid the dual writes and deletes /controller. An ' +
    'old controller must be able to continue from ZooKeeper. When the quorum is started again by ' +
    'mistake, it must not overwrite what has changed since.',
  script: migrationScript(6, { ending: 'wayBack' }),
}
