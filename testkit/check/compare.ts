/**
 * Compares the items of one topic with those of a run without faults. A false alarm is worse than a
 * miss, so a field that has changed is ignored as long as the others still tell the items apart.
 */
import { grouped } from '../../actors/common/lists.ts'
import { type Item, RESULT } from './items.ts'

/** Whether a field counts. */
export type Counts = (field: string) => boolean

export type Expected = {
  items: Item[]
  /** The items that were there before the application started. */
  initial: Item[]
  counts: Counts
  /** The user has named the fields that count. */
  isNamed: boolean
  /** Only the last record of each key counts. */
  isTable: boolean
  /** The keys whose records must keep their order. */
  ordered: ReadonlySet<string>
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

/** In a table or a result, any other change may be a wrong sum. */
function isTimeOrRowNumber(items: readonly Item[], name: string): boolean {
  const numbers = items.map((item) => numberIn(item, name)).sort((a, b) => a - b)
  const [least = 0] = numbers
  const isTime = ({ fields }: Item) => /\d\d:\d\d|\d{4}-\d\d|^\d{10}/.test(fields.get(name) ?? '')
  const isRow = items.length > 1 && numbers.every((each, index) => each === least + index)
  return items.every(isTime) || isRow
}

/** The order of additions changes the last digits of a sum. */
const ROUNDING = 1e-9

/** A sum that has gone beyond the right one has counted something twice. One that falls short has missed something. */
function withSums(difference: Difference, initial: readonly Item[]): Difference {
  const { counts } = difference
  const lost = [...difference.lost]
  const [doubled, strange] = [[...difference.doubled], [] as Item[]]
  const differOnlyInSums = (a: Item, b: Item) =>
    a.key === b.key &&
    differingFields(a, b, counts).every(
      (name) => !Number.isNaN(numberIn(a, name) + numberIn(b, name)),
    )
  for (const odd of difference.strange) {
    // Rows that have nothing but numbers could belong to each other in many ways.
    const [right, other] = lost.filter((each) => differOnlyInSums(each, odd))
    const [sum] = right ? differingFields(right, odd, counts) : []
    if (right === undefined || other !== undefined || sum === undefined) {
      strange.push(odd)
      continue
    }
    const start = initial.find((each) => differOnlyInSums(each, right))
    const [wanted, from] = [numberIn(right, sum), start ? numberIn(start, sum) : 0]
    const share = (numberIn(odd, sum) - from) / (wanted - from)
    if (share < 1 - ROUNDING) continue
    lost.splice(lost.indexOf(right), 1)
    if (share > 1 + ROUNDING)
      doubled.push([{ ...odd, text: `${odd.text} instead of ${right.text}` }])
  }
  return { ...difference, lost, doubled, strange }
}

/** Compares states: the rows of a result, or the last record of each key. */
function compareStates(expected: Expected, all: readonly Item[]): Difference {
  const { items, initial, counts, isTable, isNamed } = expected
  const [wanted, found] = isTable ? [lastOfEachKey(items), lastOfEachKey(all)] : [items, all]
  const plain = matched(wanted, found, counts)
  const mayChange = (name: string) =>
    !isNamed &&
    isTimeOrRowNumber(wanted, name) &&
    (!isTable || isTimeOrRowNumber(wanted.slice(0, 1), name))
  const changed = withoutChangedFields(wanted, found, plain, mayChange)
  const earlier = byIdentity([...initial, ...items], changed.counts)
  const written = byIdentity(all, changed.counts)
  // An earlier state is no new item. It has either stayed, or replaced the right one.
  const strange = changed.strange.filter((item) => !earlier.has(identityOf(item, changed.counts)))
  const stale = (right: Item) =>
    isTable && written.has(identityOf(right, changed.counts))
      ? found.find((each) => each.key === right.key && !strange.includes(each))
      : undefined
  const doubled = [
    ...changed.doubled,
    ...changed.lost.flatMap((each) => stale(each) ?? []).map((each) => [each]),
  ]
  const lost = changed.lost.filter((each) => stale(each) === undefined)
  return withSums(
    { ...changed, lost, doubled, strange },
    isTable ? lastOfEachKey(initial) : initial,
  )
}

/** Duplicates may come at any time, so only the first copy of each record has a place in the order. */
function swappedIn({ items, ordered }: Expected, found: readonly Item[], counts: Counts): Item[][] {
  const ranks = new Map([...byIdentity(items, counts).keys()].map((each, rank) => [each, rank]))
  const latest = new Map<string, { rank: number; item: Item }>()
  const swapped: Item[][] = []
  for (const [identity, [item]] of byIdentity(found, counts)) {
    const rank = ranks.get(identity)
    if (item?.key == null || rank === undefined || !ordered.has(item.key)) continue
    const before = latest.get(item.key)
    if (before === undefined || before.rank < rank) latest.set(item.key, { rank, item })
    else if (before.item.place?.partition === item.place?.partition)
      swapped.push([before.item, item])
  }
  return swapped
}

export function compare(topic: string, expected: Expected, found: readonly Item[]): Difference {
  if (expected.isTable || topic === RESULT) return compareStates(expected, found)
  const { items, counts, isNamed } = expected
  const plain = matched(items, found, counts)
  const difference = withoutChangedFields(items, found, plain, () => !isNamed)
  return { ...difference, swapped: swappedIn(expected, found, difference.counts) }
}
