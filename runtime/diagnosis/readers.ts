/** Finds the fetches of a partition's owner by client id and host, since a Fetch names no group. */
import {
  type ClientKey,
  type FetchFacts,
  type MemberFacts,
  type ReadingReport,
  topicPartitionKey,
} from '../observe/model/groups.ts'
import {
  type DiagnosisInputs,
  type PartitionFacts,
  REPEATS_MIN,
  STILL_MS,
  WORK_MS_MAX,
} from './rules/facts.ts'

type Connection = Omit<FetchFacts, 'positions'> & {
  node: number
  positions: Map<string, FetchFacts['positions'][number]>
  /** Its session may include partitions of which the broker has noted nothing. */
  mayIncludeMore: boolean
}

const clientKey = ({ clientId, host }: ClientKey): string => `${host} ${clientId}`

/** @returns the connections of each client */
export const fetchesAt = (readings: Map<number, ReadingReport>): Map<string, Connection[]> =>
  Map.groupBy(
    [...readings].flatMap(([node, { fetches, isComplete }]) =>
      fetches.map((one) => ({
        ...one,
        node,
        positions: new Map(one.positions.map((at) => [topicPartitionKey(at), at])),
        mayIncludeMore: one.hasSession && !isComplete,
      })),
    ),
    clientKey,
  )

const NEVER = Number.MAX_SAFE_INTEGER

/** Consumers often share a client id. Choose the active connection nearest to the group's offset. */
export function fetchOf(
  partition: Omit<PartitionFacts, 'fetch'>,
  owners: ClientKey[],
  fetches: Map<string, Connection[]>,
): PartitionFacts['fetch'] {
  const [key, next] = [topicPartitionKey(partition), partition.at?.next ?? partition.committed ?? 0]
  const seen = [...new Set(owners.map(clientKey))]
    .flatMap((client) => fetches.get(client) ?? [])
    .filter(({ node, positions }) => node === partition.leader || positions.has(key))
    .map(({ agoMs, isReadCommitted, positions, mayIncludeMore }) => {
      const { offset = null, delivery = null, ...position } = positions.get(key) ?? { agoMs: null }
      const includedAgoMs = position.agoMs ?? (mayIncludeMore ? agoMs : null)
      return { agoMs, isReadCommitted, includedAgoMs, offset, delivery }
    })
  type Seen = (typeof seen)[number]
  const holdsNext = ({ delivery }: Seen) =>
    delivery !== null && delivery.from <= next && next < delivery.to
  const isInUse = (one: Seen) => holdsNext(one) || (one.includedAgoMs ?? NEVER) < STILL_MS
  const distanceOf = (one: Seen) => (holdsNext(one) ? 0 : Math.abs((one.offset ?? NEVER) - next))
  const [best] = seen.sort(
    (a, b) =>
      Number(isInUse(b)) - Number(isInUse(a)) || distanceOf(a) - distanceOf(b) || a.agoMs - b.agoMs,
  )
  if (best === undefined) return null
  const deliveries = seen.flatMap(({ delivery }) => delivery ?? [])
  const repeats = deliveries.filter(({ from }) => from === best.delivery?.from)
  const loops = repeats.filter(({ times }) => times >= REPEATS_MIN)
  return {
    ...best,
    loopedAgoMs: loops.length === 0 ? null : Math.min(...loops.map(({ agoMs }) => agoMs)),
    hasGotRecords: deliveries.length > 0,
    timesInAll: repeats.reduce((sum, { times }) => sum + times, 0),
  }
}

/**
 * How long the leader had recorded fetches when the coordinator responded, which was earlier. The
 * correction is capped, because the leader's clock may be far ahead.
 */
function notedUntil(coordinatorMs: number, { nowMs, notedMs }: ReadingReport) {
  const delayMs = Math.min(Math.max(0, nowMs - coordinatorMs), STILL_MS)
  return Math.max(0, notedMs - delayMs)
}

export function notesOf(
  readings: ReadingReport[],
  members: MemberFacts[],
  { events, nowMs }: Pick<DiagnosisInputs, 'events' | 'nowMs'>,
): DiagnosisInputs['notes'] {
  const joins = events.filter(({ what }) => what === 'joined')
  const ages = new Map(joins.map(({ memberId, agoMs }) => [memberId, agoMs]))
  const oldestMs = Math.max(0, ...members.map(({ memberId }) => ages.get(memberId) ?? NEVER))
  return {
    forMs: Math.min(NEVER, ...readings.map((one) => notedUntil(nowMs, one))),
    isComplete: readings.every(
      (one) => notedUntil(nowMs, one) >= oldestMs || (one.isComplete && one.notedMs > WORK_MS_MAX),
    ),
    sharesClientId: readings.some(({ sharesClientId }) => sharesClientId),
  }
}
