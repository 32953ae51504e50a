import { must } from '../checkers/violation.ts'
import { createGroups } from '../clients/groups.ts'
import { type Harness, quietScript, type Scenario } from '../world/harness.ts'

const group = 'crowd'
/** Each partition is checked throughout the ten minutes, so more of them would cost too much. */
const topic = { name: 'wide', partitions: 24, configs: {} }
const heartbeatMs = 5_000
/** Two heartbeats, and the time that their requests and commits take. */
const settleMs = 2 * heartbeatMs + 100

function killCoordinator(harness: Harness): void {
  harness.act({ do: 'kill', node: harness.partition('__consumer_offsets').leader, forMs: 3_000 })
}

export const scenario: Scenario = {
  lesson:
    'G12: 200 members of a consumer group join and leave at random for ten minutes, and the ' +
    'coordinator is killed in each minute. Whenever the changes pause, the group must be settled ' +
    'within two heartbeats. No partition may have two owners at any time.',
  // One node that restarts, since replication would take most of the time.
  script: quietScript(848, {
    brokers: 1,
    config: {
      'min.insync.replicas': '1',
      'default.replication.factor': '1',
      'offsets.topic.replication.factor': '1',
    },
  }),
  async play(harness) {
    const random = harness.random.fork('crowd')
    const replicas = Array.from({ length: topic.partitions }, () => [1])
    const created = harness.createTopic(topic.name, topic.partitions, replicas)
    harness.require(
      await harness.within(10_000, 'the request is answered', created),
      'the topic exists',
    )
    const groups = createGroups(
      [{ id: group, topic: topic.name, members: 'plain' }],
      [topic],
      harness,
    )
    const running: string[] = []
    let joined = 0
    const join = () => {
      const member = `member-${joined++}`
      running.push(member)
      groups.perform({ do: 'joinGroup', group, member })
    }
    const leave = () => {
      const [member] = running.splice(random.below(running.length), 1)
      groups.perform({ do: 'leaveGroup', group, member: member! })
    }

    while (joined < 200) {
      join()
      await harness.pass(random.exponential(25))
    }
    for (let minute = 0; minute < 10; minute++) {
      const killAt = random.below(20)
      for (let change = 0; change < 50; change++) {
        await harness.pass(random.between(0, 2_000))
        if (change === killAt) killCoordinator(harness)
        if (random.chance(running.length > 200 ? 0.7 : 0.3)) leave()
        else join()
      }
      await harness.pass(settleMs)
      must(groups.areSettled(), 'G12', 'the group settles within two heartbeats', () => ({
        minute,
      }))
    }
    groups.stop()
  },
}
