/**
 * Compares the items of one topic with those of a run without faults. A false alarm is worse than a
 * miss, so a field that has changed is ignored as long as the others still tell the items apart.
 */
import { grouped } from '../../../actors/common/lists.ts'
import { type Item, RESULT } from './items.ts'

/** Whether a field counts. */
export type Counts = (field: string) => boolean

export type Expected = {
  items: Item[]
  /** The items that were there before the application started. */
  initial: Item[]
  counts: Counts
  /** False for a field that the user has named, or whose values come from the input. */
  mayChange: Counts
  /** Only the last record of each key counts. */
  isTable: boolean
  /**
   * If a number of the input is negative, a wrong sum does not show its cause. It still breaks
   * exactly-once, and a duplicate is the usual reason.
   */
  sums: 'grow' | 'mustBeExact' | 'unclear'
  /** Each list must keep its order. */
  sequences: Item[][]
}

export type Difference = {
  lost: Item[]
  /** The copies of each item that is there too often. */
  doubled: Item[][]
  /** Pairs that have changed places, as they are stored. */
  swapped: Item[][]
  /** Items that a run without faults does not write. */
  strange: Item[]
  /** The fields that were compared. */
  counts: Counts
}

/** These bound the search for changed fields, which compares all items for each guess. */
const ITEMS_EXAMINED = 10
const GUESSES_MAX = 10

export const identityOf = ({ fields }: Item, counts: Counts): string =>
  JSON.stringify([...fields].filter(([name]) => counts(name)).sort(([a], [b]) => (a < b ? -1 : 1)))

const byIdentity = (items: readonly Item[], counts: Counts) =>
  grouped(items, (item) => identityOf(item, counts))

export const distinctIn = (items: readonly Item[], counts: Counts): number =>
  byIdentity(items, counts).size

export const lastOfEachKey = (items: readonly Item[]): Item[] => [
  ...new Map(items.map((item) => [item.key ?? item, item])).values(),
]

const differingFields = (a: Item, b: Item, counts: Counts): string[] =>
  [...new Set([...a.fields.keys(), ...b.fields.keys()])].filter(
    (name) => counts(name) && a.fields.get(name) !== b.fields.get(name),
  )

function matched(wanted: readonly Item[], found: readonly Item[], counts: Counts): Difference {
  const copies = byIdentity(found, counts)
  const [lost, doubled]: [Item[], Item[][]] = [[], []]
  for (const [identity, items] of byIdentity(wanted, counts)) {
    const same = copies.get(identity) ?? []
    copies.delete(identity)
    lost.push(...items.slice(same.length))
    if (same.length > items.length) doubled.push(same)
  }
  return { lost, doubled, swapped: [], strange: [...copies.values()].flat(), counts }
}

/** A counter in memory starts again with the application, and a time may have been the same in both runs. */
function withoutChangedFields(
  wanted: readonly Item[],
  found: readonly Item[],
  first: Difference,
  mayChange: Counts,
): Difference {
  const doubts = ({ lost, strange }: Difference) => lost.length + strange.length
  const distinct = distinctIn(wanted, first.counts)
  let best = first
  for (const odd of first.strange.slice(0, ITEMS_EXAMINED)) {
    if (!best.strange.includes(odd)) continue
    const { counts } = best
    const guesses = grouped(
      wanted.map((item) => differingFields(odd, item, counts)).sort((a, b) => a.length - b.length),
      String,
    )
    for (const [changed = []] of [...guesses.values()].slice(0, GUESSES_MAX)) {
      const fewer: Counts = (name) => counts(name) && !changed.includes(name)
      if (!changed.every(mayChange) || ![...odd.fields.keys()].some(fewer)) continue
      if (distinctIn(wanted, fewer) < distinct) continue
      const guess = matched(wanted, found, fewer)
      if (doubts(guess) < doubts(best)) best = guess
    }
  }
  return best
}

const numberIn = ({ fields }: Item, name: string): number => Number(fields.get(name) || Number.NaN)

/** Times in numbers lie close together. */
const TIME_SPREAD = 1.001

function isTime(items: readonly Item[], name: string): boolean {
  const numbers = items.map((item) => numberIn(item, name))
  const [first = 0] = numbers
  const isNear = (each: number) => each >= 1e9 && Math.max(each / first, first / each) < TIME_SPREAD
  const isDate = ({ fields }: Item) => /\d\d:\d\d|\d{4}-\d\d/.test(fields.get(name) ?? '')
  return numbers.every(isNear) || items.every(isDate)
}

