/**
 * One process of a transactional producer. It writes to several partitions and commits offsets, and then
 * commits or aborts. If a batch fails for good, it aborts and takes a new epoch, as Kafka's clients do. It can no
 * longer be used after another process with its transactional id has fenced it.
 */
import { errorCodes, errorName, isRetriable } from '../../transport/protocol/errors.ts'
import { type Client, NoAnswerError } from './client.ts'
import { createLocator, findCoordinatorOf } from './locator.ts'
import {
  type GroupOffset,
  type ProducerName,
  type TransactionProtocol,
  type TransactionRequests,
  transactionRequests,
  unnamed,
} from './transaction-requests.ts'

export type Part = { topic: string; partition: number; batches: readonly string[][] }

export type PlannedTransaction = {
  parts: readonly Part[]
  offset: GroupOffset | undefined
  /** `none`: the producer forgets to end the transaction. */
  end: 'commit' | 'abort' | 'none'
  /** How long the producer waits before it ends the transaction, ms. */
  holdMs: number
}

/** `unknown`: the producer asked for the commit, and never learned the result. */
export type TransactionOutcome = 'committed' | 'aborted' | 'unknown'

export type TransactionEvents = {
  sending(part: Part, values: readonly string[]): (outcome: number | undefined) => void
  committingOffset(offset: GroupOffset): void
  ending(isCommit: boolean): void
  ended(outcome: TransactionOutcome): void
  /** A request was refused for good, so the transaction cannot be committed. */
  refused(what: string, error: number): void
}

export type TransactionalProducer = {
  /** Gets its epoch. From then on, older processes are fenced. @returns false if it was stopped */
  init(): Promise<boolean>
  name(): ProducerName
  perform(transaction: PlannedTransaction, events: TransactionEvents): Promise<void>
  /** Ends the process without a word. */
  die(): void
  /** False if it died or was fenced. */
  isUsable(): boolean
}

export type TransactionalOptions = {
  transactionalId: string
  protocol: TransactionProtocol
  transactionTimeoutMs: number
  /** If absent, records have no key. */
  keyOf?: (value: string) => string
}

const retryMs = 50
/** delivery.timeout.ms */
const deliveryTimeoutMs = 10_000

/** The request may succeed later, perhaps at another broker. */
const mayPass = ({ error }: Answer): boolean => isRetriable(errorName(error))

type Answer = { error: number }

