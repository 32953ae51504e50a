/** Encoding and decoding Avro values. */
import avsc from 'avsc'
import * as fc from 'fast-check'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { parseAvro } from '../../../../../runtime/schema-formats/avro/avro-schema.ts'
import { readJson } from '../../../../../runtime/schema-formats/model/json-text.ts'
import { InvalidValue } from '../../../../../runtime/schema-formats/model/schema.ts'
import { withExactNumbers } from '../../../../../runtime/schema-formats/model/values.ts'
import { avroGenerator } from '../../../../support/avro-generator.ts'
import { arrayOf, avro, enumOf, mapOf, record } from './schemas.ts'

const test = suite('Avro values')

const stored = (schema: unknown, value: unknown) => avro(schema).decode(avro(schema).encode(value))
const hex = (schema: unknown, value: unknown) => avro(schema).encode(value).toString('hex')
const DECIMAL = { type: 'bytes', logicalType: 'decimal', precision: 5, scale: 2 }

test('a union is plain unless two branches look alike', () => {
  const cases: [unknown[], unknown, unknown][] = [
    [['null', 'string'], 'a', 'a'],
    [['null', 'string'], { string: 'a' }, 'a'],
    [['null', record('a.R', { x: 'int' })], { 'a.R': { x: 1 } }, { x: 1 }],
    [['int', 'double'], 1.5, { double: 1.5 }],
    [['float', 'double'], 0.1, { double: 0.1 }],
    [[record('A', { a: 'int' }), record('B', { b: 'int' })], { b: 1 }, { B: { b: 1 } }],
    [['string', 'long'], 7, 7],
    [['string', 'double'], 1e20, 1e20],
    [['string', 'long'], 2n ** 60n, { long: '1152921504606846976' }],
    [['null', 'long'], '1152921504606846976', '1152921504606846976'],
    [['string', mapOf('string')], { map: { string: 'a' } }, { map: { string: 'a' } }],
    [['null', mapOf('int')], { map: 1 }, { map: { map: 1 } }],
  ]
  for (const [union, given, decoded] of cases) {
    assert.equal(stored(union, given), decoded)
    assert.is(hex(union, decoded), hex(union, given))
  }
})

test('numbers that JSON lacks are strings', () => {
  for (const long of [2 ** 53 - 1, 1 - 2 ** 53, '9007199254740992', '-9223372036854775808']) {
    assert.is(stored('long', long), long)
  }
  assert.is(stored('double', Number.NaN), 'NaN')
  assert.is(stored('float', '-Infinity'), '-Infinity')
  assert.is(stored('float', 0.1), 0.1)
  assert.throws(() => hex('long', 2 ** 60), /as a string beyond 2\^53/)
  assert.throws(() => hex('long', '9223372036854775808'), /must be a long/)
  assert.throws(() => hex('float', 1e300), /must be a float/)
})

test('a decimal is a string of digits, and is never rounded', () => {
  assert.equal(stored(arrayOf(DECIMAL), [12.3, '-0.05', 1, '1.280']), [
    '12.30',
    '-0.05',
    '1.00',
    '1.28',
  ])
  assert.is(hex(arrayOf(DECIMAL), ['1.28', '-1.28']), '04040080028000')
  assert.is(hex({ ...DECIMAL, type: 'fixed', name: 'F', size: 3 }, '-0.01'), 'ffffff')
  for (const wrong of ['1.234', 1000, '1,5']) {
    assert.throws(() => hex(DECIMAL, wrong), /at most 3 digits before the point and 2 after it/)
  }
})

test('a date or a timestamp also takes a Date and ISO 8601', () => {
  const micros = ['null', { type: 'long', logicalType: 'timestamp-micros' }]
  assert.is(stored(micros, new Date(1500)), 1_500_000)
  assert.is(stored(micros, '1970-01-01T01:00:01+01:00'), 1_000_000)
  assert.is(stored({ type: 'int', logicalType: 'date' }, '1970-01-03'), 2)
  assert.throws(() => hex(micros, '2025-02-30'), /or an ISO 8601 time/)
})

test('bytes have one character each, and no length if they are the whole schema', () => {
  assert.equal(stored(arrayOf('bytes'), [Buffer.of(0, 255), 'ÿ']), ['\u0000ÿ', 'ÿ'])
  assert.is(hex('bytes', 'ab'), '6162')
  assert.is(stored('bytes', 'ab'), 'ab')
})

test('defaults fill missing fields', () => {
  const inner = record('Inner', { a: 'int', b: { is: 'string', default: 'b' } })
  const outer = record('Outer', {
    inner: { is: inner, default: { a: 1 } },
    note: { is: ['null', 'string'], default: null },
    price: { is: DECIMAL, default: '\u0001' },
    toString: { is: 'int', default: 3 },
  })
  assert.equal(stored(outer, {}), {
    inner: { a: 1, b: 'b' },
    note: null,
    price: '0.01',
    toString: 3,
  })
})

test('__proto__ is a key like any other', () => {
  const text = '{"__proto__":{"a":1}}'
  assert.is(JSON.stringify(stored(mapOf(mapOf('int')), JSON.parse(text))), text)
})

