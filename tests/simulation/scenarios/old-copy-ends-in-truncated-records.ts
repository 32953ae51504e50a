import { replicaScript, type Scenario } from '../world/harness.ts'
import { copyOutdatedEnd } from '../world/old-copy-setup.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: the last in-sync replica gets an old copy of its folder, whose last record a later leader ' +
    'has replaced. No other log continues that one. The replica must give up the record and copy ' +
    'the committed ones, whether the old log ends at the same offset or at another.',
  script: replicaScript(417, [1, 2, 3], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { write, stop } = restarts(harness)
    const last = cluster.node(1)
    const segment = '00000000000000000000.log'
    const { folder, putBack, startAll } = await copyOutdatedEnd(harness, segment)

    async function restore(end: () => unknown, path = folder) {
      const epochs = () => harness.entries(last).map(({ epoch }) => epoch)
      const before = epochs()
      await harness.pass(1_000)
      await stop(2, 3)
      await end()
      putBack(path)
      await startAll()
      harness.require(`${epochs()}` === `${before}`, 'P27: the log is as before', { now: epochs() })
    }

    await restore(() => stop(1))
    await restore(() => stop(1), `${folder}/${segment}`)
    await restore(() => cluster.kill(last))
    await write('b')
    await restore(() => stop(1))
    const isKept = last.disk.names(folder).some((name) => name.startsWith('set-aside-'))
    harness.require(isKept, 'the truncated record is set aside')
  },
}
