import { replicaScript, type Scenario } from '../world/harness.ts'
import { copyOutdatedEnd } from '../world/old-copy-setup.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: the last in-sync replica gets an old copy of its folder, with an outdated end. Broker 2 ' +
    'proves that, but lacks the last record. Broker 3 has it, but no high watermark, so it offers ' +
    'nothing at first. The last replica must ask it again after the truncation.',
  script: replicaScript(430, [1, 3, 2], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { write, stop, remove } = restarts(harness)
    const last = cluster.node(1)
    const copy = await copyOutdatedEnd(harness)
    await harness.pass(1_000)
    await stop(2)
    await write('not on broker 2')
    await stop(3, 1)

    remove(cluster.node(3), /^replication-offset-checkpoint$/)
    copy.putBack()
    await copy.startAll()
    harness.require(harness.entries(last).length === 3, 'the log has all records')
  },
}
