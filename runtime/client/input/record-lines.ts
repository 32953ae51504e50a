/** One record as one line of JSON, for `produce --from-json`. It reads kcat's lines (`-J`), too. */

import * as v from 'valibot'
import { duplicatesIn } from '../../../util/duplicates.ts'
import { errorMessage } from '../../../util/error-message.ts'
import {
  compacted,
  hasRewrittenNumber,
  inexactNumberIn,
  jsonElements,
  jsonMembers,
} from '../../../util/json-tokens.ts'
import { pushTo } from '../../../util/lists.ts'
import { isUtf8 } from '../../../util/platform/values.ts'
import { check, isObject, name } from '../../../util/shape.ts'
import { UserError } from '../../../util/user-error.ts'
import { plainOf } from '../../schema-formats/json/values.ts'
import { readJson } from '../../schema-formats/model/json-text.ts'
import { contentBytes, WrittenJson } from '../content.ts'
import { fromJson, type ImportedRecord, type Subjects } from '../json.ts'
import { parts, schemaIdIn } from '../wire-format.ts'
import { jsonRecord } from './json-record.ts'

type Fields = Record<string, unknown>

type Target = Subjects & {
  topic: string
  /** An option says what happens to the partitions that lines name. */
  isPartitionDecided: boolean
}

const lineShape = jsonRecord({ topic: v.optional(name('topic')) })

function fieldsOf(text: string): Fields {
  let parsed: unknown
  let problem = `${text.slice(0, 60)} is no JSON object`
  try {
    parsed = JSON.parse(text)
  } catch (why) {
    problem = `it is no JSON (${errorMessage(why)})`
  }
  if (isObject(parsed)) return parsed
  if (text.includes('\0')) {
    throw new UserError('it is not UTF-8; convert the input, as with iconv -f utf-16le -t utf-8')
  }
  if (Array.isArray(parsed)) problem += " (jq '.[]' takes a list apart)"
  throw new UserError(`${problem}; write one object on each line, such as {"key":"a","value":"1"}`)
}

/** kcat alternates names and values. */
function headerFields(list: unknown[]): Fields {
  const headers = new Map<string, unknown[]>()
  for (let at = 0; at < list.length; at += 2) {
    const name = list[at]
    if (typeof name !== 'string' || at + 1 === list.length) {
      throw new UserError('headers: write an object, such as {"source":"test"}')
    }
    pushTo(headers, name, list[at + 1])
  }
  return { headers: Object.fromEntries(headers), headerOrder: list.filter((_, at) => at % 2 === 0) }
}

function fromKcat({ payload, ts, tstype: _, broker: __, ...fields }: Fields): Fields {
  if ('value' in fields) throw new UserError('give value or payload, not both')
  if (ts !== undefined && 'timestamp' in fields) {
    throw new UserError('give timestamp or ts, not both')
  }
  const { headers } = fields
  return {
    timestamp: ts,
    ...fields,
    value: payload,
    ...(Array.isArray(headers) && headerFields(headers)),
  }
}

const asTyped = (written: string): unknown =>
  hasRewrittenNumber(written) ? new WrittenJson(compacted(written)) : JSON.parse(written)

/** A list stands for several headers. */
const eachAsTyped = (written: string): unknown =>
  written.startsWith('[') ? jsonElements(written).map(asTyped) : asTyped(written)

function headersAsTyped(written: string): unknown {
  if (written.startsWith('[')) return eachAsTyped(written)
  if (!written.startsWith('{')) return JSON.parse(written)
  return Object.fromEntries(jsonMembers(written).map(([name, each]) => [name, eachAsTyped(each)]))
}

/** The numbers in keys, values and headers are stored as they are written. */
export function keepDigits(fields: Fields, members: ReturnType<typeof jsonMembers>): void {
  for (const [name, written] of new Map(members)) {
    if (!hasRewrittenNumber(written)) continue
    if (name === 'headers') fields[name] = headersAsTyped(written)
    else if (name === 'keyJson' || name === 'valueJson') fields[name] = asTyped(written)
    else if (['key', 'value', 'payload'].includes(name)) {
      // As a text, a long id also fits a subject whose schema is a string.
      fields[name] = inexactNumberIn(written) === undefined ? asTyped(written) : written
    }
  }
}

