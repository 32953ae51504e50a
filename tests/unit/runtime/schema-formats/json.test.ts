import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { parseJsonSchema } from '../../../../runtime/schema-formats/json/schema.ts'
import { isSimpleJson } from '../../../../runtime/schema-formats/model/json-text.ts'
import { InvalidSchema, InvalidValue } from '../../../../runtime/schema-formats/model/schema.ts'

const DRAFT_4 = 'http://json-schema.org/draft-04/schema#'
const DRAFT_2020 = 'https://json-schema.org/draft/2020-12/schema'
const [string, integer, number] = [{ type: 'string' }, { type: 'integer' }, { type: 'number' }]

const parsed = (schema: unknown, references: Record<string, unknown> = {}) =>
  parseJsonSchema(
    JSON.stringify(schema),
    Object.entries(references).map(([name, each]) => ({ name, text: JSON.stringify(each) })),
  )
const open = (properties: object, more = {}) => ({ type: 'object', properties, ...more })
const closed = (properties: object, more = {}) =>
  open(properties, { additionalProperties: false, ...more })
const errorTypes = (old: unknown, next: unknown, isLenient = false) =>
  parsed(next)
    .whyCannotRead(parsed(old), { newer: 'reader', isLenient })
    .map(({ errorType }) => errorType)
    .join(' ')
const rejection = (kind: typeof InvalidSchema, text: RegExp) => (why: unknown) => {
  assert.ok(why instanceof kind, String(why))
  assert.match(why.message, text)
  return true
}

test('the text keeps digits and the order of keys, and normalization sorts the keys', () => {
  const schema = parseJsonSchema(
    '\ufeff{ "type": "integer",\r\n\t"maximum": 9223372036854775807 }',
    [],
  )
  assert.is(schema.text, '{"type":"integer","maximum":9223372036854775807}')
  assert.is(schema.normalized(), '{"maximum":9223372036854775807,"type":"integer"}')
})

test('unknown keywords, unknown drafts and unused definitions are accepted', () => {
  parsed({ $schema: 'urn:mine', javaType: 1, definitions: { unused: { type: 'text' } } })
  parsed({ pattern: '(?i)a++(?<=a)', format: 'money' })
  parsed({ $ref: 'http://json-schema.org/draft-07/schema#' })
  parsed({ definitions: { a: string }, items: { $id: 'item', items: { $ref: '#/definitions/a' } } })
  parsed(true)
})

