/**
 * Fills variables of the environment into a setup file, in the notation of Compose files. Only
 * `--setup` and `SAMSA_SETUP` lead here: options that arrive by HTTP must never read the environment.
 */
// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the messages show the notation
import { isObject } from '../../util/shape.ts'
import type { Document, DocumentPath } from './document.ts'

export type SetupVariables = Readonly<Record<string, string | undefined>>

/** `$$` alone stays as it is, unlike in Compose files, because passwords contain it. */
const notation = /\$\$\{|\$\{(?:([a-z_]\w*)(?:(:?)([-?])((?:(?!\$\{)[^}])*))?\})?/gi
const BRACES = 'a variable needs braces, as in ${NAME}'
const LITERALLY = 'for the characters ${ themselves, write $${'

/** Records and schemas are the user's data, in which `${name}` may be a template's own text. */
const isData = ([first, , field, ...rest]: DocumentPath): boolean =>
  first === 'schemas' ||
  (first === 'topics' && (field === 'records' || field === 'values') && rest.length > 0)

/** `orders: 6` is short for the partitions. */
const isCount = ([first, , field = 'partitions']: DocumentPath): boolean =>
  first === 'topics' && (field === 'partitions' || field === 'replicationFactor')

function filled(
  text: string,
  path: DocumentPath,
  environment: SetupVariables,
  reject: (why: string) => never,
): string {
  const [first] = path
  const variable = (name: string) =>
    Object.hasOwn(environment, name) ? environment[name] : undefined
  const [, bare] = /^\$([A-Z_][A-Z\d_]*)$/.exec(text) ?? []
  if (bare !== undefined && isCount(path)) reject(BRACES)
  if (bare !== undefined && first === 'users') {
    reject(`${BRACES}; if this is the password itself, give it through a variable`)
  }
  // Kafka's `${provider:path:key}` is left to `config.providers`.
  const isMalformed = ([found, name]: RegExpMatchArray) => found !== '$${' && name === undefined
  if (first !== 'config' && [...text.matchAll(notation)].some(isMalformed)) {
    reject(`a variable is \${NAME} or \${NAME:-default}; ${LITERALLY}`)
  }
  return text.replace(notation, (found, name?: string, colon = '', sign = '', rest = '') => {
    if (name === undefined) return found === '$${' ? '${' : found
    const value = variable(name)
    if (value !== undefined && (value !== '' || colon === '')) return value
    if (sign === '-') return rest
    const state = `${value === undefined ? 'not set' : 'empty'}${rest && ` (${rest})`}`
    return reject(
      `the variable ${name} is ${state}; export it, or write \${${name}:-default}; ${LITERALLY}`,
    )
  })
}

/** @throws UserError with the line, and never with the value of a variable */
export function withVariables({ value, mistake }: Document, environment: SetupVariables): unknown {
  const rejectAt = (path: DocumentPath) => (why: string) => {
    throw mistake(path, why)
  }
  function copy(given: unknown, path: DocumentPath, above: readonly unknown[]): unknown {
    // An alias can make a value contain itself.
    if (isData(path) || above.includes(given)) return given
    if (typeof given === 'string') return filled(given, path, environment, rejectAt(path))
    const inner = [...above, given]
    if (Array.isArray(given)) return given.map((each, at) => copy(each, [...path, at], inner))
    if (!isObject(given)) return given
    const entries = new Map<string, unknown>()
    for (const [key, each] of Object.entries(given)) {
      // As in Compose files, names with `x-` hold the anchors that other entries repeat.
      if (path.length === 0 && key.startsWith('x-')) continue
      const place = [...path, key]
      const name = filled(key, place, environment, rejectAt(place))
      if (entries.has(name)) throw mistake(place, 'this name is given twice; remove one of them')
      entries.set(name, copy(each, place, inner))
    }
    return Object.fromEntries(entries)
  }
  return copy(value, [], [])
}
