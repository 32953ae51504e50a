/** Checks a value against a schema, and names the first field that is wrong. */
import { Validator } from '@cfworker/json-schema'
import { type Json, JsonNumber, type JsonObject, printJson } from '../model/json-text.ts'
import { InvalidValue } from '../model/schema.ts'
import { isUpper, type LimitKeyword, limitKeywords, type Rules } from './rules.ts'
import {
  compareNumbers,
  describedPath,
  integerIn,
  isMultiple,
  jsonKeyOf,
  jsonTypeOf,
  pathTo,
  shortJson,
} from './values.ts'
import { GaveUp, startWork, type WorkBudget } from './work.ts'

/** As in RFC 1123. The library's `hostname` would reject `db--primary`, by the rules for international names. */
const LABEL = '[a-zA-Z0-9]([a-zA-Z0-9-]{0,61}[a-zA-Z0-9])?'

/** The formats that Confluent's serializer checks. Longer texts pass, as the checks backtrack. */
const checkedFormats = new Map(
  [
    ...['date', 'time', 'date-time', 'duration', 'email', 'ipv4', 'ipv6', 'uuid'],
    ...['uri', 'uri-reference', 'json-pointer'],
  ].map((format) => [format, new Validator({ format })]),
).set('hostname', new Validator({ pattern: `^(?=.{1,253}$)${LABEL}(\\.${LABEL})*$` }))
const FORMAT_LENGTH_MAX = 2_000
const SHOWN_MAX = 10

type Site = { json: Json; key: string | number; depth: number; above?: Site }
/** The text is a function, because most faults belong to branches that do not count. */
type Fault = { place: Site; says(): string; isOfType?: true }
type Run = {
  work: WorkBudget
  /** Strings that stand for integers beyond 2^53. */
  integers: Site[]
}
/** The properties or items that a schema has checked, for `unevaluatedProperties` and its like. */
type Seen = (string | number)[]
type Check = (run: Run, rules: Rules, place: Site, seen: Seen) => Fault | undefined

const pathOf = ({ above, key }: Site): string => (above ? pathTo(pathOf(above), key) : '')
const shown = (json: Json): string => shortJson(printJson(json))
const within = (above: Site, key: string | number, json: Json): Site => ({
  json,
  key,
  above,
  depth: above.depth + 1,
})

function firstFault<Item>(items: Iterable<Item>, test: (item: Item) => Fault | undefined) {
  for (const item of items) {
    const fault = test(item)
    if (fault !== undefined) return fault
  }
  return undefined
}

const check: Check = (run, rules, given, seen) => {
  if (rules.source === false) return { place: given, says: () => 'is not allowed' }
  // A closure for `deeper` would cost as much as the check of a plain value.
  run.work.enter()
  const { types } = rules
  const isForNumber =
    typeof given.json === 'string' &&
    types?.has('string') === false &&
    (types.has('integer') || types.has('number'))
  const integer = isForNumber ? integerIn(given.json) : undefined
  const place = integer ? { ...given, json: integer } : given
  if (integer) run.integers.push(place)
  const own: Seen = []
  let fault: Fault | undefined
  for (const each of checksOf(rules)) fault ??= each(run, rules, place, own)
  run.work.read(own.length)
  if (fault === undefined) for (const key of own) seen.push(key)
  run.work.leave()
  return fault
}

/** Checks a schema that need not match. */
const attempt: Check = (run, rules, place, seen) => {
  const { length } = run.integers
  const fault = check(run, rules, place, seen)
  if (fault !== undefined) run.integers.length = length
  return fault
}

const checkType: Check = ({ work }, { types }, place) => {
  const { json } = place
  if (json instanceof JsonNumber) work.read(json.digits.length)
  const type = jsonTypeOf(json)
  if (!types || types.has(type) || (type === 'integer' && types.has('number'))) return undefined
  const says = () => `must be of type ${[...types].join(' or ')}, but is ${shown(json)}`
  return { place, says, isOfType: true }
}

