/** Keys, values and headers as tests write them, and as Kafka stores them. */

import { isUint8Array } from '../../util/platform/values.ts'
import { UserError } from '../../util/user-error.ts'

/** Text and bytes are stored as they are, everything else as JSON. */
export type Content = string | Uint8Array | number | boolean | object | null

/**
 * JSON from a file or a line, with a number that JavaScript would write in another way. Readers in other
 * languages tell `20.0` from `20`, and `19.90` from `19.9`. Unlike a text, it is never a schema's string.
 */
export class WrittenJson {
  readonly text: string

  constructor(text: string) {
    this.text = text
  }
}

/** Headers by name. A list stands for a header that occurs several times. */
export type HeadersToSend = Record<string, Content | undefined>

/** Headers by name. One that occurs several times is a list. */
export type ReceivedHeaders = Record<string, Buffer | null | (Buffer | null)[]>

type Header = { key: string; value: Buffer | null }

function jsonOf(content: Content): string | undefined {
  try {
    return JSON.stringify(content)
  } catch (cause) {
    const why = String(Object(cause).message).split('\n')[0]
    throw new UserError(`a record cannot be written as JSON (${why}); give a text`, { cause })
  }
}

/** @throws UserError if JSON has no form for it */
export function contentBytes(content: Content | undefined): Buffer | null {
  if (content === undefined || content === null) return null
  if (typeof content === 'string') return Buffer.from(content)
  if (Buffer.isBuffer(content)) return content
  if (content instanceof WrittenJson) return Buffer.from(content.text)
  // Test runners have realms of their own, where `instanceof` fails.
  if (isUint8Array(content)) {
    return Buffer.from(content.buffer, content.byteOffset, content.byteLength)
  }
  const text: string | undefined = jsonOf(content)
  if (text === undefined) throw new UserError(`a ${typeof content} cannot be written to Kafka`)
  return Buffer.from(text)
}

const none: Header[] = []

/** An object puts names such as `2` first, and joins repeated ones. `headerOrder` undoes that. */
type WithHeaders = {
  headers?: HeadersToSend | undefined
  headerOrder?: readonly string[] | undefined
}

export function headersOf({ headers, headerOrder }: WithHeaders): Header[] {
  if (headers === undefined) return none
  return headerOrder === undefined ? listOf(headers) : ordered(listOf(headers), headerOrder)
}

/** People edit exported records, so `order` may name removed headers. Added ones come last. */
function ordered(headers: Header[], order: readonly string[]): Header[] {
  const left = Map.groupBy(headers.toReversed(), ({ key }) => key)
  const named = order.flatMap((name) => left.get(name)?.pop() ?? [])
  return [...new Set([...named, ...headers])]
}

export const headerNamesIn = (headers: HeadersToSend): string[] =>
  Object.entries(headers).flatMap(([name, content]) =>
    Array.isArray(content) ? content.map(() => name) : name,
  )

/** @returns `names`, or undefined if the object has its headers in this order anyway */
export const orderUnlessKept = (names: string[], headers: HeadersToSend): string[] | undefined =>
  headerNamesIn(headers).every((name, at) => name === names[at]) ? undefined : names

const listOf = (headers: HeadersToSend): Header[] =>
  Object.entries(headers).flatMap(([key, content]) =>
    (Array.isArray(content) ? content : [content]).map((each) => ({
      key,
      value: contentBytes(each),
    })),
  )

export function headersByName(headers: readonly Header[]): ReceivedHeaders {
  if (headers.length === 0) return {}
  const values = new Map<string, (Buffer | null)[]>()
  for (const { key, value } of headers) {
    const known = values.get(key)
    if (known === undefined) values.set(key, [value])
    else known.push(value)
  }
  return Object.fromEntries(
    [...values].map(([key, all]) => [key, all.length === 1 ? (all[0] ?? null) : all]),
  )
}
