/**
 * Kafka's ProducerIdManager: takes ids from a producer id block that the controller allocates
 * (KIP-730), and prefetches the next block. If a block is lost, for example in a restart, its
 * remaining ids are never used (I5).
 */

import { AllocateProducerIds } from '../../../transport/messages/67-allocate-producer-ids.ts'
import { errorName, KafkaError, reject } from '../../../transport/protocol/errors.ts'
import { errorMessage } from '../../../util/error-message.ts'
import { invariant, rethrowIfBroken } from '../../../util/invariant.ts'
import type { LinkClock } from '../../../util/timers.ts'
import {
  type FailureStreak,
  type WarningPorts,
  warnLimited,
  withFailure,
} from '../../../util/warnings.ts'
import type { ControllerChannel } from '../../requests/controller-channel.ts'

type Ports = WarningPorts & {
  nodeId: number
  clock: LinkClock
  brokerEpoch(): number
  controller: ControllerChannel
  halt(why: unknown): void
}
type Block = { next: number; end: number; prefetchFrom: number }

export type ProducerIds = {
  /** @throws KafkaError COORDINATOR_LOAD_IN_PROGRESS if the controller sends no block in time */
  next(): number | Promise<number>
}

const CLIENT_WAIT_MS = 5_000
/** The request outlasts a client's wait, so that a slow controller's block serves the client's retry. */
const TIMEOUT_MS = 30_000
/** The next block is requested when this fraction of the current one is used. */
const PREFETCH_AT = 0.9

const NO_PRODUCER_IDS =
  'this broker gets no producer ids, so new idempotent and transactional producers cannot start; check that it reaches the controller, and has the permission ClusterAction'

export function createProducerIds(ports: Ports): ProducerIds {
  const { nodeId, brokerEpoch, controller, clock, halt } = ports
  let failures: FailureStreak | undefined
  let current: Block = { next: 0, end: 0, prefetchFrom: 0 }
  let following: Block | undefined
  let inFlight: Promise<void> | undefined

  async function send(): Promise<void> {
    try {
      invariant(following === undefined, 'at most one producer id block is prefetched')
      const { errorCode, producerIdStart, producerIdLen } = await controller.call(
        AllocateProducerIds,
        0,
        { brokerId: nodeId, brokerEpoch: brokerEpoch() },
        TIMEOUT_MS,
      )
      if (errorCode !== 0)
        reject(errorName(errorCode), 'the controller refused to allocate producer ids')
      failures = undefined
      following = {
        next: producerIdStart,
        end: producerIdStart + producerIdLen,
        prefetchFrom: producerIdStart + Math.floor(producerIdLen * PREFETCH_AT),
      }
    } finally {
      inFlight = undefined
    }
  }

  function prefetch(): Promise<void> {
    inFlight ??= send()
    return inFlight
  }

  function nextId(): number | undefined {
    if (current.next >= current.end && following !== undefined) {
      current = following
      following = undefined
    }
    if (current.next >= current.end) return undefined
    const id = current.next++
    // Ignore a failure here: the next client that needs the block requests it again.
    if (current.next >= current.prefetchFrom && following === undefined)
      prefetch().catch(rethrowIfBroken).catch(halt)
    return id
  }

  function nextBlock(): Promise<void> {
    const { promise, resolve, reject: fail } = Promise.withResolvers<void>()
    const giveUp = () => fail(new KafkaError('REQUEST_TIMED_OUT', 'no controller has responded'))
    const timer = clock.setTimeout(giveUp, CLIENT_WAIT_MS)
    prefetch().then(resolve, fail)
    return promise.finally(() => clock.clearTimeout(timer))
  }

  async function nextIdLater(): Promise<number> {
    for (;;) {
      try {
        await nextBlock()
      } catch (cause) {
        rethrowIfBroken(cause)
        const why = cause instanceof KafkaError ? cause.code : errorMessage(cause)
        failures = withFailure(clock, failures)
        if (failures.isLasting) warnLimited(ports, { why }, NO_PRODUCER_IDS, why)
        throw new KafkaError(
          'COORDINATOR_LOAD_IN_PROGRESS',
          'the controller has not allocated producer ids to this broker yet',
          cause,
        )
      }
      const id = nextId()
      if (id !== undefined) return id
    }
  }

  return { next: () => nextId() ?? nextIdLater() }
}