test('an error names the path of the field', () => {
  const item = record('Item', {
    count: 'int',
    size: { is: enumOf('Size', 'S', 'M'), default: 'S' },
  })
  const order = avro(record('Order', { items: ['null', arrayOf(item)] }))
  const errors: [unknown, RegExp][] = [
    [
      { items: [{ count: 1 }, { count: '2' }] },
      /field items\[1\].count must be an int, but is '2'/,
    ],
    [{ items: [{}] }, /field items\[0\].count is missing, and it has no default/],
    [{ items: [{ cuont: 1 }] }, /items\[0\].cuont is not in 'Item', which has: count, size/],
    [{ items: [{ count: 1, size: 'L' }] }, /size must be one of \[S, M\]/],
    [{ items: 3 }, /items must be null or an array, but is 3/],
    ['text', /The value must be a record 'Order'/],
  ]
  for (const [value, error] of errors) assert.throws(() => order.encode(value), error)
  assert.throws(() => order.decode(Buffer.of(2, 2, 2)), /items\[0\].size is cut off/)
  assert.throws(() => order.decode(Buffer.of(0, 0)), /ends after 1 of 2 bytes/)
})

test('an array may come in blocks that give their size', () => {
  assert.equal(avro(arrayOf('int')).decode(Buffer.of(3, 4, 2, 4, 2, 6, 0)), [1, 2, 3])
})

test('endless values end with an error', () => {
  const billions = Buffer.concat([avro('long').encode(2 ** 40), Buffer.of(0)])
  assert.throws(() => avro(arrayOf('null')).decode(billions), /limit on the number of values/)
  const endless = avro(record('R', { next: { is: 'R', default: {} } }))
  assert.throws(() => endless.decode(Buffer.of()), /deeper than 100 levels/)
  assert.throws(() => endless.encode({}), /deeper than 100 levels/)
})

test('avsc and Samsa write the same bytes for generated schemas and values', () => {
  for (let seed = 1; seed <= 500; seed++) {
    const generator = avroGenerator(seed)
    // The other library knows nothing of Confluent's rule for bare bytes.
    const schema = record('Top', { value: generator.schema() })
    const theirs = avsc.Type.forSchema(JSON.parse(JSON.stringify(schema)), { wrapUnions: true })
    const wrapped = generator.valueFor(schema)
    const bytes = theirs.toBuffer(theirs.fromString(JSON.stringify(wrapped)))
    const ours = avro(schema)
    const decoded = JSON.parse(JSON.stringify(ours.decode(bytes)))
    // A decimal is written in digits, where Avro's JSON encoding has its bytes.
    const withoutDecimals = parseAvro(ours.text.replaceAll('"decimal"', '"none"'), [])
    assert.is(
      withoutDecimals.encode(wrapped).toString('hex'),
      bytes.toString('hex'),
      `seed ${seed}`,
    )
    assert.is(ours.encode(decoded).toString('hex'), bytes.toString('hex'), `seed ${seed}`)
  }
})

test('any bytes are rejected, or give a value that can be written again', async () => {
  const bytes = fc.uint8Array({ maxLength: 6, max: 7 })
  let decoded = 0
  const samples = await fc.sample(fc.array(bytes, { minLength: 20 }), { seed: 1, numRuns: 200 })
  for (const [seed, payloads] of samples.entries()) {
    const schema = avro(avroGenerator(seed).schema())
    for (const payload of payloads) {
      let value: unknown
      try {
        value = schema.decode(Buffer.from(payload))
      } catch (error) {
        assert.instance(error, InvalidValue)
        continue
      }
      decoded++
      assert.equal(schema.decode(schema.encode(value)), value)
    }
  }
  assert.ok(decoded > 50, `${decoded} payloads were valid`)
})

test('a number in a JSON text keeps its digits, and stays a number', () => {
  const fromText = (schema: unknown, text: string) =>
    stored(schema, withExactNumbers(readJson(text)))
  assert.is(fromText({ ...DECIMAL, precision: 30 }, '12345678901234567.89'), '12345678901234567.89')
  assert.equal(fromText(['string', 'long'], '9007199254740993'), { long: '9007199254740993' })
  assert.is(fromText(['string', 'double'], '100000000000000000000'), 1e20)
  assert.is(fromText('int', '1e3'), 1000)
  assert.throws(() => fromText('string', '9007199254740993'), /a string, but is 9007199254740993/)
  assert.throws(() => fromText(mapOf('string'), '9007199254740993'), /must be a map/)
  assert.throws(() => fromText('double', '1e999'), /must be a double/)
})

test('half a surrogate pair is rejected, since UTF-8 cannot hold it', () => {
  assert.throws(() => hex(record('R', { a: 'string' }), { a: '\ud83d' }), /field a .*surrogate/)
  assert.throws(() => hex(mapOf('int'), { '\ud83d': 1 }), /surrogate/)
  assert.is(stored('string', '😀'), '😀')
})

test('long names cannot turn a small record into gigabytes of JSON', () => {
  const name = 'x'.repeat(100_000)
  const payload = Buffer.concat([Buffer.from('d00f', 'hex'), Buffer.alloc(1001)])
  const branches = [record(name, {}), record('B', {})]
  for (const items of [enumOf('E', name), record('R', { [name]: 'int' }), branches]) {
    assert.throws(() => avro(arrayOf(items)).decode(payload), /too long as JSON/)
  }
})

test.run()
