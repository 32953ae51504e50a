import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: the last in-sync replica gets an old copy of its folder, whose last record a later leader ' +
    'has replaced. No other log continues that one. The replica must give up the record and copy ' +
    'the committed ones, whether the old log ends at the same offset or at another.',
  script: replicaScript(417, [1, 2, 3], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const last = cluster.node(1)
    const folder = `${last.directory}/first-0`
    await write('a')
    harness.intercept(({ what }) => what === 'Fetch answer')
    const sent = harness.send(['sent twice'])
    await until('broker 1 has the record', () => harness.entries(last).length === 2)
    await stop(1)
    const segment = `${folder}/00000000000000000000.log`
    const backups = new Map([folder, segment].map((path) => [path, last.disk.copy(path)]))
    harness.intercept(() => false)
    await harness.within(20_000, 'the next leader stores the record', sent)
    start(1)
    await untilWhole()

    async function restore(end: () => unknown, path = folder) {
      const epochs = () => harness.entries(last).map(({ epoch }) => epoch)
      const before = epochs()
      await harness.pass(1_000)
      await stop(2, 3)
      await end()
      last.disk.wipe(path)
      last.disk.putBack(backups.get(path)!)
      last.isSuspect = true
      harness.checker.restored(last)
      start(2, 3)
      await until('the others run', () => [2, 3].map(cluster.node).every(harness.isUnfenced))
      start(1)
      await untilWhole()
      harness.require(`${epochs()}` === `${before}`, 'P27: the log is as before', { now: epochs() })
    }

    await restore(() => stop(1))
    await restore(() => stop(1), segment)
    await restore(() => cluster.kill(last))
    await write('b')
    await restore(() => stop(1))
    const isKept = last.disk.names(folder).some((name) => name.startsWith('set-aside-'))
    harness.require(isKept, 'the truncated record is set aside')
  },
}
