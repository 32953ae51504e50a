/** Changes a value as Confluent's Java classes do when they parse a text and print it again. */
import { isUtf8 } from 'node:buffer'
import type { Literal } from './model.ts'

/** Java takes an escaped byte for a character. */
export const charactersOf = (bytes: Buffer): string =>
  bytes.toString(isUtf8(bytes) ? 'utf8' : 'latin1')

export function asInJava(literal: Literal): Literal {
  if (literal.kind === 'word') return literal
  if (literal.kind === 'list') return { kind: 'list', items: literal.items.map(asInJava) }
  if (literal.kind === 'string') {
    return { kind: 'string', bytes: Buffer.from(charactersOf(literal.bytes)) }
  }
  // A key that is repeated becomes one key with a list.
  const byKey = Map.groupBy(literal.entries, ([key]) => key)
  const entries = Array.from(byKey, ([key, same]): [string, Literal] => {
    const values = same.map(([, value]) => asInJava(value))
    const [first, second] = values
    if (first && !second) return [key, first]
    const items = values.flatMap((one) => (one.kind === 'list' ? one.items : [one]))
    return [key, { kind: 'list', items }]
  })
  return { kind: 'message', entries }
}
