/** Loyal clients that depend on one broker: two producers, a consumer and the member of a group (L10). */
import { OFFSETS_TOPIC } from '../../../actors/metadata/topic-names.ts'
import { Fetch } from '../../../transport/messages/01-fetch.ts'
import { errorCodes, errorName } from '../../../transport/protocol/errors.ts'
import { type Client, NoAnswerError } from '../clients/client.ts'
import { fetchRequest } from '../clients/consumer.ts'
import { groupRequests } from '../clients/group-requests.ts'
import { createLocator } from '../clients/locator.ts'
import { findCoordinator, joinAlone } from '../clients/single-member.ts'
import { type Harness, quietScript } from './harness.ts'
import type { Script } from './script.ts'

const groupId = 'readers'
/** The manual promises that clients reach the new leaders within this time. */
export const MOVED_WITHIN_MS = 20_000
export const CUT_OFF = 'this broker is cut off'
export const WITHOUT_CONTROLLER = 'no controller responds to this broker'
export const MISSING = 'a broker has stopped responding'

export function loyalScript(...shaped: Parameters<typeof quietScript>): Script {
  const script = quietScript(...shaped)
  script.workload.hasLoyalClients = true
  script.workload.producers.push({ name: 'local', acks: -1, inFlightMax: 1 })
  script.workload.topics = [
    {
      name: 'shared',
      partitions: 3,
      configs: {},
      replicas: [
        [1, 2, 3],
        [2, 3, 1],
        [3, 1, 2],
      ],
    },
    { name: 'single', partitions: 3, configs: {}, replicas: [[1], [2], [3]] },
  ]
  return script
}

/** The clients use the coordinator of a group, and the partitions of `shared` and `single` that it leads. */
export async function dependOnOneBroker(harness: Harness) {
  const { cluster, scheduler, trace } = harness
  const client = harness.client('member')
  const ask = groupRequests(client)
  const first = await findCoordinator(harness, ask, groupId)
  const self = await joinAlone(harness, ask, first, groupId)
  let coordinator: string | undefined = first
  const broker = cluster.node(harness.partition(OFFSETS_TOPIC).leader)
  const index = broker.id - 1
  const shared = () => harness.partition('shared', index)
  const send = (producer: string, topic: string) =>
    harness.clients.send(producer, topic, index, [`${topic} at ${scheduler.now()}`])
  await harness.within(
    5_000,
    'both write',
    Promise.all([send('producer', 'shared'), send('local', 'single')]),
  )

  let isOn = true
  /** When each client last had a success, and at which broker. */
  const last = new Map<string, { at: number; address: string }>()
  const memberErrors = new Set<number>()
  const readers = new Map<string, Client>()
  function keep(name: string, step: () => Promise<string | undefined>): void {
    const run = async () => {
      for (; isOn; await client.sleep(300)) {
        const address = await step().catch((why) => {
          if (!(why instanceof NoAnswerError)) throw why
        })
        if (address) last.set(name, { at: scheduler.now(), address })
      }
    }
    run().catch(harness.fail)
  }

  const leaderAddress = () => client.addressOf(shared().leader)
  keep('producer', async () =>
    (await send('producer', 'shared')).acked ? leaderAddress() : undefined,
  )
  keep('local', async () => ((await send('local', 'single')).acked ? broker.address : undefined))
  keep('consumer', tail(harness, index))
  keep('member', async () => {
    coordinator ??= await ask.find(groupId)
    if (coordinator === undefined) return undefined
    const error = await ask.heartbeat(coordinator, self)
    memberErrors.add(error)
    if (error !== errorCodes.NONE) coordinator = undefined
    return coordinator
  })
  await harness.pass(2_000)

  const logged = (words: string) =>
    [...trace.counts()].reduce(
      (sum, [line, count]) => sum + (line.startsWith(words) ? count : 0),
      0,
    )
  const stalled = (names: string[], since: number, isRight: (address: string) => boolean) =>
    names.filter((name) => !(last.get(name)!.at > since && isRight(last.get(name)!.address)))

  /** Reads at the end of `shared`, always at this broker. @returns the error */
  async function readAtEnd(name: string, maxWaitMs = 0): Promise<string> {
    const { highWatermark: offset } = harness.replica(broker, 'shared', index)
    const request = {
      ...fetchRequest({ topic: 'shared', partition: index, offset }, -1),
      maxWaitMs,
    }
    const reader = readers.get(name) ?? harness.client(name)
    readers.set(name, reader)
    try {
      const { responses } = await reader.request(broker.address, Fetch, 12, request, 60_000)
      return errorName(responses[0]!.partitions[0]!.errorCode)
    } catch (why) {
      if (why instanceof NoAnswerError) return 'disconnected'
      throw why
    }
  }

  return {
    broker,
    shared,
    memberErrors,
    logged,
    others: [1, 2, 3].filter((id) => id !== broker.id),
    readAtEnd,
    /** Reads once a second. @returns the errors */
    async keepReadingAtEnd(name: string, times: number, connects?: 'anew'): Promise<string[]> {
      const errors: string[] = []
      for (; errors.length < times; await harness.pass(1_000)) {
        errors.push(await harness.within(2_000, 'the broker responds', readAtEnd(name)))
        if (connects === 'anew') readers.get(name)!.closeIdle()
      }
      return errors
    },
    /** Call it at the moment of the cut. */
    async untilAllHaveMoved(
      ms = MOVED_WITHIN_MS,
      names = ['producer', 'consumer', 'member'],
    ): Promise<void> {
      const cutAt = scheduler.now()
      const left = () => stalled(names, cutAt, (at) => at !== broker.address)
      await harness.waitFor(
        ms,
        'L10: the clients reach the new leaders',
        () => left().length === 0,
        () => ({ left: left() }),
      )
    },
    async requireServed(names = ['producer', 'consumer', 'member', 'local']): Promise<void> {
      const since = scheduler.now()
      const left = () => stalled(names, since, () => true)
      await harness.waitFor(
        8_000,
        'L10: the broker still serves what no other can',
        () => left().length === 0,
        () => ({ left: left() }),
      )
    },
    /** @param counts how often each message was logged, by its beginning */
    requireLogged(counts: Record<string, number>): void {
      for (const [words, count] of Object.entries(counts))
        harness.require(logged(words) === count, 'each message is logged once', {
          words,
          count,
          logged: logged(words),
        })
    },
    stop() {
      isOn = false
    },
  }
}

/** Reads `shared` as a real consumer does: it asks for metadata only after an error. */
function tail(harness: Harness, partition: number): () => Promise<string | undefined> {
  const client = harness.client('tail')
  const locator = createLocator(client)
  let offset = 0
  return async () => {
    const leader = locator.leader('shared', partition)
    if (leader !== undefined) {
      const address = client.addressOf(leader.nodeId)
      const request = fetchRequest({ topic: 'shared', partition, offset }, leader.leaderEpoch)
      const { errorCode, highWatermark } = (await client.request(address, Fetch, 12, request))
        .responses[0]!.partitions[0]!
      if (errorCode === errorCodes.NONE) {
        const hasRead = highWatermark > offset
        offset = highWatermark
        return hasRead ? address : undefined
      }
    }
    await locator.refresh('shared')
    return undefined
  }
}
