import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S16: a log with a set-aside file moves to another directory. The file may be the last copy ' +
    'of committed records, so it must not be deleted with the old folder.',
  script: movingScript(443, [1], { 'log.segment.delete.delay.ms': '100' }),
  async play(harness) {
    const replica = mover(harness)
    const { disk, directories } = replica.node
    const hasFile = () =>
      directories
        .flatMap(({ path }) => disk.names(path).map((name) => `${path}/${name}`))
        .filter((path) => path.includes('/first-0'))
        .some((path) => disk.names(path).some((name) => name.startsWith('set-aside-')))
    await replica.move(1)
    await replica.send('a', 'b')
    await harness.within(
      5_000,
      'the records are set aside',
      replica.log()!.saveTail(0, () => true),
    )
    harness.require(hasFile(), 'the file exists')
    await replica.move(2)
    await harness.pass(3_000)
    harness.require(hasFile(), 'S19: the file outlasts the move')
  },
}
