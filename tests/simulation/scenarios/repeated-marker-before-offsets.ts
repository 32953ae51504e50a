import { WriteTxnMarkers } from '../../../transport/schemas/27-write-txn-markers.ts'
import { groupRequests } from '../clients/group-requests.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import type { Message } from '../world/network.ts'

const id = 'teller'
const offsetsTopic = '__consumer_offsets'

export const scenario: Scenario = {
  lesson:
    'T8: a coordinator has sent a commit marker twice. While the second copy waits for the followers of ' +
    '__consumer_offsets, the next transaction commits an offset. That offset follows the marker in the log, so ' +
    'the marker must not make it count.',
  script: quietScript(59),
  async play(stage) {
    const transactor = await startTransactor(stage, { id, protocol: 'classic' })
    const { ask, client } = transactor
    const self = transactor.self()
    const groups = groupRequests(client)
    const answered = <T>(request: Promise<T>) => stage.within(9_000, 'there is an answer', request)
    async function succeeds(request: Promise<number>) {
      const error = await answered(request)
      stage.require(error === 0, 'the request succeeds', { error })
    }
    await answered(groups.find(id))
    await stage.pass(2_000)
    const { address } = stage.node(`leader of ${offsetsTopic}-0`)
    const coordinator = await answered(transactor.coordinator())
    const commit = (offset: number) =>
      ask.commitOffsets(address, self, { group: id, topic: 'first', partitions: [0], offset })
    await succeeds(ask.addGroup(coordinator, self, id))
    await succeeds(commit(1))
    await succeeds(transactor.end(true))
    await succeeds(ask.addGroup(coordinator, self, id))

    const held: Message[] = []
    stage.intercept((message) => message.what === 'Fetch answer' && held.push(message) > 0)
    const marker = {
      ...{ ...self, transactionResult: true, transactionVersion: 0 },
      topics: [{ name: offsetsTopic, partitionIndexes: [0] }],
      coordinatorEpoch: stage.partition('__transaction_state').leaderEpoch,
    }
    const repeated = stage
      .client('copy')
      .request(address, WriteTxnMarkers, 1, { markers: [marker] })
    await stage.pass(50)
    const next = commit(2)
    await stage.pass(50)
    stage.intercept(() => false)
    for (const { deliver } of held) deliver()
    await answered(repeated)
    await succeeds(next)
    await succeeds(transactor.end(false))
    await stage.pass(500)

    const offset = (await answered(groups.offsets(address, id, 'first', [0]))).offsets.get(0)
    stage.require(offset === 1, 'the offset of the aborted transaction does not count', { offset })
  },
}
