/** Finds valid YAML that has another meaning than its author has in mind. The messages quote no text, which may be a password. */
import { type Document, isMap, isPair, isScalar, type Node, visit } from 'yaml'

type Misreading = { offset: number; why: string }

const NO_COLON =
  'a field has no value; inside { }, a comma ends a field and a colon needs a blank after it, so put a text or a number with a comma in quotes'
const MIXED_COMMAS =
  'a comma between digits would make two values; put the number in quotes, or write a blank after the comma'
const COMMENT =
  'a # after a blank begins a comment; put the text in quotes, or write a blank after the # of a comment'
const FOLDED =
  'the next line is indented further, so it would become a part of this text; align its -, or put the text in quotes'

export const namesAbove = (above: readonly unknown[]): string[] =>
  above.flatMap((node) => (isPair(node) ? String(node.key) : []))

/** @param isData - whether the entries under these names are records or passwords */
export function firstMisreading(
  parsed: Document,
  text: string,
  isData: (names: readonly string[]) => boolean,
): Misreading | undefined {
  let found: Misreading | undefined
  function report({ range }: Node, why: string): symbol {
    found = { offset: range?.[0] ?? 0, why }
    return visit.BREAK
  }
  visit(parsed, {
    Pair(_, { key, value }, above) {
      const parent = above.at(-1)
      const isBare = value === null && isMap(parent) && parent.flow
      // `topics: { orders, audit }` needs no values.
      const isWrong = isBare && isScalar(key) && namesAbove(above).join() !== 'topics'
      return isWrong ? report(key, NO_COLON) : undefined
    },
    Seq(_, { flow, items }, above) {
      if (!flow || !isData(namesAbove(above))) return undefined
      const numbers = items.filter(isScalar).filter(({ value }) => typeof value === 'number')
      if (numbers.length < items.length) return undefined
      const gaps = numbers.slice(0, -1).map(({ range }) => text.slice(range?.[1]).slice(0, 2))
      const tight = numbers[gaps.findIndex((gap) => /^,\d/.test(gap))]
      return tight && gaps.includes(', ') ? report(tight, MIXED_COMMAS) : undefined
    },
    Scalar(_, scalar, above) {
      if (scalar.type !== 'PLAIN' || !scalar.range || !isData(namesAbove(above))) return undefined
      const [start, end, endOfComment] = scalar.range
      if (/\n\s+- /.test(text.slice(start, end))) return report(scalar, FOLDED)
      const isCut = /^[ \t]*#[^\s#]/.test(text.slice(end, Math.max(endOfComment, end + 2)))
      return isCut ? report(scalar, COMMENT) : undefined
    },
  })
  return found
}
