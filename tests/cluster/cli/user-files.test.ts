/** Files as people and their tools write them: each is read as it is meant, or rejected with its line. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../packages/npm/index.ts'
import { contentBytes, headersOf, WrittenJson } from '../../../runtime/client/content.ts'
import { readSetup } from '../../../testkit/setup-file/setup.ts'
import { refusal, saved } from './support/saved-files.ts'

const test = suite('setup files as people write them')

const setupOf = (yaml: string, environment = {}) => readSetup(saved('a.yaml', yaml), environment)

async function recordsOf(field: string, name: string, content: string | Buffer) {
  saved(name, content)
  const { topics } = await setupOf(`topics: { a: { ${field}: ${name} } }`)
  return topics?.['a']?.records ?? []
}

const valuesOf = async (name: string, content: string | Buffer, field = 'values') =>
  (await recordsOf(field, name, content)).map(({ value }) => value)

const asJq = (...values: unknown[]) =>
  values.map((value) => `${JSON.stringify(value, null, 2)}\n`).join('')

test('indented objects, as jq prints them, are one record each', async () => {
  const text = asJq({ id: 1, to: ['a }', 'Zürich'] }, { id: 2 }).replace('2', '9007199254740993')
  const savings = [
    text,
    `\ufeff${text.replaceAll('\n', ' \r\n')}  \r\n`,
    text.replaceAll('  ', '\t').trimEnd(),
    Buffer.from(`\ufeff${text}`, 'utf16le'),
  ]
  for (const name of ['v.jsonl', 'v.json', 'v.txt']) {
    for (const each of savings) {
      const expected = ['{"id":1,"to":["a }","Zürich"]}', '{"id":9007199254740993}']
      assert.equal(await valuesOf(name, each), expected, name)
    }
  }
  const records = asJq({ value: 'a' }, { value: 'b' })
  assert.equal(await valuesOf('r.jsonl', records, 'records'), ['a', 'b'])
  assert.equal(await valuesOf('r.jsonl', records.replaceAll('\n', '\r'), 'records'), ['a', 'b'])
})

test('a value on one line stays as it is written', async () => {
  assert.equal(await valuesOf('v.jsonl', '{ "a": 1.50 }\n[1, 2]\n7\n'), [
    '{ "a": 1.50 }',
    '[1, 2]',
    '7',
  ])
  assert.equal(await valuesOf('v.jsonl', 'hello\n[INFO] up\n'), ['hello', '[INFO] up'])
  assert.equal(await valuesOf('v.txt', '{"a":1\n \nx\ry\n}\n'), ['{"a":1', ' ', 'x\ry', '}'])
})

test('a poison record among JSON values is rejected with its line, and stored from a .txt file', async () => {
  const cases: [string[], number][] = [
    [['{"a":1}', 'not json', ' ', 'nor this'], 2],
    [['{"a":1}', '{"a":2', '{"a":3}'], 2],
    [['{"a":1}', '{"a":', 'x}'], 2],
    [['{', '{"a":1}'], 1],
    [['// exported', '{"a":1}'], 1],
  ]
  for (const [lines, line] of cases) {
    const text = `${lines.join('\n')}\n`
    const why = new RegExp(`^v.jsonl:${line}: it is no JSON .*name the file .txt`)
    assert.match(await refusal(valuesOf('v.jsonl', text)), why)
    assert.equal(await valuesOf('v.txt', text), lines)
  }
})

test('broken indented JSON among the values is rejected with its line', async () => {
  const cases: [string | Buffer, RegExp][] = [
    [`${asJq({ a: 1 })}{\n  "a": 2,\n}\n`, /^v.jsonl:4: it is no JSON/],
    [`${asJq({ a: 1 })}{\n  "a": 2`, /^v.jsonl:4: it is no JSON/],
    [asJq([{ a: 1 }, { a: 2 }]), /^v.jsonl:1: the file is one list; name it .json/],
    [Buffer.concat([Buffer.from('ä\n'), Buffer.from('ä', 'latin1')]), /^v.jsonl:2: .*not UTF-8/],
    [Buffer.from('a\nb', 'utf16le'), /^v.jsonl:1: .*not UTF-8/],
    [Buffer.from('\ufeffa\nbc', 'utf16le').subarray(0, -1), /^v.jsonl:2: .*not UTF-8/],
  ]
  for (const [text, message] of cases) {
    assert.match(await refusal(valuesOf('v.jsonl', text)), message)
  }
})

test('a .json file that is no list is rejected, and works under the advised name', async () => {
  const cases: [string, string, number][] = [
    ['records', asJq({ value: 'a' }), 1],
    ['values', asJq({ id: 1 }), 1],
    ['values', asJq('a', 'b'), 2],
    ['values', asJq(1, 2, 3), 3],
  ]
  for (const [field, text, count] of cases) {
    assert.match(await refusal(recordsOf(field, 'v.json', text)), /^v.json:1: .*name it .jsonl/)
    assert.is((await recordsOf(field, 'v.jsonl', text)).length, count)
  }
})

test('a variable without braces in the place of a number is named as the mistake', async () => {
  for (const topic of ['$COUNT', '{ partitions: $COUNT }', '{ replicationFactor: $COUNT }']) {
    assert.match(await refusal(setupOf(`topics:\n  a: ${topic}`)), /^a.yaml:2: .*braces/)
  }
})

test('a variable without braces is no password, also if it is not set', async () => {
  for (const password of ['$PW', '$PASSWORD', '$MY_SECRET', '$_PW']) {
    assert.match(await refusal(setupOf(`users:\n  a: ${password}`)), /^a.yaml:2: .*braces/)
  }
})

test('a timestamp may be a time with its zone, or a day', async () => {
  const at = (time: string) =>
    `topics:\n  a:\n    records:\n      - { value: a, timestamp: ${time} }`
  for (const time of ['2024-01-02T03:04:05Z', '2024-01-02 03:04:05.5 +01:00', '2024-01-02']) {
    await setupOf(at(time))
  }
  const line = '{"value":"a","timestamp":"2024-01-02T03:04:05Z"}'
  await recordsOf('records', 'r.jsonl', line)
  for (const time of ['2024-01-02T03:04:05', '2024-02-30', '01/02/2024', '1969-12-31']) {
    assert.match(await refusal(setupOf(at(time))), /^a.yaml:4: .*a time with its zone.*a day such/)
  }
})

test('numbers among the values keep their digits, and partitions may be in quotes', async () => {
  const { topics } = await setupOf(
    'topics: { a: { partitions: "6", values: [007, 1.50, 2, [1.50]] } }',
  )
  const records = ['007', '1.50', 2, new WrittenJson('[1.50]')].map((value) => ({ value }))
  assert.equal(topics, { a: { partitions: 6, records } })
  assert.equal(await valuesOf('v.yaml', '- +4915112345678\n'), ['+4915112345678'])
  for (const number of [
    '007',
    '+4915112345678',
    '.nan',
    '-.inf',
    '0x20000000000001',
    '0o400000000000000001',
  ]) {
    assert.match(
      await refusal(valuesOf('v.yaml', `- a: ${number}`)),
      /^v.yaml:1: .*put it in quotes/,
    )
  }
})

test('numbers inside keys and values stay as they are typed, in each format', async () => {
  const json = '{"a":19.90,"b":[20.0,{"c":1e3,"d":"1.0"}],"e":9007199254740993,"f":12e999,"g":[7]}'
  const record = `{"key":${json},"value":${json},"partition":0.0}`
  for (const name of ['f.json', 'f.jsonc', 'f.yaml', 'f.jsonl']) {
    const file = (line: string) => (name === 'f.jsonl' ? line : `[${line}]`)
    const [read] = await recordsOf('records', name, file(record))
    const [value] = await valuesOf(name, file(json))
    assert.equal(
      [read?.key, read?.value, value].map(contentBytes).map(String),
      [json, json, json],
      name,
    )
    assert.is(read?.partition, 0)
  }
  const [lenient] = await valuesOf('v.yaml', '- [+1.50, .50, -.5, 20., 0x10]')
  assert.is(String(contentBytes(lenient)), '[1.50,0.50,-0.5,20.0,16]')
})

test('an alias keeps a number as it is typed in a record, and is a number elsewhere', async () => {
  const { topics } = await setupOf(`
    x-all: [&n 2.0, &order { id: 9007199254740993 }]
    topics:
      a: { partitions: *n, records: [{ value: { <<: *order, n: *n }, headers: { h: [*n, *n] } }] }`)
  const { partitions, records: [record = {}] = [] } = topics?.['a'] ?? {}
  assert.is(partitions, 2)
  assert.is(String(contentBytes(record.value)), '{"id":9007199254740993,"n":2.0}')
  assert.equal(
    headersOf(record).map(({ value }) => String(value)),
    ['2.0', '2.0'],
  )
})

test('a subject encodes a typed number as a number, also after a reset', async () => {
  saved('r.jsonl', '{"value":20.0}')
  const setup = await setupOf(`
    schemas:
      either: { schema: [string, double] }
      order: { schemaType: JSON, schema: { type: object } }
    topics:
      a: { subject: either, records: r.jsonl }
      b: { subject: order, values: [{ price: 19.90 }] }`)
  await using cluster = await startCluster({ ...setup, brokers: 1 })
  await cluster.reset()
  const [[a], [b]] = await Promise.all([cluster.records('a'), cluster.records('b')])
  assert.is(a?.value?.readDoubleLE(6), 20)
  assert.is(b?.value?.toString('utf8', 5), '{"price":19.90}')
})

const withRecord = (record: string) =>
  `topics:\n  orders:\n    records:\n      - { value: first }\n      - ${record}\n`

test('YAML that would store other data than it shows is rejected with its line', async () => {
  const cases: [string, RegExp][] = [
    ['{ key: a, value: { price: 19,90 } }', /a comma ends a field/],
    ['{ key: a, value: { name: Lovelace, Ada } }', /a comma ends a field/],
    ['{ key: a, value: {price:19} }', /a colon needs a blank/],
    ['{ value: [19,90, 5,50] }', /two values/],
    ['{ key: a }', /value is missing/],
    ['{ key: a, value: }', /value is missing/],
    ['value:', /value is missing/],
    ['value: order #5', /begins a comment/],
    ['value: #ff0000', /begins a comment/],
    ['value: a\n          - b', /indented further/],
  ]
  for (const [record, why] of cases) {
    const inSetup = await refusal(setupOf(withRecord(record)))
    assert.match(inSetup, /^a.yaml:5: /, record)
    assert.match(inSetup, why)
    const inList = await refusal(recordsOf('records', 'r.yaml', `- value: first\n- ${record}\n`))
    assert.match(inList, /^r.yaml:2: /, record)
    assert.match(inList, why)
  }
  assert.match(await refusal(valuesOf('v.yaml', '- a\n-\n- b')), /^v.yaml:2: value is missing/)
  const json = '[\n{"key":"a"}]'
  assert.match(await refusal(recordsOf('records', 'r.json', json)), /^r.json:2: value is missing/)
  for (const users of ['{ ada: one,hidden }', '\n  ada: one #hidden']) {
    assert.not.match(await refusal(setupOf(`users: ${users}`)), 'hidden')
  }
})

test('similar YAML that is meant as it is read stays valid', async () => {
  const cases: [string, unknown][] = [
    ['{ key: a, value: null }', { key: 'a', value: null }],
    ["{ value: { price: '19,90', note: } }", { value: { price: '19,90', note: null } }],
    ['{ value: [1,2,3] }', { value: [1, 2, 3] }],
    ['value: C#, 19,90 # a comment', { value: 'C#, 19,90' }],
    ['value: a\n      #a comment', { value: 'a' }],
    ['{ key: TRUE, value: { a: True } }', { key: 'TRUE', value: { a: true } }],
  ]
  for (const [record, read] of cases) {
    assert.equal((await setupOf(withRecord(record))).topics?.['orders']?.records?.[1], read)
  }
  assert.equal(await setupOf('topics: { a, b }'), { topics: { a: {}, b: {} } })
})

test('what comes along when a text is pasted is named', async () => {
  assert.match(await refusal(setupOf('```yaml\ntopics:\n```\n')), /^a.yaml:1: .*Markdown/)
  const pasted = 'topics:\n  a:\n    partitions:\u00a06\n    values: []\n'
  assert.match(await refusal(setupOf(pasted)), /^a.yaml:3: .*no-break space/)
})

/** In these texts, `%` stands for `$`, which the linter takes for a slip before a brace. */
const dollars = (text: string) => text.replaceAll('%', '$')

