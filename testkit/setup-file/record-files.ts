/** The files that a setup file names as the `records` or `values` of a topic. */

import { withJsonOnOneLine } from '../../runtime/client/input/indented-json.ts'
import { keepDigits, recordFromLine } from '../../runtime/client/input/record-lines.ts'
import { type RecordToSend, recordList } from '../../runtime/client/input/record-options.ts'
import { type Subjects, withOrigin } from '../../runtime/client/json.ts'
import { readText } from '../../runtime/config/file-text.ts'
import { compacted, hasRewrittenNumber, jsonElements, jsonMembers } from '../../util/json-tokens.ts'
import { firstMistake, isObject } from '../../util/shape.ts'
import { UserError } from '../../util/user-error.ts'
import {
  type DocumentPath,
  type IsText,
  readDocument,
  sizeOfFile,
  VALUE_MISSING,
} from './document.ts'
import type { IsContent } from './numbers.ts'

/** The cluster keeps the records of its options in memory, for `reset()`. */
const BYTES_MAX = 256 * 1024 * 1024

type Field = 'records' | 'values'

/** For which field of which topic a file is read. */
type Use = Subjects & { field: Field; topic: string }

/** Kafka stores a key, a value or a header as bytes, so `key: 007` means these three digits. */
export const isRecordText = (path: DocumentPath): boolean =>
  path[0] === 'headers' ||
  path[0] === 'headerOrder' ||
  (path.length === 1 && (path[0] === 'key' || path[0] === 'value'))

/** A plain number stays a number, so that a topic's `subject` can distinguish it from a string. */
export const isValueText: IsText = (path, isPlain) =>
  !isPlain && path.length === 1 && typeof path[0] === 'number'

/** For paths in a list of records or values. A list under a header's name means several headers. */
export const isContentOf =
  (field: Field): IsContent =>
  ([index, part, header, ...rest], given) => {
    if (typeof index !== 'number') return false
    if (field === 'values' || part === 'key' || part === 'value') return true
    return part === 'headers' && header !== undefined && (rest.length > 0 || !Array.isArray(given))
  }

/** For paths as `isText` gets them, in a list of records or values. */
export const isValueOf =
  (field: Field) =>
  ([first, ...rest]: DocumentPath): boolean =>
    rest.length === 0 && (field === 'values' ? typeof first === 'number' : first === 'value')

/** Such a record would be a tombstone, which deletes its key. */
export const lacksValue = (record: unknown): boolean =>
  isObject(record) && record['value'] === undefined

const HINT = 'if the file has only the values of records, name it as values, not as records'

