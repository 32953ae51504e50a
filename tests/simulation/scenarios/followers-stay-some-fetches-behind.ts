import { writeToAll } from '../clients/flood.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'

const [PRODUCERS, BYTES, LAG_MS] = [6, 150_000, 1_000]

export const scenario: Scenario = {
  lesson:
    'W10: producers always have more writes with acks=all open than one fetch brings, so the ' +
    'followers never reach the end of the log. They stay in the ISR, until one copies slowly.',
  script: replicaScript(137, [1, 2, 3], {
    'replica.fetch.max.bytes': `${BYTES}`,
    'replica.lag.time.max.ms': `${LAG_MS}`,
  }),
  async play(harness) {
    await harness.within(9_000, 'the topic is created', harness.createTopic('busy', 1, [[1, 2, 3]]))
    await harness.pass(500)
    const delaysMs = new Map([2, 3].map((id) => [id, 25]))
    harness.intercept(({ from, what, deliver }) => {
      const delayMs = what === 'Fetch' ? delaysMs.get(from) : undefined
      if (delayMs !== undefined) harness.scheduler.after(delayMs, deliver)
      return delayMs !== undefined
    })
    let isOver = false
    const flood = Array.from({ length: PRODUCERS }, async (_, index) => {
      const producer = harness.client(`flood ${index}`)
      while (!isOver) await writeToAll(producer, 'busy', [0], BYTES)
    })
    await harness.pass(2 * LAG_MS)
    const { partitionEpoch } = harness.partition('busy')
    harness.require(partitionEpoch === 0, 'W10: the ISR has never changed', { partitionEpoch })

    delaysMs.set(3, 60)
    const hasLeft = () => harness.partition('busy').isr.join() === '1,2'
    await harness.waitFor(3 * LAG_MS, 'the slow follower leaves the ISR', hasLeft)
    isOver = true
    harness.intercept(() => false)
    await harness.within(9_000, 'the flood ends', Promise.all(flood))
  },
}