const checkValue: Check = ({ work }, rules, place) => {
  if (rules.enum === undefined && rules.const === undefined) return undefined
  const key = jsonKeyOf(place.json)
  work.spend(key.length / 2)
  const differs = rules.const !== undefined && rules.const !== key
  if (!differs && rules.enum?.has(key) !== false) return undefined
  const says = () => {
    const keys = differs ? [rules.const] : [...(rules.enum ?? [])]
    const listed = keys.slice(0, SHOWN_MAX).join(', ') + (keys.length > SHOWN_MAX ? ', …' : '')
    return `must be ${keys.length > 1 ? 'one of ' : ''}${shortJson(listed)}, but is ${shortJson(key)}`
  }
  return { place, says }
}

const checkNumber: Check = ({ work }, rules, place) => {
  const { json } = place
  if (!(json instanceof JsonNumber)) return undefined
  const fault = (wanted: string, { digits }: JsonNumber): Fault => ({
    place,
    says: () => `must be ${wanted} ${shortJson(digits)}, but is ${shown(json)}`,
  })
  for (const name of limitKeywords.number) {
    const limit = rules[name]
    if (limit === undefined) continue
    work.read(limit.digits.length)
    const beyond = compareNumbers(json, limit) * (isUpper(name) ? 1 : -1)
    if (name.startsWith('exclusive')) {
      if (beyond >= 0) return fault(isUpper(name) ? 'less than' : 'more than', limit)
    } else if (beyond > 0) return fault(isUpper(name) ? 'at most' : 'at least', limit)
  }
  const { multipleOf } = rules
  if (multipleOf === undefined) return undefined
  work.spend(10 + multipleOf.digits.length)
  return isMultiple(json, multipleOf) ? undefined : fault('a multiple of', multipleOf)
}

function checkCount(
  rules: Rules,
  names: readonly LimitKeyword[],
  place: Site,
  count: number,
  unit: string,
) {
  return firstFault(names, (name) => {
    if (rules[name] === undefined) return undefined
    const limit = Number(rules[name].digits)
    if (!(isUpper(name) ? count > limit : count < limit)) return undefined
    const says = () => `must have at ${isUpper(name) ? 'most' : 'least'} ${limit} ${unit}`
    return { place, says: () => `${says()}, but has ${count}` }
  })
}

const checkString: Check = ({ work }, rules, place) => {
  const { json } = place
  const { pattern, format = '', minLength, maxLength } = rules
  if (typeof json !== 'string') return undefined
  if (pattern !== undefined && !work.matches(pattern, json)) {
    return { place, says: () => `must match ${shortJson(pattern)}, but is ${shown(json)}` }
  }
  if (checkedFormats.has(format) && json.length <= FORMAT_LENGTH_MAX) {
    work.read(json.length)
    if (checkedFormats.get(format)?.is(json) === false) {
      return { place, says: () => `must have the format ${format}, but is ${shown(json)}` }
    }
  }
  if (minLength === undefined && maxLength === undefined) return undefined
  work.read(json.length)
  return checkCount(rules, limitKeywords.string, place, Array.from(json).length, 'characters')
}

function checkContains(run: Run, rules: Rules, place: Site, items: Site[], seen: Seen) {
  const { contains, minContains = new JsonNumber('1') } = rules
  if (contains === undefined) return undefined
  const found = items.filter((item) => attempt(run, contains, item, []) === undefined)
  for (const { key } of found) seen.push(key)
  const names = ['minContains', 'maxContains'] as const
  const unit = 'items that match "contains"'
  return checkCount({ ...rules, minContains }, names, place, found.length, unit)
}

function checkUnique({ work }: Run, items: Site[]) {
  const keys = new Set<string>()
  return firstFault(items, (place) => {
    const key = jsonKeyOf(place.json)
    work.spend(key.length / 2)
    if (keys.has(key)) return { place, says: () => 'repeats an earlier item' }
    return void keys.add(key)
  })
}