test('variables of the environment are filled in, as in Compose files', async () => {
  const yaml = dollars(`
    users:
      %{USER}: %{PASSWORD}
      literal: a%%{PASSWORD}
      old: pa%%word
    acls:
      - { user: "%{USER}", allow: Read, topic: a }
    config:
      a: %{EMPTY:-one} %{EMPTY-two} %{UNSET-three} %{env:PASSWORD}
    topics:
      a: %{COUNT:?}
      b:
        values: ["Dear %{USER}"]`)
  const environment = { USER: 'ada', PASSWORD: dollars('007 #%{USER}'), EMPTY: '', COUNT: '6' }
  assert.equal(await setupOf(yaml, environment), {
    users: { ada: environment.PASSWORD, literal: dollars('a%{PASSWORD}'), old: 'pa$$word' },
    acls: [{ user: 'ada', allow: 'Read', topic: 'a' }],
    config: { a: dollars('one  three %{env:PASSWORD}') },
    topics: { a: { partitions: 6 }, b: { records: [{ value: dollars('Dear %{USER}') }] } },
  })
})

test('a password that only resembles a variable is rejected, and not shown', async () => {
  const texts = ['%ECRET_1', '%ECRET', 'a%{ECRET', '%{env:ECRET}', '%{{ ECRET }}', '%{A:-%{ECRET}}']
  for (const a of texts.map(dollars)) {
    const why = await refusal(setupOf(`users:\n  a: ${a}`, { ECRET: 'other' }))
    assert.match(why, /^a.yaml:2: a variable/)
    assert.not.match(why, 'ECRET')
  }
})

test('a variable without a value never becomes a password', async () => {
  const cases: [string, RegExp][] = [
    ['%{APP_PASSWORD}', /^a.yaml:2: the variable APP_PASSWORD is not set/],
    ['%{constructor}', /is not set/],
    ['%{EMPTY}', /^a.yaml:2: users.a: a password is/],
    ['%{EMPTY:?ask Ada}', /^a.yaml:2: the variable EMPTY is empty.*ask Ada/],
  ]
  for (const [text, message] of cases) {
    assert.match(await refusal(setupOf(dollars(`users:\n  a: ${text}`), { EMPTY: '' })), message)
  }
  assert.match(await refusal(setupOf(dollars('users: { a: %{A} }'))), /^a.yaml:1: .*in quotes/)
  const twice = dollars('users:\n  a: one\n  %{A}: two')
  assert.match(await refusal(setupOf(twice, { A: 'a' })), /^a.yaml:3: .*given twice/)
})

test.run()
