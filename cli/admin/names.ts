/** Finds topics and groups by the names that a user types: exact ones, or patterns with `*`. */
import { nearestName } from '../../util/edit-distance.ts'
import { UserError } from '../../util/user-error.ts'

/** Shorter names are too ambiguous for a suggestion. */
const SHORTEST = 3

export const hasWildcard = (name: string): boolean => name.includes('*')

/** Users paste advice into a shell, so names from the cluster must be quoted. */
export const shellWord = (name: string): string =>
  /^[\w.,:@%+/-]+$/.test(name) ? name : `'${name.replaceAll("'", "'\\''")}'`

const matcher = (pattern: string): RegExp =>
  new RegExp(`^${pattern.split('*').map(escaped).join('.*')}$`, 's')
const escaped = (text: string): string => text.replace(/[\\^$.|?+()[\]{}]/g, '\\$&')

/** The name that was probably meant: it has the same prefix, or a small edit distance. */
export function closest(name: string, all: readonly string[]): string | undefined {
  const longer = all.find((each) => name.length >= SHORTEST && each.startsWith(name))
  if (longer !== undefined) return longer
  return nearestName(name, all, Math.max(1, Math.min(3, Math.floor(name.length / 3))))
}

const withoutDigits = (name: string): string => name.replace(/\d/g, '')

/**
 * For a command that creates what it does not find. Numbered names, such as `billing-2`, are no typos.
 *
 * @throws UserError if the name does not exist, but nearly does
 */
export function rejectMisspelt(name: string, all: readonly string[], what: string): void {
  if (all.includes(name)) return
  const others = all.filter((each) => withoutDigits(each) !== withoutDigits(name))
  // Two swapped letters are one slip, but two edits.
  const swapped = Array.from(
    name.slice(1),
    (letter, at) => name.slice(0, at) + letter + name[at] + name.slice(at + 2),
  )
  const similar =
    nearestName(name, others, Math.min(2, Math.floor(name.length / 5))) ??
    others.find((each) => name.length >= 5 && swapped.includes(each))
  if (similar === undefined) return
  throw new UserError(`${what} ${name} does not exist; did you mean ${similar}? If not, add --new`)
}

type Kind = {
  /** `topic` or `group`. */
  what: string
  /** The command that lists them, if that is not the plural of `what`. */
  command?: string
  /** The subcommands of `samsa topics` or `samsa groups`: a misspelt one looks like a name. */
  verbs: readonly string[]
  /** Patterns do not match these names, unless they begin with the same character. */
  hidden?: readonly string[]
  /** No pattern matches a name for which this is truthy. */
  spared?: ((name: string) => unknown) | undefined
}

/**
 * @returns the names that exist, each once
 * @throws UserError if a name or a pattern matches none
 */
export function chosen(requested: readonly string[], all: readonly string[], kind: Kind): string[] {
  const existing = new Set(all)
  const found = requested.flatMap((name) => {
    if (!hasWildcard(name)) return existing.has(name) ? name : missing(name, all, kind)
    const pattern = matcher(name)
    const matching = all.filter((each) => pattern.test(each) && !isHidden(each, name, kind))
    return matching.length > 0 ? matching : missing(name, all, kind)
  })
  return [...new Set(found)]
}

/** As `chosen`, for items that have names. They keep their order. No names choose all items. */
export function chosenItems<T>(
  requested: string[],
  all: T[],
  nameOf: (item: T) => string,
  kind: Kind,
) {
  const found = new Set(chosen(requested, all.map(nameOf), kind))
  return requested.length === 0 ? all : all.filter((item) => found.has(nameOf(item)))
}

const isHidden = (name: string, pattern: string, { hidden = [], spared }: Kind): boolean =>
  Boolean(spared?.(name)) || (hidden.includes(name) && name[0] !== pattern[0])

function missing(name: string, all: readonly string[], kind: Kind): never {
  const { what, verbs, command = `samsa ${what}s` } = kind
  if (hasWildcard(name)) throw new UserError(`no ${what} matches ${name}`)
  const verb = closest(name, verbs)
  const similar = closest(name, all) ?? (verb && `${command} ${verb}`)
  const hint = similar === undefined ? `${command} lists them` : `did you mean ${similar}?`
  throw new UserError(`${what} ${name} does not exist; ${hint}`)
}
