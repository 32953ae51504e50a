/** Compares states: the rows of a result, or the last record of each key. */
import type { OutputItem } from './items.ts'
import {
  byIdentity,
  type Difference,
  differingFields,
  type ExpectedOutput,
  itemIdentity,
  lastOfEachKey,
  matchDespiteChanges,
} from './matching.ts'

export const numberIn = ({ fields }: OutputItem, name: string): number =>
  Number(fields.get(name) || Number.NaN)

/** Numeric timestamps are close together. */
const TIME_SPREAD = 1.001

function isTime(items: readonly OutputItem[], name: string): boolean {
  const numbers = items.map((item) => numberIn(item, name))
  const [first = 0] = numbers
  const isNear = (each: number) => each >= 1e9 && Math.max(each / first, first / each) < TIME_SPREAD
  const isDate = ({ fields }: OutputItem) => /\d\d:\d\d|\d{4}-\d\d/.test(fields.get(name) ?? '')
  return numbers.every(isNear) || items.every(isDate)
}

/** A database skips numbers after a rollback, and gives new ones to duplicates. */
function isRowNumber(
  wanted: readonly OutputItem[],
  found: readonly OutputItem[],
  name: string,
): boolean {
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

/** @param shares - the progress of each sum in a row: 0 is its start, and 1 its expected value */
function classifySums(shares: readonly number[], sums: ExpectedOutput['sums']) {
  if (shares.every((share) => Math.abs(share - 1) <= ROUNDING)) return 'right'
  if (sums === 'unclear') return 'unclear'
  if (sums === 'mustBeExact' || shares.every((share) => share > 1)) return 'doubled'
  return shares.every((share) => share < 1) ? 'lost' : 'unclear'
}

/** Pairs each unexpected row with the missing one that differs from it only in numbers. */
function explainBySums(
  difference: Difference,
  initial: readonly OutputItem[],
  sums: ExpectedOutput['sums'],
): Difference {
  const { isCompared } = difference
  const labelOf = (item: OutputItem) =>
    `${item.key} ${itemIdentity(item, (name) => isCompared(name) && Number.isNaN(numberIn(item, name)))}`
  const [missing, starts] = [Map.groupBy(difference.lost, labelOf), Map.groupBy(initial, labelOf)]
  const lost = new Map(difference.lost.map((item) => [item, item]))
  const doubled = [...difference.doubled]
  const unexpected: OutputItem[] = []
  for (const row of difference.unexpected) {
    const [right, other] = missing.get(labelOf(row)) ?? []
    // Rows with only numbers could be paired in many ways.
    if (right === undefined || other !== undefined) {
      unexpected.push(row)
      continue
    }
    const [start] = starts.get(labelOf(row)) ?? []
    const shares = differingFields(right, row, isCompared).map((name) => {
      const from = start ? numberIn(start, name) : 0
      return (numberIn(row, name) - from) / (numberIn(right, name) - from)
    })
    const outcome = classifySums(shares, sums)
    const wrong = { ...row, text: `${row.text} instead of ${right.text}`, isSum: true }
    if (outcome === 'unclear') unexpected.push(row)
    else if (outcome === 'lost') lost.set(right, wrong)
    else lost.delete(right)
    if (outcome === 'doubled') doubled.push([wrong])
  }
  return { ...difference, lost: [...lost.values()], doubled, unexpected }
}

/**
 * An earlier state of a key is not a new item. If it has replaced the expected state, it was written
 * twice. Otherwise the expected state is lost.
 */
function explainByEarlierStates(
  difference: Difference,
  earlier: readonly OutputItem[],
  written: readonly OutputItem[],
): Difference {
  const { isCompared, lost, doubled, unexpected } = difference
  function isAmong(some: readonly OutputItem[]) {
    const known = byIdentity(some, isCompared)
    return (item: OutputItem) => known.has(itemIdentity(item, isCompared))
  }
  const [isEarlier, wasWritten] = [isAmong(earlier), isAmong(written)]
  const stale = new Map(unexpected.filter(isEarlier).map((each) => [each.key, each]))
  const replacementOf = (right: OutputItem) =>
    wasWritten(right) ? stale.get(right.key) : undefined
  const replacements = lost.flatMap((each) => replacementOf(each) ?? [])
  return {
    ...difference,
    lost: lost.filter((each) => replacementOf(each) === undefined),
    doubled: [...doubled, ...replacements.map((each) => [each])],
    unexpected: unexpected.filter((each) => !isEarlier(each)),
  }
}

export function compareStates(expected: ExpectedOutput, all: readonly OutputItem[]): Difference {
  const { items, initial, isCompared, isTable, sums } = expected
  const stateOf = (some: readonly OutputItem[]) => (isTable ? lastOfEachKey(some) : some)
  const [wanted, found] = [stateOf(items), stateOf(all)]
  // Any other change may be a wrong sum.
  const mayChange = (name: string) =>
    isTime([...wanted, ...found], name) || (!isTable && isRowNumber(wanted, found, name))
  const matched = matchDespiteChanges(wanted, found, { isCompared, mayChange })
  const rest = explainByEarlierStates(matched, [...initial, ...items], isTable ? all : [])
  return explainBySums(rest, stateOf(initial), sums)
}
