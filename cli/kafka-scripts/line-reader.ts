/** Turns input into records as Kafka's LineMessageReader does. */

import { plainLinesOf } from '../../runtime/client/input/lines.ts'
import type { PlainRecord } from '../../runtime/client/produce.ts'
import type { Properties } from '../../runtime/config/types.ts'
import { nextTurn, systemClock } from '../../runtime/system/clock.ts'
import { markedEncoding } from '../../util/decode-text.ts'
import { UserError } from '../../util/user-error.ts'
import { isOn } from './console-properties.ts'
import { regexOf } from './java.ts'
import type { Terminal } from './script.ts'

export const readerDefaults = {
  'parse.key': 'false',
  'key.separator': '\t',
  'parse.headers': 'false',
  'headers.delimiter': '\t',
  'headers.separator': ',',
  'headers.key.separator': ':',
  'ignore.error': 'false',
  'null.marker': undefined,
}

export function readerOf(properties: Properties): (line: Buffer) => PlainRecord {
  const set = { ...readerDefaults, ...Object.fromEntries(properties) }
  const marker = properties.get('null.marker')
  let number = 0
  const orNull = (part: Buffer | undefined) =>
    part === undefined || (marker !== undefined && part.toString() === marker) ? null : part
  function cut(text: Buffer, sign: string, what: string): [Buffer | undefined, Buffer] {
    const at = text.indexOf(sign)
    if (at >= 0) return [text.subarray(0, at), text.subarray(at + Buffer.byteLength(sign))]
    if (isOn(set['ignore.error'])) return [undefined, text]
    throw new UserError(`No ${what} found on line number ${number}: '${text.subarray(0, 200)}'`)
  }
  const separator = regexOf(set['headers.separator'])
  function headersIn(text: Buffer) {
    const pairs = String(text).split(separator)
    // Java drops empty pieces at the end.
    while (pairs.length > 1 && pairs.at(-1) === '') pairs.pop()
    return pairs.map((pair) => {
      const sign = set['headers.key.separator']
      const [name, rest] = cut(Buffer.from(pair), sign, 'header key separator')
      return { key: String(name ?? rest), value: orNull(name && rest) }
    })
  }
  const [hasHeaders, hasKey] = [isOn(set['parse.headers']), isOn(set['parse.key'])]
  return (line) => {
    number++
    const [head, rest] = hasHeaders
      ? cut(line, set['headers.delimiter'], 'headers delimiter')
      : [undefined, line]
    const [key, value] = hasKey
      ? cut(rest, set['key.separator'], 'key separator')
      : [undefined, rest]
    const headers = orNull(head)
    return {
      key: orNull(key),
      value: orNull(value),
      headers: headers ? headersIn(headers) : [],
      timestamp: systemClock.now(),
    }
  }
}

/** In Java, a CR alone also ends a line. */
function cutAtReturns(line: Buffer): Buffer[] {
  if (!line.includes('\r')) return [line]
  const parts = line.toString('latin1').split('\r')
  return parts.map((part) => Buffer.from(part, 'latin1'))
}

/** Kafka's script stores the byte-order mark too, without a warning. */
const MARKED =
  'warning: the input begins with a byte-order mark, and is written as it is; save it as UTF-8 without the mark, or use samsa produce'

/** After a signal, complete lines are still returned, but a partial line is dropped. */
export function inputLines({ input, onSignal, warn }: Terminal) {
  let isStopped = false
  let giveUp = () => {}
  onSignal(() => {
    isStopped = true
    giveUp()
  })
  async function* lines(): AsyncGenerator<Buffer[], void> {
    const all = plainLinesOf(input())
    for (let isFirst = true, isLast = false; !isLast; isFirst = false) {
      isLast = isStopped
      const some = await new Promise<Buffer[] | undefined>((resolve, reject) => {
        giveUp = () => void nextTurn().then(() => resolve(undefined))
        all.next().then((next) => resolve(next.done ? undefined : next.value), reject)
        if (isStopped) giveUp()
      })
      if (some === undefined) return
      if (isFirst && some[0] && markedEncoding(some[0])) warn(MARKED)
      yield some.flatMap(cutAtReturns)
    }
  }
  return { lines, isStopped: () => isStopped }
}
