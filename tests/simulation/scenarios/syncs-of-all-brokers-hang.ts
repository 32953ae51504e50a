import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L9: the syncs of all brokers hang under a healthy controller, so all are fenced. ' +
    'They return by themselves when the syncs end.',
  script: quietScript(70, { controllers: 1, replicas: [1, 2, 3] }),
  async play(harness) {
    const brokers = [1, 2, 3].map((id) => harness.cluster.node(id))
    await harness.write(5_000, ['before'])
    for (const { disk, machine } of brokers) disk.faults.hangsUntil = machine.monotonic() + 25_000
    harness.createTopic('new', 1).catch(harness.fail)
    await harness.waitFor(24_000, 'all are fenced', () => !brokers.some(harness.isUnfenced))
    await harness.waitFor(10_000, 'L9: all return', () => brokers.every(harness.isUnfenced))
    await harness.write(5_000, ['after'])
  },
}
