/** The client of Schema Registries, against servers that answer as other registries and proxies do. */

import { createServer, type RequestListener } from 'node:http'
import type { AddressInfo } from 'node:net'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { changedLines, schemaLines } from '../../../../runtime/client/registry/changes.ts'
import { registryDecoder } from '../../../../runtime/client/registry/decoder.ts'
import { sendByHttp } from '../../../../runtime/client/registry/http.ts'
import {
  RegistryClientError,
  registryClient,
} from '../../../../runtime/client/registry/registry.ts'
import { schemaSourceOf, sourceIn } from '../../../../runtime/client/registry/source.ts'
import { withId } from '../../../../runtime/client/wire-format.ts'
import { rejects } from '../../../support/rejects.ts'

const test = suite('the client of Schema Registries')

async function serving(listener: RequestListener, work: (url: string) => Promise<void>) {
  const server = createServer(listener)
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve))
  try {
    await work(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
  } finally {
    server.closeAllConnections()
    server.close()
  }
}

/** A registry with these responses by path, and a clock that the test moves. */
function known(responses: Record<string, unknown>) {
  const state = { asked: [] as string[], now: 0, isDown: false }
  const registry = registryClient(async ({ path }) => {
    state.asked.push(path)
    if (state.isDown) throw new RegistryClientError('it is down', 0, 0)
    const body = responses[decodeURIComponent(path)]
    return body ? { status: 200, body } : { status: 404, body: { message: 'not found' } }
  })
  const decode = registryDecoder(registry, { monotonic: () => state.now })
  const decodeValue = async (value: Buffer, headers = {}) =>
    (await decode('t', { key: null, value, headers })).value
  return { state, decode, decodeValue }
}

const seven = Buffer.from([14])
const ints = { '/schemas/ids/1?subject=t-value': { schema: '"int"' } }

test('it sends Basic and Bearer logins, below the path of the URL', async () => {
  const echo: RequestListener = ({ url, headers }, response) =>
    response.end(JSON.stringify([url, headers.authorization]))
  await serving(echo, async (url) => {
    const login = { username: 'ann', password: 'a:b' }
    const basic = registryClient(sendByHttp({ urls: [`${url}/ccompat`], login }))
    assert.equal(await basic.subjects(), ['/ccompat/subjects', `Basic ${btoa('ann:a:b')}`])
    const bearer = registryClient(sendByHttp({ urls: [url], token: 'abc' }))
    assert.equal(await bearer.subjects(), ['/subjects', 'Bearer abc'])
  })
})

test('a silent address is left for the next one, and no error tells the password', async () => {
  const listener: RequestListener = ({ url }, response) => {
    if (url?.startsWith('/web')) response.writeHead(302, { location: '/subjects' }).end('<html>')
    else if (!url?.startsWith('/silent')) response.end('["a"]')
  }
  await serving(listener, async (url) => {
    const login = { username: 'ann', password: 'secret' }
    const at = (timeoutMs: number, ...paths: string[]) =>
      registryClient(sendByHttp({ urls: paths.map((path) => url + path), login, timeoutMs }))
    const message = `cannot ask the Schema Registry at ${url}/silent (no response in 20 ms)`
    await rejects(at(20, '/silent').subjects(), { message, status: 0 })
    assert.equal(await at(3_000, '/silent', '').subjects(), ['a'])
    await rejects(at(30_000, '/web').subjects(), /\(HTTP 302\) is not one of a Schema Reg/)
  })
})

test('an endless answer is cut off', async () => {
  const chunk = Buffer.alloc(1024 * 1024, ' ')
  const endless: RequestListener = (_, response) => {
    const more = () => response.write(chunk)
    response.on('drain', more)
    more()
  }
  await serving(endless, (url) =>
    rejects(registryClient(sendByHttp({ urls: [url] })).subjects(), /the response exceeds/),
  )
})

test('a schema is fetched once, and bytes that only look like the wire format stay', async () => {
  const { state, decodeValue } = known(ints)
  for (let round = 0; round < 3; round++) {
    assert.equal(await decodeValue(withId(1, seven)), {
      schema: { id: 1, type: 'AVRO' },
      json: 7,
    })
    assert.match((await decodeValue(withId(1, Buffer.from([14, 1]))))?.error ?? '', /do not match/)
    assert.is((await decodeValue(withId(9, seven)))?.error, 'the registry has no schema 9')
    assert.is(await decodeValue(Buffer.from('0000000000000005', 'hex')), undefined)
    assert.is(await decodeValue(Buffer.from([0, 0, 0, 1])), undefined)
  }
  assert.is(state.asked.length, 3)
})

