/** Pairs the items of a run with the expected items, by their fields. */
import type { OutputItem } from './items.ts'

export type FieldFilter = (field: string) => boolean

export type ExpectedOutput = {
  items: OutputItem[]
  /** The items that were there before the application started. */
  initial: OutputItem[]
  isCompared: FieldFilter
  /** False for a field that the user has named, or whose values come from the input. */
  mayChange: FieldFilter
  /** Only the last record of each key counts. */
  isTable: boolean
  /**
   * With negative input numbers, the cause of a wrong sum is unclear. It still breaks exactly-once.
   */
  sums: 'grow' | 'mustBeExact' | 'unclear'
  /** Each list must keep its order. */
  sequences: OutputItem[][]
}

export type Difference = {
  lost: OutputItem[]
  /** The copies of each duplicated item. */
  doubled: OutputItem[][]
  /** The reordered pairs, in their stored order. */
  swapped: OutputItem[][]
  /** Items that a run without faults does not write. */
  unexpected: OutputItem[]
  /** The fields that were compared. */
  isCompared: FieldFilter
}

/** These bound the search for changed fields, which compares all items for each guess. */
const ITEMS_EXAMINED = 10
const GUESSES_MAX = 10

export const itemIdentity = ({ fields }: OutputItem, isCompared: FieldFilter): string =>
  JSON.stringify(
    [...fields].filter(([name]) => isCompared(name)).sort(([a], [b]) => (a < b ? -1 : 1)),
  )

export const byIdentity = (items: readonly OutputItem[], isCompared: FieldFilter) =>
  Map.groupBy(items, (item) => itemIdentity(item, isCompared))

export const distinctIn = (items: readonly OutputItem[], isCompared: FieldFilter): number =>
  byIdentity(items, isCompared).size

export const lastOfEachKey = (items: readonly OutputItem[]): OutputItem[] => [
  ...new Map(items.map((item) => [item.key ?? item, item])).values(),
]

export const differingFields = (a: OutputItem, b: OutputItem, isCompared: FieldFilter): string[] =>
  [...new Set([...a.fields.keys(), ...b.fields.keys()])].filter(
    (name) => isCompared(name) && a.fields.get(name) !== b.fields.get(name),
  )

export function matchExactly(
  wanted: readonly OutputItem[],
  found: readonly OutputItem[],
  isCompared: FieldFilter,
): Difference {
  const copies = byIdentity(found, isCompared)
  const [lost, doubled]: [OutputItem[], OutputItem[][]] = [[], []]
  for (const [identity, items] of byIdentity(wanted, isCompared)) {
    const same = copies.get(identity) ?? []
    copies.delete(identity)
    lost.push(...items.slice(same.length))
    if (same.length > items.length) doubled.push(same)
  }
  return { lost, doubled, swapped: [], unexpected: [...copies.values()].flat(), isCompared }
}

const unmatchedIn = ({ lost, unexpected }: Difference): number => lost.length + unexpected.length

/** The sets of fields in which an item differs from the expected items, the smallest first. */
function guessChangedFields(
  item: OutputItem,
  wanted: readonly OutputItem[],
  isCompared: FieldFilter,
) {
  const all = wanted.map((right) => differingFields(item, right, isCompared))
  const distinct = new Map(all.map((fields) => [String(fields), fields]))
  return [...distinct.values()].sort((a, b) => a.length - b.length).slice(0, GUESSES_MAX)
}

/**
 * A fault may change a field that was constant without faults, such as a counter in memory. That is not a
 * loss. Ignore such fields if more items then match, and the other fields still identify the items.
 */
export function matchDespiteChanges(
  wanted: readonly OutputItem[],
  found: readonly OutputItem[],
  { isCompared, mayChange }: Pick<ExpectedOutput, 'isCompared' | 'mayChange'>,
): Difference {
  const distinct = distinctIn(wanted, isCompared)
  let best = matchExactly(wanted, found, isCompared)
  for (const item of best.unexpected.slice(0, ITEMS_EXAMINED)) {
    if (!best.unexpected.includes(item)) continue
    const soFar = best.isCompared
    for (const changed of guessChangedFields(item, wanted, soFar)) {
      const remains: FieldFilter = (name) => soFar(name) && !changed.includes(name)
      if (!changed.every(mayChange) || ![...item.fields.keys()].some(remains)) continue
      if (distinctIn(wanted, remains) < distinct) continue
      const guess = matchExactly(wanted, found, remains)
      if (unmatchedIn(guess) < unmatchedIn(best)) best = guess
    }
  }
  return best
}
