import { streamsConfig } from '../clients/streams-groups.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const group = 'application'
const script = quietScript(71, { partitions: 8, config: streamsConfig })
script.workload.streamsGroups = [{ id: group, topic: 'first' }]

export const scenario: Scenario = {
  lesson:
    'KIP-1071, G18, G19: threads of a streams application join and die, and the coordinator is ' +
    'killed while tasks change hands. The next coordinator must know which tasks are not yet ' +
    'stopped, and the group must settle each time.',
  script,
  async play(harness) {
    const settled = () =>
      harness.until('L5', 'the group settles', 60_000, harness.clients.areSettled)
    harness.act({ do: 'joinGroup', group, member: 'thread-1' })
    harness.act({ do: 'joinGroup', group, member: 'thread-4' })
    await settled()
    for (const member of ['thread-0', 'thread-3']) {
      harness.act({ do: 'joinGroup', group, member })
      await harness.pass(1_500)
      harness.act({
        do: 'kill',
        node: harness.partition('__consumer_offsets').leader,
        forMs: 2_000,
      })
      await settled()
    }
    harness.act({ do: 'killMember', group, member: 'thread-1' })
    await settled()
  },
}
