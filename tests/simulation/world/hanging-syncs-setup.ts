/** For scenarios in which syncs hang, while the page cache still takes reads and writes. */
import { errorCodes } from '../../../transport/protocol/errors.ts'
import { fetchCold } from '../clients/cold-readers.ts'
import { produceTo } from '../clients/raw-produce.ts'
import type { SimNode } from './cluster.ts'
import { type Harness, quietScript } from './harness.ts'

/** @returns waits until the syncs have ended */
export function hangSyncs({ scheduler, pass }: Harness, nodes: readonly SimNode[], ms: number) {
  const endMs = scheduler.now() + ms
  for (const { disk, machine } of nodes) disk.faults.hangsUntil = machine.monotonic() + ms
  return () => pass(endMs - scheduler.now())
}

/** The broker acknowledges a write with acks=all to an empty topic, and a consumer gets the record. */
async function mustServe(harness: Harness, node: SimNode, topic: string) {
  const batch = { topic, partition: 0, records: [{ key: 'key', value: 'during the hang' }] }
  const writing = produceTo(harness.client(`writer of ${topic}`), node.address, batch)
  const { error } = await harness.within(2_000, 'L9: the broker answers a write', writing)
  harness.require(error === 0, 'L9: the broker takes a write', { topic, error })
  const reading = fetchCold(harness, node, 0, { topic })
  const { records } = await harness.within(1_000, 'L9: the broker answers a fetch', reading)
  harness.require(records?.includes('during the hang') === true, 'L9: a consumer gets the record')
}

/** Creates a topic that this broker leads, and uses it. */
export async function mustLeadNewTopic(harness: Harness, node: SimNode, topic: string) {
  const others = harness.cluster.nodes.filter((each) => each.isBroker && each !== node)
  const creating = harness.createTopic(topic, 0, [[node, ...others].map(({ id }) => id)])
  await harness.within(5_000, 'L9: the topic is created', creating)
  const knows = ({ parts }: SimNode) => parts?.loader.image().topicByName(topic) !== undefined
  await harness.waitFor(4_000, 'L9: all brokers learn of it', () => [node, ...others].every(knows))
  await mustServe(harness, node, topic)
}

/** Another broker takes over a topic of `mustLeadNewTopic`, and this one sends its clients there. */
export async function mustHandOver(harness: Harness, node: SimNode, topic: string) {
  const waiting = fetchCold(harness, node, 0, { topic, offset: 1 })
  const replicas = harness.partition(topic).replicas.toReversed()
  harness.act({ do: 'reassign', topic, partition: 0, replicas })
  await harness.pass(500)
  harness.act({ do: 'electLeader', topic, partition: 0 })
  const { errorCode } = await harness.within(2_000, 'L9: the consumer is sent away', waiting)
  const batch = { topic, partition: 0, acks: 1 as const, records: [{ value: 'too late' }] }
  const writing = produceTo(harness.client(`late writer of ${topic}`), node.address, batch)
  const { error } = await harness.within(1_000, 'L9: the broker answers a write', writing)
  for (const code of [errorCode, error]) {
    harness.require(code === errorCodes.NOT_LEADER_OR_FOLLOWER, 'L9: clients learn why', { code })
  }
}

export function smallScript(brokers: number) {
  const config = { 'default.replication.factor': `${brokers}`, 'min.insync.replicas': '1' }
  return quietScript(72, { brokers, config })
}

/** The syncs of a follower of the quorum hang, if there is one. */
export async function hangInSmallCluster(harness: Harness) {
  const leader = harness.node('controller')
  const sick = harness.cluster.nodes.find((node) => node !== leader) ?? leader
  const replicas = [...new Set([sick.id, leader.id])]
  await harness.within(5_000, 'a topic is created', harness.createTopic('new', 0, [replicas]))
  const hangEnds = hangSyncs(harness, [sick], 25_000)
  await harness.pass(21_000)
  await mustServe(harness, sick, 'new')
  await hangEnds()
}
