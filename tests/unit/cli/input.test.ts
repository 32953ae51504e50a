/** How the admin commands read lines, records in JSON, separators and places. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { unescaped } from '../../../cli/admin/escapes.ts'
import { fromOf } from '../../../cli/admin/position.ts'
import { contentBytes, headersOf } from '../../../runtime/client/content.ts'
import { withJsonOnOneLine } from '../../../runtime/client/input/indented-json.ts'
import { linesOf } from '../../../runtime/client/input/lines.ts'
import { recordFromLine } from '../../../runtime/client/input/record-lines.ts'
import { zonedTimeOf } from '../../../runtime/client/time.ts'
import { UserError } from '../../../util/user-error.ts'

const test = suite('input of the commands')

/** A pipe may cut the input anywhere, so each byte comes alone. */
async function linesIn(bytes: Buffer): Promise<string[]> {
  async function* oneByOne() {
    for (const byte of bytes) yield Buffer.of(byte)
  }
  const found: Buffer[] = []
  for await (const lines of linesOf(oneByOne())) found.push(...lines)
  return found.map((line) => line.toString())
}

function stored(line: string | Buffer) {
  const record = recordFromLine(Buffer.from(line), { topic: 'orders', isPartitionDecided: false })
  const text = (bytes: Buffer | null) => bytes?.toString() ?? null
  return (
    record && {
      key: text(contentBytes(record.key)),
      value: text(contentBytes(record.value)),
      headers: headersOf(record).map(({ key, value }) => `${key}=${text(value)}`),
    }
  )
}

const isRejection = (words: string) => (why: unknown) =>
  why instanceof UserError && why.message.includes(words)

test('a text has the same lines with CRLF, with a byte-order mark and in UTF-16', async () => {
  const windows = '\ufeffJürgen\r\n\r\n上😀\r\n'
  const utf16 = () => Buffer.from(windows, 'utf16le')
  for (const bytes of [Buffer.from(windows), utf16(), utf16().swap16()]) {
    assert.equal(await linesIn(bytes), ['Jürgen', '', '上😀'])
  }
  assert.equal(await linesIn(Buffer.from('a')), ['a'])
  assert.equal(await linesIn(Buffer.alloc(0)), [])
})

test('broken UTF-16 is rejected with its line', async () => {
  const halfCharacter = Buffer.from('\ufeffa\r\n\ufffd\r\nb\ud83d\r\nc', 'utf16le')
  const cutOff = Buffer.from('\ufeffa\r\n\r\nb', 'utf16le').subarray(0, -1)
  for (const bytes of [halfCharacter, cutOff])
    assert.ok(isRejection('line 3 is not UTF-16')(await linesIn(bytes).catch((why) => why)))
})

test('indented JSON is joined as soon as it ends, and all lines keep their numbers', async () => {
  const batches = [['{', ' "a": "{ ä",'], [' "b": [1]', '}', '{"c":'], ['1', '{"d":2}'], ['[']]
  const found: string[][] = []
  const input = batches.map((lines) => lines.map((line) => Buffer.from(line)))
  for await (const lines of withJsonOnOneLine(input)) found.push(lines.map(String))
  assert.equal(found, [['{"a":"{ ä","b":[1]}', '', '', ''], ['{"c":', '1', '{"d":2}'], ['[']])
})

test('a timestamp means the same in every time zone', () => {
  const texts = ['2024-01-02', '2024-01-02t00:00z', '2024-01-02 01:00:00.000123 +01:00']
  for (const text of [...texts, '2024-01-01T19:00:00 -0500', '2024-01-02 00:00:00Z']) {
    assert.is(zonedTimeOf(text), Date.UTC(2024, 0, 2), text)
  }
})

test('only a null is a tombstone, and a blank line is no record', () => {
  assert.equal(stored('{"key":"a","value":null}'), { key: 'a', value: null, headers: [] })
  assert.equal(stored('{"value":"","headers":null}'), { key: null, value: '', headers: [] })
  assert.is(stored(' \t'), undefined)
})

test('a line of kcat is read with its payload and its headers', () => {
  const place = '"topic":"other","partition":2,"offset":7,"tstype":"create","ts":5,"broker":1'
  const line = `{${place},"headers":["a","1","a",null],"key":"k","payload":"x"}`
  assert.equal(stored(line), { key: 'k', value: 'x', headers: ['a=1', 'a=null'] })
  const target = { topic: 'orders', isPartitionDecided: false }
  assert.is(recordFromLine(Buffer.from(line), target)?.timestamp, 5)
})

test('headers keep the order of a line', () => {
  const headersIn = (fields: string) => stored(`{${fields}}`)?.headers.join()
  assert.is(headersIn('"payload":"","headers":["b","x","2","y","b","z"]'), 'b=x,2=y,b=z')
  assert.is(headersIn('"value":"","headers":{"b":["x","z"],"2":"y"}'), 'b=x,b=z,2=y')
  const edited = '"headers":{"new":"n","a":"x","b":"y"},"headerOrder":["b","gone","a","b"]'
  assert.is(headersIn(`"value":"",${edited}`), 'b=y,a=x,new=n')
})

