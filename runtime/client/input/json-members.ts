/**
 * Scans the text of a JSON object for repeated names and for digits that `JSON.parse` would lose.
 */

const string = String.raw`"[^"\\]*(?:\\.[^"\\]*)*"`
const structure = new RegExp(String.raw`${string}|[{}[\]:,]`, 'g')
const scalars = new RegExp(String.raw`${string}|-?\d[\d.eE+-]*`, 'g')

/** @param text a valid JSON object @returns its fields, each with its value as it is written */
export function membersOf(text: string): [name: string, written: string][] {
  const members: [string, string][] = []
  let depth = 0
  let from = 0
  let name: string | undefined
  for (const { 0: token, index } of text.matchAll(structure)) {
    if (depth === 1 && token === ':') {
      name = JSON.parse(text.slice(from, index))
    } else if (depth === 1 && name !== undefined && (token === ',' || token === '}')) {
      members.push([name, text.slice(from, index).trim()])
    }
    if (token === '{' || token === '[') depth++
    if (token === '}' || token === ']') depth--
    if (depth === 1 && '{:,'.includes(token)) from = index + 1
  }
  return members
}

const digitsOf = (number: string): string =>
  number.replace(/e.*|\D/gi, '').replace(/^0+|(?<!0)0+$/g, '')

/** The first number that would come out of `JSON.parse` as another one, such as a 64-bit id. */
export const inexactNumberIn = (text: string): string | undefined =>
  text.match(scalars)?.find((token) => {
    return !token.startsWith('"') && digitsOf(token) !== digitsOf(String(Number(token)))
  })
