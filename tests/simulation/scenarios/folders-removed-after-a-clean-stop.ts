import { HIGH_WATERMARKS, RECOVERY_POINTS } from '../../../runtime/storage/files/checkpoints.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const config = { 'internal.slice.partitions': '2', 'min.insync.replicas': '1' }

export const scenario: Scenario = {
  lesson:
    'S21: a large cluster stops cleanly. Then the folder of a partition is removed at its leader, ' +
    'together with the files that name it. The replica now looks like one that never had records. ' +
    'Its broker must not resume, since both followers would truncate their logs to nothing.',
  script: quietScript(410, { controllers: 1, partitions: 4, config }),
  async play(harness) {
    const { until, untilWhole, write, stopAll, start, remove } = restarts(harness)
    for (const names of [/-/, /^(first-0|samsa-logs-checkpoint)$/, /^first-0$/]) {
      await write(`before ${names}`)
      const leader = harness.node('leader of first-0')
      await stopAll()
      remove(leader, names)
      for (const name of names.test('samsa-logs-checkpoint')
        ? []
        : [RECOVERY_POINTS, HIGH_WATERMARKS]) {
        const path = `${leader.directory}/${name}`
        const [, , ...lines] = leader.disk.file(path)!.data.toString().trim().split('\n')
        const rest = lines.filter((line) => !line.startsWith('first 0 '))
        leader.disk.writeFile(path, Buffer.from(`${['0', rest.length, ...rest].join('\n')}\n`))
        leader.disk.syncAll()
      }
      start(1, 2, 3, 4)
      await until('the broker is back', () => harness.isUnfenced(leader))
      harness.require(
        harness.partition().leader !== leader.id,
        'S21: the empty replica does not lead',
      )
      await untilWhole()
    }
  },
}
