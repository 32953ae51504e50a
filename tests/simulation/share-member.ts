/**
 * A share consumer. It accepts most records, releases or rejects some, and now and then forgets a few
 * or works for longer than their locks last. It fetches all its partitions of a broker at once, renews
 * locks, closes and replaces sessions, and sends a fetch before its acknowledgements are answered.
 */
import { errorName } from '../../transport/protocol/errors.ts'
import { type Client, NoAnswerError } from './client.ts'
import { createLocator, findCoordinatorOf } from './locator.ts'
import type { GroupSpec } from './script.ts'
import {
  ACCEPT,
  type Delivery,
  lockMs,
  REJECT,
  RELEASE,
  RENEW,
  type ShareChecker,
} from './share-checker.ts'
import { type Broker, shareRequests } from './share-requests.ts'
import type { World } from './world.ts'

export type ShareMember = {
  readonly id: string
  state: 'running' | 'leaving' | 'dead'
  epoch: number
  partitions: number[]
}

type Ports = { spec: GroupSpec; checker: ShareChecker }
const retryMs = 200
const pollMs = 30
const LEFT = -1

/** Repeats a step until the owner is dead. @param step returns the pause after it, in ms */
export async function repeat(
  client: Client,
  owner: Pick<ShareMember, 'state'>,
  step: () => Promise<number>,
): Promise<void> {
  while (owner.state !== 'dead') {
    const pauseMs = await step().catch((why: unknown) => {
      if (why instanceof NoAnswerError) return retryMs
      throw why
    })
    await client.sleep(pauseMs)
  }
}

export function startShareMember(world: World, id: string, ports: Ports): ShareMember {
  const member: ShareMember = { id, state: 'running', epoch: 0, partitions: [] }
  // Heartbeats have a connection of their own, so that they do not wait behind a fetch.
  keepMembership(world.client(id), member, ports).catch(world.fail)
  consume(world.client(id), member, ports).catch(world.fail)
  return member
}

function keepMembership(client: Client, member: ShareMember, { spec, checker }: Ports) {
  const ask = shareRequests(client, spec, checker)
  let coordinator: string | undefined
  return repeat(client, member, async () => {
    const at = coordinator ?? (await findCoordinatorOf(client, 'group', spec.id))
    coordinator = undefined
    if (at === undefined) return retryMs
    if (member.state === 'leaving') Object.assign(member, { state: 'dead', epoch: LEFT })
    const answer = await ask.heartbeat(at, member.epoch)
    const error = errorName(answer.errorCode)
    if (error === 'UNKNOWN_MEMBER_ID' || error === 'FENCED_MEMBER_EPOCH') {
      Object.assign(member, { epoch: 0, partitions: [] })
    }
    if (error !== 'NONE') return retryMs
    coordinator = at
    member.epoch = answer.memberEpoch
    const assigned = answer.assignment?.topicPartitions.flatMap(({ partitions }) => partitions)
    member.partitions = assigned ?? member.partitions
    return answer.heartbeatIntervalMs
  })
}

function consume(client: Client, member: ShareMember, { spec, checker }: Ports) {
  const { random } = client
  const version = 1 + random.below(2)
  const ask = shareRequests(client, spec, checker, version)
  const locator = createLocator(client)
  let isLocated = false
  let turn = 0

  /** Later deliveries are always accepted, so that no record reaches the delivery limit. */
  function decide(delivery: Delivery) {
    if (delivery.deliveryCount > 2 || random.chance(0.85)) return { ...delivery, type: ACCEPT }
    return random.chance(0.1) ? [] : { ...delivery, type: random.pick([RELEASE, RELEASE, REJECT]) }
  }

  const ledBy = ({ nodeId }: Broker) =>
    member.partitions.filter((each) => locator.leader(spec.topic, each)?.nodeId === nodeId)

  /** Acknowledges records in one of the ways that the protocol has, and may fetch more. */
  async function finish(at: Broker, held: Delivery[]) {
    const nothing = { held: [], isFine: true }
    const way = member.state === 'running' ? random.below(20) : 0
    if (way === 0)
      return ask.acknowledge(at, held.flatMap(decide), { closes: true }).then(() => nothing)
    if (way === 1 && version > 1) {
      await ask.acknowledge(
        at,
        held.map((each) => ({ ...each, type: RENEW })),
      )
      return { held, isFine: ask.hasSession(at.nodeId) }
    }
    if (way === 2) ask.forgetSession(at.nodeId)
    if (!ask.hasSession(at.nodeId)) {
      // The locks may have ended with the old session, so they say nothing about G13.
      const stale = held.map((each) => ({ ...each, leaderEpoch: -1 }))
      const next = await ask.fetch(at, ledBy(at))
      if (next.isFine)
        await ask.acknowledge(
          at,
          stale.map((each) => ({ ...each, type: ACCEPT })),
        )
      return {
        ...next,
        held: next.held.filter((one) => !stale.some((other) => isSame(one, other))),
      }
    }
    const decided = held.flatMap(decide)
    if (way < 10) return ask.fetch(at, ledBy(at), decided)
    if (way < 16) return ask.acknowledge(at, decided).then(() => nothing)
    return (await Promise.all([ask.acknowledge(at, decided), ask.fetch(at, ledBy(at))]))[1]
  }

  return repeat(client, member, async () => {
    const partition = member.partitions[turn++ % member.partitions.length]
    if (partition === undefined) return retryMs
    if (!isLocated) await locator.refresh(spec.topic)
    isLocated = false
    const leader = locator.leader(spec.topic, partition)
    if (leader === undefined) return retryMs
    const at = { nodeId: leader.nodeId, topicId: leader.topicId }
    let fetched = await ask.fetch(at, ledBy(at))
    // The member keeps to this broker, whatever becomes of its assignment and of the leaders.
    while (fetched.held.length > 0) {
      await client.sleep(random.chance(0.01) ? 1.2 * lockMs : random.exponential(60))
      if (member.state === 'dead' && member.epoch !== LEFT) break
      fetched = await finish(at, fetched.held)
    }
    isLocated = fetched.isFine
    return isLocated ? pollMs : retryMs
  })
}

const isSame = (a: Delivery, b: Delivery) => a.partition === b.partition && a.offset === b.offset
