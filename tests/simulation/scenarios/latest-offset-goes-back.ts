import { errorCodes } from '../../../transport/protocol/errors.ts'
import { latestOffsetAt } from '../clients/single-requests.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'KIP-207: the high watermark of a new leader lags behind that of its predecessor. The new ' +
    'leader must answer ListOffsets for the latest offset with OFFSET_NOT_AVAILABLE until its ' +
    'answer is not below what clients have already seen.',
  script: quietScript(50, { controllers: 3 }),
  async play(stage) {
    const { cluster } = stage
    await stage.within(5_000, 'the record is answered', stage.send(['before']))
    const former = stage.node('leader of first-0')
    const [successor, other] = stage.partition().isr.filter((id) => id !== former.id)
    await stage.pass(1_000)
    const firstHighWatermark = stage.row(cluster.node(successor!)).highWatermark
    // The followers get the record, but do not learn yet that it is committed.
    let isHeard = false
    stage.intercept(({ from, to, what }) => {
      const isAnswer = what === 'Fetch answer' && from === former.id
      if (!isAnswer || to === other) return what === 'Fetch' && from === other && to === successor
      const isHeld = isHeard
      isHeard = isHeard || stage.entries(former).length === 2
      return isHeld
    })
    await stage.within(5_000, 'the record is answered', stage.send(['after']))
    const asker = stage.client('asker')
    const ask = (address: string) =>
      stage.within(
        5_000,
        'ListOffsets is answered',
        latestOffsetAt(asker, { address, topic: 'first' }),
      )
    const before = await ask(former.address)
    stage.require(before.offset === 2, 'the leader returns the latest offset', before)
    const { highWatermark } = stage.row(cluster.node(successor!))
    stage.require(
      highWatermark === firstHighWatermark,
      'the successor does not know the new high watermark',
      { highWatermark },
    )
    stage.act({ do: 'kill', node: former.id, forMs: 20_000 })
    const leads = () => stage.row(cluster.node(successor!)).role === 'leader'
    await stage.until('scenario', 'the successor leads', 12_000, leads)
    let refused = 0
    for (let tries = 0; tries < 50; tries++) {
      const { errorCode, offset } = await ask(cluster.node(successor!).address)
      if (errorCode === errorCodes.OFFSET_NOT_AVAILABLE) refused++
      else
        stage.require(offset >= before.offset, 'the latest offset never goes back', {
          errorCode,
          offset,
        })
      await stage.pass(20)
    }
    stage.require(refused > 0, 'OFFSET_NOT_AVAILABLE was returned meanwhile', { refused })
    stage.intercept(() => false)
    const isRead = async () => (await ask(cluster.node(successor!).address)).offset >= before.offset
    await stage.pass(5_000)
    stage.require(await isRead(), 'the successor returns the latest offset in the end')
  },
}
