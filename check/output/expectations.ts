/** Derives the expected output from two runs without faults, and the fields that vary anyway. */
import { UserError } from '../../util/user-error.ts'
import type { Expectation, RecordPlace } from '../model/types.ts'
import { compareOutput } from './compare.ts'
import { describeItem, type OutputItem, RESULT, type RunOutput, type Sources } from './items.ts'
import { distinctIn, type ExpectedOutput, type FieldFilter, lastOfEachKey } from './matching.ts'

type Runs = {
  first: RunOutput
  second: RunOutput
  initial: RunOutput
  /** The records that the application reads. */
  input: readonly OutputItem[]
  sources: Sources
  identity: readonly string[]
  expect: Expectation
  isTable(topic: string): boolean
  /** Set with `--drive`. In these topics, the acknowledged ids identify the items. */
  linked?: ReadonlyMap<string, unknown> | undefined
}

const FIELDS_SHOWN = 12

export const fieldsIn = (items: readonly OutputItem[]): string[] => [
  ...new Set(items.flatMap(({ fields }) => [...fields.keys()])),
]

/** `id` is short for `value.id`, and `key` stands for all fields of the key. */
const isNamedBy = (field: string, name: string): boolean =>
  [name, `value.${name}`].some((whole) => field === whole || field.startsWith(`${whole}.`))

function stableFields(first: readonly OutputItem[], second: readonly OutputItem[]): FieldFilter {
  const values = (items: readonly OutputItem[], name: string) =>
    JSON.stringify(items.map(({ fields }) => fields.get(name)).sort())
  const varying = new Set(
    fieldsIn([...first, ...second]).filter((name) => values(first, name) !== values(second, name)),
  )
  return (name) => !varying.has(name)
}

/** Kafka orders only within a partition, so inputs from different partitions have no fixed order. */
function sequencesOf(items: readonly OutputItem[], { input, sources }: Runs): OutputItem[][] {
  const partitionOf = (place?: RecordPlace) => place && `${place.topic} ${place.partition}`
  const hasOneSource = new Set(input.map(({ place }) => partitionOf(place))).size <= 1
  const originOf = (item: OutputItem) => (hasOneSource ? '' : partitionOf(sources.of(item)))
  const known = items.filter((item) => item.key !== null && originOf(item) !== undefined)
  return [
    ...Map.groupBy(
      known,
      (item) => `${originOf(item)} ${item.place?.partition} ${item.key}`,
    ).values(),
  ]
}

function sumsOf({ input, expect }: Runs): ExpectedOutput['sums'] {
  const hasNegative = input.some(({ fields }) =>
    [...fields.values()].some((each) => Number(each) < 0),
  )
  if (!hasNegative) return 'grow'
  return expect === 'exactly-once' ? 'mustBeExact' : 'unclear'
}

function reject(topic: string, why: string, advice: string): never {
  throw new UserError(`two runs without faults cannot be compared in ${topic}: ${why}. ${advice}`)
}

function expectedIn(topic: string, runs: Runs): ExpectedOutput {
  const [items = [], again = [], initial = []] = [runs.first, runs.second, runs.initial].map(
    (output) => output.get(topic),
  )
  const isTable = runs.isTable(topic)
  const [first, second] = isTable ? [lastOfEachKey(items), lastOfEachKey(again)] : [items, again]
  if (first.length !== second.length) {
    const advice =
      topic === RESULT
        ? 'Empty the database with --before'
        : `If the application keeps files or a database, reset them with --before; or leave the topic out with --ignore ${topic}`
    reject(topic, `the first has ${first.length} entries, and the second ${second.length}`, advice)
  }
  const fields = fieldsIn(items)
  const named: FieldFilter = (field) => runs.identity.some((name) => isNamedBy(field, name))
  const isNamed = fields.some(named)
  const isCompared = isNamed ? named : stableFields(first, second)
  const copied = new Set(
    fields.filter((name) => items.every((each) => runs.sources.has(each.fields.get(name)))),
  )
  const expected = {
    items,
    initial,
    isCompared,
    mayChange: (name: string) => !isNamed && !copied.has(name),
    isTable,
    sums: sumsOf(runs),
    // The order of requests from outside is unknown.
    sequences: runs.linked ? [] : sequencesOf(items, runs),
  }
  const { lost, doubled, unexpected, swapped, ...found } = compareOutput(topic, expected, again)
  const advice = `Name a field that identifies each with --identity; there are ${fields.slice(0, FIELDS_SHOWN).join(', ')}`
  const [differing] = [...lost, ...doubled.flat(), ...unexpected]
  if (differing !== undefined) reject(topic, `only one has ${describeItem(differing)}`, advice)
  const isAlike = first.length > 1 && distinctIn(first, found.isCompared) === 1
  const isAnonymous = !fields.some(found.isCompared) || (isAlike && !fields.every(found.isCompared))
  if (isAnonymous && !runs.linked?.has(topic))
    reject(topic, 'no field both tells the entries apart and stays the same', advice)
  // A sum that differs in each run would hide every fault.
  const sum = fields.find((name) => !found.isCompared(name) && hasGrown(first, second, name))
  if (sum !== undefined && !isNamed && (isTable || topic === RESULT))
    reject(topic, `${sum} has grown from the first to the second`, 'Reset the state with --before')
  return { ...expected, isCompared: found.isCompared, ...(swapped.length > 0 && { sequences: [] }) }
}

/** If nothing resets a database, its sums are twice as large after the second run. */
function hasGrown(
  first: readonly OutputItem[],
  second: readonly OutputItem[],
  name: string,
): boolean {
  const total = (items: readonly OutputItem[]) =>
    items.reduce((sum, { fields }) => sum + Number(fields.get(name) ?? 0), 0)
  return total(first) !== 0 && total(second) === 2 * total(first)
}

/** @throws UserError if the runs differ in a way that would hide faults, or look like them */
export function expectationsOf(runs: Runs): Map<string, ExpectedOutput> {
  const { first, second, identity } = runs
  const fields = fieldsIn([...first.values()].flat())
  const unknown = identity.find((name) => !fields.some((field) => isNamedBy(field, name)))
  if (unknown !== undefined) {
    const known = fields.slice(0, FIELDS_SHOWN).join(', ')
    throw new UserError(`--identity ${unknown}: the output has no such field; it has ${known}`)
  }
  const topics = new Set([...first.keys(), ...second.keys()])
  return new Map([...topics].map((topic) => [topic, expectedIn(topic, runs)]))
}
