import { errorCodes } from '../../../transport/protocol/errors.ts'
import { fetchCold } from '../clients/cold-readers.ts'
import { hangSyncs, mustLeadNewTopic } from '../world/hanging-syncs-setup.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const config = { 'metadata.log.max.record.bytes.between.snapshots': '500' }

export const scenario: Scenario = {
  lesson:
    'L9: the syncs of a broker hang, and a metadata snapshot is due. The broker still learns of a ' +
    'new partition, of a new controller, and of its own successor, to which it sends its consumers.',
  script: quietScript(69, { controllers: 3, replicas: [1, 2, 3], config }),
  async play(harness) {
    const sick = harness.node(1)
    await harness.write(5_000, ['before'])
    const hangEnds = hangSyncs(harness, [sick], 25_000)
    await mustLeadNewTopic(harness, sick, 'new')

    const epoch = harness.ledEpoch()
    harness.act({ do: 'kill', node: 'controller', forMs: 1_000 })
    await harness.waitFor(6_000, 'another controller leads', () => harness.ledEpoch() > epoch)
    await harness.pass(10_000)
    await mustLeadNewTopic(harness, sick, 'newer')

    const waiting = fetchCold(harness, sick, 0, { topic: 'first', offset: 1 })
    harness.act({ do: 'reassign', topic: 'first', partition: 0, replicas: [2, 3, 1] })
    await harness.pass(500)
    harness.act({ do: 'electLeader', topic: 'first', partition: 0 })
    const { errorCode } = await harness.within(2_000, 'L9: the consumer is sent away', waiting)
    harness.require(errorCode === errorCodes.NOT_LEADER_OR_FOLLOWER, 'L9: it learns why', {
      errorCode,
    })
    await harness.write(2_000, ['at the successor'])
    await hangEnds()
    harness.require(harness.fencings().length === 0, 'L9: no broker is fenced')
  },
}
