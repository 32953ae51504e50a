import { errorCodes } from '../../../transport/protocol/errors.ts'
import { deny, withAuthorizer } from '../clients/acls.ts'
import { groupRequests } from '../clients/group-requests.ts'
import { ledByAnother, startTransactor } from '../clients/scripted-transactor.ts'
import { transactionRequests } from '../clients/transaction-requests.ts'
import { quietScript, type Scenario } from '../world/harness.ts'
import type { Message } from '../world/network.ts'

const id = 'teller'
const topic = 'guarded'
const offsetsTopic = '__consumer_offsets'

export const scenario: Scenario = {
  lesson:
    'A batch and an offset wait for the verification of their transaction, which may take as long as ' +
    'request.timeout.ms. Meanwhile an ACL denies their topic. Brokers must check the rights again before they write.',
  script: quietScript(60, { config: withAuthorizer }),
  async play(stage) {
    const transactor = await startTransactor(stage, { id, protocol: 'classic' })
    const { ask, client } = transactor
    const self = transactor.self()
    const answered = <T>(request: Promise<T>) => stage.within(9_000, 'there is an answer', request)
    await answered(groupRequests(client).find(id))
    const leader = await ledByAnother(stage, transactor, topic, 1)
    const place = { topic: offsetsTopic, partition: 0 }
    stage.act({ do: 'reassign', ...place, replicas: [...stage.partition(topic).replicas] })
    await stage.pass(1_000)
    stage.act({ do: 'electLeader', ...place })
    const isMoved = () => stage.partition(offsetsTopic).leader === leader.id
    await stage.until('scenario', 'the leader also coordinates the group', 9_000, isMoved)
    await answered(transactor.coordinator().then((at) => ask.addGroup(at, self, id)))

    const held: Message[] = []
    stage.intercept(
      (message) => message.what === 'AddPartitionsToTxn answer' && held.push(message) > 0,
    )
    const batch = { topic, partition: 0, baseSequence: 0, values: ['teller-0'] }
    const produced = ask.produce(leader.address, self, batch).then(({ error }) => error)
    // A connection handles one such request at a time.
    const other = transactionRequests(stage.client('offsets'), id, 'classic')
    const offsets = { group: id, topic, partitions: [0], offset: 1 }
    const committed = other.commitOffsets(leader.address, self, offsets)
    await stage.until('scenario', 'the coordinator agrees twice', 1_000, () => held.length === 2)
    stage.require(await answered(deny(stage.client('admin'), topic)), 'the ACL is stored')
    await stage.pass(1_000)
    stage.intercept(() => false)
    for (const { deliver } of held) deliver()

    const errors = await answered(Promise.all([produced, committed]))
    const areDenied = errors.every((error) => error === errorCodes.TOPIC_AUTHORIZATION_FAILED)
    stage.require(areDenied, 'both requests are refused', { errors })
    await answered(transactor.end(false))
  },
}
