import { DeleteTopics } from '../../../transport/schemas/20-delete-topics.ts'
import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19: a replica without records is sent to another directory, and gets a record there before ' +
    'the controller hears of that. Then it moves back. Its future log begins empty in the ' +
    'directory that the controller still knows, as in Kafka, and the move must lose nothing.',
  script: movingScript(432, [1], { 'replica.unused.loaded.max': '0' }),
  async play(harness) {
    await harness.within(9_000, 'the topic is created', harness.createTopic('unused', 1, [[1]]))
    const replica = mover(harness, 'unused')
    await harness.pass(1_000)
    const known = replica.assigned()
    harness.intercept(({ what }) => what === 'AssignReplicasToDirs')
    await replica.begin((known + 1) % 3)
    await replica.send('a')
    harness.require(replica.place() !== known, 'the record is in the other directory')
    await replica.begin(known)
    replica.deliverAll()
    await replica.settled(known)
    harness.require(replica.log()!.endOffset() === 1, 'the log has its record')

    // No consumer reads this topic, since a fetch would have loaded the replica.
    const body = { topics: [], topicNames: ['unused'], timeoutMs: 5_000 }
    const deleted = harness.client('deleter').request(replica.node.address, DeleteTopics, 5, body)
    await harness.within(9_000, 'the topic is deleted', deleted)
  },
}
