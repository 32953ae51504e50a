import { produceTo } from '../clients/raw-produce.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(63, { controllers: 1, replicas: [1, 2, 3] })

export const scenario: Scenario = {
  lesson:
    'S25: in a temporary cluster, the replicas share the bytes of their logs. A leader stores a ' +
    'record that no follower gets, and is paused. The next leader writes a record of the same ' +
    'size at that position. Each must keep its own record, until the former leader truncates.',
  script: { ...script, shape: { ...script.shape, hasTemporaryDisk: true } },
  async play(harness) {
    const { cluster } = harness
    const former = cluster.node(1)
    const put = (value: string) =>
      produceTo(harness.client(value), harness.node('leader of first-0').address, {
        topic: 'first',
        partition: 0,
        records: [{ value: value.repeat(200) }],
      })

    await harness.within(5_000, 'the first record is acknowledged', put('first'))
    harness.intercept(({ from, what }) => what === 'Fetch answer' && from === former.id)
    put('wrong').catch(() => {})
    const hasWrong = () => harness.entries(former).length === 2
    await harness.waitFor(5_000, 'the leader stores the second record', hasWrong)
    harness.act({ do: 'pause', node: former.id, forMs: 15_000 })
    const isReplaced = () => harness.partition().leader > former.id
    await harness.waitFor(12_000, 'another broker leads', isReplaced)
    await harness.pass(1_000)
    await harness.within(5_000, 'a record is acknowledged', put('right'))

    harness.intercept(() => false)
    const isInSync = () => harness.partition().isr.includes(former.id)
    await harness.waitFor(20_000, 'the former leader is in the ISR', isInSync)
    await harness.within(5_000, 'the last record is acknowledged', put('last'))
    // The end of a node compares all its files.
    for (const id of [1, 2, 3]) {
      harness.act({ do: 'stop', node: id, forMs: 1_000 })
      await harness.pass(5_000)
    }
  },
}
