import { quietScript, type Scenario } from '../world/harness.ts'

const topic = 'bounded'
const script = quietScript(86, {
  controllers: 1,
  config: { 'min.insync.replicas': '1', 'log.retention.check.interval.ms': '3000' },
})
script.workload.producers.push({ name: 'hasty', acks: 1, inFlightMax: 5 })
script.workload.topics.push({
  name: topic,
  partitions: 1,
  configs: { 'internal.segment.bytes': '300', 'retention.bytes': '600' },
  replicas: [[1, 2, 3]],
})

export const scenario: Scenario = {
  lesson:
    'R11, P14: a former leader wrote records that no follower has. It returns when retention has ' +
    'already deleted the records of its epoch and of the next one. The files are still there, ' +
    'because the disk is slow. The current leader must answer with the start of the oldest epoch ' +
    'that it still knows, and the former leader must truncate there.',
  script,
  async play(harness) {
    const { cluster, checker } = harness
    const [first, second, third] = [1, 2, 3].map((id) => cluster.node(id))
    const state = () => harness.partition(topic)
    const write = async (words: string, count: number) => {
      for (let at = 0; at < count; at++) {
        const sent = harness.send([`${words} ${at} ${'x'.repeat(100)}`], 0, topic)
        await harness.within(10_000, 'the record is answered', sent)
      }
    }
    const leads = (id: number) => () => state().leader === id
    await harness.waitFor(20_000, 'all replicas are in the ISR', () => state().isr.length === 3)
    await write('first', 2)
    harness.intercept(({ from, what }) => what === 'Fetch answer' && from === first!.id)
    for (let at = 0; at < 60; at++) void harness.clients.send('hasty', topic, 0, [`alone ${at}`])
    await harness.pass(100)
    cluster.kill(first!)
    harness.intercept(() => false)

    await harness.waitFor(12_000, 'the second broker leads', leads(2))
    await write('second', 1)
    cluster.kill(second!)
    await harness.waitFor(12_000, 'the third broker leads', leads(3))
    third!.disk.faults.syncMs = 2_000
    await write('third', 12)
    const log = () => harness.replica(third!, topic).log!
    await harness.waitFor(20_000, 'retention deletes old segments', () => log().startOffset() > 4)
    const isThere = checker.logs.entryAt(third!.id, `${topic}-0`, 0) !== undefined
    harness.require(isThere, 'the files of the deleted segments still exist', {})
    harness.start(first!)
    const isBack = () => state().isr.includes(1)
    await harness.waitFor(20_000, 'the first broker is back in the ISR', isBack)
    third!.disk.faults.syncMs = 0.1
    harness.start(second!)
  },
}