test('numbers keep all their digits', () => {
  const value = '{"id":9007199254740993,"a":["},\\""],"price":0.10000000000000000001}'
  assert.equal(stored(`{"key":12345678901234567890, "value": ${value} }`), {
    key: '12345678901234567890',
    value,
    headers: [],
  })
  assert.is(stored('{"value":1e999}')?.value, '1e999')
})

test('numbers stay as they are typed, in each part of a record', () => {
  for (const n of ['19.90', '20.0', '1e3', '1.0E-2', '-0', '0.0000001', '9007199254740993', '7']) {
    const headers = `"headers":{"a":${n},"b":[${n}, "1.0", {"c": [${n}]}],"d":[]}`
    assert.equal(stored(`{"key":${n},"value":{"a":[{"b":${n}}]},${headers}}`), {
      key: n,
      value: `{"a":[{"b":${n}}]}`,
      headers: [`a=${n}`, `b=${n}`, 'b=1.0', `b={"c":[${n}]}`],
    })
    const ofKcat = stored(`{"payload":${n},"headers":["a",${n}]}`)
    assert.equal(ofKcat, { key: null, value: n, headers: [`a=${n}`] })
    const exported = Buffer.from(`{"valueBase64":"AA==","valueJson":{"a":${n}}}`)
    const copy = recordFromLine(exported, { topic: 't', isPartitionDecided: true, subject: 's' })
    assert.is(String(contentBytes(copy?.value)), `{"a":${n}}`)
  }
  assert.is(stored('{"value":{"a": 1.50, "b": "x y"}}')?.value, '{"a":1.50,"b":"x y"}')
})

const wrongLines: [line: string | Buffer, words: string][] = [
  ['{"key":"a"}', 'for a tombstone, write "value":null'],
  ['{"key":"a","Value":"x"}', 'did you mean value?'],
  ['{"total":5}', 'total: there is no such field'],
  ['{"value":"x","value":null}', 'value is given twice'],
  ['{"value":"x","valueBase64":null}', 'not both'],
  ['{"value":null,"payload":"x"}', 'not both'],
  ['{"value":"x","headers":{"a":"1"},"headersBase64":{"a":"AA=="}}', 'not both'],
  ['{"valueBase64":"not base64!"}', 'valueBase64: this is no base64'],
  ['{"value":"x","headersBase64":{"a":["?"]}}', 'headersBase64: this is no base64'],
  ['{"value":"\\ud83d"}', 'half of a character'],
  ['{"value":"x","headers":"a=1"}', 'headers: "a=1" is not an object'],
  ['{"value":"x","headers":[{"key":"a","value":"1"}]}', 'is not an object such as'],
  ['{"value":"x","headerOrder":"a"}', 'is not a list'],
  ['{"value":"x","timestamp":null}', 'or milliseconds since 1970'],
  ['{"value":"x","timestamp":"2026-12-23T08:00"}', 'a time with its zone'],
  ['{"value":"x","partition":"1"}', 'partition: "1" is not a whole number'],
  ['{"value":"x","partition":1}', 'add --keep-partitions'],
  ['{"value":"x","topic":"audit"}', 'names the topic audit'],
  ['[{"value":"x"}]', 'write one object on each line'],
  ['{"value":NaN}', 'it is no JSON (Unexpected token'],
  [Buffer.from('{"value":"Jürgen"}', 'latin1'), 'iconv -f cp1252'],
  [Buffer.from('{"value":"x"}', 'utf16le'), 'iconv -f utf-16le'],
]
for (const [line, words] of wrongLines) {
  test(`${JSON.stringify(line.toString())} is refused`, () => {
    assert.throws(() => stored(line), isRejection(words))
  })
}

test('separators have the escapes of kcat', () => {
  assert.equal(unescaped('\\t|\\x1f\\xff\\\\t\\q\\'), Buffer.from('\t|\x1f\xff\\t\\q\\', 'latin1'))
})

test('a place is an end, an offset, a duration or a date that exists', () => {
  const now = Date.parse('2026-12-23T12:00:00Z')
  assert.equal(fromOf('90 minutes', now), new Date('2026-12-23T10:30:00Z'))
  assert.equal(fromOf('2026-12-23T00:30:00+01:00', now), new Date('2026-12-22T23:30:00Z'))
  assert.is(fromOf('-0', now), 'latest')
  assert.is(fromOf('99999d', now), 'earliest')
  for (const text of ['2026-02-30', '2026-13-01', '23.12.2026', '1.5', '1,000', 'constructor']) {
    assert.throws(() => fromOf(text, now), isRejection('is not a place'), text)
  }
})

test.run()