test('eight bytes are a key of a schema, unless it belongs to other topics', async () => {
  const subjects = [['u-key', ':.eu:t-key'], ['com.example.Id'], [], ['u-key'], ['t-value']]
  const { state, decode } = known(
    Object.fromEntries(
      subjects.flatMap((names, at) => [
        [`/schemas/ids/${at + 1}?subject=t-key`, { schema: '"string"' }],
        [
          `/schemas/ids/${at + 1}/versions?subject=t-key`,
          names.map((subject) => ({ subject, version: 1 })),
        ],
      ]),
    ),
  )
  const eight = (id: number) => withId(id, Buffer.from('\x04ab'))
  const keyOf = async (id: number) =>
    (await decode('t', { key: eight(id), value: null, headers: {} })).key
  for (const id of [1, 2, 3]) assert.is((await keyOf(id))?.json, 'ab')
  for (const id of [4, 5, 6]) assert.is(await keyOf(id), undefined)
  state.asked.length = 0
  await keyOf(4)
  assert.equal(state.asked, [])
  state.isDown = true
  assert.is((await keyOf(7))?.error, 'it is down')
})

test('a registry that is down is asked again later, but not for each record', async () => {
  const { state, decodeValue } = known(ints)
  state.isDown = true
  for (const id of [1, 2, 3]) assert.is((await decodeValue(withId(id, seven)))?.error, 'it is down')
  assert.is(state.asked.length, 1)
  Object.assign(state, { isDown: false, now: 60_000 })
  assert.is((await decodeValue(withId(1, seven)))?.json, 7)
})

test('the cache forgets the schemas that were used longest ago', async () => {
  const { state, decodeValue } = known(ints)
  for (let id = 1; id <= 1_001; id++) await decodeValue(withId(id, seven))
  state.asked.length = 0
  await decodeValue(withId(1_001, seven))
  await decodeValue(withId(1, seven))
  assert.equal(state.asked, ['/schemas/ids/1?subject=t-value'])
})

test('a header names the schema by its GUID, and references stay in its context', async () => {
  const guid = '00112233-4455-6677-8899-aabbccddeeff'
  const part = { type: 'record', name: 'Part', fields: [{ name: 'n', type: 'int' }] }
  const place = { subject: 'part', version: 1 }
  const { decodeValue } = known({
    [`/schemas/guids/${guid}`]: { schema: '["Part"]', references: [{ name: 'Part', ...place }] },
    [`/schemas/guids/${guid}/ids`]: [{ context: '.eu', id: 2 }],
    '/subjects/:.eu:part/versions/1?deleted=true': {
      ...place,
      id: 1,
      schema: JSON.stringify(part),
    },
  })
  const header = Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex')
  const decoded = await decodeValue(Buffer.from([0, 14]), { __value_schema_id: header })
  assert.equal(decoded?.schema, { guid, type: 'AVRO' })
  assert.match(JSON.stringify(decoded?.json), /\{"n":7\}/)
})

test('the content tells the type of a schema, however its file was saved', () => {
  const typeOf = (given: string | object) => schemaSourceOf(given).schemaType
  const avro = ['string', '"long"', ['null', 'int'], { type: 'array', items: 'int' }]
  for (const each of [...avro, '// a note\n{"type":"string"}']) assert.is(typeOf(each), 'AVRO')
  const json = [{ type: 'object' }, { oneOf: [] }, { type: 'array', items: { type: 'integer' } }]
  for (const each of json) assert.is(typeOf(each), 'JSON')
  assert.is(typeOf('/* {\n */ syntax = "proto3";'), 'PROTOBUF')
  assert.throws(() => typeOf('{\n"type" "record"}'), /line 2/)
  const saved = sourceIn(Buffer.from('\ufeff{\r\n"type":"int"}', 'utf16le'))
  assert.equal(saved, { schema: '{\n"type":"int"}', schemaType: 'AVRO' })
  assert.throws(() => sourceIn(Buffer.from('{"doc":"é"}', 'latin1')), /not UTF-8/)
})

test('a schema file may have Latin-1 only in its comments', () => {
  const read = (text: string) => sourceIn(Buffer.from(text, 'latin1'))
  const proto = (value: string) =>
    `// Jürgen's\n/* für\n */ option java_package = ${value}; // größe`
  assert.is(read(proto('"a"')).schemaType, 'PROTOBUF')
  assert.is(read('// größe\n{"type":"int"}').schemaType, 'AVRO')
  for (const value of ['"//ü"', "'//ü'", '"\\"/*ü*/"', 'ü'])
    assert.throws(() => read(proto(value)), /line 3: it is not UTF-8/, value)
})

test('the changes between versions keep long numbers, and ignore a new comma', () => {
  const lines = (schema: string) => schemaLines({ schema, schemaType: 'JSON', references: [] })
  const found = changedLines(lines('{"a":1,"b":"{,}"}'), lines('{"b":"{,}","c":9007199254740993}'))
  assert.equal(
    found.filter(({ kind }) => kind !== 'same'),
    [
      { kind: 'removed', text: '  "a": 1,' },
      { kind: 'added', text: '  "c": 9007199254740993' },
    ],
  )
})

test.run()
