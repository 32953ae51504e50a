import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { indentedText as indent } from '../../../console/model/json-text.ts'
import { recordTextsIn } from '../../../console/model/record-file.ts'
import { decodeToText, serialized } from '../../../runtime/client/filter/decoders.ts'
import { pathsIn, valuesAt } from '../../../util/json-paths.ts'

test('indenting changes only the white space between tokens', () => {
  const plain = { a: [1, { b: 'x", {\\' }, [], {}], '': null, c: [[true]] }
  assert.is(indent(JSON.stringify(plain)), JSON.stringify(plain, null, 2))
  assert.is(indent('[ 9007199254740993,1.10 ]'), '[\n  9007199254740993,\n  1.10\n]')
  const deep = `${'['.repeat(5_000)}${']'.repeat(5_000)}`
  assert.ok(indent(deep).length < 50 * deep.length)
})

test('a path finds values as they are written, also in arrays', () => {
  const json = '{"id":9007199254740993,"a":[{"b":"x\\n"},{"b":null},{"c":{"b":1}}],"t":["u","v"]}'
  assert.equal(valuesAt(json, 'id'), ['9007199254740993'])
  assert.equal(valuesAt(json, 'a.b'), ['x\n', null])
  assert.equal(valuesAt(json, 'a.c'), ['{"b":1}'])
  assert.equal(valuesAt(json, 't'), ['u', 'v'])
  assert.equal(valuesAt(json, 'b'), [])
  assert.equal(valuesAt('{"id":1', 'id'), [])
})

test('the paths of JSON are found in its beginning', () => {
  assert.equal(pathsIn('{"id":1,"user":{"name":"a"},"tags":["u"],"cut\\'), [
    'id',
    'user.name',
    'tags',
  ])
  assert.equal(pathsIn('a text'), [])
})

const UUID = '123e4567-e89b-12d3-a456-426614174000'

test("decoders read and write the bytes of Kafka's serializers", () => {
  for (const [decoder, text, hex] of [
    ['short', '-2', 'fffe'],
    ['integer', '2147483647', '7fffffff'],
    ['long', '9007199254740993', '0020000000000001'],
    ['long', '-9223372036854775808', '8000000000000000'],
    ['float', '0.1', '3dcccccd'],
    ['float', '-0', '80000000'],
    ['float', '3.4028235e+38', '7f7fffff'],
    ['double', '0.1', '3fb999999999999a'],
    ['double', '-Infinity', 'fff0000000000000'],
    ['uuid', UUID, Buffer.from(UUID).toString('hex')],
    ['binaryUuid', UUID, UUID.replaceAll('-', '')],
    ['json', '1.10', '312e3130'],
    ['text', '\ufeff\0', 'efbbbf00'],
  ] as const) {
    assert.is(decodeToText(Buffer.from(hex, 'hex'), decoder)?.text, text)
    assert.is(Buffer.from(serialized(text, decoder, 'The key')).toString('hex'), hex)
  }
})

test('a text or bytes that do not fit a decoder are rejected', () => {
  for (const [decoder, text] of [
    ['short', '32768'],
    ['integer', '1.5'],
    ['long', '9223372036854775808'],
    ['long', ''],
    ['float', '1e39'],
    ['double', '0x10'],
    ['double', ''],
    ['uuid', UUID.slice(1)],
    ['binaryUuid', 'a'],
    ['json', '{"a":'],
  ] as const) {
    assert.throws(() => serialized(text, decoder, 'The key'), /The key must be /)
    assert.match(decodeToText(Buffer.of(1, 2, 255), decoder)?.problem ?? '', /needs/)
  }
})

const [first, second] = ['{"key":"é}","value":9007199254740993}', '{"value":"a\\"\\\\"}']

test('files are read as people save them', () => {
  const lines = `${first}\n${second}\n`
  const files = [
    Buffer.from(lines),
    Buffer.from(`\ufeff${first}\r\n\r\n  \r\n\ufeff${second}`),
    Buffer.from(`${first}\r${second}\r`),
    Buffer.from(`[\n  ${first},\n  ${second}\n]\n`),
    Buffer.from(`\ufeff${lines}`, 'utf16le'),
    Buffer.from(`\ufeff${lines}`, 'utf16le').swap16(),
  ]
  for (const file of files) {
    assert.equal(
      recordTextsIn(file).map(({ text }) => text),
      [first, second],
    )
  }
  const indentedRecords = Buffer.from('\n{\n "value": [\n  "a b"\n ]\n}\n{\n "value": 1 2\n}')
  assert.equal(recordTextsIn(indentedRecords), [
    { text: '{"value":["a b"]}', line: 2 },
    { text: '{"value":1 2}', line: 7 },
  ])
})

test('a damaged file is rejected with its line', () => {
  const read = (text: string, encoding?: 'latin1') => () =>
    recordTextsIn(Buffer.from(text, encoding))
  assert.throws(() => recordTextsIn(Buffer.from(second, 'utf16le')), /line 1: it is not UTF-8/)
  assert.throws(read(`${second}\n${first}`, 'latin1'), /line 2: it is not UTF-8/)
  assert.throws(read(`${first}\n\nkey,value\n`), /line 3: a record must be a JSON object.*“key”/)
  assert.throws(read(`${first}\n{"value":"a}\n${second}`), /line 2: this record does not end/)
  assert.throws(read(`[${first},\n${second}`), /line 2: the array does not end/)
  assert.throws(read(' \n'), /no records/)
})

test.run()
