/** The JSON of a record, for the control port and for `produce --from-json`. */
import * as v from 'valibot'
import {
  isObject,
  ruled,
  type Shape,
  type ShapeFields,
  satisfying,
  text,
  tolerating,
  whole,
} from '../../../util/shape.ts'
import { parts } from '../wire-format.ts'
import { content, type RecordToSend, recordFields, recordShape } from './record-options.ts'

type Rule = (value: unknown) => string | undefined

/** UTF-8 has no form for half of a surrogate pair, so it would be stored as U+FFFD. */
const halfCharacter: Rule = (given) =>
  typeof given === 'string' && /\p{Cs}/u.test(given)
    ? 'a \\u escape names half of a character; write bytes as base64'
    : undefined

/** Node would skip other characters, and stop at the first `=`. */
const noBase64: Rule = (given) =>
  given === null ||
  (typeof given === 'string' &&
    /^[\w+/-]*={0,2}$/.test(given.replace(/\r?\n/g, '')) &&
    given.replace(/[\r\n=]/g, '').length % 4 !== 1)
    ? undefined
    : 'this is no base64'

/** `named` would skip headers with names such as `constructor`. */
function headers(ofValue: Rule) {
  const object = satisfying<object>('an object such as {"source":"test"}', isObject)
  const checked = ruled(object, (all) => {
    for (const [name, header] of Object.entries(all)) {
      const mistake =
        halfCharacter(name) ??
        (Array.isArray(header) ? header.map(ofValue).find(Boolean) : ofValue(header))
      if (mistake !== undefined) return mistake
    }
    return undefined
  })
  return v.optional(tolerating(v.pipe(checked, v.metadata({ type: 'object' })), v.null()))
}

function givenTwice(given: Record<string, unknown>): string | undefined {
  const { key, keyBase64, value, valueBase64, headers: texts, headersBase64 } = given
  if (key !== undefined && keyBase64 !== undefined) return 'give key or keyBase64, not both'
  if (value !== undefined && valueBase64 !== undefined) return 'give value or valueBase64, not both'
  if (!texts || !headersBase64) return undefined
  const header = Object.keys(headersBase64).find((name) => Object.hasOwn(texts, name))
  return header === undefined ? undefined : `give ${header} in headers or headersBase64, not both`
}

/** Decoded content only accompanies the bytes. Alone, it would leave a tombstone. */
function withoutBytes(given: Record<string, unknown>): string | undefined {
  const has = (name: string) => given[name] !== undefined
  const part = parts.find((each) => has(`${each}Json`) && !has(each) && !has(`${each}Base64`))
  return (
    part && `${part}Json is only for records that were read; name it ${part}, and give a subject`
  )
}

export function jsonRecord(more: ShapeFields = {}): Shape<RecordToSend> {
  const complete = v.optional(ruled(content(), halfCharacter))
  const base64 = v.optional(ruled(tolerating(text(), v.null()), noBase64))
  const decoded = parts.flatMap((part) => ['Schema', 'Json', 'Error'].map((each) => part + each))
  const fields = {
    ...recordFields(),
    key: complete,
    value: complete,
    headers: headers(halfCharacter),
    keyBase64: base64,
    valueBase64: base64,
    headersBase64: headers(noBase64),
    partitionCount: v.optional(whole(1)),
    ...Object.fromEntries(decoded.map((name) => [name, v.optional(v.unknown())])),
    ...more,
  }
  return ruled(recordShape(fields), (given) => givenTwice(given) ?? withoutBytes(given))
}
