import { errorCodes } from '../../../transport/protocol/errors.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const partitions = 3

export const scenario: Scenario = {
  lesson:
    'T1: the coordinator has stored the decision and has answered EndTxn, and dies before all partitions have their ' +
    'markers. The next coordinator finds the decision in its log and sends the markers again.',
  script: quietScript(55, { partitions }),
  async play(stage) {
    const { cluster } = stage
    for (const isCommit of [true, false]) {
      const transactor = await startTransactor(stage, { id: 'teller', protocol: 'raising' })
      const all = Array.from({ length: partitions }, (_, partition) =>
        transactor.write(partition, `${isCommit}-${partition}`),
      )
      const written = await stage.within(20_000, 'the records are written', Promise.all(all))
      stage.require(
        written.every((error) => error === 0),
        'no record is refused',
        { written },
      )
      const coordinator = cluster.node(stage.partition('__transaction_state').leader)
      // Markers for its own partitions need no message, so some partitions get theirs.
      stage.intercept(({ what, from }) => what === 'WriteTxnMarkers' && from === coordinator.id)
      const error = await stage.within(20_000, 'the transaction ends', transactor.end(isCommit))
      stage.require(error === errorCodes.NONE, 'EndTxn succeeds', { error })
      await stage.pass(500)
      stage.act({ do: 'kill', node: coordinator.id, forMs: 3_000 })
      await stage.pass(1_000)
      stage.intercept(() => false)
      const type = isCommit ? 'commit' : 'abort'
      const lastOf = (partition: number) => {
        const leader = cluster.nodes.find(
          ({ id }) => id === stage.partition('first', partition).leader,
        )
        return leader && stage.entries(leader, `first-${partition}`).at(-1)?.marker?.type
      }
      const areMarked = () => all.every((_, partition) => lastOf(partition) === type)
      await stage.until('T1', 'all partitions have the same marker', 40_000, areMarked, () => ({
        markers: all.map((_, partition) => lastOf(partition)),
      }))
      const isHealthy = () => cluster.nodes.every(stage.isUnfenced)
      await stage.until('scenario', 'all nodes run again', 40_000, isHealthy)
    }
  },
}
