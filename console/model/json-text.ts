/** Works on JSON as text, because `JSON.parse` rounds 64-bit numbers. */
import { closes, jsonTokens, opens } from '../../util/json-tokens.ts'

/** Deeper levels are not indented further, so that the output stays in proportion to the input. */
const INDENTS_MAX = 20

/** The tokens of valid JSON, each with the white space that precedes it when indented. */
export function* indentedTokens(json: string): Generator<{ space: string; text: string }, void> {
  let depth = 0
  let last = ''
  for (const { text } of jsonTokens(json)) {
    if (closes(text)) depth--
    const breaks = last === ',' || opens(last) !== closes(text)
    const space = breaks ? `\n${'  '.repeat(Math.min(depth, INDENTS_MAX))}` : ''
    yield { space: last === ':' ? ' ' : space, text }
    if (opens(text)) depth++
    last = text
  }
}

export const indentedText = (json: string): string =>
  Array.from(indentedTokens(json), ({ space, text }) => space + text).join('')
