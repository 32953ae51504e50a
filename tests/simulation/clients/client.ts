/** The connections of a Kafka client. It uses our codec, and matches answers by correlation id. */

import type { Sparse } from '../../../runtime/client/message.ts'
import { Metadata } from '../../../transport/messages/03-metadata.ts'
import { CreateTopics } from '../../../transport/messages/19-create-topics.ts'
import {
  type Api,
  decodeResponse,
  encodeRequest,
  peekCorrelationId,
  type Request,
  type Response,
} from '../../../transport/protocol/api.ts'
import { errorCodes } from '../../../transport/protocol/errors.ts'
import type { SeededRandom } from '../../support/random.ts'
import { requestOf } from '../../support/requests.ts'
import type { Machine } from '../world/scheduler.ts'
import type { TopicSpec } from '../world/script.ts'
import type { ClientSocket, SimSockets } from '../world/sockets.ts'

/** No response came: the outcome is unknown. */
export class NoAnswerError extends Error {
  constructor(why: string) {
    // Record no stack trace. These errors are frequent, and the trace would only show a timer.
    const { stackTraceLimit } = Error
    Error.stackTraceLimit = 0
    super(why)
    Error.stackTraceLimit = stackTraceLimit
  }
}

export function ignoreNoAnswer(why: unknown): void {
  if (!(why instanceof NoAnswerError)) throw why
}

type Waiting = {
  settle: (response: Buffer) => void
  fail: (why: Error) => void
}

type Connection = {
  socket: ClientSocket
  waiting: Map<number, Waiting>
  isOpen: boolean
  end(why: string): void
}

/** Fields that are left out have their defaults. */
type Given<A> = Request<A> | Sparse<Request<A>>

export type Client = {
  readonly name: string
  readonly machine: Machine
  readonly random: SeededRandom
  request<A extends Api>(
    address: string,
    api: A,
    version: number,
    message: Given<A>,
    timeoutMs?: number,
  ): Promise<Response<A>>
  /** Sends a request that gets no response. */
  tell<A extends Api>(address: string, api: A, version: number, message: Given<A>): void
  /** Asks the broker at `anyAddress`. */
  metadata(topics: string[]): Promise<Response<typeof Metadata>>
  addressOf(brokerId: number): string
  /** A random broker, unless the client is loyal. */
  anyAddress(): string
  sleep(ms: number): Promise<void>
  /** Closes the connections on which no request waits. */
  closeIdle(): void
}

export type ClientPorts = {
  name: string
  sockets: Pick<SimSockets, 'connect'>
  machine: Machine
  random: SeededRandom
  addresses: readonly string[]
  /** Like real clients, it asks a broker that it is connected to, among those of the last Metadata response, unless that one throttles it. */
  isLoyal?: boolean | undefined
}

const requestTimeoutMs = 10_000

