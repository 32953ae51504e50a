import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const lostMs = 3_000

export const scenario: Scenario = {
  lesson:
    'KIP-890, T1: EndTxn is answered before the partitions have their markers, and the producer goes on with its ' +
    'next epoch. Its first record must wait until the marker of the last transaction is in the partition. ' +
    'Otherwise it would belong to that transaction, and the leader would refuse the marker as too old.',
  script: quietScript(52),
  async play(stage) {
    const { scheduler } = stage
    const transactor = await startTransactor(stage, { id: 'teller', protocol: 'raising' })
    // The coordinator and the leader are different nodes, so that the marker can be lost.
    const coordinator = stage.cluster.nodes.find(
      ({ id }) => id === stage.partition('__transaction_state').leader,
    )
    const other = stage.cluster.nodes.find((node) => node !== coordinator)!
    stage.act({ do: 'reassign', topic: 'first', partition: 0, replicas: orderOf(other.id) })
    stage.act({ do: 'electLeader', topic: 'first', partition: 0 })
    await stage.until('scenario', 'another node leads the partition', 20_000, () => {
      const { leader } = stage.partition()
      if (leader !== other.id) stage.act({ do: 'electLeader', topic: 'first', partition: 0 })
      return leader === other.id
    })
    const lostUntil = scheduler.now() + lostMs
    let lost = 0
    stage.intercept(({ what }) => {
      if (what !== 'WriteTxnMarkers' || scheduler.now() >= lostUntil) return false
      lost++
      return true
    })
    for (let round = 0; round < 3; round++) {
      const written = await stage.within(
        30_000,
        'the record is written',
        transactor.write(0, `${round}`),
      )
      const ended = await stage.within(30_000, 'the transaction ends', transactor.end(round !== 0))
      stage.require(written === 0 && ended === 0, 'no transaction is refused', { written, ended })
    }
    stage.require(lost > 0, 'a marker was lost')
    const markers = () =>
      stage.entries(stage.node('leader of first-0')).flatMap(({ marker }) => marker?.type ?? [])
    const areMarked = () => markers().join() === 'abort,commit,commit'
    await stage.until('scenario', 'each transaction has its own marker', 30_000, areMarked, () => ({
      markers: markers(),
    }))
  },
}

const orderOf = (first: number): number[] => [first, ...[1, 2, 3].filter((id) => id !== first)]
