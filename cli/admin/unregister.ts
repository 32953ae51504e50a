/** `samsa nodes unregister`: removes the registration of a broker that is gone for good. */
import type { Client } from '../../runtime/client/client.ts'
import { registeredBrokers, unregisterBroker } from '../../runtime/client/nodes.ts'
import { describeQuorum } from '../../runtime/client/quorum.ts'
import { UserError } from '../../util/user-error.ts'
import { lines, plainCounted } from '../output/table.ts'
import { type Confirming, confirm } from './confirm.ts'
import { type CommonOptions, printResult, withClient } from './with-client.ts'

/** The controller would unregister any broker, so the command checks that it is fenced. */
async function checkedBroker(client: Client, id: number) {
  const [{ brokers, topics }, registered, quorum] = await Promise.all([
    client.metadata(),
    registeredBrokers(client),
    describeQuorum(client),
  ])
  if (quorum === undefined) {
    throw new UserError('this cluster has no metadata quorum, so it keeps no broker that is down')
  }
  if (brokers.some(({ nodeId }) => nodeId === id)) {
    throw new UserError(
      `broker ${id} is not fenced, so it may still serve clients; stop it first, or wait for broker.session.timeout.ms (9 s by default) if it has just died`,
    )
  }
  if (registered?.includes(id) === false) {
    const known = registered.toSorted((a, b) => a - b).join(', ')
    throw new UserError(`broker ${id} is unknown; the registered brokers are ${known}`)
  }
  const own = topics
    .flatMap((topic) => topic.partitions)
    .filter(({ replicaNodes }) => replicaNodes.includes(id))
  return {
    node: id,
    replicas: own.length,
    withoutLeader: own.filter(({ leaderId }) => leaderId < 0).length,
    isVoter: quorum.voters.some((voter) => voter.id === id),
  }
}

export const runUnregister = (id: number, options: CommonOptions & Confirming): Promise<void> =>
  withClient(options, async (client) => {
    const broker = await checkedBroker(client, id)
    const partitions = plainCounted(broker.withoutLeader, 'partition')
    if (broker.withoutLeader > 0) {
      const danger = `Broker ${id} may have the last copy of records in ${partitions} without a leader.`
      await confirm(options, `${danger}\nUnregister it?`)
      // The broker may have returned while the user thought about it.
      await checkedBroker(client, id)
    }
    await unregisterBroker(client, id)
    const said = [`unregistered broker ${id}`]
    if (broker.withoutLeader > 0) {
      said.push(`It was a replica of ${partitions} without a leader. If that lasts: samsa elect`)
    }
    if (broker.replicas > 0) {
      const replicas = plainCounted(broker.replicas, 'replica')
      said.push(`It still has ${replicas}. To empty it: samsa nodes drain ${id}`)
    }
    if (broker.isVoter) {
      said.push(`It is still a voter. To take its vote: samsa nodes remove-controller ${id}`)
    }
    printResult(options, broker, () => lines(said))
  })
