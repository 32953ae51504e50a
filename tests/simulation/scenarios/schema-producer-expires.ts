import { Produce } from '../../../transport/messages/00-produce.ts'
import { DescribeProducers } from '../../../transport/messages/61-describe-producers.ts'
import { expirationMs } from '../checkers/producer.ts'
import { startSchemaClient } from '../clients/schemas.ts'
import { DOUBT_MS } from '../world/clock-setup.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'E1: the registries are idle until the leader of _schemas has forgotten their producer id, so it takes any ' +
    'sequence number. Two of them then decide on the same version. The second write arrives late, but within ' +
    'producer.id.expiration.ms, and must not replace the first.',
  script: quietScript(65, {
    config: {
      'producer.id.expiration.check.interval.ms': '500',
    },
  }),
  async play(harness) {
    const schemas = await startSchemaClient(harness)
    const done = <T>(work: Promise<T>) => harness.within(20_000, 'the request ends', work)
    const [slow, quick] = [harness.node(1), harness.node(2)]
    await done(schemas.register(quick, 'orders', 'first'))
    await harness.pass(500)
    for (const { machine } of harness.cluster.nodes) machine.stepClock(expirationMs)
    // The nodes follow a jump of their clocks only after a while (S31).
    await harness.pass(DOUBT_MS)
    const body = { topics: [{ name: '_schemas', partitionIndexes: [0] }] }
    const { address } = harness.node('leader of _schemas-0')
    const { topics } = await done(
      harness.client('admin').request(address, DescribeProducers, 0, body),
    )
    const producers = topics[0]?.partitions[0]?.activeProducers
    harness.require(producers?.length === 0, 'the leader forgets the producer id', { producers })

    const held: Buffer[] = []
    schemas.registries.intercept = (node, frame) =>
      node === slow && frame.readInt16BE(0) === Produce.key && held.push(frame) > 0
    const late = schemas.register(slow, 'orders', 'late')
    await harness.waitFor(5_000, 'the first write is under way', () => held.length > 0)
    const next = await done(schemas.register(quick, 'orders', 'next'))
    harness.require(next?.id === 2, 'the other registry gives the id', { next })
    await done(schemas.compare())

    await harness.pass(1_000)
    let responses = 0
    const events = { opened() {}, closed() {}, frame: () => void responses++ }
    const socket = harness.cluster.sockets.connect(address, events)
    socket.send(held[0]!)
    await harness.waitFor(5_000, 'the late write is answered', () => responses > 0)
    socket.close()
    schemas.registries.intercept = undefined
    await done(late)
    await done(schemas.compare())
  },
}
