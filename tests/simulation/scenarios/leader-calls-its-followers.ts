import { replicaScript, type Scenario } from '../world/harness.ts'

const script = replicaScript(525, [1, 2, 3], { 'replica.lag.time.max.ms': '3000' })
script.shape.link = 'direct'

export const scenario: Scenario = {
  lesson:
    'In one process, a leader calls the followers whose fetches wait, so most records need no message. ' +
    'The replication stays real: a paused follower lags and leaves the ISR, and a leader that was cut ' +
    'off truncates the records that no follower got.',
  script,
  async play(harness) {
    const { cluster, scheduler } = harness
    const { network } = cluster
    const leader = cluster.node(harness.partition().leader)
    const follower = cluster.node(harness.partition().replicas.find((id) => id !== leader.id)!)
    const isrIs = (size: number) => () => harness.partition().isr.length === size
    await harness.write(5_000, ['first'])

    let fetches = 0
    const { onDelivery } = network
    network.onDelivery = (from, to, api, bytes) => {
      if (api === 'Fetch') fetches++
      onDelivery(from, to, api, bytes)
    }
    for (let count = 0; count < 50; count++) await harness.write(1_000, [`called-${count}`])
    harness.require(fetches < 50, 'most of the 100 copies need no fetch', { fetches })

    const sending = harness.keepSending(50)
    follower.machine.pauseUntil(scheduler.now() + 6_000)
    await harness.waitFor(6_000, 'the paused follower leaves the ISR', isrIs(2))
    await harness.waitFor(10_000, 'it catches up and joins again', isrIs(3))
    sending.stop()

    await harness.write(5_000, ['committed'])
    const end = harness.replica(leader).highWatermark
    harness.intercept(({ from, to }) => from === leader.id || to === leader.id)
    const retried = harness.send(['alone'])
    const endOf = (node: typeof leader) => harness.entries(node).at(-1)!.last + 1
    await harness.waitFor(1_000, 'the leader appends', () => endOf(leader) > end)
    const isDeposed = () => ![-1, leader.id].includes(harness.partition().leader)
    await harness.waitFor(15_000, 'a follower leads', isDeposed)
    network.intercept = undefined
    await harness.within(40_000, 'the producer gets its answer', retried)
    await harness.waitFor(20_000, 'the former leader follows', isrIs(3))
    await harness.write(5_000, ['last'])
  },
}
