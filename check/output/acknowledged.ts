/** With `--drive`, only acknowledged input must arrive, so only items with such ids are compared. */
import { compareOutput } from './compare.ts'
import { fieldsIn } from './expectations.ts'
import type { OutputItem } from './items.ts'
import {
  acknowledgedIds,
  fieldValuesIn,
  type Ids,
  type InputLink,
  idOf,
  withMost,
} from './links.ts'
import { type Difference, type ExpectedOutput, matchExactly } from './matching.ts'
import { numberIn } from './states.ts'

type Compared = { topic: string; expected: ExpectedOutput; found: readonly OutputItem[] }

type View = ReturnType<typeof viewOf>

const withIds = (items: readonly OutputItem[], ids: Ids, { itemField }: InputLink): OutputItem[] =>
  items.map((item) => ({ ...item, acknowledged: idOf(item, ids, itemField) }))
const hasId = ({ acknowledged }: OutputItem) => acknowledged !== undefined
const linesIn = (ids: InputLink['ids']) => [...ids.values()].flat().length

function viewOf(compared: Compared, link: InputLink, lines: readonly OutputItem[]) {
  const ids = acknowledgedIds(link, lines)
  const byId = (items: readonly OutputItem[], among: Ids) =>
    Map.groupBy(withIds(items, among, link), (item) => item.acknowledged)
  const [right, found] = [byId(compared.expected.items, link.ids), byId(compared.found, ids)]
  return {
    ...{ ...compared, link, ids },
    /** No input has failed. */
    isWhole: lines.length >= link.lineCount && linesIn(ids) === linesIn(link.ids),
    /** The items of an id of the run without faults. */
    rightOf: (id: string) => right.get(id) ?? [],
    /** The items of an id of this run. */
    foundOf: (id: string) => found.get(id) ?? [],
  }
}

const compareWhole = ({ topic, expected, found, link, ids }: View) =>
  compareOutput(topic, { ...expected, items: withIds(expected.items, ids, link) }, found)

/** Each id must have the items that it had without faults. */
function compareFixed(view: View): Difference {
  const { topic, expected, found, link, ids } = view
  if (view.isWhole) return compareWhole(view)
  // A balance or a running number depends on the input that has failed.
  const isNumber = (name: string) =>
    expected.items.every((item) => !item.fields.has(name) || !Number.isNaN(numberIn(item, name)))
  const numbers = fieldsIn(expected.items).filter(
    (name) => name !== link.itemField && isNumber(name),
  )
  const isCompared = (name: string) => expected.isCompared(name) && !numbers.includes(name)
  // In a table, input that was not acknowledged may have replaced a record.
  const part = {
    ...expected,
    items: withIds(expected.items, ids, link).filter(hasId),
    isCompared,
    isTable: false,
  }
  return compareOutput(topic, part, withIds(found, ids, link).filter(hasId))
}

/**
 * Finds the id that the same input had without faults: the id with the most texts in common. A tie goes
 * to the id that lacks the fewest items, to avoid a false finding.
 */
function formerIdOf(id: string, { link, ids }: View, views: readonly View[]): string {
  const lines = ids.get(id) ?? []
  const textsOf = (items: OutputItem[]) =>
    new Set(fieldValuesIn(items).filter((value) => Number.isNaN(Number(value))))
  const texts = textsOf([...lines, ...views.flatMap((view) => view.foundOf(id))])
  const inCommon = ([former, own]: [string, OutputItem[]]) =>
    [...textsOf([...own, ...views.flatMap((view) => view.rightOf(former))])].filter((text) =>
      texts.has(text),
    ).length
  const lacking = (former: string) =>
    views.reduce(
      (sum, view) => sum + Math.max(0, view.rightOf(former).length - view.foundOf(id).length),
      0,
    )
  const alike = withMost([...link.ids], inCommon)
  const [[former = '', own = []] = []] = withMost(alike, ([each]) => -lacking(each))
  // Some of its lines are missing, so some of its items may be missing too.
  return own.length > lines.length ? '' : former
}

/** The ids differ between runs, so compare only their item counts and the texts that all share. */
function compareRenamed(view: View, views: readonly View[]): Difference {
  const { expected, link, ids, rightOf, foundOf } = view
  const sets = [...link.ids.keys()].map(rightOf).filter(({ length }) => length > 0)
  const [first = []] = sets
  const valuesOf = (items: OutputItem[], name: string) =>
    String(items.map(({ fields }) => fields.get(name)).sort())
  const common = fieldsIn(first).filter(
    (name) =>
      expected.isCompared(name) &&
      !/\d/.test(valuesOf(first, name)) &&
      sets.every((items) => valuesOf(items, name) === valuesOf(first, name)),
  )
  const labelled = (itemsOf: (id: string) => OutputItem[]) =>
    [...ids.keys()].flatMap((id) =>
      itemsOf(id).map((item) => ({
        ...item,
        acknowledged: id,
        fields: new Map(item.fields).set('id', id),
      })),
    )
  const wanted = labelled((id) => rightOf(formerIdOf(id, view, views)))
  const difference = matchExactly(
    wanted,
    labelled(foundOf),
    (name) => name === 'id' || common.includes(name),
  )
  const hasMoved = link.naming === 'serial' && [...ids.keys()].some((id) => !link.ids.has(id))
  if (difference.lost.length === 0 && view.isWhole && !hasMoved) return compareWhole(view)
  const most = Math.max(...sets.map(({ length }) => length))
  if (sets.every(({ length }) => length === most)) return difference
  return { ...difference, doubled: difference.doubled.filter(({ length }) => length > most) }
}

/** If some input has failed, a topic without ids cannot be checked, and is skipped. */
export function compareAcknowledged(
  topics: readonly Compared[],
  links: ReadonlyMap<string, InputLink[]>,
  lines: readonly OutputItem[],
): Difference[] {
  const views = topics.flatMap((each) =>
    (links.get(each.topic) ?? []).map((link) => viewOf(each, link, lines)),
  )
  function compareView(view: View): Difference {
    if (view.link.naming === 'fixed') return compareFixed(view)
    const others = views.filter(
      ({ topic, link }) => topic !== view.topic && link.lineField === view.link.lineField,
    )
    return compareRenamed(view, [view, ...others])
  }
  return topics.flatMap(({ topic, expected, found }) => {
    const differences = views.filter((view) => view.topic === topic).map(compareView)
    // Two fields may have been equal without faults, such as an id and a row number.
    const [best] = withMost(differences, ({ lost }) => -lost.length)
    return (
      best ?? (views.every(({ isWhole }) => isWhole) ? compareOutput(topic, expected, found) : [])
    )
  })
}