/** A database skips numbers after a rollback, and gives new ones to duplicates. */
function isRowNumber(wanted: readonly Item[], found: readonly Item[], name: string): boolean {
  const numbers = wanted.map((item) => numberIn(item, name)).sort((a, b) => a - b)
  const [least = 0] = numbers
  return (
    /^value\.(1|_?id)$/.test(name) &&
    numbers.length > 1 &&
    numbers.every((each, index) => each === least + index) &&
    new Set(found.map((item) => numberIn(item, name))).size === found.length
  )
}

/** The order of additions changes the last digits of a sum. */
const ROUNDING = 1e-9

/** A sum that has gone beyond the right one has counted something twice. One that falls short has missed something. */
function withSums(
  difference: Difference,
  initial: readonly Item[],
  sums: Expected['sums'],
): Difference {
  const { counts } = difference
  const labelOf = (item: Item) =>
    `${item.key} ${identityOf(item, (name) => counts(name) && Number.isNaN(numberIn(item, name)))}`
  const [missing, starts] = [grouped(difference.lost, labelOf), grouped(initial, labelOf)]
  const [doubled, strange] = [[...difference.doubled], [] as Item[]]
  const lost = new Map(difference.lost.map((item) => [item, item]))
  for (const odd of difference.strange) {
    // Rows that have nothing but numbers could belong to each other in many ways.
    const [right = odd, other] = missing.get(labelOf(odd)) ?? []
    const [start] = starts.get(labelOf(odd)) ?? []
    const shares = differingFields(right, odd, counts).map((name) => {
      const from = start ? numberIn(start, name) : 0
      return (numberIn(odd, name) - from) / (numberIn(right, name) - from)
    })
    const all = (fits: (share: number) => boolean) => right !== odd && !other && shares.every(fits)
    const isExact = all((share) => Math.abs(share - 1) <= ROUNDING)
    const wrong = { ...odd, text: `${odd.text} instead of ${right.text}`, isSum: true }
    if (isExact || (sums !== 'unclear' && all((share) => share > 1 || sums === 'mustBeExact'))) {
      lost.delete(right)
      if (!isExact) doubled.push([wrong])
    } else if (sums === 'grow' && all((share) => share < 1)) lost.set(right, wrong)
    else strange.push(odd)
  }
  return { ...difference, lost: [...lost.values()], doubled, strange }
}

/** Compares states: the rows of a result, or the last record of each key. */
function compareStates(expected: Expected, all: readonly Item[]): Difference {
  const { items, initial, counts, isTable, sums } = expected
  const [wanted, found] = isTable ? [lastOfEachKey(items), lastOfEachKey(all)] : [items, all]
  // Any other change may be a wrong sum.
  const mayChange = (name: string) =>
    isTime([...wanted, ...found], name) || (!isTable && isRowNumber(wanted, found, name))
  const changed = withoutChangedFields(wanted, found, matched(wanted, found, counts), mayChange)
  const isAmong = (some: readonly Item[]) => {
    const known = byIdentity(some, changed.counts)
    return (item: Item) => known.has(identityOf(item, changed.counts))
  }
  const [isEarlier, wasWritten] = [isAmong([...initial, ...items]), isAmong(isTable ? all : [])]
  // An earlier state is no new item. It has either stayed, or replaced the right one.
  const stale = new Map(changed.strange.filter(isEarlier).map((each) => [each.key, each]))
  const replacing = (right: Item) => (wasWritten(right) ? stale.get(right.key) : undefined)
  const difference = {
    ...changed,
    lost: changed.lost.filter((each) => replacing(each) === undefined),
    doubled: [
      ...changed.doubled,
      ...changed.lost.flatMap((each) => replacing(each) ?? []).map((each) => [each]),
    ],
    strange: changed.strange.filter((each) => !isEarlier(each)),
  }
  return withSums(difference, isTable ? lastOfEachKey(initial) : initial, sums)
}

/** Duplicates may come at any time, so only the first copy of each record has a place in the order. */
function swappedIn({ sequences }: Expected, found: readonly Item[], counts: Counts): Item[][] {
  const copies = byIdentity(found, counts)
  return sequences.flatMap((sequence) => {
    const firsts = [...byIdentity(sequence, counts).keys()].flatMap(
      (each) => copies.get(each)?.[0] ?? [],
    )
    return firsts.flatMap((item, index) => {
      const [here, next] = [item.place, firsts[index + 1]]
      const isSwapped =
        here && next?.place?.partition === here.partition && next.place.offset < here.offset
      return isSwapped ? [[next, item]] : []
    })
  })
}

export function compare(topic: string, expected: Expected, found: readonly Item[]): Difference {
  if (expected.isTable || topic === RESULT) return compareStates(expected, found)
  const { items, counts, mayChange } = expected
  const plain = matched(items, found, counts)
  const difference = withoutChangedFields(items, found, plain, mayChange)
  return { ...difference, swapped: swappedIn(expected, found, difference.counts) }
}
