import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19: a replica is removed and added again, and its broker has heard of neither. It may move ' +
    'its old log to the directory that the controller has chosen for the new one.',
  script: movingScript(448, [2, 1]),
  async play(harness) {
    const replica = mover(harness)
    async function reassign(...replicas: number[]) {
      harness.act({ do: 'reassign', topic: 'first', partition: 0, replicas })
      await replica.until(
        'it is reassigned',
        () => `${harness.partition().replicas}` === `${replicas}`,
      )
    }
    await replica.send('a')
    await replica.move((replica.place() + 1) % 3)
    harness.intercept(({ what, from, to }) => what.startsWith('Fetch') && [from, to].includes(1))
    await reassign(2)
    await reassign(2, 1)
    harness.require(
      replica.assigned() !== replica.place(),
      'the controller knows another directory',
    )
    await replica.begin(replica.assigned())
    replica.deliverAll()
    await replica.until('it is in sync again', () => harness.partition().isr.includes(1))
  },
}
