/** Finds values in JSON by their paths. It works on the text, because `JSON.parse` rounds 64-bit numbers. */
import { closes, jsonTokens, opens } from './json-tokens.ts'

/** Whether it is an object or an array in JSON. */
export function isJson(text: string): boolean {
  if (!/^\s*[[{]/.test(text)) return false
  try {
    JSON.parse(text)
    return true
  } catch {
    return false
  }
}

export function unquoted(token: string): string {
  if (token[0] !== '"') return token
  return token.includes('\\') ? JSON.parse(token) : token.slice(1, -1)
}

/** Reports each scalar and each object with its path. An array stands for its elements, if it has any. */
function walk(json: string, visit: (path: string, written: string) => void): void {
  const around: { path: string; isObject: boolean; at: number }[] = []
  let here = ''
  let last = ''
  for (const { text, at } of jsonTokens(json)) {
    const outer = around.at(-1)
    if (opens(text)) around.push({ path: here, isObject: text === '{', at })
    else if (outer !== undefined && closes(text)) {
      around.pop()
      here = outer.path
      if (outer.isObject) visit(here, json.slice(outer.at, at + 1))
      else if (last === '[') visit(here, '[]')
    } else if (text !== ',' && text !== ':') {
      if (outer?.isObject && last !== ':') {
        here = outer.path === '' ? unquoted(text) : `${outer.path}.${unquoted(text)}`
      } else visit(here, text)
    }
    last = text
  }
}

/** The values at paths such as `customer.id`: strings without their quotes, all else as it is written. */
export function valuesAtEach(
  json: string,
  paths: readonly string[],
  shown = unquoted,
): (string | null)[][] {
  const values = paths.map((): (string | null)[] => [])
  if (!isJson(json)) return values
  walk(json, (path, written) => {
    for (const [at, wanted] of paths.entries()) {
      if (path === wanted) values[at]?.push(written === 'null' ? null : shown(written))
    }
  })
  return values
}

export const valuesAt = (json: string, path: string, shown = unquoted): (string | null)[] =>
  valuesAtEach(json, [path], shown)[0] ?? []

/** The paths of the scalars in JSON that may be cut off. */
export function pathsIn(beginning: string): string[] {
  const paths: string[] = []
  try {
    walk(beginning, (path, written) => path !== '' && written[0] !== '{' && paths.push(path))
  } catch {
    // The cut has split a name with an escape.
  }
  return paths
}
