/** Notes the fetches and the failed joins of a group's clients, while somebody looks at the group. */
import type { Served } from '../../../../actors/connection/served.ts'
import type { Request } from '../../../../transport/protocol/api.ts'
import { errorName } from '../../../../transport/protocol/errors.ts'
import type { Fetch } from '../../../../transport/schemas/01-fetch.ts'
import type { Timer } from '../../../../transport/timers.ts'
import { hostOf } from '../../../client/group-members.ts'
import type { Observed } from '../../common/observed.ts'
import {
  type ClientName,
  type FetchFacts,
  keyOf,
  type RefusalFacts,
  type TopicPartition,
} from '../../model/groups.ts'

/** The time is kept instead of the age. */
type Timed<Facts> = Omit<Facts, 'agoMs'> & { atMs: number }

type Fetcher = Timed<Omit<FetchFacts, 'positions'>> & {
  positions: Map<string, TopicPartition & { offset: number; atMs: number }>
}

export type Watch = {
  phase: string
  /** The members' clients and the group's partitions, by their keys. Others are not noted. */
  clients: Set<string>
  partitions: Set<string>
  fetchers: Map<string, Fetcher>
  refusals: Map<string, Timed<RefusalFacts>>
  /** Since when each partition has looked the same. */
  standing: Map<
    string,
    { next: number; look: string; sinceMs: number; movedAtMs: number | undefined }
  >
}

type Running = { watch: Watch; timer: Timer; stop(): void }

const WATCH_MS = 15_000
const WATCHES_MAX = 16
const REFUSALS_MAX = 20
const READ_COMMITTED = 1

const joins = new Set([
  'JoinGroup',
  'ConsumerGroupHeartbeat',
  'ShareGroupHeartbeat',
  'StreamsGroupHeartbeat',
])
/** Clients get over these by themselves, and denials are recorded with their reason. */
const passing = /COORDINATOR|AUTHORIZATION|MEMBER_ID|MEMBER_EPOCH|^REBALANCE_IN_PROGRESS$/

export const clientKey = ({ clientId, host }: ClientName): string => `${host} ${clientId}`

const clientOf = ({ caller }: Served): ClientName => ({
  clientId: caller.clientId ?? '',
  host: hostOf(caller.clientAddress),
})

function fetcherOf({ clients, fetchers }: Watch, served: Served, atMs: number) {
  const client = clientOf(served)
  const key = clientKey(client)
  if (!clients.has(key)) return undefined
  const positions = fetchers.get(key)?.positions ?? new Map()
  const fetcher: Fetcher = { ...client, atMs, positions, isReadCommitted: false, hasSession: true }
  fetchers.set(key, fetcher)
  return fetcher
}

function noteFetch({ loader, clock }: Observed, watch: Watch, served: Served): void {
  const atMs = clock.now()
  const fetcher = fetcherOf(watch, served, atMs)
  if (fetcher === undefined) return
  const { topics, isolationLevel, sessionEpoch } = served.request as Request<typeof Fetch>
  fetcher.isReadCommitted = isolationLevel === READ_COMMITTED
  fetcher.hasSession = sessionEpoch > 0
  for (const { topic: name, topicId, partitions } of topics) {
    const topic = name || (loader.image().topicById(topicId)?.name ?? '')
    for (const { partition, fetchOffset: offset } of partitions) {
      const key = keyOf({ topic, partition })
      if (watch.partitions.has(key)) fetcher.positions.set(key, { topic, partition, offset, atMs })
    }
  }
}

function noteJoin({ refusals }: Watch, served: Served, atMs: number): void {
  const { errorCode = 0 }: { errorCode?: number } = served.answer ?? {}
  const error = errorName(errorCode)
  if (passing.test(error)) return
  const client = clientOf(served)
  refusals.delete(clientKey(client))
  if (errorCode === 0 || refusals.size >= REFUSALS_MAX) return
  refusals.set(clientKey(client), { ...client, api: served.api.name, error, atMs })
}

function begin(observed: Observed, group: string): Omit<Running, 'timer'> {
  const watch: Watch = {
    phase: '',
    clients: new Set(),
    partitions: new Set(),
    fetchers: new Map(),
    refusals: new Map(),
    standing: new Map(),
  }
  const stop = observed.served.listen((served) => {
    const { name } = served.api
    const { groupId }: { groupId?: unknown } = served.request
    if (name === 'Fetch') noteFetch(observed, watch, served)
    else if (groupId !== group) return
    else if (name === 'ShareFetch') fetcherOf(watch, served, observed.clock.now())
    else if (joins.has(name)) noteJoin(watch, served, observed.clock.now())
  })
  return { watch, stop }
}

const watches = new WeakMap<Observed, Map<string, Running>>()

/** The watch ends by itself unless this is called again soon. */
export function watchOf(observed: Observed, group: string): Watch {
  const { clock } = observed
  const running = watches.get(observed) ?? new Map<string, Running>()
  watches.set(observed, running)
  function end(name: string): void {
    const ended = running.get(name)
    running.delete(name)
    ended?.stop()
    if (ended !== undefined) clock.clearTimeout(ended.timer)
  }

  const known = running.get(group)
  if (known !== undefined) clock.clearTimeout(known.timer)
  else if (running.size >= WATCHES_MAX) end([...running.keys()][0] ?? '')
  const { watch, stop } = known ?? begin(observed, group)
  // The first entry is the one that was not asked for longest.
  running.delete(group)
  running.set(group, { watch, stop, timer: clock.setTimeout(() => end(group), WATCH_MS) })
  return watch
}
