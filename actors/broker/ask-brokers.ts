/**
 * While no controller responds, a broker asks the other brokers whether the cluster goes on without it (L10).
 *
 * Over the link, it asks whether they still list it as unfenced. But the link may be the part that has failed, so it
 * also connects to their listeners for clients. There, ApiVersions needs no authentication, and tells the offset of
 * a broker's metadata. That offset rises only if a controller is active.
 */
import type { BrokerSurvey } from '../../machines/broker-lifecycle.ts'
import type { Link } from '../../transport/links/link.ts'
import { DescribeCluster } from '../../transport/messages/60-describe-cluster.ts'
import { errorCodes } from '../../transport/protocol/errors.ts'
import { rethrowIfBroken } from '../../util/invariant.ts'
import type { BrokerEndpoint, BrokerState } from '../metadata/image.ts'
import type { NodePorts } from '../node-ports.ts'

/** @returns the broker's metadata offset; 'refused' if nothing listens there; undefined without a response */
export type AskListener = (
  brokerId: number,
  endpoint: BrokerEndpoint,
  timeoutMs: number,
) => Promise<number | 'refused' | undefined>

export type SurveyPorts = NodePorts<'nodeId' | 'clock' | 'image' | 'halt'> & {
  link: Pick<Link, 'call'>
  askListener: AskListener
}

/** A broker that `waits` has no controller either, or does not run. A silent broker has no finding. */
type Findings = Map<number, 'waits' | 'goesOn'>

/** A request may be lost. And a broker may learn of the fencing only after the first request. */
const REQUESTS = 3
const REQUEST = {
  includeClusterAuthorizedOperations: false,
  endpointType: 1,
  includeFencedBrokers: false,
}

const addressOf = (id: number, { host, port }: BrokerEndpoint): string => `${id} ${host}:${port}`

export function createSurveys(ports: SurveyPorts, timeoutMs: number) {
  const { nodeId, clock, image, halt } = ports
  /** The process of each broker whose listeners were tried, and the addresses at which it responded. */
  const tried = new Map<number, { incarnationId: string; addresses: Set<string> }>()
  /** The first offset of each broker since this one has lost the controller. */
  const firstOffsets = new Map<number, number>()
  /** These brokers may have been elected, even if they have died since. */
  const gotMetadata = new Set<number>()

  const otherBrokers = () => [...image().brokers().values()].filter(({ id }) => id !== nodeId)

  function tryListeners({ id, incarnationId, endpoints }: BrokerState): void {
    const addresses = new Set<string>()
    tried.set(id, { incarnationId, addresses })
    const ask = async (endpoint: BrokerEndpoint) => {
      const response = await ports.askListener(id, endpoint, timeoutMs)
      if (typeof response === 'number') addresses.add(addressOf(id, endpoint))
    }
    Promise.all(endpoints.map(ask)).catch(halt)
  }

  /** An address may work only for clients, as the published port of a container does. It then always refuses. */
  function hasWorked(id: number, endpoint: BrokerEndpoint): boolean {
    return tried.get(id)?.addresses.has(addressOf(id, endpoint)) === true
  }

  function noteOffset(id: number, offset: number): void {
    const first = firstOffsets.get(id) ?? offset
    firstOffsets.set(id, first)
    if (offset > Math.max(first, image().offset)) gotMetadata.add(id)
  }

  function askAtListeners({ id, endpoints }: BrokerState, leftMs: number, found: Findings) {
    const ask = async (endpoint: BrokerEndpoint) => {
      const response = await ports.askListener(id, endpoint, leftMs)
      if (typeof response === 'number') {
        noteOffset(id, response)
        found.set(id, gotMetadata.has(id) ? 'goesOn' : 'waits')
      } else if (response === 'refused' && hasWorked(id, endpoint) && !gotMetadata.has(id))
        found.set(id, 'waits')
    }
    return Promise.all(endpoints.map(ask))
  }

  /**
   * Asks each broker several times within `timeoutMs`. Its last response counts.
   *
   * @returns a function that ends the requests, and gives the result
   */
  function askBrokers(): () => BrokerSurvey {
    const others = otherBrokers()
    const overLink: Findings = new Map()
    const atListeners: Findings = new Map()

    async function askOverLink(broker: BrokerState, leftMs: number): Promise<void> {
      const isListed = await listsThisBroker(ports, broker, leftMs)
      if (isListed !== undefined) overLink.set(broker.id, isListed ? 'waits' : 'goesOn')
    }

    const timers = Array.from({ length: REQUESTS }, (_, index) => {
      const afterMs = (timeoutMs * index) / REQUESTS
      return clock.setTimeout(() => {
        for (const broker of others) {
          // A fenced broker may still be replaying old metadata, so its list of brokers proves nothing.
          if (!broker.fenced) askOverLink(broker, timeoutMs - afterMs).catch(halt)
          askAtListeners(broker, timeoutMs - afterMs, atListeners).catch(halt)
        }
      }, afterMs)
    })

    const findingOf = ({ id }: BrokerState) => overLink.get(id) ?? atListeners.get(id)

    return () => {
      for (const timer of timers) clock.clearTimeout(timer)
      const lost = others.filter((broker) => findingOf(broker) !== 'waits')
      const isReplaced = lost.some((broker) => findingOf(broker) === 'goesOn')
      // The silence of a fenced broker is no sign of a cut.
      const isCutOff = isReplaced || lost.some(({ fenced }) => !fenced)
      return {
        lostBrokers: isCutOff ? possibleSuccessors(lost) : [],
        isReplaced,
        hasResponses: overLink.size > 0,
      }
    }
  }

  return {
    askBrokers,
    /** Tries the listeners of each running broker once, so that a refusal can later show that it is dead. */
    onMetadata(): void {
      for (const broker of otherBrokers()) {
        const isNew = tried.get(broker.id)?.incarnationId !== broker.incarnationId
        if (isNew && !broker.fenced) tryListeners(broker)
      }
    },
    /** Call it while a controller responds. */
    forgetOffsets(): void {
      firstOffsets.clear()
      gotMetadata.clear()
    },
  }
}

/** Fenced brokers count too: during a cut, they can return unnoticed and be elected. */
function possibleSuccessors(lost: BrokerState[]): number[] {
  return lost.map(({ id }) => id)
}

/** @returns undefined without a response */
async function listsThisBroker(
  { nodeId, link }: SurveyPorts,
  { id }: BrokerState,
  timeoutMs: number,
): Promise<boolean | undefined> {
  try {
    const options = { timeoutMs, lane: 'control' } as const
    const { errorCode, brokers } = await link.call(DescribeCluster, 0, id, REQUEST, options)
    return errorCode !== errorCodes.NONE || brokers.some(({ brokerId }) => brokerId === nodeId)
  } catch (error) {
    rethrowIfBroken(error)
    return undefined
  }
}
