/**
 * The parts from which the kit declares its options. One declaration gives the TypeScript type, the
 * check for plain JavaScript and HTTP, and the schema in OpenAPI.
 *
 * Shapes only check: callers go on with the value that they were given. Declare them in functions, so
 * that a process builds only those that it uses.
 */

import * as v from 'valibot'
import { cutText } from './cut-text.ts'
import { nearestName } from './edit-distance.ts'
import { isDate, isPromise, isRegExp, outlineOf } from './platform/values.ts'
import { UserError } from './user-error.ts'

export type Shape<T = unknown> = v.GenericSchema<T>
export type ShapeFields = Record<string, Shape>
export type ValuesOf<Of extends ShapeFields> = v.InferInput<v.ObjectSchema<Of, undefined>>
/** The type of an object with the fields that this function declares. It keeps their comments. */
export type OptionsOf<Declare extends () => ShapeFields> = ValuesOf<ReturnType<Declare>>

/**
 * For `as` behind a field whose type has commented fields of its own. Without it, the published
 * declarations would spell that type out, and lose the comments.
 */
export type Optional<T> = v.OptionalSchema<Shape<T>, undefined>

type Issue = v.BaseIssue<unknown>

export const INT32_MAX = 2 ** 31 - 1
const CHARACTERS_SHOWN = 80
const NAMES_SHOWN = 30
const MISSING = 'is missing'

const shortened = (text: string): string => cutText(text, CHARACTERS_SHOWN, '...')

/** A value in a message: one short line, whatever it contains. */
export const shown = (value: unknown): string =>
  typeof value === 'string'
    ? JSON.stringify(shortened(value))
    : shortened(outlineOf(value).replace(/\s+/g, ' '))

const shownName = (name: unknown): string => shown(String(name)).slice(1, -1)

const isNot =
  (expected: string) =>
  ({ input }: Issue): string =>
    `${shown(input)} is not ${expected}`

/** Finds `isolation` for `isolationLevel`, `timeoutMs` for `timeout`, and `value` for `valeu`. */
function closestTo(given: string, names: readonly string[]): string | undefined {
  const text = shortened(given).toLowerCase()
  const overlaps = (name: string) =>
    Math.min(name.length, text.length) > 2 && (name.includes(text) || text.includes(name))
  const [longest] = names
    .filter((name) => overlaps(name.toLowerCase()))
    .sort((a, b) => Math.abs(a.length - text.length) - Math.abs(b.length - text.length))
  return nearestName(text, names, text.length > 3 ? 2 : 1) ?? longest
}

/** @example 'Prodce: there is no such api; did you mean Produce?' */
export function noSuch(given: unknown, what: string, names: readonly string[]): string {
  const closest = typeof given === 'string' ? closestTo(given, names) : undefined
  const more = names.length > NAMES_SHOWN ? ', ...' : ''
  const all = `there are ${names.slice(0, NAMES_SHOWN).join(', ') || 'none'}${more}`
  const hint = closest === undefined ? all : `did you mean ${closest}?`
  const name = typeof given === 'string' && given !== '' ? shownName(given) : shown(given)
  return `${name}: there is no such ${what}; ${hint}`
}

export const flag = (): Shape<boolean> => v.boolean(isNot('true or false'))

export const text = (): Shape<string> => v.string(isNot('a text'))

/** @param what - such as 'topic' */
export function name(what: string): Shape<string> {
  const message = ({ input }: Issue) => `${shown(input)} is no ${what}; give its name`
  return v.pipe(v.string(message), v.minLength(1, message), v.maxLength(32_767, message))
}

function range(min: number, max: number): string {
  if (max < Number.MAX_SAFE_INTEGER) return ` from ${min} to ${max}`
  return min > Number.MIN_SAFE_INTEGER ? ` of ${min} or more` : ''
}

/** Environment variables are texts, and quotes in a message are easily overlooked. */
const isNoNumber =
  (expected: string) =>
  (issue: Issue): string =>
    typeof issue.input === 'string' && /^-?[\d.]+$/.test(issue.input)
      ? `${isNot(expected)(issue)}, but a text`
      : isNot(expected)(issue)

