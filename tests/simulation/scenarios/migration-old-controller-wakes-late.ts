import { jsonAt } from '../migration/facts.ts'
import { migrationScript } from '../migration/stage.ts'
import { type MigrationScenario, reachDualWrite } from '../migration/story.ts'
import { configZnode, put } from '../migration/znodes.ts'

export const scenario: MigrationScenario = {
  lesson:
    'KIP-866: the ZooKeeper-mode controller pauses while Samsa takes its role. It wakes with a ' +
    'change of a configuration that checks only for version 0 of /controller, and with old states ' +
    'for the brokers. Neither may take effect.',
  script: migrationScript(4),
  async migrate(stage) {
    const { tree, old, faults, pass } = stage
    old.drawChange = () => put(tree, '/config/topics/first', configZnode({ 'retention.ms': '1' }))
    // Without the marked topic, the controller has no other work.
    for (const path of ['/brokers/topics/doomed', '/admin/delete_topics/doomed']) tree.remove(path)
    await pass(500)
    const node: number = jsonAt(tree, '/controller').brokerid
    const stop = tree.onWrite(() => {
      if (!tree.node('/migration')) return
      stop()
      faults.perform({ do: 'pause', node, forMs: 3_000 })
    })
    await reachDualWrite(stage)
    await pass(4_000)
  },
}
