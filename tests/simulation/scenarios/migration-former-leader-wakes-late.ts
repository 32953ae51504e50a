import { resolve } from '../faults/faults.ts'
import { migrationScript } from '../migration/stage.ts'
import { type MigrationScenario, reachDualWrite, springAll } from '../migration/story.ts'

export const scenario: MigrationScenario = {
  lesson:
    'KIP-866: a leader is cut off, and its claim reaches ZooKeeper after that of its successor. The ' +
    'next leader pauses within a dual write, and a write of the third is late. None of them may ' +
    'write after its successor has claimed.',
  script: migrationScript(5, {
    traps: [
      { when: 'becomeController', do: 'lateWrites', forMs: 3_800 },
      { when: 'writeApplied', skip: 5, do: 'pause', forMs: 4_000 },
    ],
  }),
  async migrate(stage) {
    const isWaiting = () => stage.status()?.step === 'waitForBrokers'
    await stage.until('scenario', 'a leader waits for the brokers', 30_000, isWaiting)
    // With a slow clock, it still takes itself for the leader when its successor has claimed.
    const { machine } = resolve(stage.cluster, 'controller')!
    machine.setRate(0.6)
    await springAll(stage)
    machine.setRate(1)
    await stage.pass(4_500)
    // Other changes might begin with a read. A NoOp is only written.
    stage.old.isChanging = false
    await reachDualWrite(stage)
    await stage.pass(1_000)
    stage.traps.set({ when: 'start', do: 'lateWrites', forMs: 5_000 })
    stage.traps.reached('start')
    await stage.pass(6_000)
  },
}
