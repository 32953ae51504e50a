/** Filters as the commands take them, such as `value.price is 19.90`. */
import { UserError } from '../../../util/user-error.ts'
import { contentBytes, headersByName, headersOf, WrittenJson } from '../content.ts'
import type { ImportedRecord } from '../json.ts'
import { decodedContent, type RecordPart } from '../wire-format.ts'
import { AUTOMATIC } from './decoders.ts'
import type { Operator, RecordFilter } from './filters.ts'
import { recordTest } from './record-test.ts'

/** Longer words come first, because each of them begins like a shorter one. */
const operators = new Map<string, Operator>([
  ['is not null', 'isNotNull'],
  ['is null', 'isNull'],
  ['is not', 'isNot'],
  ['is', 'is'],
  ['contains', 'contains'],
  ['lacks', 'lacks'],
  ['matches', 'matches'],
  ['>=', 'atLeast'],
  ['<=', 'atMost'],
])
const fields = ['key', 'value', 'header', 'any'] as const

const words = [...operators.keys()].map((each) => (each.endsWith('null') ? `${each}$` : `${each} `))
const FILTER = new RegExp(`^(${fields.join('|')})(?:\\.(.+?))? +(${words.join('|')})(.*)$`, 's')

/** @throws UserError that shows the form */
export function filterOf(text: string): RecordFilter {
  const [, part, name, word = '', value = ''] = FILTER.exec(text.trimStart()) ?? []
  const [field, operator] = [fields.find((each) => each === part), operators.get(word.trim())]
  if (field === undefined || operator === undefined) {
    throw new UserError(
      `--where ${text}: write key, value, value.FIELD, header.NAME or any, then one of ${[...operators.keys()].join(', ')}, and a text, as in 'value.customer.id is 7'`,
    )
  }
  const [, joint, second = ''] = /\s(and|or|&&|\|\|)\s+(.*)/is.exec(value) ?? []
  if (joint !== undefined && FILTER.test(second) && !/^("[^"]*"|'[^']*')$/.test(value)) {
    throw new UserError(
      `--where ${text}: a filter has one condition. Repeat --where for "and", use matches with a|b for "or", or put the text in double quotes`,
    )
  }
  if ((operator === 'atLeast' || operator === 'atMost') && /^-?\d+(,\d+)+$/.test(value))
    throw new UserError(`--where ${text}: write the number without a comma, such as 1234.5`)
  return { field, name, operator, value: /^(["'])(.*)\1$/s.exec(value)?.[2] ?? value }
}

export type Where = (record: ImportedRecord) => boolean

/** Records with a schema must be decoded before the test. @throws UserError */
export function whereOf(texts: readonly string[], warn: (warning: string) => void): Where {
  const test = recordTest(texts.map(filterOf), warn)
  return (record) => {
    const [key, value] = [contentBytes(record.key), contentBytes(record.value)]
    const headers = headersOf(record)
    const { decoded } = record
    function shown(part: RecordPart) {
      const json = decoded?.[part]?.json
      if (decoded === undefined || json === undefined) return undefined
      if (json instanceof WrittenJson) return { json: json.text }
      return {
        json: decodedContent(
          { key, value, headers: headersByName(headers), decoded },
          part,
        )?.toString(),
      }
    }
    const bySchema = { key: shown('key'), value: shown('value') }
    return test({
      offset: 0,
      timestamp: 0,
      key,
      value,
      headers,
      bySchema,
      decoded: null,
      decoders: AUTOMATIC,
    })
  }
}
