/** Asks the voters and the unfenced brokers for their time. */
import { createControllerChannel } from '../../actors/broker/controller-channel.ts'
import { METADATA_TOPIC } from '../../actors/metadata/topic-names.ts'
import { ownCaller } from '../../actors/requests/node-caller.ts'
import { DescribeQuorum } from '../../transport/messages/55-describe-quorum.ts'
import { DescribeVersion } from '../../transport/messages/describe-version.ts'
import { errorName, KafkaError, reject } from '../../transport/protocol/errors.ts'
import type { NodeBase } from './base.ts'
import type { OtherClocks } from './clock-watch.ts'
import type { NodeMetadata } from './metadata.ts'

const CALL = { timeoutMs: 5_000, lane: 'control', mayLackInbox: true } as const
/** Over TCP, a request that both roles serve would go to the controller's listener. */
const AtBroker: typeof DescribeVersion = { ...DescribeVersion, listeners: ['broker'] }
/** The first version of DescribeQuorum with timestamps. */
const QUORUM_VERSION = 1
const ofQuorum = { topics: [{ topicName: METADATA_TOPIC, partitions: [{ partitionIndex: 0 }] }] }

export function otherClocks(
  { node, link, clock }: NodeBase,
  { leader, quorum, loader }: NodeMetadata,
): OtherClocks {
  const controller = createControllerChannel({ link, clock, leader })
  const controllerIds = () => [leader.current().leaderId, ...quorum.voters().map(({ id }) => id)]

  async function toldTime(id: number): Promise<number> {
    const api = controllerIds().includes(id) ? DescribeVersion : AtBroker
    try {
      const { errorCode, timeMs } = await link.call(api, 0, id, { controllerId: -1 }, CALL)
      return errorCode === 0 ? timeMs : reject(errorName(errorCode), `node ${id} tells no time`)
    } catch (why) {
      if (why instanceof KafkaError && why.code === 'UNSUPPORTED_VERSION') return -1
      throw why
    }
  }

  /** The active controller tells its time in 0.7 and in Kafka, too. */
  async function controllerTime(id: number): Promise<number> {
    const caller = ownCaller(node.nodeId, QUORUM_VERSION)
    const { errorCode, topics } = await controller.forward(
      DescribeQuorum,
      ofQuorum,
      caller,
      CALL.timeoutMs,
    )
    if (errorCode !== 0) reject(errorName(errorCode), `node ${id} tells no time`)
    const described = topics[0]?.partitions[0]
    if (described?.leaderId !== id) reject('NOT_CONTROLLER', `node ${id} no longer leads`)
    return described.currentVoters.find((each) => each.replicaId === id)?.lastFetchTimestamp ?? -1
  }

  return {
    ids() {
      if (leader.current().leaderId < 0) return undefined
      // Over TCP, a node without the broker role contacts no broker.
      const brokers = node.roles.broker || link.bus ? [...loader.image().brokers().values()] : []
      const unfenced = brokers.filter(({ fenced }) => !fenced).map(({ id }) => id)
      return [...new Set([...controllerIds(), ...unfenced])].filter((id) => id !== node.nodeId)
    },
    timeOf: (id) => (id === leader.current().leaderId ? controllerTime(id) : toldTime(id)),
  }
}
