import { sessionTimeoutMs } from '../clients/group-requests.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const group = 'readers'
const sweepMs = 5_000
const script = quietScript(73, {
  config: { 'offsets.retention.check.interval.ms': String(sweepMs) },
})
script.workload.groups = [{ id: group, topic: 'first' }]

export const scenario: Scenario = {
  lesson:
    'G1, KIP-211: the only member of a classic group dies before its first commit, so the empty ' +
    'group is deleted. The next member begins with generation 1 again, and may own the same partition.',
  script,
  async play(harness) {
    const settled = () =>
      harness.until('L5', 'the group settles', 3 * sessionTimeoutMs, harness.clients.areSettled)
    harness.act({ do: 'joinGroup', group, member: 'member-0' })
    await settled()
    harness.act({ do: 'killMember', group, member: 'member-0' })
    // The coordinator dies too, so that no commit of the member arrives.
    const coordinator = harness.node(harness.partition('__consumer_offsets').leader)
    harness.cutPower(coordinator, 'kept')
    await harness.pass(2 * sessionTimeoutMs + 2 * sweepMs)
    harness.start(coordinator)
    harness.require(harness.checker.offsets.deletions(group) === 1, 'the empty group is deleted')
    harness.act({ do: 'joinGroup', group, member: 'member-1' })
    await settled()
  },
}
