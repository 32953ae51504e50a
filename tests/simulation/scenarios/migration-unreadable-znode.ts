import { must } from '../checkers/violation.ts'
import { migrationScript } from '../migration/stage.ts'
import type { MigrationScenario } from '../migration/story.ts'

export const scenario: MigrationScenario = {
  lesson:
    'KIP-866: a znode is not JSON, which Kafka would take for empty. The controller must name it and ' +
    'leave the old controller in charge. If the damage comes after the claim, it must abort the copy ' +
    'and give the role back. When the znode is repaired, the migration goes on by itself.',
  script: migrationScript(8),
  async migrate({ tree, until, pass, status }) {
    const path = '/config/clients/app'
    const intact = tree.text(path)
    const damage = () => tree.put(path, '{"version":1,"con')
    damage()
    const isNamed = () => status()?.problem?.includes(path) === true
    await until('scenario', 'the status names the znode', 30_000, isNamed)
    await pass(2_000)
    must(!tree.node('/migration'), 'scenario', 'the old controller stays in charge')
    tree.put(path, intact)
    const stop = tree.onWrite(() => tree.node('/migration') && damage())
    const isGivenBack = () => Boolean(tree.node('/migration') && tree.node('/controller')?.owner)
    await until('scenario', 'an old broker gets the role back', 30_000, isGivenBack)
    stop()
    tree.put(path, intact)
  },
}