export function createTransactionalProducer(
  client: Client,
  { transactionalId, protocol, transactionTimeoutMs, keyOf }: TransactionalOptions,
): TransactionalProducer {
  const locator = createLocator(client)
  const ask: TransactionRequests = transactionRequests(client, transactionalId, protocol, keyOf)
  const sequences = new Map<string, number>()
  let self: ProducerName = unnamed
  let coordinator: string | undefined
  let isDead = false
  let isFenced = false

  /**
   * Repeats a request until it is answered for good.
   *
   * @returns undefined if the process died or the deadline passed; and the number of tries
   */
  async function insist<A extends Answer>(
    request: () => Promise<A | undefined>,
    deadline = Number.POSITIVE_INFINITY,
  ): Promise<{ answer: A | undefined; tries: number }> {
    for (let tries = 1; !isDead && client.machine.monotonic() < deadline; tries++) {
      try {
        const answer = await request()
        if (isDead) break
        if (answer !== undefined && !mayPass(answer)) return { answer, tries }
      } catch (why) {
        if (!(why instanceof NoAnswerError)) throw why
      }
      await client.sleep(retryMs)
    }
    return { answer: undefined, tries: 0 }
  }

  /** Asks the coordinator, and looks for it again after each failure. */
  async function coordinated<A extends Answer>(
    request: (at: string) => Promise<A>,
  ): Promise<A | undefined> {
    const at = coordinator ?? (await findCoordinatorOf(client, 'transaction', transactionalId))
    coordinator = undefined
    if (at === undefined) return undefined
    const answer = await request(at)
    const isRight = !mayPass(answer) || answer.error === errorCodes.CONCURRENT_TRANSACTIONS
    if (isRight) coordinator = at
    return answer
  }

  /** @param from the producer that takes its next epoch; `unnamed` begins anew */
  async function init(from: ProducerName): Promise<boolean> {
    const { answer } = await insist(() =>
      coordinated(async (at) => {
        const {
          errorCode: error,
          producerId,
          producerEpoch,
        } = await ask.init(at, transactionTimeoutMs, from)
        return { error, producer: { producerId, producerEpoch } }
      }),
    )
    if (answer?.error !== errorCodes.NONE) {
      isFenced = answer !== undefined
      return false
    }
    self = answer.producer
    sequences.clear()
    return true
  }

  /** @returns whether the partitions and the group belong to the transaction now */
  async function join({ parts, offset }: PlannedTransaction): Promise<boolean> {
    const deadline = client.machine.monotonic() + deliveryTimeoutMs
    const isFine = async (request: (at: string) => Promise<number>): Promise<boolean> => {
      const asked = insist(
        () => coordinated(async (at) => ({ error: await request(at) })),
        deadline,
      )
      return (await asked).answer?.error === errorCodes.NONE
    }
    for (const { topic, partition } of parts) {
      if (!(await isFine((at) => ask.addPartition(at, self, topic, partition)))) return false
    }
    return offset === undefined || isFine((at) => ask.addGroup(at, self, offset.group))
  }

  /** @returns whether all batches are stored */
  async function write(part: Part, events: TransactionEvents): Promise<boolean> {
    const { topic, partition, batches } = part
    const deadline = client.machine.monotonic() + deliveryTimeoutMs
    for (const values of batches) {
      const key = `${topic}-${partition}`
      const baseSequence = sequences.get(key) ?? 0
      const sent = events.sending(part, values)
      const { answer } = await insist(async () => {
        const leader = locator.leader(topic, partition)
        if (leader === undefined) return void (await locator.refresh(topic))
        const batch = { topic, partition, baseSequence, values }
        try {
          const produced = await ask.produce(client.addressOf(leader.nodeId), self, batch)
          if (mayPass(produced)) await locator.refresh(topic)
          return produced
        } catch (why) {
          await locator.refresh(topic)
          throw why
        }
      }, deadline)
      if (answer !== undefined && answer.error !== errorCodes.NONE) {
        events.refused('Produce', answer.error)
      }
      const isStored = answer?.error === errorCodes.NONE
      sent(isStored ? answer.baseOffset : undefined)
      if (!isStored) return false
      sequences.set(key, baseSequence + values.length)
    }
    return true
  }

  async function commitOffset(of: GroupOffset, events: TransactionEvents): Promise<boolean> {
    const deadline = client.machine.monotonic() + deliveryTimeoutMs
    events.committingOffset(of)
    const { answer } = await insist(async () => {
      const at = await findCoordinatorOf(client, 'group', of.group)
      return at === undefined ? undefined : { error: await ask.commitOffset(at, self, of) }
    }, deadline)
    if (answer !== undefined && answer.error !== errorCodes.NONE) {
      events.refused('TxnOffsetCommit', answer.error)
    }
    return answer?.error === errorCodes.NONE
  }

  /** @returns whether everything is stored */
  async function work(transaction: PlannedTransaction, events: TransactionEvents) {
    if (protocol === 'classic' && !(await join(transaction))) return false
    const { parts, offset } = transaction
    const written = parts.map((part) => write(part, events))
    if (offset !== undefined) written.push(commitOffset(offset, events))
    return (await Promise.all(written)).every((isFine) => isFine)
  }

  async function end(isCommit: boolean): Promise<TransactionOutcome> {
    const { answer, tries } = await insist(() => coordinated((at) => ask.end(at, self, isCommit)))
    if (answer?.error === errorCodes.NONE) {
      if (protocol === 'raising') sequences.clear()
      self = answer.producer
      return isCommit ? 'committed' : 'aborted'
    }
    isFenced = answer !== undefined
    // The transaction timed out, so the coordinator has aborted it.
    const isRefused = answer?.error === errorCodes.INVALID_TXN_STATE || tries === 1
    return !isCommit || isRefused ? 'aborted' : 'unknown'
  }

  return {
    init: () => init(unnamed),
    name: () => self,
    async perform(transaction, events) {
      const { end: wanted, holdMs } = transaction
      const isComplete = await work(transaction, events)
      if (holdMs > 0) await client.sleep(holdMs)
      if (wanted === 'none') {
        isDead = true
        return
      }
      const isCommit = wanted === 'commit' && isComplete
      if (isDead) return
      events.ending(isCommit)
      events.ended(await end(isCommit))
      // A batch with an unknown outcome may still arrive. The new epoch makes brokers refuse it.
      if (!isComplete && !isFenced && protocol === 'classic') await init(self)
    },
    die() {
      isDead = true
    },
    isUsable: () => !isDead && !isFenced,
  }
}
