import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(32, { controllers: 3 })
script.workload.producers.push({ name: 'content-with-one', acks: 1, inFlightMax: 1 })

export const scenario: Scenario = {
  lesson:
    'P8, P16, KIP-966: a leader is alone in its ISR, below min.insync.replicas. It stores records ' +
    'that are sent with acks=1, but commits none of them until a second replica is back in the ' +
    'ISR.',
  script,
  async play(harness) {
    const { cluster } = harness
    await harness.within(5_000, 'the record is answered', harness.send(['before']))
    const leader = harness.node('leader of first-0')
    const replica = [...leader.parts!.broker!.host.replicas.loaded()].find(
      ({ topic }) => topic === 'first',
    )!
    for (const id of [1, 2, 3]) {
      if (id !== leader.id) harness.act({ do: 'kill', node: id, forMs: 20_000 })
    }
    const isAlone = () => replica.context.isr.length === 1
    await harness.waitFor(15_000, 'the followers leave the ISR', isAlone)
    const committed = replica.highWatermark
    for (const value of ['one', 'two', 'three']) {
      const sent = harness.clients.send('content-with-one', 'first', 0, [value])
      const { acked } = await harness.within(5_000, 'the record is answered', sent)
      harness.require(acked, 'one replica is enough for acks=1', { value })
      harness.require(replica.highWatermark === committed, 'the high watermark stands still', {
        value,
        committed,
      })
    }
    const end = replica.log!.endOffset()
    const isCommitted = () => replica.highWatermark >= end
    await harness.waitFor(
      30_000,
      'all records are committed when a second replica is back',
      isCommitted,
    )
    harness.require(
      replica.role === 'leader' && cluster.node(leader.id).lives === 1,
      'the same leader commits them, without a restart',
    )
  },
}