const STRING = /"[^"\\]*(?:\\.[^"\\]*)*"/g
const namesWrittenIn = (json: string): number => json.replace(STRING, '').split(':').length - 1

function namesIn(value: unknown): number {
  if (typeof value !== 'object' || value === null) return 0
  const inner = Object.values(value)
  return inner.reduce((sum, each) => sum + namesIn(each), Array.isArray(value) ? 0 : inner.length)
}

/** A number of its own is stored as its text, which only the parser of YAML gives. */
const hasNumber = (record: unknown): boolean =>
  [
    record,
    Object(record).key,
    Object(record).value,
    ...Object.values(Object(record).headers ?? {}).flat(),
  ].some((each) => typeof each === 'number')

/**
 * The parser of YAML takes twenty times as long as that of JSON.
 *
 * @returns undefined for a list that needs it, as for comments, or to name the line of a mistake
 */
function recordsInPlainJson(text: string, { field }: Use): readonly RecordToSend[] | undefined {
  let list: unknown
  try {
    list = JSON.parse(text)
    // `JSON.parse` drops a name that is given twice.
    if (!Array.isArray(list) || namesWrittenIn(text) !== namesIn(list)) return undefined
  } catch {
    return undefined
  }
  if (list.some(field === 'values' ? (each) => typeof each === 'number' : hasNumber))
    return undefined
  const records = field === 'values' ? list.map((value) => ({ value })) : list
  if (field === 'records' && (firstMistake(recordList(), records) || records.some(lacksValue)))
    return undefined
  for (const [at, written] of hasRewrittenNumber(text) ? jsonElements(text.trim()).entries() : []) {
    keepDigits(
      records[at],
      field === 'values' ? [['value', compacted(written)]] : jsonMembers(compacted(written)),
    )
  }
  return records
}

function recordsInList(file: string, { field }: Use): readonly RecordToSend[] {
  const isText = field === 'values' ? isValueText : isRecordText
  const { value, mistake } = readDocument(file, {
    isText,
    isContent: isContentOf(field),
    isData: () => true,
    isValue: isValueOf(field),
  })
  if (!Array.isArray(value)) {
    throw mistake([], `write a list of ${field}, or one on each line of a .jsonl file`)
  }
  const records = field === 'values' ? value.map((each) => ({ value: each })) : value
  const found = firstMistake(recordList(), records)
  if (found !== undefined) throw mistake(found.path, withHint(found.message))
  const bare = records.findIndex(lacksValue)
  if (bare >= 0) throw mistake([bare], withHint(VALUE_MISSING))
  return records
}

const withHint = (why: string): string =>
  /no such field|is not a record|value is missing/.test(why) ? `${why}; ${HINT}` : why

const isIndented = (text: string): boolean => /^\s*[{[][ \t]*[\r\n]/.test(text)

const hasJsonName = (file: string): boolean => /\.(jsonl?|ndjson)$/i.test(file)

/** Files of plain lines are also named `.jsonl`, so the name alone is not enough. */
const hasJson = (file: string, text: string): boolean =>
  isIndented(text) || (hasJsonName(file) && /^[ \t]*(\{|\[[ \t]*(\{|$))/m.test(text))

/** A value may contain CR, as HL7 messages do, so CR alone ends only lines of JSON. */
async function linesIn(text: string, isJson: boolean): Promise<string[]> {
  if (!isJson) return text.replace(/\r$/, '').split(/\r?\n/)
  // Files that were joined have a byte-order mark at each beginning.
  const lines = text.split(/(?:\r\n?|\n)\ufeff?/).map((line) => Buffer.from(line))
  const joined = await Array.fromAsync(withJsonOnOneLine([lines]))
  return joined.flat().map((line) => (line.toString().trim() === '' ? '' : line.toString()))
}

function whyNoJson(line: string): string | undefined {
  try {
    if (line !== '') JSON.parse(line)
    return undefined
  } catch (why) {
    return String(Object(why).message).replaceAll('\n', ' ')
  }
}

/** In a text file, a line that is no JSON may be a poison record, with which somebody tests a consumer. */
async function valueLinesIn(file: string, text: string): Promise<string[]> {
  if (!hasJson(file, text)) return linesIn(text, false)
  const lines = await linesIn(text, true)
  const at = lines.findIndex(whyNoJson)
  if (at < 0) return lines
  const problem = `${file}:${at + 1}: it is no JSON (${whyNoJson(lines[at] ?? '')})`
  // An indented object is broken JSON, and not one record for each line.
  if (/^\s*[{[][ \t]*[\r\n]+[ \t]/.test(text)) throw new UserError(`${problem}; correct it`)
  if (!hasJsonName(file)) return linesIn(text, false)
  throw new UserError(`${problem}; correct it, or name the file .txt to store each line as it is`)
}

async function recordsInLines(file: string, text: string, { field, ...target }: Use) {
  const lines = await (field === 'records' ? linesIn(text, true) : valueLinesIn(file, text))
  const [first = '', second] = lines.filter((line) => line !== '')
  // A list of values on one line is one value.
  if (second === undefined && /^\s*\[/.test(first) && (field === 'records' || isIndented(text))) {
    throw new UserError(
      `${file}:${lines.indexOf(first) + 1}: the file is one list; name it .json if its elements are the ${field}`,
    )
  }
  if (lines.length === 1 && first.includes('\r')) {
    throw new UserError(`${file}:1: its lines end in CR alone; convert them with tr '\\r' '\\n'`)
  }
  return lines.flatMap((line, index): RecordToSend | [] => {
    if (line === '') return []
    if (field === 'values') return { value: line }
    try {
      const record = recordFromLine(Buffer.from(line), { ...target, isPartitionDecided: true })
      return record?.decoded || record?.transaction
        ? withOrigin(record, { line: index + 1 })
        : (record ?? [])
    } catch (why) {
      if (!(why instanceof UserError)) throw why
      throw new UserError(`${file}:${index + 1}: ${withHint(why.message)}`, { cause: why })
    }
  })
}

/** @throws UserError with the line and the cause */
export async function recordsInFile(file: string, use: Use): Promise<readonly RecordToSend[]> {
  if (sizeOfFile(file) > BYTES_MAX) {
    throw new UserError(`${file} is larger than 256 MiB; write it with samsa produce --file`)
  }
  if (/\.(jsonc|ya?ml)$/i.test(file)) return recordsInList(file, use)
  const text = readText(file)
  // `jq ... > orders.json` leaves one object after the other, and no list.
  const isSequence = /^\s*\{/.test(text) && /\}[ \t]*[\r\n]\s*\{/.test(text)
  if (!/\.json$/i.test(file) || isSequence) return recordsInLines(file, text, use)
  if (/^\s*[{"\d]/.test(text)) {
    throw new UserError(
      `${file}:1: the file is no list; write a list of ${use.field}, or name it .jsonl to take each object or line as one`,
    )
  }
  return recordsInPlainJson(text, use) ?? recordsInList(file, use)
}
