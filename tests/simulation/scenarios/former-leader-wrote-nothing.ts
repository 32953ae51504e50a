import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

const script = replicaScript(418, [3, 2, 1], { 'min.insync.replicas': '1' })
// Another producer would send its record again, to broker 2.
script.workload.producers.push({ name: 'content-with-one', acks: 1, inFlightMax: 1 })

export const scenario: Scenario = {
  lesson:
    'S28: broker 2 lacks a record, leads without writing, and is cut off. Broker 1 then commits that record, ' +
    'and is lost. Broker 2 has the later epoch, but `samsa elect` must elect broker 3, which has the record.',
  script,
  async play(harness) {
    const { cluster } = harness
    const { until, untilLeads, write, start, requireElects } = restarts(harness)
    await write('a')
    harness.intercept(({ what, from, to }) => what === 'Fetch answer' && [from, to].includes(2))
    const sent = harness.clients.send('content-with-one', 'first', 0, ['not on broker 2'])
    await harness.within(5_000, 'the leader answers', sent)
    await until('broker 1 has the record', () => harness.entries(cluster.node(1)).length === 2)
    cluster.kill(cluster.node(3))
    const second = cluster.node(2)
    await until('broker 2 begins its epoch', () => harness.replica(second).log?.latestEpoch() === 1)
    // A restart would forget that epoch.
    harness.intercept(({ from, to }) => [from, to].includes(2))
    await untilLeads(1)
    await until(
      'the record is committed',
      () => harness.replica(cluster.node(1)).highWatermark === 2,
    )
    harness.require(harness.entries(second).length === 1, 'broker 2 has written nothing')
    cluster.kill(cluster.node(1))
    await until('there is no leader', () => harness.partition().leader < 0)
    harness.intercept(() => false)
    start(3)
    await until('the others run', () => [2, 3].map(cluster.node).every(harness.isUnfenced))
    await requireElects(3)
    start(1)
  },
}
