/** Reads a topic as a member of a group, and commits what has been read. */
import { sleep, type Timer } from '../../util/timers.ts'
import type { Client } from './client.ts'
import { commitOffsets, offsetsToContinue } from './committed.ts'
import { type RecordChunk, readChunks } from './fetcher.ts'
import {
  type JoinedMember,
  joinGroup,
  leaveGroup,
  mustJoinAgain,
  startHeartbeats,
} from './member.ts'
import {
  type ReadRange,
  type ReceivedRecord,
  rangeOf,
  received,
  type StreamOptions,
} from './records.ts'

type GroupReading = Omit<StreamOptions, 'partition'> & {
  group: string
  max?: number | undefined
}

const RESERVE_MS = 200
const pause = ({ clock }: Client): Promise<void> => sleep(clock, RESERVE_MS)

/** A member must join before it can leave, so a stop waits for the initial rebalance delay. */
const JOIN_AFTER_STOP_MS = 5_000

/** @returns undefined if the reader was stopped, and the group still has not responded */
function joinUnlessStopped(client: Client, topic: string, options: GroupReading, earlier?: string) {
  const { clock } = client
  return new Promise<JoinedMember | undefined>((resolve, reject) => {
    let timer: Timer
    function look() {
      timer = options.isStopped?.()
        ? clock.setTimeout(() => resolve(undefined), JOIN_AFTER_STOP_MS)
        : clock.setTimeout(look, RESERVE_MS)
    }
    look()
    joinGroup(client, options.group, topic, earlier)
      .finally(() => clock.clearTimeout(timer))
      .then(resolve, reject)
  })
}

/**
 * Starts at the committed offsets, or else at `from`. That position is committed at once, since the
 * next member may have another `from`.
 */
async function startOf(
  client: Client,
  topic: string,
  member: JoinedMember,
  options: GroupReading,
  isOver: () => boolean,
): Promise<Pick<ReadRange, 'positions' | 'ends'>> {
  const { group, partitions } = member
  if (partitions.length === 0) return { positions: new Map(), ends: new Map() }
  const committed = await offsetsToContinue(client, group, { topic, partitions, isOver })
  const { positions, ends } = await rangeOf(client, topic, { ...options, partition: partitions })
  const fresh = new Map([...positions].filter(([partition]) => !committed.has(partition)))
  // A member that was stopped while it joined has read nothing, so it must not move the group.
  if (fresh.size > 0 && !options.isStopped?.()) {
    await commitOffsets(client, member, new Map([[topic, fresh]]))
  }
  return { positions: new Map([...positions, ...committed]), ends }
}

/** A chunk is committed when the next one is requested, so records are read at least once. */
export async function* readAsMember(
  { fork }: Client,
  topic: string,
  options: GroupReading,
): AsyncGenerator<ReceivedRecord[], void> {
  const client = fork()
  try {
    for await (const { partition, entries } of chunksAsMember(client, topic, options)) {
      yield entries.map((entry) => received(partition, entry))
    }
  } finally {
    client.close()
  }
}

/** As `readAsMember`, for a client that nothing else uses, because its fetches wait. */
export async function* chunksAsMember(
  client: Client,
  topic: string,
  options: GroupReading,
): AsyncGenerator<RecordChunk, void> {
  const { follow = false, isolation = 'read_uncommitted', isStopped } = options
  let left = options.max ?? Number.POSITIVE_INFINITY
  let member = await joinUnlessStopped(client, topic, options)
  try {
    while (member !== undefined) {
      const heartbeats = startHeartbeats(client, member)
      try {
        const isOver = () => heartbeats.isOver() || isStopped?.() === true
        const { positions, ends } = await startOf(client, topic, member, options, isOver)
        const until = follow ? undefined : ends
        const reading = { ...options, topic, positions, ends: until, isolation, isStopped: isOver }
        for await (const chunk of readChunks(client, reading)) {
          const { partition, entries } = chunk
          const some = entries.slice(0, left)
          left -= some.length
          const next = entries[some.length]?.offset ?? chunk.next
          yield { partition, entries: some, next }
          await commitOffsets(client, member, new Map([[topic, new Map([[partition, next]])]]))
          if (left <= 0) return
        }
        // Without partitions, the member stays as a reserve for the others.
        const isReserve = follow && member.partitions.length === 0
        while (isReserve && !isOver()) await pause(client)
        if (!heartbeats.isOver()) return
      } catch (why) {
        if (!mustJoinAgain(why)) throw why
      } finally {
        heartbeats.end()
      }
      if (isStopped?.()) return
      member = await joinUnlessStopped(client, topic, options, member.memberId)
    }
  } finally {
    // The offsets are committed. If this fails, the member's session only ends later.
    if (member !== undefined) await leaveGroup(client, member).catch(() => {})
  }
}
