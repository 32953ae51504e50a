/** The names and colours of states. They are given by their keys (`observe/model/states.ts`). */
import type { EventEntity } from '../../../../runtime/observe/model/events.ts'
import { leavesOf } from '../../../../runtime/observe/model/states.ts'
import type { Tone } from '../../components/parts.tsx'

export const lastName = (path: string): string => path.slice(path.lastIndexOf('.') + 1)

export const spelled = (path: string): string => path.replaceAll('.', ' › ')

/** Names one of several parallel states: the first one that is not active in `other`, too. */
export function stateLabel(key: string, other = ''): string {
  const leaves = leavesOf(key)
  return spelled(leaves.find((leaf) => !leavesOf(other).includes(leaf)) ?? leaves[0] ?? '')
}

const tones: [Tone, RegExp][] = [
  [
    'bad',
    /offline|leaderless|leaderDied|dead|\bfenced|failed|refused$|rejected$|overdue|NotReady|Uncleanly/,
  ],
  [
    'pending',
    /^(prospective|candidate|unattached|resign|suspected|starting|recovery|loading|awaits|acquired)|\bpending|truncating|Rebalance|Assigning|Reconciling|Partitions$|^prepare|^ongoing/,
  ],
  ['leader', /^(leader|active\.)/],
  ['follower', /^(follower|standby)/],
  ['neutral', /^(empty|assigned|unheard|archived)/i],
]

export const toneOf = (key: string): Tone =>
  tones.find(([, pattern]) => pattern.test(leavesOf(key)[0] ?? ''))?.[0] ?? 'accent'

/** @example 'orders-0' */
export function entityName(entity: EventEntity): string {
  const { topic, partition, firstOffset, lastOffset, ...others } = entity
  const names = Object.values(others)
  if (topic !== undefined) names.push(partition === undefined ? topic : `${topic}-${partition}`)
  if (firstOffset !== undefined) names.push(`offsets ${firstOffset} to ${lastOffset}`)
  return names.join(' · ')
}

export const isSameEntity = (a: EventEntity, b: EventEntity): boolean =>
  Object.keys({ ...a, ...b }).every((field) => a[field] === b[field])

/** Puts `orders-2` before `orders-10`. */
export const byName = new Intl.Collator('en', { numeric: true })
