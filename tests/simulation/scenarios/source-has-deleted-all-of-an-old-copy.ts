import { replicaScript, type Scenario } from '../world/harness.ts'
import { copyOutdatedEnd } from '../world/old-copy-setup.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: the last in-sync replica gets an old copy of its folder, with an outdated end. Broker 2 has ' +
    'deleted all those offsets, and lacks the last record. Broker 3 has it, but has lost its checkpoints, ' +
    'so it offers nothing at first. The last replica must ask it again after it has begun anew.',
  script: replicaScript(430, [1, 3, 2], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { write, deleteBefore, stop, remove } = restarts(harness)
    const last = cluster.node(1)
    const copy = await copyOutdatedEnd(harness)
    await write('b')
    await write('c')
    await deleteBefore(cluster.node(harness.partition().leader), 3)
    await harness.pass(1_000)
    await stop(2)
    await write('not on broker 2')
    await stop(3, 1)

    remove(cluster.node(3), /^(replication-offset|log-start-offset|samsa-logs)-checkpoint$/)
    remove(last, /^log-start-offset-checkpoint$/)
    copy.putBack()
    await copy.startAll()
    const end = harness.replica(last).log?.endOffset()
    harness.require(end === 5, 'the log has the last record', { end })
  },
}
