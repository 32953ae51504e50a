import { produceTo } from '../clients/raw-produce.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'S20: a former leader truncates a record that was never committed, and fetches two others. The ' +
    'first of them has the size of the truncated one. A power cut keeps only the last write. If it ' +
    'could undo the truncation, the log would end like that of the leader, with a wrong record in ' +
    'the middle. The follower waits for the sync of its truncation, so that no sync blocks its node.',
  script: quietScript(62, { controllers: 3, replicas: [1, 2, 3] }),
  async play(harness) {
    const { cluster } = harness
    const former = cluster.node(1)
    const client = harness.client('plain')
    const put = (value: string) =>
      produceTo(client, cluster.node(harness.partition().leader).address, {
        topic: 'first',
        partition: 0,
        records: [{ value }],
      })
    const isInSync = () => harness.partition().isr.includes(former.id)

    await harness.within(5_000, 'the first record is acknowledged', put('first'))
    harness.intercept(({ from, what }) => what === 'Fetch answer' && from === former.id)
    put('wrong').catch(() => {})
    const hasWrong = () => harness.entries(former).length === 2
    await harness.waitFor(5_000, 'the leader stores the second record', hasWrong)
    harness.cutPower(former, 'kept')
    harness.intercept(() => false)
    const isReplaced = () => harness.partition().leader > former.id
    await harness.waitFor(12_000, 'another broker leads', isReplaced)
    await harness.pass(1_000)
    await harness.within(5_000, 'a record is acknowledged', put('right'))

    const { disk } = former
    const { sync } = disk
    let blocked = 0
    disk.sync = (fd) => {
      if ([...disk.files()].some((path) => path.endsWith('.unsynced'))) blocked++
      sync(fd)
    }
    disk.faults.syncMs = 100
    harness.start(former)
    await harness.waitFor(20_000, 'the former leader is in the ISR', isInSync)
    harness.require(blocked === 0, 'the truncation does not block the node', { blocked })
    await harness.within(5_000, 'the last record is acknowledged', put('last'))
    harness.cutPower(former, 'last')

    await harness.waitFor(12_000, 'it leaves the ISR', () => !isInSync())
    harness.start(former)
    await harness.waitFor(20_000, 'it is in the ISR again', isInSync)
    const logs = [1, 2, 3].map((id) => harness.entries(cluster.node(id)).map(({ crc }) => crc))
    const areEqual = logs.every((log) => log.length === 3 && log.join() === logs[0]!.join())
    harness.require(areEqual, 'S20: all logs are equal', { logs })
  },
}
