import { RACK_AWARE } from '../../../actors/replica/replica-selector.ts'
import { readNear } from '../clients/rack-consumer.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KIP-392: a consumer reads from the follower in its rack. This follower has an uncommitted ' +
    'record, and loses it when another broker is elected. The consumer must never see this ' +
    'record, and must miss no other.',
  script: quietScript(392, { controllers: 3, config: { 'replica.selector.class': RACK_AWARE } }),
  async play(stage) {
    const { cluster } = stage
    await stage.within(5_000, 'the record is answered', stage.send(['first']))
    const leader = stage.node('leader of first-0')
    const [next, near] = stage.partition().replicas.filter((id) => id !== leader.id)
    const follower = cluster.node(near!)
    const reader = readNear(stage, { topic: 'first', nearest: follower.id })
    const hasRead = (count: number) => () => reader.read.length === count
    await stage.until('scenario', 'the first record is read', 5_000, hasRead(1))
    stage.require(reader.read[0]!.nodeId === follower.id, 'the follower served it', reader.read)

    stage.intercept(
      ({ from, to, what }) => what === 'Fetch answer' && from === leader.id && to === next,
    )
    const unknown = stage.send(['second'])
    const isCopied = () => stage.entries(follower).length === 2
    await stage.until('scenario', 'the follower has the second record', 5_000, isCopied)
    await stage.pass(1_000)
    stage.require(
      hasRead(1)(),
      'a record that one member of the ISR lacks is not read',
      reader.read,
    )

    stage.act({ do: 'kill', node: leader.id, forMs: 20_000 })
    stage.intercept(() => false)
    await stage.within(28_000, 'the next leader acknowledges the record', unknown)
    stage.require(
      stage.partition().leader === next,
      'a replica without the record leads',
      stage.partition(),
    )
    await stage.within(5_000, 'the record is answered', stage.send(['third']))
    await stage.until('scenario', 'all records are read', 12_000, hasRead(3))
    const isNear = () => reader.preferred() === follower.id
    await stage.until(
      'scenario',
      'the next leader sends the consumer to the follower again',
      5_000,
      isNear,
    )

    stage.act({ do: 'kill', node: follower.id, forMs: 5_000 })
    await stage.within(28_000, 'the record is answered', stage.send(['fourth']))
    await stage.until('scenario', 'the consumer reads from the leader instead', 12_000, hasRead(4))
    const values = reader.read.map(({ value }) => value).join()
    stage.require(values === 'first,second,third,fourth', 'each record is read once', reader.read)
    reader.stop()
  },
}
