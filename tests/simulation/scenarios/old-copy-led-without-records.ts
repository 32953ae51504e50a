import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P27: the last in-sync replica gets an old copy of its log directory, from a time when it led ' +
    'without writing. The next leader has committed a record of an earlier epoch. The epoch ' +
    'without records must not keep the replica from copying that record and the later ones.',
  script: replicaScript(419, [3, 2, 1], { 'min.insync.replicas': '1' }),
  async play(harness) {
    const { cluster } = harness
    const { until, untilWhole, write, stop, start } = restarts(harness)
    const [next, last, first] = [cluster.node(1), cluster.node(2), cluster.node(3)]
    await write('a')
    harness.intercept(({ what, from, to }) => what === 'Fetch answer' && [from, to].includes(2))
    harness.act({ do: 'clientCut', node: 2, forMs: 5_000 })
    const sent = harness.send(['b'])
    await until('broker 1 has the record', () => harness.entries(next).length === 2)
    cluster.kill(first)
    await until('broker 2 leads', () => harness.replica(last).role === 'leader')
    await stop(2)
    harness.require(harness.entries(last).length === 1, 'broker 2 has written nothing')
    const backup = last.disk.copy(last.directory)
    harness.intercept(() => false)
    await harness.within(60_000, 'broker 1 answers', sent)
    await write('c')
    start(2, 3)
    await untilWhole()
    await stop(1, 3)
    await stop(2)

    last.disk.wipe(last.directory)
    last.disk.putBack(backup)
    last.isSuspect = true
    harness.checker.restored(last)
    start(1, 3)
    await until('the others run', () => [next, first].every(harness.isUnfenced))
    start(2)
    await untilWhole()
    harness.require(harness.entries(last).length === 3, 'it has all records again')
  },
}
