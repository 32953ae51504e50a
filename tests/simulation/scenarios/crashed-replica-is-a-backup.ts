import { errorCodes } from '../../../transport/protocol/errors.ts'
import { produceTo } from '../clients/raw-produce.ts'
import { untilState } from '../world/elr-setup.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { syncedCommits } from '../world/quiet-script.ts'
import { restarts } from '../world/restart-setup.ts'

const script = replicaScript(1137, [1, 2, 3], syncedCommits)

export const scenario: Scenario = {
  lesson:
    'P26: both members of the ISR are killed, and broker 2 returns with an empty disk. Broker 1 seems ' +
    'to have synced all committed records, but it runs on an older copy of its disk, which no node can ' +
    'tell from a crash. So the partition waits, and has all records when the disk of broker 2 is back.',
  script: { ...script, shape: { ...script.shape, link: 'tcp' } },
  async play(harness) {
    const { cluster, checker } = harness
    const { write, stop, start, until, untilLeads, untilWhole } = restarts(harness)
    const [restored, emptied] = [cluster.node(1), cluster.node(2)]
    await stop(3)
    await write('in the backup')
    const backup = restored.disk.copy(restored.directory)
    // The checkers cannot see an unmounted disk, so they are not told of this record.
    const batch = { topic: 'first', partition: 0, records: [{ value: 'after the backup' }] }
    const writing = produceTo(harness.client('plain'), restored.address, batch)
    const { error } = await harness.within(5_000, 'the record is answered', writing)
    harness.require(error === errorCodes.NONE, 'the record is acknowledged', { error })
    for (const node of [restored, emptied]) cluster.kill(node)
    restored.disk.putBack(backup)
    restored.isSuspect = true
    checker.restored(restored)
    const { directoryId } = emptied
    const unmounted = emptied.disk.copy(emptied.directory)
    cluster.wipe(emptied)
    checker.lost(2)

    start(1, 3)
    await until('the others run', () => [1, 3].map(cluster.node).every(harness.isUnfenced))
    start(2)
    await untilState(harness, 'leader -1, ISR -, ELR -, last 2')
    await harness.pass(15_000)
    harness.require(harness.partition().leader < 0, 'P26: a crashed broker is not eligible')

    await stop(2)
    emptied.disk.putBack(unmounted)
    emptied.directories[0]!.id = emptied.directoryId = directoryId
    checker.restored(emptied)
    start(2)
    await untilLeads(2)
    await untilWhole()
    harness.require(harness.entries(restored).length === 2, 'both records are kept')
  },
}
