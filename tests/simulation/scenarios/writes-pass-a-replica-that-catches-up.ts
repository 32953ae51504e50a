import { replicaScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'P8: a follower restarts with a backlog, seconds after it was in sync. The high watermark ' +
    'must not wait while it copies the log.',
  script: replicaScript(65, [1, 2, 3], { 'replica.fetch.max.bytes': '20000' }),
  async play(harness) {
    const follower = harness.node(3)
    await harness.write(5_000, ['before'])
    harness.act({ do: 'slowLink', node: 3, bytesPerS: 50_000, forMs: 40_000 })
    harness.act({ do: 'stop', node: 3, forMs: 5_000 })
    await harness.waitFor(5_000, 'it stops', () => follower.parts === undefined)
    for (let at = 0; at < 40; at++) await harness.write(5_000, [`${at}`.padEnd(20_000)])
    const copies = () => harness.isUnfenced(follower) && harness.entries(follower).length > 2
    await harness.waitFor(20_000, 'the follower copies', copies)
    await harness.within(2_000, 'P8: a write does not wait for it', harness.send(['meanwhile']))
    harness.require(!harness.partition().isr.includes(3), 'it still copies')
    const sending = harness.keepSending(50)
    await harness.waitFor(30_000, 'it joins the ISR', () => harness.partition().isr.includes(3))
    sending.stop()
  },
}