export function whole(min = 0, max = INT32_MAX): Shape<number> {
  const message = isNoNumber(`a whole number${range(min, max)}`)
  return v.pipe(
    v.number(message),
    v.integer(message),
    v.minValue(min, message),
    v.maxValue(max, message),
  )
}

export function amount(min: number, max = Number.MAX_VALUE): Shape<number> {
  const message = isNoNumber(`a number${range(min, max)}`)
  return v.pipe(v.number(message), v.minValue(min, message), v.maxValue(max, message))
}

/** Timers of Node fire at once if they are set to more than 24 days. */
export const milliseconds = (): Shape<number> => amount(0, INT32_MAX)

/** A value that JSON lacks, or that no other shape describes. */
export const satisfying = <T>(expected: string, test: (value: unknown) => boolean): Shape<T> =>
  v.custom<T>(test, isNot(expected))

export const callback = <T>(): Shape<T> =>
  satisfying('a function', (value) => typeof value === 'function')

export const date = (): Shape<Date> =>
  satisfying('a valid Date', (value) => isDate(value) && value.getTime() >= 0)

/** @param what - such as 'api' */
export const oneOf = <const Name extends string | number>(
  what: string,
  names: readonly Name[],
): Shape<Name> =>
  v.picklist(names, ({ input }) =>
    names.some((each) => String(each) === input)
      ? `${shown(input)} is a text; give the number ${input}`
      : noSuch(input, what, names.map(String)),
  )

export const either = <const Shapes extends readonly Shape[]>(
  expected: string,
  ...shapes: Shapes
): Shape<v.InferInput<Shapes[number]>> => v.union(shapes, isNot(expected))

/** Also accepts `other`. The type and the error message mention only the first shape. */
export const tolerating = <T>(shape: Shape<T>, other: Shape): Shape<T> =>
  v.union([shape, other as Shape<T>], ({ issues }) => issues?.[0].message ?? '')

/** Clients give offsets and times as texts or bigints, and environment variables are texts. */
export const numeral = (shape: Shape<number>): Shape<number> =>
  tolerating(
    shape,
    satisfying(
      'a number',
      (value) =>
        (typeof value === 'string' || typeof value === 'bigint') &&
        value !== '' &&
        v.is(shape, Number(value)),
    ),
  )

/** @param expected - such as 'a list of nodes, such as [1, 2]' */
export const list = <T>(of: Shape<T>, expected: string): Shape<readonly T[]> =>
  v.array(of, isNot(expected))

export const oneOrList = <T>(shape: Shape<T>): Shape<T | readonly T[]> =>
  tolerating<T | readonly T[]>(shape, list(shape, 'a list'))

/** Lists, maps and promises are objects, too, but their content is not in their fields. */
export const isObject = (value: unknown): value is Record<string, unknown> =>
  typeof value === 'object' &&
  value !== null &&
  (value.constructor === Object ||
    !(Symbol.iterator in value || isPromise(value) || isDate(value) || isRegExp(value)))

/** An object whose keys the user chooses. */
export const named = <T>(
  of: Shape<T>,
  expected: string,
  key: Shape<string> = text(),
): Shape<Record<string, T>> =>
  v.pipe(
    ruled(satisfying<Record<string, T>>(expected, isObject), (given) => {
      for (const each in given) {
        if (given[each] !== undefined || v.is(of, undefined)) continue
        return `${shownName(each)} is undefined; give it a value, or leave it out`
      }
      return undefined
    }),
    v.record(key, of),
  )

export function shownWithoutSecret(value: unknown): string {
  if (Array.isArray(value)) return 'a list'
  if (isObject(value)) return 'an object'
  if (typeof value === 'object') return value === null ? 'null' : 'an object of this class'
  // A symbol is no password.
  if (typeof value === 'symbol') return String(value)
  return typeof value === 'string' ? 'a text' : `a ${typeof value}`
}

