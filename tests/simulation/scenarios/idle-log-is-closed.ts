import { fetchFrom } from '../clients/single-requests.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(67, {
  controllers: 3,
  replicas: [1],
  config: {
    'min.insync.replicas': '1',
    'log.flush.offset.checkpoint.interval.ms': '1000',
    'log.retention.check.interval.ms': '1000',
  },
})
script.workload.topics[0]!.configs['retention.ms'] = '3600000'

export const scenario: Scenario = {
  lesson:
    'S2, S10, S18: an idle log is closed, and stays closed through a crash and a change of leader. Then ' +
    'it gets a record just before another crash, so its summary is out of date, and the start must ' +
    'notice that. Retention must delete its records although it is closed again.',
  script,
  async play(harness) {
    const owner = harness.cluster.node(1)
    const log = () =>
      owner.parts?.broker?.host.replicas.findByName({ topic: 'first', partition: 0 })?.log
    const isClosed = () => log()?.isOpen() === false
    const write = (value: string) => harness.within(15_000, 'it is answered', harness.send([value]))
    async function crash() {
      harness.cluster.kill(owner)
      const leads = () => harness.partition().leader === owner.id
      await harness.waitFor(15_000, 'the partition has no leader', () => !leads())
      harness.cluster.start(owner)
      await harness.until('L2', 'the broker leads again', 15_000, leads)
      await harness.pass(200)
    }

    await write('before')
    await harness.waitFor(3_000, 'the log is closed', isClosed)
    await harness.pass(500)
    await crash()
    harness.require(isClosed(), 'neither the start nor the election opens the log')

    await write('after')
    await crash()
    harness.require(log()?.endOffset() === 2, 'S18: the start finds the new record')
    const place = { address: owner.address, topic: 'first' }
    const asked = fetchFrom(harness.client('reader'), place, 0)
    const { records } = await harness.within(5_000, 'a fetch is answered', asked)
    const served = records.map(({ value }) => value).join()
    harness.require(served === 'before,after', 'the broker serves both records', { served })

    await harness.waitFor(3_000, 'the log is closed again', isClosed)
    harness.act({ do: 'alterConfig', topic: 'first', key: 'retention.ms', value: '1000' })
    await harness.waitFor(5_000, 'the records expire', () => log()?.startOffset() === 2)
  },
}
