/**
 * Decides which clients a cut-off broker sends away (L10). The chart `machines/broker-lifecycle.ts` decides when a
 * broker is cut off.
 *
 * A rejection alone does not move a client. It would ask the same broker for metadata, because clients prefer an
 * open connection. So Metadata and FindCoordinator point a client that was rejected to the brokers that have
 * probably taken over. Other clients notice nothing, such as those that read old records or use topics with one replica.
 *
 * If the other brokers are silent, only a client can find out whether one has taken over. A client that finds a
 * successor stays there. One that keeps coming back has found none, and is served as if the broker were not cut off.
 * Many programs share an address and a client id, so only the same connection or group member counts as coming back.
 */
import { createTap } from '../../../util/tap.ts'
import type { PartitionState } from '../../metadata/image.ts'
import type { NodePorts } from '../../node-ports.ts'
import type { Caller } from '../../requests/handler.ts'

/** Longer than clients wait for a broker that is silent, which is up to 30 s and some jitter. */
const REMEMBERED_MS = 40_000
/** Longer than the `retry.backoff.max.ms` of Java's client, so that its next request falls into this time. */
const THROTTLE_MS = 1_500
const CLIENTS_MAX = 10_000
const ID_LENGTH_MAX = 200

type Client = Pick<Caller, 'clientAddress' | 'clientId' | 'connectionId'>

/** Many clients ask for metadata on another connection than the one that got the rejection. */
const keyOf = ({ clientAddress, clientId }: Client): string =>
  `${clientAddress} ${clientId?.slice(0, ID_LENGTH_MAX)}`

/** Remembers since when each key has kept coming. */
function createVisits({ clock }: NodePorts<'clock'>) {
  /** The key that came last comes last. */
  const visits = new Map<string, { firstAt: number; lastAt: number }>()

  function recent(key: string) {
    const visit = visits.get(key)
    return visit && clock.monotonic() - visit.lastAt < REMEMBERED_MS ? visit : undefined
  }

  return {
    has: (key: string): boolean => recent(key) !== undefined,
    sinceFirstMs: (key: string): number => {
      const now = clock.monotonic()
      return now - (recent(key)?.firstAt ?? now)
    },
    /** @returns the ms since the first visit */
    add(key: string): number {
      const lastAt = clock.monotonic()
      const { firstAt = lastAt } = recent(key) ?? {}
      visits.delete(key)
      visits.set(key, { firstAt, lastAt })
      const [oldest] = visits.keys()
      if (visits.size > CLIENTS_MAX && oldest !== undefined) visits.delete(oldest)
      return lastAt - firstAt
    },
    clear: () => visits.clear(),
  }
}

export type CutOff = ReturnType<typeof createCutOff>

/** @param isEnabled - the current value of `cut.off.broker.rejects.clients` */
export function createCutOff(ports: NodePorts<'clock' | 'config'>, isEnabled: () => boolean) {
  let lostBrokers: readonly number[] = []
  let isReplaced = false
  /** By address and client id. */
  const rejected = createVisits(ports)
  /** Those of them whose Fetch was rejected. */
  const consumers = createVisits(ports)
  /** By connection or member id. */
  const searches = createVisits(ports)
  const began = createTap<void>()
  /** If this broker's last heartbeats still arrived, a successor is elected only after this time. */
  const searchMs = ports.config.int('broker.session.timeout.ms')

  const isActive = (): boolean => lostBrokers.length > 0 && isEnabled()

  /** The lost broker that the controller would elect. It may have done so, without this broker learning of it. */
  function successorOf({ replicas, isr, elr }: PartitionState): number | undefined {
    const lost = replicas.filter((id) => lostBrokers.includes(id))
    return lost.find((id) => isr.includes(id)) ?? lost.find((id) => elr.includes(id))
  }

  const mayHaveNewLeader = (state: PartitionState | undefined): boolean =>
    isActive() && state !== undefined && successorOf(state) !== undefined

  function hasFoundNobody(searcher: string): boolean {
    return !isReplaced && searches.add(searcher) >= searchMs
  }

  /** @param memberId - the member of a group gets a new connection for each coordinator that it tries */
  function sendsAway(client: Client, memberId?: string): boolean {
    if (hasFoundNobody(memberId?.slice(0, ID_LENGTH_MAX) || client.connectionId)) return false
    rejected.add(keyOf(client))
    return true
  }

  /** Requests that already wait would wait in vain. */
  function endWaitingRequests(): void {
    if (isActive()) began.report()
  }

  return {
    /** Reports that clients must look for successors. */
    began,
    isActive,
    mayHaveNewLeader,
    /** A leader that is itself lost is on the other side of the cut, and so it probably still leads. */
    likelyLeader: (state: PartitionState): number =>
      lostBrokers.includes(state.leader) ? state.leader : (successorOf(state) ?? state.leader),
    sendsAway,
    /** Whether this client's request for the partition must be rejected. */
    rejects: (client: Client, state: PartitionState | undefined, memberId?: string): boolean =>
      mayHaveNewLeader(state) && sendsAway(client, memberId),
    /** Whether this client, which asks for leaders or coordinators, must be told the likely ones. */
    redirects: (client: Client): boolean =>
      isActive() && rejected.has(keyOf(client)) && !hasFoundNobody(client.connectionId),
    noteRejectedFetch: (client: Client): void => void consumers.add(keyOf(client)),
    /** The time since the first rejected Fetch of this client. Infinite if there was none. */
    sinceRejectedFetchMs: (client: Client): number =>
      consumers.has(keyOf(client)) ? consumers.sinceFirstMs(keyOf(client)) : Infinity,
    /**
     * Java's client asks for metadata over an idle connection, so it would never learn the new leader epoch from
     * another broker. It avoids a broker that throttles it, so each search begins with a throttle. Once this
     * broker is known to be replaced, no search ends here, and each redirect has the throttle.
     */
    throttleMs: ({ connectionId }: Client): number =>
      Math.max(0, Math.ceil(THROTTLE_MS - searches.sinceFirstMs(connectionId))),
    setLostBrokers(ids: readonly number[], isNowReplaced = false): void {
      const isNews = ids.some((id) => !lostBrokers.includes(id)) || (isNowReplaced && !isReplaced)
      lostBrokers = ids
      isReplaced = isNowReplaced
      if (isNews || ids.length === 0)
        for (const visits of [rejected, consumers, searches]) visits.clear()
      if (isNews) endWaitingRequests()
    },
  }
}