/** As `named`, for values that may be passwords. The message for a wrong form shows only its type. */
export function namedSecrets<T>(
  of: Shape<T>,
  expected: string,
  key?: Shape<string>,
): Shape<Record<string, T>> {
  const object = v.custom<Record<string, T>>(
    isObject,
    ({ input }) => `${shownWithoutSecret(input)} is not ${expected}`,
  )
  return v.pipe(object, named(of, expected, key))
}

/** Adds a rule that concerns a valid value as a whole. @param mistake - returns the message, if any */
export const ruled = <T>(shape: Shape<T>, mistake: (value: T) => string | undefined): Shape<T> =>
  v.pipe(
    shape,
    v.rawCheck(({ dataset, addIssue }) => {
      const message = dataset.typed ? mistake(dataset.value) : undefined
      if (message !== undefined) addIssue({ message })
    }),
  )

type Wording = {
  /** @default 'option' */
  what?: string
  /** Describes a valid value. */
  expected?: string
  /** A better message for an unknown field. */
  hint?: (key: string) => string | undefined
}

/** An object with these fields and no others. A field that is `undefined` counts as absent. */
export function options<Of extends ShapeFields>(
  entries: Of,
  { what = 'option', expected, hint }: Wording = {},
): Shape<ValuesOf<Of>> {
  const names = Object.keys(entries)
  const object = satisfying<ValuesOf<Of>>(
    expected ?? `an object with ${names.join(', ')}`,
    isObject,
  )
  // `strictObject` would report that `effect` is missing before it reports `efect`.
  const strict = ruled(object, (given: Record<string, unknown>) => {
    for (const key in given) {
      if (Object.hasOwn(entries, key) || given[key] === undefined) continue
      // Such as `text()` of a record that was read.
      if (typeof given[key] === 'function' && !Object.hasOwn(given, key)) continue
      return hint?.(key) ?? noSuch(key, what, names)
    }
    return undefined
  })
  return v.pipe(strict, v.object(entries, MISSING) as Shape<ValuesOf<Of>>)
}

/** For a union, report the mistake in the alternative that matched best. */
function described({ path, issues, input, message }: Issue, before: string): string {
  const where = (path ?? []).reduce((soFar, item) => {
    if (item.origin === 'key' && message !== MISSING) return soFar
    if (typeof item.key === 'number') return `${soFar}[${item.key}]`
    return soFar === '' ? shownName(item.key) : `${soFar}.${shownName(item.key)}`
  }, before)
  const deeper = issues?.find((each) => each.path !== undefined)
  if (deeper !== undefined) return described(deeper, where)
  if (where === '') return message
  return input === undefined && !where.endsWith(']')
    ? `${where} ${MISSING}`
    : `${where}: ${message}`
}

/** @returns the message of the first mistake, and the names and indexes that lead to it */
export function firstMistake(shape: Shape, given: unknown) {
  const [issue] = v.safeParse(shape, given, { abortEarly: true }).issues ?? []
  if (issue === undefined) return undefined
  const path: (string | number)[] = []
  let deepest = issue
  for (let at: Issue | undefined = issue; at; at = at.issues?.find((each) => each.path)) {
    path.push(...(at.path ?? []).map(({ key }) => (typeof key === 'number' ? key : String(key))))
    deepest = at
  }
  // An unknown field is a mistake of its object, and its name begins the message.
  const [name = ''] = deepest.message.split(': ')
  if (isObject(deepest.input) && Object.hasOwn(deepest.input, name)) path.push(name)
  return { path, message: described(issue, '') }
}

/** @throws UserError that begins with `call` and names the first mistake */
export function check<T>(shape: Shape<T>, given: unknown, call?: string): asserts given is T {
  const found = firstMistake(shape, given)
  if (found === undefined) return
  throw new UserError(`${call === undefined ? '' : `${call}: `}${found.message}`)
}

/** Also true for a URL of jsdom, which has a class of its own. */
export const isUrl = (given: unknown): given is URL =>
  Object.prototype.toString.call(given) === '[object URL]'
