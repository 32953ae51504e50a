/**
 * Scans JSON and keeps the digits of numbers. The console's page uses it, so it needs no Node.js.
 * `jsonc-parser` would skip comments in records, and each admin command would have to load it.
 */

/** The kinds of characters by their codes. All others belong to words. */
const [SPACE, PUNCTUATION, QUOTE] = [1, 2, 3]
const kinds = new Uint8Array(2 ** 16)
for (const each of ' \t\r\n\ufeff') kinds[each.charCodeAt(0)] = SPACE
for (const each of '{}[],:') kinds[each.charCodeAt(0)] = PUNCTUATION
kinds['"'.charCodeAt(0)] = QUOTE

type Token = { text: string; at: number }

const SPECIAL_IN_STRING = /["\\\n]/g

/** A string ends with its line at the latest, so that a missing quote damages only that line. */
function endOfString(text: string, start: number): number {
  SPECIAL_IN_STRING.lastIndex = start + 1
  for (; SPECIAL_IN_STRING.test(text); SPECIAL_IN_STRING.lastIndex++) {
    if (text[SPECIAL_IN_STRING.lastIndex - 1] !== '\\') return SPECIAL_IN_STRING.lastIndex
  }
  return text.length
}

/** Yields strings, punctuation and words such as numbers. It accepts any text. */
export function* jsonTokens(text: string, { onlyWords = false } = {}): Generator<Token, void> {
  for (let at = 0, end = 1; at < text.length; at = end++) {
    const kind = kinds[text.charCodeAt(at)]
    if (kind === SPACE) continue
    if (kind === QUOTE) end = endOfString(text, at)
    else if (kind !== PUNCTUATION) while (end < text.length && !kinds[text.charCodeAt(end)]) end++
    if (!onlyWords || !kind) yield { text: text.slice(at, end), at }
  }
}

export const opens = (token: string): boolean => token === '{' || token === '['
export const closes = (token: string): boolean => token === '}' || token === ']'

/** Removes the white space between tokens, but not between two words, which are a mistake. */
export function compacted(json: string): string {
  let [all, wasWord] = ['', false]
  for (const { text } of jsonTokens(json)) {
    const isWord = !kinds[text.charCodeAt(0)]
    all += wasWord && isWord ? ` ${text}` : text
    wasWord = isWord
  }
  return all
}

/** @param json - a valid object @returns its fields, each with its value as it is written */
export function jsonMembers(json: string): [name: string, written: string][] {
  const members: [string, string][] = []
  let depth = 0
  let last = ''
  let member: { name: string; from: number } | undefined
  for (const { text, at } of jsonTokens(json)) {
    if (depth === 1 && text === ':') member = { name: JSON.parse(last), from: at + 1 }
    if (depth === 1 && member && (text === ',' || text === '}')) {
      members.push([member.name, json.slice(member.from, at).trim()])
    }
    if (opens(text)) depth++
    if (closes(text)) depth--
    last = text
  }
  return members
}

/** @param json - a valid list @returns its elements as they are written */
export function jsonElements(json: string): string[] {
  const elements: string[] = []
  let [depth, from] = [0, 1]
  for (const { text, at } of jsonTokens(json)) {
    if (depth === 1 && (text === ',' || text === ']')) {
      elements.push(json.slice(from, at).trim())
      from = at + 1
    }
    if (opens(text)) depth++
    if (closes(text)) depth--
  }
  return elements.filter((element) => element !== '')
}

/** Whether `JSON.stringify` would write one of its numbers in another way, such as 19.90 or 1e3. */
export function hasRewrittenNumber(json: string): boolean {
  if (!/\d[.e]|\d{16}|-0/i.test(json)) return false
  for (const { text } of jsonTokens(json, { onlyWords: true })) {
    if (/^[-\d]/.test(text) && text !== String(Number(text))) return true
  }
  return false
}

const digitsOf = (number: string): string =>
  number.replace(/e.*|\D/gi, '').replace(/^0+|(?<!0)0+$/g, '')

/** The first number that would come out of `JSON.parse` as another one, such as a 64-bit id. */
export function inexactNumberIn(json: string): string | undefined {
  // A `number` keeps 15 digits unless an exponent is out of range, so most texts need no tokens.
  if (!/[\d.]{16}|\de/i.test(json)) return undefined
  for (const { text } of jsonTokens(json, { onlyWords: true })) {
    if (/^[-.\d]/.test(text) && digitsOf(text) !== digitsOf(String(Number(text)))) return text
  }
  return undefined
}
