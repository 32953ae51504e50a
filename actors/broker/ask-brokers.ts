/**
 * While no controller responds, a broker asks the other brokers whether the cluster goes on without it (L10).
 *
 * Over the link, it asks whether they still list it as unfenced. But the link may be the part that has failed, so it
 * also connects to their listeners for clients. There, ApiVersions needs no authentication, and tells the offset of
 * a broker's metadata. That offset rises only if a controller is active.
 */
import type { BrokerSurvey } from '../../machines/broker-lifecycle.ts'
import { type Link, LinkError } from '../../transport/links/link.ts'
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
  link: Pick<Link, 'call' | 'bus'>
  askListener: AskListener
}

/** A broker that `waits` has no controller either, or does not run. A silent broker has no finding. */
type Finding = 'waits' | 'goesOn'

/** A request may be lost. And a broker may learn of the fencing only after the first request. */
const REQUESTS = 3
const REQUEST = {
  includeClusterAuthorizedOperations: false,
  endpointType: 1,
  includeFencedBrokers: false,
}

/** The surveys of one period without a controller. */
export function createSurveys(ports: SurveyPorts) {
  const { nodeId, clock, image, halt } = ports
  const firstOffsets = new Map<number, number>()
  /** These brokers may have been elected, even if they have lost their controller or died since. */
  const gotMetadata = new Set<number>()

  function noteOffset(id: number, offset: number): void {
    const first = firstOffsets.get(id) ?? offset
    firstOffsets.set(id, first)
    if (offset > Math.max(first, image().offset)) gotMetadata.add(id)
  }

  /** Adds the broker to `reached` if it responds at one of its listeners, or if all of them refuse. */
  function askAtListeners({ id, endpoints }: BrokerState, timeoutMs: number, reached: Set<number>) {
    let refused = 0
    const ask = async (endpoint: BrokerEndpoint) => {
      const response = await ports.askListener(id, endpoint, timeoutMs)
      if (response === undefined) return
      if (response !== 'refused') noteOffset(id, response)
      // An address such as `localhost` may be right only for clients, so one refusal says little.
      if (response !== 'refused' || ++refused === endpoints.length) reached.add(id)
    }
    return Promise.all(endpoints.map(ask))
  }

  /**
   * Asks each broker several times within `timeoutMs`. Its last response counts.
   *
   * @returns a function that ends the requests, and gives the result
   */
  return function askBrokers(timeoutMs: number): () => BrokerSurvey {
    const others = [...image().brokers().values()].filter(({ id }) => id !== nodeId)
    const overLink = new Map<number, Finding>()
    const reached = new Set<number>()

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
          askAtListeners(broker, timeoutMs - afterMs, reached).catch(halt)
        }
      }, afterMs)
    })

    function findingOf({ id }: BrokerState): Finding | undefined {
      if (overLink.has(id)) return overLink.get(id)
      if (gotMetadata.has(id)) return 'goesOn'
      return reached.has(id) ? 'waits' : undefined
    }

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
}

/** Fenced brokers count too: during a cut, they can return unnoticed and be elected. */
function possibleSuccessors(lost: BrokerState[]): number[] {
  return lost.map(({ id }) => id)
}

/** @returns undefined without a response */
async function listsThisBroker(
  { nodeId, link }: SurveyPorts,
  { id, incarnationId }: BrokerState,
  timeoutMs: number,
): Promise<boolean | undefined> {
  try {
    const options = { timeoutMs, lane: 'control' } as const
    const { errorCode, brokers } = await link.call(DescribeCluster, 0, id, REQUEST, options)
    return errorCode !== errorCodes.NONE || brokers.some(({ brokerId }) => brokerId === nodeId)
  } catch (error) {
    rethrowIfBroken(error)
    if (error instanceof LinkError) return undefined
    // Samsa 0.6 does not serve this request on a bus. A probe at least shows that it is reachable.
    const result = await link.bus?.probe({ nodeId: id, incarnationId }, timeoutMs)
    return result === undefined || result === 'alive' ? true : undefined
  }
}
