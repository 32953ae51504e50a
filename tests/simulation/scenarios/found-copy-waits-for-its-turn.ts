import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

const script = movingScript(405, [2, 1], {
  'replica.alter.log.dirs.io.max.bytes.per.second': '100',
})
const second = { name: 'second', partitions: 1, configs: {}, replicas: [[2, 1]] }

export const scenario: Scenario = {
  lesson:
    'S19: a broker dies when the controller knows the new directory of a replica. Its start finds ' +
    'a complete copy, which waits behind another move. It falls behind before the controller has ' +
    'heard of the old directory again. That does no harm, since the broker stays fenced until then.',
  script: {
    ...script,
    workload: { ...script.workload, topics: [...script.workload.topics, second] },
  },
  async play(harness) {
    const [slow, found] = [mover(harness), mover(harness, 'second')]
    await found.send('a')
    await found.move(0)
    await slow.move(0)
    await slow.send(...Array.from({ length: 20 }, (_, index) => `${index}`.padEnd(40)))
    await found.moveUntilAssigned(1)
    for (const value of ['b', 'c', 'd']) await slow.send(value.padEnd(400))
    await slow.begin(1)
    harness.cluster.kill(found.node)
    harness.intercept(({ what }) => what.startsWith('AssignReplicasToDirs'))
    await found.send('only in the old directory')
    harness.start(found.node)
    await harness.pass(5_000)
    harness.require(found.log()?.future?.lag() === 1, 'the copy is behind')
    harness.require(found.assigned() === 1, 'the controller knows the directory of the copy')
    harness.require(!harness.isUnfenced(found.node), 'the broker stays fenced')

    found.deliverAll()
    await slow.begin(0)
    await found.settled(1)
    harness.require(found.log()!.endOffset() === 2, 'the log has both records')
  },
}
