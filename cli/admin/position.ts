/** Parses a position in a topic, as a user types it: an offset, a time, or one of its ends. */
import type { Client } from '../../runtime/client/client.ts'
import { committedOffsets } from '../../runtime/client/committed.ts'
import { type From, rangeOf } from '../../runtime/client/records.ts'
import { timeOf } from '../../runtime/client/time.ts'
import { parseDuration } from '../../util/duration.ts'
import { UserError } from '../../util/user-error.ts'
import { shellWord } from './names.ts'
import { POSITIONS } from './position-help.ts'
import { warn } from './with-client.ts'

const words = new Map<string, From>([
  ['beginning', 'earliest'],
  ['earliest', 'earliest'],
  ['start', 'earliest'],
  ['end', 'latest'],
  ['latest', 'latest'],
  ['-0', 'latest'],
])

/** From 2001 to 2286, times in milliseconds have 13 digits. */
const isLikeTime = (offset: number): boolean => String(offset).length === 13

/** @param now - for durations: `2h` means two hours ago */
export function fromOf(text: string, now: number): From {
  const word = words.get(text.toLowerCase())
  if (word !== undefined) return word
  if (/^-?\d+$/.test(text)) return Number(text)
  const ago = parseDuration(text)
  const time = ago === undefined ? timeOf(text) : now - ago
  if (time === undefined) {
    const advice = /:\d{4,5}$/.test(text)
      ? 'name a cluster with -b, and the source of samsa copy with --source'
      : `write ${POSITIONS}`
    throw new UserError(`${text} is not a place in a topic; ${advice}`)
  }
  // Negative times have other meanings in ListOffsets.
  return time < 0 ? 'earliest' : new Date(Math.floor(time))
}

/** @throws UserError if the range between start and end is empty */
export function placesOf(command: { from?: string; to?: string }) {
  const now = Date.now()
  const from = fromOf(command.from ?? 'beginning', now)
  const to = command.to === undefined ? undefined : fromOf(command.to, now)
  const isAlike = typeof from === typeof to && Number(from) < 0 === Number(to) < 0
  if (isAlike && Number(to) < Number(from)) {
    throw new UserError(`--to ${command.to} is before --from ${command.from}; exchange them`)
  }
  return { from, to }
}

/**
 * Rejects a position beyond the end of all chosen partitions. It would count as the end: a reader would
 * print nothing, and a group would skip all its records.
 */
export async function checkReached(
  client: Client,
  topic: string,
  place: { from: From; partition: readonly number[] | undefined },
): Promise<void> {
  const { from } = place
  const isOffset = typeof from === 'number' && from > 0
  const isFuture = from instanceof Date && from.getTime() > client.clock.now()
  if (!isOffset && !isFuture) return
  const { positions, ends } = await rangeOf(client, topic, place)
  if ([...positions].some(([partition, offset]) => offset < (ends.get(partition) ?? 0))) return
  if (typeof from !== 'number') {
    const time = new Date(from).toISOString()
    throw new UserError(`${time} is in the future; write an earlier time, or end`)
  }
  const end = Math.max(...positions.values())
  if (from <= end) return
  const hint = isLikeTime(from) ? `for a time, write ${new Date(from).toISOString()}` : 'write end'
  throw new UserError(`${topic} ends at offset ${end}, before ${from}; ${hint}`)
}

/** Like `auto.offset.reset`, the start position applies only where the group has no offset. */
export async function warnIfCommitted(
  client: Client,
  topic: string,
  command: { group?: string; from?: string; fromBeginning?: boolean },
) {
  const { group, from = command.fromBeginning && 'beginning' } = command
  if (group === undefined || !from) return
  if (!(await committedOffsets(client, group)).has(topic)) return
  const reset = `samsa groups reset ${shellWord(group)} --topic ${topic} --to ${shellWord(from)}`
  warn(`group ${group} continues at its committed offsets, not at ${from}; ${reset} moves it`)
}
