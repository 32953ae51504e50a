import { migrationScript } from '../migration/stage.ts'
import { type MigrationScenario, springAll } from '../migration/story.ts'

export const scenario: MigrationScenario = {
  lesson:
    'KIP-866: a leader is cut off, and its claim reaches ZooKeeper after that of its successor. The ' +
    'same happens to a dual write, and a third leader pauses within one. None of them may write ' +
    'after its successor has claimed.',
  script: migrationScript(5, {
    traps: [
      { when: 'becomeController', do: 'lateWrites', forMs: 2_800 },
      { when: 'writeApplied', skip: 5, do: 'lateWrites', forMs: 6_000 },
      { when: 'writeApplied', skip: 40, do: 'pause', forMs: 6_000 },
    ],
  }),
  async migrate(stage) {
    await springAll(stage)
    await stage.pass(7_000)
  },
}