/** @throws UserError if a field is given twice */
function uniqueMembersOf(text: string) {
  const members = jsonMembers(text)
  const [twice] = duplicatesIn(members.map(([name]) => name))
  if (twice !== undefined) throw new UserError(`${twice} is given twice`)
  return members
}

/** Most lines have only texts, and need no second look. A tombstone always gets one. */
const hasOnlyTexts = ({
  key = null,
  value,
  valueBase64,
  payload,
  headers,
  keyJson,
  valueJson,
}: Fields): boolean =>
  (keyJson ?? valueJson) === undefined &&
  typeof (value ?? valueBase64 ?? payload) === 'string' &&
  (key === null || typeof key === 'string') &&
  Object.values(headers ?? {}).every((header) => typeof header === 'string')

/** `JSON.parse` puts names such as `2` first. @returns the names as the line has them, if it has such */
function writtenOrder({ headers, headersBase64 }: Fields, text: string): string[] | undefined {
  // A line with both fields is an export, which has `headerOrder` if it needs one.
  if (!isObject(headers) || headersBase64 || !/^\d/.test(Object.keys(headers)[0] ?? '')) {
    return undefined
  }
  const [, written = '{}'] = jsonMembers(text).findLast(([name]) => name === 'headers') ?? []
  const names = new Set(jsonMembers(written).map(([name]) => name))
  return [...names].flatMap((name) => [headers[name]].flat().map(() => name))
}

/** Earlier exports have the long numbers of a JSON Schema as strings. The bytes have them as they were written. */
function restoreDigits(fields: Fields, { subject, keySubject }: Subjects): void {
  for (const part of parts) {
    const isEncoded = (part === 'key' ? keySubject : subject) !== undefined
    if (!isEncoded || Object(fields[`${part}Schema`]).type !== 'JSON') continue
    const bytes = contentBytes(fromJson(fields)[part])
    const payload = String(
      schemaIdIn({ key: bytes, value: bytes, headers: {} }, part)?.payload ?? bytes,
    )
    if (!hasRewrittenNumber(payload)) continue
    const isUnedited =
      JSON.stringify(plainOf(readJson(payload))) === JSON.stringify(fields[`${part}Json`])
    if (isUnedited) fields[`${part}Json`] = new WrittenJson(payload)
  }
}

/** In a line with an offset, topic and partition are where the record was read. */
function checkPlace({ topic, partition, offset }: Fields, target: Target): void {
  if (offset !== undefined) return
  if (topic !== undefined && topic !== target.topic) {
    throw new UserError(`it names the topic ${topic}, not ${target.topic}; remove that field`)
  }
  if ((partition ?? null) !== null && !target.isPartitionDecided) {
    throw new UserError('it names a partition; add --keep-partitions, or remove that field')
  }
}

/** @returns undefined for a blank line */
export function recordFromLine(line: Buffer, target: Target): ImportedRecord | undefined {
  if (!isUtf8(line)) {
    throw new UserError('it is not UTF-8; convert the input, as with iconv -f cp1252 -t utf-8')
  }
  // This also removes the byte-order marks of files that were joined.
  const text = line.toString().trim()
  if (text === '') return undefined
  const fields = fieldsOf(text)
  if (!hasOnlyTexts(fields)) keepDigits(fields, uniqueMembersOf(text))
  const own = 'payload' in fields ? fromKcat(fields) : fields
  check(lineShape, own)
  restoreDigits(own, target)
  const record = fromJson(own, target)
  if (record.value === undefined) {
    throw new UserError('value is missing; for a tombstone, write "value":null')
  }
  checkPlace(fields, target)
  const order = record.headerOrder ?? writtenOrder(fields, text)
  if (order !== undefined) record.headerOrder = order
  return record
}
