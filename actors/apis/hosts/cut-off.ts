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
 */
import { createTap } from '../../../util/tap.ts'
import type { PartitionState } from '../../metadata/image.ts'
import type { NodePorts } from '../../node-ports.ts'
import type { Caller } from '../../requests/handler.ts'

/** Longer than clients wait for a broker that is silent, which is up to 30 s and some jitter. */
const REMEMBERED_MS = 40_000
/** Other programs on a client's machine may have its id, so one or two returns prove nothing. */
const RETURNS_MIN = 4
const CLIENTS_MAX = 10_000
const CLIENT_ID_LENGTH_MAX = 200

type Client = Pick<Caller, 'clientAddress' | 'clientId'>

/** A client's search for a successor. `searchedMs` sums the times between its requests, each up to a limit. */
type Search = { seenAt: number; searchedMs: number }

/** Many clients ask for metadata on another connection than the one that got the rejection. */
const keyOf = ({ clientAddress, clientId }: Client): string =>
  `${clientAddress} ${clientId?.slice(0, CLIENT_ID_LENGTH_MAX)}`

export type CutOff = ReturnType<typeof createCutOff>

/** @param isEnabled - the current value of `cut.off.broker.rejects.clients` */
export function createCutOff(
  { clock, config }: NodePorts<'clock' | 'config'>,
  isEnabled: () => boolean,
) {
  let lostBrokers: readonly number[] = []
  let isReplaced = false
  /** The searches of the rejected clients. The one that was seen last comes last. */
  const searches = new Map<string, Search>()
  const began = createTap<void>()
  /** If this broker's last heartbeats still arrived, a successor is elected only after this time. */
  const searchMs = config.int('broker.session.timeout.ms')

  const isActive = (): boolean => lostBrokers.length > 0 && isEnabled()

  /** The lost broker that the controller would elect. It may have done so, without this broker learning of it. */
  function successorOf({ replicas, isr, elr }: PartitionState): number | undefined {
    const lost = replicas.filter((id) => lostBrokers.includes(id))
    return lost.find((id) => isr.includes(id)) ?? lost.find((id) => elr.includes(id))
  }

  const mayHaveNewLeader = (state: PartitionState | undefined): boolean =>
    isActive() && state !== undefined && successorOf(state) !== undefined

  function searchOf(client: Client): Search | undefined {
    const search = searches.get(keyOf(client))
    return search && clock.monotonic() - search.seenAt < REMEMBERED_MS ? search : undefined
  }

  const hasFoundNobody = ({ searchedMs }: Search): boolean => !isReplaced && searchedMs >= searchMs

  /** Notes that the client is here, for the first time or again. @returns whether it must look for a successor */
  function sendsAway(client: Client): boolean {
    const now = clock.monotonic()
    const { seenAt = now, searchedMs = 0 } = searchOf(client) ?? {}
    const awayMs = Math.min(now - seenAt, searchMs / RETURNS_MIN)
    const search = { seenAt: now, searchedMs: searchedMs + awayMs }
    const key = keyOf(client)
    searches.delete(key)
    searches.set(key, search)
    const [oldest] = searches.keys()
    if (searches.size > CLIENTS_MAX && oldest !== undefined) searches.delete(oldest)
    return !hasFoundNobody(search)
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
    rejects: (client: Client, state: PartitionState | undefined): boolean =>
      mayHaveNewLeader(state) && sendsAway(client),
    /** Whether this client, which asks for leaders or coordinators, must be told the likely ones. */
    redirects: (client: Client): boolean =>
      isActive() && searchOf(client) !== undefined && sendsAway(client),
    setLostBrokers(ids: readonly number[], isNowReplaced = false): void {
      const isNews = ids.some((id) => !lostBrokers.includes(id)) || (isNowReplaced && !isReplaced)
      lostBrokers = ids
      isReplaced = isNowReplaced
      if (isNews || ids.length === 0) searches.clear()
      if (isNews) endWaitingRequests()
    },
  }
}
