import { DeleteRecords } from '../../../transport/schemas/21-delete-records.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P23: the checkpoint of the log starts is gone, and a start takes the log start from the ' +
    'summary of the log. A write outdates that summary, so the checkpoint must be back before.',
  script: quietScript(446, { controllers: 1, replicas: [1] }),
  async play(harness) {
    const { cluster, checker } = harness
    const { untilWhole, write, stop, start, remove } = restarts(harness)
    const node = cluster.node(1)
    await write('a')
    await write('b')
    checker.partitions.deleting(harness.row(node), 1)
    const topics = [{ name: 'first', partitions: [{ partitionIndex: 0, offset: 1 }] }]
    const body = { topics, timeoutMs: 3_000 }
    const asked = harness.client('deleter').request(node.address, DeleteRecords, 2, body)
    await harness.within(5_000, 'the record is deleted', asked)
    await stop(1)
    remove(node, /^log-start-offset-checkpoint$/)
    start(1)
    await write('c')
    harness.require(harness.row(node).log?.startOffset() === 1, 'the summary has the log start')
    cluster.kill(node)
    start(1)
    await untilWhole()
    harness.require(harness.row(node).log?.startOffset() === 1, 'the record stays deleted')
  },
}
