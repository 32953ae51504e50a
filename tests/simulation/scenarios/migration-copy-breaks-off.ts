import { migrationScript } from '../migration/stage.ts'
import type { MigrationScenario } from '../migration/story.ts'

export const scenario: MigrationScenario = {
  lesson:
    'KIP-868: a part of the copy is committed when its controller dies, and again when the session ' +
    'of the next one expires. Both transactions must be aborted, and no image may show a part of ' +
    'them.',
  script: migrationScript(2, {
    manyAcls: 1_000,
    zooKeeperMs: 40,
    traps: [
      { when: 'copyUnderWay', do: 'kill', forMs: 500 },
      { when: 'copyUnderWay', skip: 1, do: 'sessionExpires', forMs: 0 },
    ],
  }),
}
