import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(59, {
  controllers: 3,
  replicas: [1, 2],
  config: { 'min.insync.replicas': '1' },
})
script.workload.topics[0]!.configs = { 'flush.messages': '1' }

export const scenario: Scenario = {
  lesson:
    'Found by a seed: the fetch answer that tells a follower where its log diverges also has the ' +
    'high watermark, which the follower does not take while it truncates. The leader must send ' +
    'the high watermark again, even if the partition gets no new records.',
  script,
  async play(harness) {
    const { cluster } = harness
    const [a, b] = [cluster.node(2), cluster.node(1)]
    await harness.within(5_000, 'm1 is acknowledged', harness.send(['m1']))
    harness.intercept(({ from, what }) => what === 'Fetch answer' && from === b.id)
    const unknown = harness.send(['m2'])
    const endOf = (node: typeof a) => (harness.entries(node).at(-1)?.last ?? -1) + 1
    await harness.waitFor(5_000, 'B stores m2', () => endOf(b) === 2)
    harness.cutPower(b, 'kept')
    harness.intercept(() => false)
    // Keep the producer away from A, so that A gets no new records.
    cluster.sockets.unreachable.add(a.id)
    await harness.waitFor(12_000, 'A leads', () => harness.partition().leader === a.id)
    harness.require(endOf(a) === 1, 'only B has m2')
    harness.start(b)
    const isBack = () => harness.partition().isr.includes(b.id)
    await harness.waitFor(12_000, 'B is in the ISR', isBack)
    harness.require(endOf(b) === 1, 'B has dropped m2')
    const knows = () => harness.replica(b).highWatermark === 1
    await harness.waitFor(2_000, 'B learns the high watermark', knows)
    cluster.sockets.unreachable.delete(a.id)
    await harness.within(15_000, 'the producer sends m2 again', unknown)
  },
}
