/**
 * Splits a file into records: one per line, indented objects in sequence, or one array. The server
 * checks each record as `samsa produce` does.
 */
import { decodeText } from '../../util/decode-text.ts'
import { closes, compacted, jsonTokens, opens } from '../../util/json-tokens.ts'
import type { RecordText } from './records.ts'

/** @returns a function from a position to its line; the positions must not decrease */
function lineCounter(text: string): (at: number) => number {
  let line = 1
  let next = text.indexOf('\n')
  return (at) => {
    for (; next >= 0 && next < at; next = text.indexOf('\n', next + 1)) line++
    return line
  }
}

/** @throws an error that names the line */
export function recordTextsIn(bytes: Uint8Array): RecordText[] {
  const file = decodeText(bytes).replace(/\r\n?/g, '\n')
  const lineAt = lineCounter(file)
  const records: RecordText[] = []
  const reject = (at: number, problem: string): never => {
    throw new Error(`line ${lineAt(at)}: ${problem}`)
  }
  let isInArray = false
  let depth = 0
  let start = 0
  for (const { text, at } of jsonTokens(file)) {
    if (depth > 0 || text === '{') {
      if (depth === 0) start = at
      if (opens(text)) depth++
      if (closes(text) && --depth === 0) {
        // The indentation of the file must not become part of a value.
        const record = file.slice(start, at + 1)
        records.push({
          text: record.includes('\n') ? compacted(record) : record,
          line: lineAt(start),
        })
      }
    } else if (text === (isInArray ? ']' : '[')) isInArray = !isInArray
    else if (text !== ',') {
      reject(
        at,
        `a record must be a JSON object, such as {"key":"a","value":"1"}, but this begins with “${text.slice(0, 60)}”`,
      )
    }
  }
  if (depth > 0) reject(start, 'this record does not end; a quote or a bracket is missing')
  if (isInArray) reject(file.length, 'the array does not end; the file may be incomplete')
  if (records.length === 0) throw new Error('the file has no records')
  return records
}
