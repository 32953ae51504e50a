import { createGroups } from '../clients/groups.ts'
import { consumerTimes } from '../draw/workload.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const group = 'migrating'
const script = quietScript(849, { partitions: 6, config: consumerTimes })

/** Members 0 and 2 are classic ones. */
const changes = [
  ['joinGroup', 0],
  ['joinGroup', 3],
  ['joinGroup', 1],
  ['leaveGroup', 0],
  ['joinGroup', 2],
  ['leaveGroup', 1],
] as const

export const scenario: Scenario = {
  lesson:
    'G9 to G12: a classic group becomes a consumer group while its members commit, and replication ' +
    'is slower than the answers to clients. Then the coordinator and the last member of the new ' +
    'protocol die together. The next coordinator must give all partitions to the classic member.',
  script: { ...script, network: { ...script.network, delayMs: 5 } },
  async play(harness) {
    const groups = createGroups(
      [{ id: group, topic: 'first', members: 'migrating' }],
      script.workload.topics,
      harness,
    )
    for (const [what, member] of changes) {
      groups.perform({ do: what, group, member: `member-${member}` })
      await harness.pass(2_000)
      await harness.until('G12', 'the group settles', 6_000, groups.areSettled)
    }
    groups.perform({ do: 'killMember', group, member: 'member-3' })
    harness.act({ do: 'kill', node: harness.partition('__consumer_offsets').leader, forMs: 15_000 })
    await harness.until('G12', 'the downgraded group settles', 40_000, groups.areSettled)
    groups.stop()
  },
}
