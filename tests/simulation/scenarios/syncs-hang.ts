import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'L9: the syncs of a node hang, so it never learns of a new partition that it should lead. ' +
    'Others must lead until the syncs end. Syncs that are only slow change nothing.',
  script: quietScript(69, { controllers: 1, replicas: [1, 2, 3] }),
  async play(harness) {
    const sick = harness.cluster.node(1)
    const create = (topic: string) =>
      harness.within(8_000, 'the topic is created', harness.createTopic(topic, 0, [[1, 2, 3]]))
    await harness.write(5_000, ['before'])

    sick.disk.faults.hangsUntil = sick.machine.monotonic() + 8_000
    await create('slow')
    await harness.pass(12_000)
    harness.require(harness.fencings().length === 0, 'a slow sync gets no broker fenced')

    sick.disk.faults.hangsUntil = sick.machine.monotonic() + 30_000
    await create('new')
    await harness.waitFor(22_000, 'L9: others lead', () => harness.partition('new').leader > 1)
    const stored = harness.entries(sick).length
    const written = harness.send(['meanwhile'])
    await harness.pass(1_000)
    harness.require(harness.entries(sick).length === stored, 'L9: the former leader takes no write')
    const { acked } = await harness.within(5_000, 'L9: the new leader answers', written)
    harness.require(acked, 'L9: the new leader takes the write')
    await harness.waitFor(20_000, 'L9: the broker returns', () => harness.isUnfenced(sick))
  },
}
