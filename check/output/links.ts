/** Learns which field in the lines of `--drive` is the id, and where the output has it. */
import { fieldsIn } from './expectations.ts'
import type { OutputItem, RunOutput } from './items.ts'

type Driven = { lines: readonly OutputItem[]; output: RunOutput }
export type Ids = { has(id: string): boolean }

/** Links a line of `--drive` to its items in one topic. */
export type InputLink = {
  lineField: string
  /** A numeric id may occur in any field by chance, so it counts only in this field. */
  itemField: string | undefined
  /** The fields of every acknowledgement, such as a status. A line without them reports an error. */
  marks: [field: string, value: string][]
  /** The lines of each id in the first run without faults. An order may be created, and then paid. */
  ids: Map<string, OutputItem[]>
  /** The number of lines in that run, including those without an id. */
  lineCount: number
  /** A `fixed` id means the same input in each run. `serial` ids shift if an input fails. */
  naming: 'fixed' | 'serial' | 'generated'
}

const FIELDS_MAX = 100

export const fieldValuesIn = (items: readonly OutputItem[]): string[] =>
  items.flatMap(({ fields }) => [...fields.values()])

const linesBy = (lines: readonly OutputItem[], field: string) => [
  ...Map.groupBy(lines, ({ fields }) => fields.get(field) ?? ''),
]

export function idOf(item: OutputItem, ids: Ids, field: string | undefined): string | undefined {
  const values = field === undefined ? fieldValuesIn([item]) : [item.fields.get(field) ?? '']
  return values.find((value) => ids.has(value))
}

/** Other lines are greetings, or report input that produces no output. */
function tracedIds({ lines, output }: Driven, field: string): InputLink['ids'] {
  const values = new Set(fieldValuesIn([...output.values()].flat()))
  return new Map(linesBy(lines, field).filter(([id]) => id !== '' && values.has(id)))
}

function namingOf(ids: readonly string[], again: Ids): InputLink['naming'] {
  if (!ids.every((id) => again.has(id))) return 'generated'
  const numbers = ids.map(Number)
  return Math.max(...numbers) - Math.min(...numbers) === ids.length - 1 ? 'serial' : 'fixed'
}

/** @returns the links by this field, each with the number of ids that it finds in the topic */
function linksBy(lineField: string, topic: string, first: Driven, second: Driven) {
  const [ids, again] = [tracedIds(first, lineField), tracedIds(second, lineField)]
  if (ids.size < 2 || ids.size !== again.size) return []
  const [items = [], itemsAgain = []] = [first, second].map(({ output }) => output.get(topic))
  const lines = [...ids.values(), ...again.values()].flat()
  // Other numbers may be times that were the same in both runs.
  const isMark = ([name, value]: [string, string]) =>
    /^(\D*|2\d\d)$/.test(value) && lines.every(({ fields }) => fields.get(name) === value)
  const marks = [...(lines[0]?.fields ?? [])].filter(isMark)
  const link = {
    lineField,
    marks,
    ids,
    lineCount: first.lines.length,
    naming: namingOf([...ids.keys()], again),
  }
  const areNumbers = [...ids.keys()].every((id) => !Number.isNaN(Number(id)))
  return (areNumbers ? fieldsIn(items).slice(0, FIELDS_MAX) : [undefined]).map((itemField) => {
    const countIn = (some: OutputItem[], among: Ids) =>
      new Set(some.flatMap((item) => idOf(item, among, itemField) ?? [])).size
    const count = Math.min(countIn(items, ids), countIn(itemsAgain, again))
    // A few counts or amounts may equal some of the ids.
    const isByChance =
      areNumbers && count < ids.size && !items.every((item) => idOf(item, ids, itemField))
    return { ...link, itemField, found: isByChance ? 0 : count }
  })
}

export function withMost<T>(all: readonly T[], scoreOf: (each: T) => number): T[] {
  const scores = all.map(scoreOf)
  const most = Math.max(...scores)
  return all.filter((_, index) => scores[index] === most)
}

/** @returns the best links of each topic that has any */
export function learnLinks(first: Driven, second: Driven): Map<string, InputLink[]> {
  const links = new Map<string, InputLink[]>()
  const fields = fieldsIn(first.lines).slice(0, FIELDS_MAX)
  for (const topic of first.output.keys()) {
    const all = fields
      .flatMap((field) => linksBy(field, topic, first, second))
      .filter(({ found }) => found > 0)
    const finest = withMost(
      withMost(all, ({ found }) => found),
      ({ ids }) => ids.size,
    )
    if (finest.length > 0)
      links.set(
        topic,
        withMost(finest, ({ naming }) => Number(naming === 'fixed')),
      )
  }
  return links
}

/** The ids for which all lines have arrived, with those lines. */
export function acknowledgedIds(link: InputLink, lines: readonly OutputItem[]): InputLink['ids'] {
  const { marks, lineField, ids, naming, itemField } = link
  const shortest = (all: Iterable<{ length: number }>) =>
    Math.min(...Array.from(all, ({ length }) => length))
  const hasDigit = (id: string) => /\d/.test(id)
  const [fewestLines, fewestCharacters] = [shortest(ids.values()), shortest(ids.keys())]
  const haveDigits = [...ids.keys()].every(hasDigit)
  function isAcknowledged([id, { length }]: [string, OutputItem[]]): boolean {
    if (naming === 'fixed') return length >= (ids.get(id)?.length ?? Number.POSITIVE_INFINITY)
    // After an error, a script may print `null` or a message in place of an id.
    const hasForm =
      itemField === undefined ? id.length >= fewestCharacters : !Number.isNaN(Number(id))
    return length >= fewestLines && hasForm && (hasDigit(id) || !haveDigits)
  }
  const marked = lines.filter(({ fields }) =>
    marks.every(([name, value]) => fields.get(name) === value),
  )
  return new Map(linesBy(marked, lineField).filter(isAcknowledged))
}