test('a wrong keyword is rejected with its place', () => {
  const cases: [unknown, RegExp][] = [
    [open({ id: { type: 'int' } }), /"type" at #\/properties\/id must be one of .*not "int"/],
    [open({ id: { required: true } }), /"required" at #\/properties\/id must be an array/],
    [open({ id: 'string' }), /The schema at #\/properties\/id must be an object/],
    [{ pattern: '(' }, /must be a regular expression/],
    [{ $ref: '#/definitions/gone' }, /leads nowhere$/],
    [{ $ref: 'http://127.0.0.1:1/a.json' }, /No address is fetched/],
    [[], /must be an object or a boolean/],
  ]
  for (const [schema, text] of cases)
    assert.throws(() => parsed(schema), rejection(InvalidSchema, text))
})

test('$ref finds references by name, by $id and by anchor, also through other references', () => {
  const references = {
    'money.json': { definitions: { cents: integer } },
    'line.json': open({ price: { $ref: 'money.json#/$defs/cents' } }),
    other: { $id: 'https://shop.test/note', definitions: { a: { $id: '#text', ...string } } },
  }
  const properties = {
    line: { $ref: './line.json' },
    note: { $ref: 'note#text' },
    next: { $ref: '#' },
  }
  const order = parsed({ $id: 'https://shop.test/order', ...open(properties) }, references)
  order.encode({ line: { price: 1 }, note: 'a' })
  assert.throws(() => order.encode({ next: { line: { price: 1.5 } } }), /next\.line\.price must be/)
  assert.throws(() => order.encode({ note: 1 }), /note must be of type string/)
})

test('encoding rejects a wrong value and names its field', () => {
  const modern = (schema: object) => ({ $schema: DRAFT_2020, ...schema })
  const cases: [schema: unknown, good: unknown, bad: unknown, RegExp][] = [
    [open({ id: integer }, { required: ['id'] }), { id: 1 }, {}, /^The field id is required$/],
    [closed({}), {}, JSON.parse('{"__proto__":1}'), /__proto__ is not allowed/],
    [
      { items: open({ a: string }) },
      [{ a: '' }],
      [{}, { a: 1 }],
      /\[1\]\.a must be of type string/,
    ],
    [{ enum: ['a', { b: 1 }] }, { b: 1 }, 'c', /must be one of "a", {"b":1}, but is "c"/],
    [{ multipleOf: 0.01 }, 19.99, 0.001, /a multiple of 0.01/],
    [{ $schema: DRAFT_4, maximum: 3, exclusiveMaximum: true }, 2, 3, /less than 3/],
    [{ maxLength: 1 }, '😀', 'ab', /at most 1 characters/],
    [{ pattern: '^(?=.*\\d)(?!x)\\w+$' }, 'a1', 'x1', /must match/],
    [{ format: 'date-time' }, new Date(0), 'today', /format date-time/],
    [
      { uniqueItems: true },
      [1, '1'],
      [
        { a: 1, b: 2 },
        { b: 2, a: 1 },
      ],
      /\[1\] repeats/,
    ],
    [{ dependencies: { card: ['cvc'] } }, {}, { card: 1 }, /cvc is required together with card/],
    [{ oneOf: [{ type: 'null' }, open({ a: string })] }, null, { a: 1 }, /field a must be/],
    [{ oneOf: [integer, number] }, 1.5, 1, /only one schema/],
    [{ if: string, else: { minimum: 1 } }, 'a', 0, /at least 1/],
    [{ not: string }, 1, 'a', /must not match/],
    [{ contains: string }, [1, 'a'], [1], /at least 1 items/],
    [modern({ prefixItems: [string], items: false }), ['a'], ['a', 1], /\[1\] is not allowed/],
    [
      modern({ allOf: [open({ a: true })], unevaluatedProperties: false }),
      { a: 1 },
      { b: 1 },
      /b is not/,
    ],
    [modern({ $ref: '#/$defs/a', minimum: 1, $defs: { a: number } }), 1, 0, /at least 1/],
    [true, { a: undefined }, { a: Number.NaN }, /field a is NaN/],
  ]
  for (const [schema, good, bad, text] of cases) {
    assert.is(parsed(schema).encode(good).toString(), JSON.stringify(good))
    assert.throws(() => parsed(schema).encode(bad), rejection(InvalidValue, text))
  }
})

test('an integer beyond 2^53 is decoded as a string, and encoded as the number again', () => {
  const schema = parsed(open({ id: integer, name: string, either: { oneOf: [integer, string] } }))
  const big = '9007199254740993'
  const payload = `{"id":${big},"name":"${big}","either":"${big}"}`
  assert.equal(schema.decode(Buffer.from(payload)), { id: big, name: big, either: big })
  assert.is(schema.encode(schema.decode(Buffer.from(payload))).toString(), payload)
  assert.throws(() => schema.decode(Buffer.from('{"id"')), rejection(InvalidValue, /column 6/))
})

test('each change has its type of error, and the opposite change is compatible', () => {
  const cases: [wide: unknown, narrow: unknown, string][] = [
    [number, integer, 'TYPE_NARROWED'],
    [{ type: ['string', 'null'] }, string, 'TYPE_CHANGED'],
    [string, { ...string, enum: ['a'] }, 'TYPE_CHANGED'],
    [{ maxLength: 2 }, { maxLength: 1 }, 'MAX_LENGTH_DECREASED'],
    [string, { ...string, pattern: 'a' }, 'PATTERN_ADDED'],
    [number, { ...number, exclusiveMinimum: 0 }, 'EXCLUSIVE_MINIMUM_ADDED'],
    [{ multipleOf: 0.5 }, { multipleOf: 10 }, 'MULTIPLE_OF_EXPANDED'],
    [{ enum: [1, 2] }, { enum: [1] }, 'ENUM_ARRAY_NARROWED'],
    [
      { ...string, enum: ['a', 'b'] },
      { ...string, enum: ['a'] },
      'COMBINED_TYPE_SUBSCHEMAS_CHANGED ENUM_ARRAY_NARROWED',
    ],
    [open({}), open({ a: string }), 'OPTIONAL_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL'],
    [
      open({}),
      open({ a: string }, { required: ['a'] }),
      'REQUIRED_PROPERTY_ADDED_TO_OPEN_CONTENT_MODEL',
    ],
    [open({ a: string }), open({ a: string }, { required: ['a'] }), 'REQUIRED_ATTRIBUTE_ADDED'],
    [closed({ a: string }), closed({}), 'PROPERTY_REMOVED_FROM_CLOSED_CONTENT_MODEL'],
    [open({}), closed({}), 'ADDITIONAL_PROPERTIES_REMOVED'],
    [
      closed({}, { patternProperties: { '^n': number } }),
      closed({ n1: integer }, { patternProperties: { '^n': number } }),
      'TYPE_NARROWED PROPERTY_ADDED_NOT_COVERED_BY_PARTIALLY_OPEN_CONTENT_MODEL',
    ],
    [
      { dependencies: { a: ['b'] } },
      { dependencies: { a: ['b', 'c'] } },
      'DEPENDENCY_ARRAY_EXTENDED',
    ],
    [{ items: [string] }, { items: [string, string] }, 'ITEM_ADDED_TO_OPEN_CONTENT_MODEL'],
    [{ type: 'array' }, { type: 'array', items: string }, 'SCHEMA_ADDED'],
    [{ oneOf: [string, number] }, { oneOf: [number] }, 'SUM_TYPE_NARROWED'],
    [{ anyOf: [string, number] }, { oneOf: [number, string] }, 'COMBINED_TYPE_CHANGED'],
    [{ allOf: [number] }, { allOf: [number, { minimum: 1 }] }, 'PRODUCT_TYPE_EXTENDED'],
    [{ not: integer }, { not: number }, 'NOT_TYPE_EXTENDED'],
  ]
  for (const [wide, narrow, expected] of cases) {
    assert.is(errorTypes(wide, narrow), expected)
    assert.is(errorTypes(narrow, wide), '', expected)
  }
})

test('LENIENT lets optional properties come and go, but no required one come', () => {
  assert.is(errorTypes(open({}), open({ a: string }), true), '')
  assert.is(errorTypes(closed({ a: string }), closed({}), true), '')
  assert.is(
    errorTypes(closed({}), closed({ a: string }, { required: ['a'] }), true),
    'REQUIRED_PROPERTY_ADDED_TO_UNOPEN_CONTENT_MODEL',
  )
})

test('a description names the property, and says which schema is the new one', () => {
  const [reader, writer] = [parsed(open({ id: string })), parsed(open({ id: integer }))]
  assert.is(
    reader.whyCannotRead(writer, { newer: 'writer' })[0]?.description,
    "At '#/properties/id', the old schema takes string, and the new schema takes integer",
  )
})

test('a change is found in a recursive schema, also behind a branch that was tried before', () => {
  const tree = (id: object) => ({
    definitions: {
      a: open({ b: { $ref: '#/definitions/b' }, id }),
      b: open({ a: { $ref: '#/definitions/a' } }),
    },
    ...open({
      first: { anyOf: [{ $ref: '#/definitions/a' }, ...(id === integer ? [true] : [])] },
      second: { $ref: '#/definitions/b' },
    }),
  })
  assert.is(errorTypes(tree(number), tree(number)), '')
  assert.is(errorTypes(tree(number), tree(integer)), 'TYPE_NARROWED')
})

test('circles, long chains, doubling references and slow patterns end with a response', () => {
  const chain = (length: number, link: (next: object) => object) => ({
    $ref: '#/definitions/0',
    definitions: Array.from({ length: length + 1 }, (_, at) =>
      at === length ? string : link({ $ref: `#/definitions/${at + 1}` }),
    ),
  })
  const gaveUp = rejection(InvalidValue, /cannot be checked/)
  assert.throws(() => parsed({ $ref: '#' }).encode(1), gaveUp)
  assert.throws(() => parsed({ anyOf: [{ $ref: '#' }] }).encode(1), gaveUp)
  assert.is(errorTypes({ $ref: '#' }, { $ref: '#' }), '')
  const doubling = chain(60, (next) => ({ anyOf: [next, next] }))
  assert.throws(() => parsed(doubling).encode(1), gaveUp)
  assert.is(errorTypes(doubling, doubling), '')
  for (const link of [(next: object) => open({ next }), (next: object) => ({ oneOf: [next] })]) {
    assert.is(errorTypes(chain(1_000, link), chain(1_000, link)), 'SCHEMA_TOO_COMPLEX')
  }
  assert.throws(() => parsed({ pattern: '^(a+)+$' }).encode(`${'a'.repeat(99)}!`), /must match/)
  assert.throws(() => parsed({ pattern: '(a)\\1' }).encode('aa'), gaveUp)
  const nested = Buffer.from('['.repeat(200) + ']'.repeat(200))
  assert.throws(() => parsed(true).decode(nested), rejection(InvalidValue, /deeper than 100/))
})

test('a host name may have two hyphens in a row', () => {
  const host = parsed({ format: 'hostname' })
  for (const name of ['db--primary.example.org', 'r3---a.example.org']) assert.ok(host.encode(name))
  for (const name of ['-a.org', 'a..org', 'a b']) assert.throws(() => host.encode(name), /hostname/)
})

test('in a pattern, a space is one of ASCII, as in Java', () => {
  for (const pattern of ['^\\S+$', '^[^\\s]+$']) {
    assert.ok(parsed({ pattern }).encode('a\u00a0b'))
    assert.throws(() => parsed({ pattern }).encode('a b'), /must match/)
  }
  assert.ok(parsed({ pattern: '^\\\\s\\s$' }).encode('\\s '))
})

test('a pattern may have the noncharacters U+FDD0 and U+FDD1', () => {
  for (const pattern of ['^\ufdd0s\ufdd1\\s$', '^[\ufdd0]s[\ufdd0-\ufdef]\\s$']) {
    assert.ok(parsed({ pattern }).encode('\ufdd0s\ufdd1 '))
    assert.throws(() => parsed({ pattern }).encode(' sx '), /must match/)
  }
})

test('JSON.parse gets no text with a long number or deep nesting', () => {
  for (const number of ['9007199254740993', '-0.12345678901234567', '1e400', '1.5E3'])
    for (const text of ['#', '\n #', '[#]', '[1,\t#]', '{"a":\r\n #}'])
      assert.not(isSimpleJson(text.replace('#', number)), text)
  assert.not(isSimpleJson(`${'[{"a":'.repeat(50)}1${'}]'.repeat(50)}`))
  assert.ok(isSimpleJson('{"iban":"DE976342801226762050","at":1800000645736,"rate":-0.1842}'))
})

test("numbers are printed as in Confluent's registry, so that Java's clients find the schema", () => {
  const given = '{"enum":[1e-07,0.00000010,0.000001,1.50,1e3,1.5e1,12.5e+307,-0,-0.0,10,-2e0]}'
  const schema = parseJsonSchema(given, [])
  const printed = '{"enum":[1E-7,1.0E-7,0.000001,1.50,1E+3,15,1.25E+308,0,0.0,10,-2]}'
  assert.equal([schema.text, schema.normalized()], [printed, printed])
})

test('a number beyond the range of a double is not decoded as Infinity, which prints as null', () => {
  assert.throws(() => parsed(true).decode(Buffer.from('[1e999]')), rejection(InvalidValue, /1e999/))
})

test('Kafka Connect names a recursive schema by "id", without saying that it means draft 4', () => {
  const task = parsed({ id: '#id1', ...open({ parent: { $ref: '#id1' }, title: string }) })
  assert.throws(() => task.encode({ parent: { title: 1 } }), /parent\.title must be of type string/)
})

test('a value as text gives the same compact payload, however it is written', () => {
  const { encodeText } = parsed(open({ id: integer }))
  const payload = '{"id":9007199254740993,"to":"Zoë\\n/","n":1.50}'
  const forms = [
    payload,
    ` ${payload}`,
    payload.replace(':', ': '),
    payload.replace('ë', '\\u00eb'),
    payload.replace('/', '\\/'),
    payload.replace('{', '{"id":"first",'),
    payload.replace(/\d+/, '"$&"'),
  ]
  for (const form of forms) assert.is(String(encodeText!(form)), payload, form)
  for (const bad of ['{"id":"a"}', '{} // comment', `${'['.repeat(300)}${']'.repeat(300)}`])
    assert.throws(
      () => encodeText!(bad),
      (why: unknown) => why instanceof InvalidValue,
    )
})

test.run()
