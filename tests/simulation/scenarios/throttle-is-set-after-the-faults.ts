import { quietScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'

export const scenario: Scenario = {
  lesson:
    'L2: a request that sets a replication throttle is still on its way when the faults end. The ' +
    'simulation must lift that throttle, too, before it expects a new replica to catch up in time.',
  script: quietScript(433, {
    replicas: [1, 2],
    config: { 'leader.replication.throttled.rate': '1', 'replica.fetch.max.bytes': '500' },
  }),
  async play(harness) {
    const { write, until } = restarts(harness)
    for (let count = 0; count < 30; count++) await write(`${count}`.padEnd(500))
    harness.intercept(({ what, to }) => what === 'Fetch answer' && to === 3)
    harness.act({ do: 'reassign', topic: 'first', partition: 0, replicas: [1, 2, 3] })
    await until('broker 3 is a replica', () => harness.partition().replicas.length === 3)
    await harness.pass(100)
    const key = 'leader.replication.throttled.replicas'
    harness.act({ do: 'alterConfig', topic: 'first', key, value: '*' })
  },
}