export function createClient(ports: ClientPorts): Client {
  const { name, sockets, machine, random, addresses } = ports
  const connections = new Map<string, Connection>()
  let lastId = 0
  let listed = addresses
  let lastUsed = ''
  let throttled = { address: '', untilMs: 0 }

  function loyalAddress(): string {
    const isReady = (at: string) =>
      at !== throttled.address || machine.monotonic() >= throttled.untilMs
    const ready = listed.length > 1 ? listed.filter(isReady) : listed
    const open = ready.filter((address) => connections.has(address))
    return open.includes(lastUsed) ? lastUsed : random.pick(open.length > 0 ? open : ready)
  }

  /** A client that reaches none of the listed brokers returns to its bootstrap servers (KIP-899). */
  async function loyalMetadata(address: string, asked: Promise<Response<typeof Metadata>>) {
    try {
      const response = await asked
      if (response.throttleTimeMs > 0)
        throttled = { address, untilMs: machine.monotonic() + response.throttleTimeMs }
      listed = response.brokers.map(({ nodeId }) => client.addressOf(nodeId))
      if (listed.length === 0) listed = addresses
      return response
    } catch (why) {
      listed = addresses
      throw why
    }
  }

  function connection(address: string): Connection {
    lastUsed = address
    const known = connections.get(address)
    if (known !== undefined) return known
    const waiting = new Map<number, Waiting>()
    const end = (why: string) => {
      if (connections.get(address) !== made) return
      connections.delete(address)
      made.socket.close()
      for (const { fail } of waiting.values()) fail(new NoAnswerError(why))
      waiting.clear()
    }
    const made: Connection = {
      waiting,
      isOpen: false,
      end,
      socket: sockets.connect(address, {
        opened() {
          made.isOpen = true
        },
        frame(frame) {
          const id = peekCorrelationId(frame)
          const found = waiting.get(id)
          waiting.delete(id)
          found?.settle(frame)
        },
        closed: () => end('disconnected'),
      }),
    }
    connections.set(address, made)
    return made
  }

  function request<A extends Api>(
    address: string,
    api: A,
    version: number,
    message: Given<A>,
    timeoutMs = requestTimeoutMs,
  ): Promise<Response<A>> {
    const at = connection(address)
    const correlationId = ++lastId
    const frame = Buffer.concat(
      encodeRequest(api, version, { correlationId, clientId: name }, requestOf(api, message)),
    )
    return new Promise<Response<A>>((resolve, reject) => {
      const timer = machine.setTimeout(() => at.end('timed out'), timeoutMs)
      at.waiting.set(correlationId, {
        settle(response) {
          machine.clearTimeout(timer)
          resolve(decodeResponse(api, version, response))
        },
        fail(why) {
          machine.clearTimeout(timer)
          reject(why)
        },
      })
      at.socket.send(frame)
    })
  }

  const client: Client = {
    name,
    machine,
    random,
    request,
    tell(address, api, version, message) {
      const header = { correlationId: ++lastId, clientId: name }
      const frame = Buffer.concat(encodeRequest(api, version, header, requestOf(api, message)))
      connection(address).socket.send(frame)
    },
    closeIdle() {
      for (const { waiting, end } of [...connections.values()])
        if (waiting.size === 0) end('closed')
    },
    anyAddress: () => (ports.isLoyal ? loyalAddress() : random.pick(addresses)),
    addressOf: (brokerId) => addresses[brokerId - 1]!,
    sleep: (ms) => new Promise<void>((done) => void machine.setTimeout(done, ms)),
    metadata(topics) {
      const address = client.anyAddress()
      const asked = request(
        address,
        Metadata,
        12,
        {
          topics: topics.map((topic) => ({ topicId: NO_TOPIC_ID, name: topic })),
          allowAutoTopicCreation: false,
        },
        3_000,
      )
      return ports.isLoyal ? loyalMetadata(address, asked) : asked
    },
  }
  return client
}

export const NO_TOPIC_ID = 'AAAAAAAAAAAAAAAAAAAAAA'

export type NewTopic = TopicSpec & { replicationFactor: number }

/**
 * Repeats the request until the topic exists. @returns false if it does not exist by the deadline
 */
export async function createTopic(
  client: Client,
  { name, partitions, replicationFactor, configs, replicas = [] }: NewTopic,
  deadlineMs: number,
): Promise<boolean> {
  const until = client.machine.monotonic() + deadlineMs
  while (client.machine.monotonic() < until) {
    try {
      const { topics } = await client.request(client.anyAddress(), CreateTopics, 7, {
        topics: [
          {
            name,
            numPartitions: replicas.length > 0 ? -1 : partitions,
            replicationFactor,
            assignments: replicas.map((brokerIds, partitionIndex) => ({
              partitionIndex,
              brokerIds,
            })),
            configs: Object.entries(configs).map(([key, value]) => ({ name: key, value })),
          },
        ],
        timeoutMs: 5_000,
      })
      const code = topics[0]?.errorCode
      if (code === errorCodes.NONE || code === errorCodes.TOPIC_ALREADY_EXISTS) return true
    } catch (why) {
      if (!(why instanceof NoAnswerError)) throw why
    }
    await client.sleep(200)
  }
  return false
}