function childrenOf({ work }: Run, place: Site): Site[] {
  const { json } = place
  const children: Site[] = []
  if (json instanceof Map) json.forEach((each, key) => void children.push(within(place, key, each)))
  else if (Array.isArray(json))
    for (const each of json) children.push(within(place, children.length, each))
  work.spend(children.length)
  return children
}

const checkArray: Check = (run, rules, place, seen) => {
  if (!Array.isArray(place.json)) return undefined
  const { tuple, additionalItems } = rules
  const items = childrenOf(run, place)
  return (
    checkCount(rules, ['minItems', 'maxItems'], place, items.length, 'items') ??
    firstFault(items, (item) => {
      const own = tuple ? (tuple[Number(item.key)] ?? additionalItems) : rules.items
      if (own !== undefined) seen.push(item.key)
      return own && check(run, own, item, [])
    }) ??
    checkContains(run, rules, place, items, seen) ??
    (rules.uniqueItems ? checkUnique(run, items) : undefined)
  )
}

const checkProperty: Check = (run, rules, place, seen) => {
  const name = String(place.key)
  const { properties, patternProperties = [], additionalProperties, propertyNames } = rules
  const ofName =
    propertyNames && attempt({ ...run, integers: [] }, propertyNames, { ...place, json: name }, [])
  if (ofName) return { place, says: () => `has a name that ${ofName.says()}` }
  const named = properties?.get(name)
  if (named !== undefined && rules.patternProperties === undefined) {
    seen.push(name)
    return check(run, named, place, [])
  }
  const own = named === undefined ? [] : [named]
  for (const [pattern, each] of patternProperties) {
    if (run.work.matches(pattern, name)) own.push(each)
  }
  if (own.length === 0 && additionalProperties !== undefined) own.push(additionalProperties)
  if (own.length > 0) seen.push(name)
  return firstFault(own, (each) => check(run, each, place, []))
}

function checkRequired({ work }: Run, rules: Rules, place: Site, json: JsonObject) {
  const lacking = (names: Set<string>, reason: string) =>
    firstFault(names, (name) => {
      work.spend(1)
      if (json.has(name)) return undefined
      return { place: within(place, name, null), says: () => `is required${reason}` }
    })
  work.spend((rules.dependentRequired?.size ?? 0) + (rules.dependentSchemas?.size ?? 0))
  return (
    (rules.required && lacking(rules.required, '')) ??
    firstFault(rules.dependentRequired ?? [], ([name, names]) =>
      json.has(name) ? lacking(names, ` together with ${shortJson(name)}`) : undefined,
    )
  )
}

const checkObject: Check = (run, rules, place, seen) => {
  const { json } = place
  if (!(json instanceof Map)) return undefined
  return (
    firstFault(childrenOf(run, place), (child) => checkProperty(run, rules, child, seen)) ??
    checkRequired(run, rules, place, json) ??
    checkCount(rules, limitKeywords.object, place, json.size, 'properties') ??
    firstFault(rules.dependentSchemas ?? [], ([name, each]) =>
      json.has(name) ? check(run, each, place, seen) : undefined,
    )
  )
}

/** The branch that came furthest is most likely the one that the user meant. */
function closestFault(faults: Fault[], place: Site, keyword: string): Fault {
  const rank = (fault: Fault) => fault.place.depth * 2 + Number(!fault.isOfType)
  const best = faults.reduce<Fault | undefined>(
    (a, b) => (a && rank(a) >= rank(b) ? a : b),
    undefined,
  )
  if (best === undefined || (best.isOfType && best.place.depth === place.depth)) {
    return { place, says: () => `is ${shown(place.json)}, which matches no schema of ${keyword}` }
  }
  return { ...best, says: () => `${best.says()} (in the closest schema of ${keyword})` }
}

