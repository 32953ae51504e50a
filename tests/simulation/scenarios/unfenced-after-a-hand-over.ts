import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'Seed 967035135 with --platform windows, a false alarm of P22: the controller lets a broker ' +
    'stop while another one is fenced and lags. That one is unfenced before the answer is ' +
    'committed. As in Kafka, only the brokers count that were active at the decision.',
  script: quietScript(524, {
    controllers: 3,
    replicas: [1, 2, 3],
    config: { 'broker.session.timeout.ms': '3000', 'broker.heartbeat.interval.ms': '300' },
  }),
  async play(harness) {
    const { cluster } = harness
    const [stopping, lagging] = [cluster.node(1), cluster.node(3)]
    const registration = (id: number) => cluster.newestImage()?.brokers().get(id)
    await harness.write(5_000, ['before'])
    const held = new Map<string, (() => void)[]>([[`BrokerHeartbeat ${lagging.id}`, []]])
    harness.intercept(({ from, to, what, deliver }) => {
      if (to === lagging.id && what === 'Fetch.metadata answer') return true
      const queue = held.get(`${what} ${from}`) ?? held.get(what)
      queue?.push(deliver)
      return queue !== undefined
    })
    async function release(what: string) {
      const queue = held.get(what) ?? []
      held.delete(what)
      for (const deliver of queue) deliver()
      await harness.pass(50)
    }
    await harness.waitFor(5_000, 'the lagging broker is fenced', () => !harness.isUnfenced(lagging))

    harness.act({ do: 'stop', node: stopping.id, forMs: 12_000 })
    const isHandingOver = () => registration(stopping.id)?.inControlledShutdown === true
    await harness.waitFor(1_000, 'the hand-over begins', isHandingOver)
    held.set(`BrokerHeartbeat ${stopping.id}`, [])
    await harness.pass(600)
    // Then no fetch of a voter waits at the leader, so both records are committed together.
    held.set('Fetch.metadata', [])
    await harness.pass(600)
    await release(`BrokerHeartbeat ${stopping.id}`)
    await release(`BrokerHeartbeat ${lagging.id}`)
    harness.require(stopping.end !== undefined, 'the answer waits for its commit')
    await release('Fetch.metadata')
    await harness.waitFor(500, 'the broker stops', () => stopping.end === undefined)

    const leader = lagging.parts?.loader.image().topicByName('first')?.partition(0)?.leader
    harness.require(registration(lagging.id)?.fenced === false, 'the lagging broker is active')
    harness.require(leader === stopping.id, 'it still knows the former leader', { leader })
    harness.intercept(() => false)
  },
}
