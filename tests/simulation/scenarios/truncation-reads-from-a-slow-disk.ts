import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'
import { onSlowDisks, slowDiskOf } from '../world/slow-disk-setup.ts'

const config = { 'min.insync.replicas': '1', 'log.flush.offset.checkpoint.interval.ms': '1000' }
const script = replicaScript(78, [1, 2, 3], config, { 'unclean.leader.election.enable': 'true' })

export const scenario: Scenario = {
  lesson:
    'S26: a former leader must truncate, and reads over 2 MiB from a slow disk to rebuild its ' +
    'producers. It is elected during that read, and must keep its records.',
  script: onSlowDisks(script, 300),
  async play(harness) {
    const { write, killWithUncommitted, until, untilWhole, untilLeads, stop, start } =
      restarts(harness)
    const former = harness.node(1)
    for (const value of 'abcdefghij') await write(value.repeat(220_000))
    await write('a batch with an index entry')
    const disk = slowDiskOf(harness, former, 'first')
    await killWithUncommitted()
    harness.intercept(({ from, what }) => from === 1 && what === 'Fetch')
    start(1)
    await until('the broker is unfenced', () => harness.isUnfenced(former))
    // A closed log no longer knows how its last batches have changed the producers.
    await until('the log is closed', () => harness.replica(former).log?.isOpen() === false)
    disk.evict()
    harness.intercept(() => false)
    await disk.untilReading()
    await stop(3, 2)
    await untilLeads(1)
    harness.require(former.disk.isReading(), 'the read still runs')
    await write('at the new leader')
    await disk.untilRead()
    await harness.pass(100)
    harness.require(harness.entries(former).length === 13, 'P2: the leader keeps its records')
    start(2, 3)
    await untilWhole()
  },
}