const checkUnions: Check = (run, rules, place, seen) =>
  firstFault(['anyOf', 'oneOf'] as const, (keyword) => {
    const branches = rules[keyword]
    if (branches === undefined) return undefined
    const { length } = run.integers
    // A string stays a string if a branch takes it as one.
    let isTakenAsItIs = false
    const faults = branches.flatMap((branch) => {
      const before = run.integers.length
      const fault = attempt(run, branch, place, seen)
      isTakenAsItIs ||= fault === undefined && run.integers.length === before
      return fault ?? []
    })
    const conversions = isTakenAsItIs ? run.integers.splice(length).length : 0
    const matches = branches.length - faults.length
    if (matches === 0) return closestFault(faults, place, keyword)
    if (keyword === 'anyOf' || matches - conversions <= 1) return undefined
    return { place, says: () => `must match only one schema of oneOf, but matches ${matches}` }
  })

const checkOthers: Check = (run, rules, place, seen) => {
  const { ref, allOf = [], not } = rules
  if (not !== undefined && attempt({ ...run, integers: [] }, not, place, []) === undefined) {
    return { place, says: () => 'must not match the schema of "not"' }
  }
  const chosen = rules.if && (attempt(run, rules.if, place, seen) ? rules.else : rules.then)
  return firstFault([ref, chosen, ...allOf], (each) => each && check(run, each, place, seen))
}

const checkUnevaluated: Check = (run, rules, place, seen) => {
  const own = Array.isArray(place.json) ? rules.unevaluatedItems : rules.unevaluatedProperties
  if (own === undefined) return undefined
  const evaluated = new Set(seen)
  return firstFault(childrenOf(run, place), (child) => {
    if (evaluated.has(child.key)) return undefined
    seen.push(child.key)
    return check(run, own, child, [])
  })
}

/** A check runs only for schemas that have one of its keywords. Those without keywords here run if the type allows it. */
const checks: [Check, ...(keyof Rules)[]][] = [
  [checkType],
  [checkValue, 'enum', 'const'],
  [checkNumber, ...limitKeywords.number, 'multipleOf'],
  [checkString, ...limitKeywords.string, 'pattern', 'format'],
  [checkArray],
  [checkObject],
  [checkUnions, 'anyOf', 'oneOf'],
  [checkOthers, 'ref', 'allOf', 'not', 'if'],
  [checkUnevaluated, 'unevaluatedItems', 'unevaluatedProperties'],
]
const checksByRules = new WeakMap<Rules, Check[]>()

const mayApply = (each: Check, { types }: Rules): boolean =>
  each === checkType || (types?.has(each === checkArray ? 'array' : 'object') ?? true)

function checksOf(rules: Rules): Check[] {
  const known = checksByRules.get(rules)
  if (known !== undefined) return known
  const needed = checks.flatMap(([each, ...names]) =>
    (names.length === 0 && mayApply(each, rules)) || names.some((name) => rules[name] !== undefined)
      ? each
      : [],
  )
  checksByRules.set(rules, needed)
  return needed
}

/**
 * @returns the value, with numbers in place of the strings that stand for large integers
 * @throws InvalidValue
 */
export function validated(rules: Rules, json: Json): Json {
  const run: Run = { work: startWork(), integers: [] }
  try {
    const fault = check(run, rules, { json, key: '', depth: 0 }, [])
    if (fault) throw new InvalidValue(`${describedPath(pathOf(fault.place))} ${fault.says()}`)
  } catch (why) {
    if (!(why instanceof GaveUp)) throw why
    throw new InvalidValue(`The value cannot be checked, because ${why.message}`)
  }
  for (const { above, key, json: integer } of run.integers) {
    if (above === undefined) return integer
    if (above.json instanceof Map) above.json.set(String(key), integer)
    else if (Array.isArray(above.json)) above.json[Number(key)] = integer
  }
  return json
}
