/** `samsa schemas`, `produce --subject`, and `consume` with schemas, an end and several topics. */

import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { kitOfCluster } from '../../../testkit/cluster/running.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { realSuite } from '../../support/real-suite.ts'
import { samsaOn } from './support/admin-commands.ts'
import { inProcess } from './support/in-process.ts'

const test = realSuite('commands with schemas')
const dir = temporaryFolder()
let cluster: Cluster
/** It has no registry. */
let plain: Cluster

function saved(name: string, content: string | object): string {
  const file = join(dir, name)
  writeFileSync(file, typeof content === 'string' ? content : JSON.stringify(content))
  return file
}

const samsa = (words: string, on = cluster) =>
  inProcess(words, { KAFKA_BOOTSTRAP_SERVERS: on.bootstrapServers })

async function printed(words: string, on = cluster): Promise<string[]> {
  const { code, lines, errors } = await samsa(words, on)
  assert.equal({ code, errors }, { code: 0, errors: [] })
  return lines
}

async function rejected(words: string, expected: RegExp, on = cluster): Promise<void> {
  const { code, errors } = await samsa(words, on)
  assert.is(code, 1)
  assert.match(errors.join('\n'), expected, errors.join('\n'))
}

const order = (...fields: object[]) => ({ type: 'record', name: 'Order', fields })
const total = { name: 'total', type: 'long' }
const note = { name: 'note', type: 'string' }

test.before(async () => {
  cluster = await startCluster({ brokers: 1, schemas: { 'orders-key': 'string' } })
  plain = await startCluster({ brokers: 1 })
})
test.after(async () => {
  await Promise.all([cluster.close(), plain.close()])
})

test('a schema is checked, registered, listed and compared, in the registry of the brokers', async () => {
  const first = saved('order.avsc', order(total))
  await rejected(`schemas check orders-value ${first}`, /does not exist.*--new/)
  assert.match(
    String(await printed(`schemas check orders-value ${first} --new`)),
    /no versions yet/,
  )
  const register = `schemas register orders-value ${first}`
  assert.equal(await printed(register), ['registered version 1 of orders-value: AVRO, id 2'])
  assert.match(String(await printed(register)), /already, as version 1/)
  const breaking = saved('breaking.json', order(total, note))
  await rejected(`schemas check order-value ${breaking}`, /did you mean orders-value/)
  await rejected(`schemas check orders ${breaking} --json`, /does not exist/)
  assert.is((await samsa(`schemas check orders-value ${breaking} --new`)).code, 1)
  const checked = await samsa(`schemas check orders-value ${breaking}`)
  assert.is(checked.code, 1)
  assert.match(String(checked.lines), /is not compatible with orders-value, {2}[^{]*note/)
  await rejected(
    `schemas register orders-value ${breaking}`,
    /^the schema is incompatible: [^{]*note[^{]*version 1[^{]*BACKWARD[^{]*$/,
  )
  const second = saved('second.avsc', order(total, { ...note, default: '' }))
  await printed(`schemas register orders-value ${second}`)
  const [, , row = ''] = await printed('schemas')
  assert.equal(row.split(/ +/), ['orders-value', 'AVRO', '2', '3', 'BACKWARD'])
  const [described] = JSON.parse(String(await printed('schemas *-value --json')))
  assert.is(described.versions.length, 2)
  assert.equal(JSON.parse((await printed('schemas show orders-value 1')).join('')), order(total))
  assert.equal(await printed('schemas show --id 1'), ['"string"'])
  const changed = (await printed('schemas diff orders-value')).filter((line) => /^[+-]/.test(line))
  assert.match(String(changed), /^(\+[^+]*){5}$/)
  assert.match(String(changed), /"name": "note"/)
  await rejected('schemas show orders', /subject orders does not exist; did you mean orders-key\?/)
})

test('lines are encoded up to a wrong one, and come back as JSON', async () => {
  const lines = ['a:{"total":1}', '', '7:{"total":9007199254740993}', 'c:{"total":"x"}', 'd:{}']
  const file = saved('orders.txt', `\ufeff${lines.join('\r\n')}`)
  const subjects = '--subject orders-value --schema-version 1 --key-subject orders-key'
  const stopped = /^stopped after writing 2 records: .*line 4: the value does not match .*total/
  await rejected(`produce orders -K : ${subjects} -f ${file}`, stopped)
  await rejected('produce orders -s orders-value {"total":1} oops', /^line 2: .*it is no JSON/)
  const expected = ['"a":{"total":1}', '"7":{"total":"9007199254740993"}']
  assert.equal(await printed('consume orders -K :'), expected)
  assert.equal(await printed('consume orders -n 1 --format %S=%s\\n'), ['6={"total":1}'])
  assert.equal(await printed('consume orders -n 1 --raw'), ['\0\0\0\0\x02\x02'])
  await rejected('produce orders -s orders {}', /did you mean orders-value\?/)
  await rejected('produce orders --message A 1', /need --subject/)
})

test('JSON lines copy the bytes, or are encoded anew by a subject', async () => {
  const file = saved('orders.jsonl', (await printed('consume orders --json -n 1')).join('\n'))
  await printed(`produce copy --from-json -f ${file}`)
  await printed(`produce copy --from-json -f ${file} --subject orders-value`)
  await printed('produce copy --from-json -s orders-value {"key":"k","value":null}')
  assert.equal(await printed('consume copy'), ['{"total":1}', '{"total":1,"note":""}', ''])
})

test('indented JSON is one record with a subject, and is rejected without one', async () => {
  const file = saved('indented.json', `${JSON.stringify({ total: 1 }, null, 2)}\n`.repeat(2))
  await printed(`produce indented -f ${file} --subject orders-value --schema-version 1`)
  assert.equal(await printed('consume indented'), ['{"total":1}', '{"total":1}'])
  await rejected(`produce unjoined -f ${file}`, /indented JSON.*jq -c, or add --whole$/)
  await printed(`produce unjoined -f ${file} --whole`)
  assert.is((await cluster.records('unjoined')).length, 1)
})

test('lines that PowerShell has appended in UTF-16 get a warning', async () => {
  const file = join(dir, 'appended.txt')
  writeFileSync(file, Buffer.concat([Buffer.from('one\r\n'), Buffer.from('two\r\n', 'utf16le')]))
  const { errors } = await samsa(`produce appended -f ${file}`)
  assert.match(errors.join('\n'), /^warning: line 2 has a zero byte[^\n]*UTF-8$/)
})

test('lines in the code page of Windows keep their bytes, with one warning', async () => {
  const file = join(dir, 'cities.csv')
  writeFileSync(file, 'Bern\r\nZürich\r\nGenève\r\n', 'latin1')
  const { errors } = await samsa(`produce cities -f ${file}`)
  assert.match(errors.join('\n'), /^warning: line 2 is not UTF-8[^\n]*$/)
  const cities = (await cluster.records('cities')).map(({ value }) => value?.toString('latin1'))
  assert.equal(cities.sort(), ['Bern', 'Genève', 'Zürich'])
})

test('bytes that cannot be decoded are printed as they are, with one warning', async () => {
  const pill = { value: Buffer.from('\0\0\0\0cake') }
  await cluster.produce('pills', [pill, { value: 'plain' }, pill])
  const { code, lines, errors } = await samsa('consume pills')
  assert.equal([code, lines], [0, ['\0\0\0\0cake', 'plain', '\0\0\0\0cake']])
  assert.match(String(errors), /^warning: pills-0, offset 0: [^,]* has no schema 99$/)
  const json = JSON.parse(String((await samsa('consume pills --json -n 1')).lines))
  assert.equal([json.value, json.valueSchema], ['\0\0\0\0cake', { id: 99 }])
})

test('a cluster without a registry gets advice, which works', async () => {
  await plain.produce('orders', await cluster.records('orders'))
  const { lines, errors } = await samsa('consume orders', plain)
  assert.is(lines.length, 2)
  assert.match(String(errors), /^warning: [^\n]* --schema-registry URL or SCHEMA_REGISTRY_URL/)
  const named = `consume orders -n 1 --schema-registry ${cluster.schemaRegistryUrl}`
  assert.equal(await printed(named, plain), ['{"total":1}'])
  const env = { KAFKA_BROKERS: plain.bootstrapServers, SCHEMA_REGISTRY_URL: 'no address' }
  assert.equal((await inProcess('consume orders', env)).lines, lines)
  await rejected('schemas', /the brokers know no Schema Registry/, plain)
})

test('the registry of another cluster is not used, even if a broker points to it', async () => {
  for (const host of kitOfCluster(plain).brokers()) {
    host.registryUrl = () => cluster.schemaRegistryUrl
  }
  await rejected('schemas delete orders-value', /the brokers know no Schema Registry/, plain)
})

test('a registry with logins says how to log in, and no error tells the password', async () => {
  const users = { ann: 'open/sesame' }
  const options = { brokers: 1, security: 'SASL_PLAINTEXT', users, schemas: { a: 'int' } } as const
  await using secured = await startCluster({
    ...options,
    acls: [
      { user: 'ann', allow: 'Read', topic: '_schemas' },
      { user: 'ann', allow: 'DescribeConfigs', cluster: true },
    ],
  })
  const login = 'security.protocol=SASL_PLAINTEXT\nsasl.mechanism=PLAIN\nsasl.username=ann\n'
  const file = saved('client.properties', `${login}sasl.password=${users.ann}`)
  await rejected('topics', /TLS or SASL; add --command-config FILE/, secured)
  const scram = saved(
    'scram.properties',
    `${login.replace('=PLAIN', '=SCRAM-SHA-512')}sasl.password=x`,
  )
  await rejected(`topics --command-config ${scram}`, /offers PLAIN.*change sasl.mechanism/, secured)
  const tls = saved('tls.properties', 'security.protocol=SSL')
  await rejected(`topics --command-config ${tls}`, /may speak no TLS$/, secured)
  const env = { KAFKA_BROKERS: secured.bootstrapServers, SAMSA_COMMAND_CONFIG: file }
  assert.not.match(String((await inProcess('users', env)).errors), 'SAMSA_ADMIN_CONFIG')
  const ofRun = { ...env, SAMSA_ADMIN_CONFIG: 'admin.properties' }
  assert.match(String((await inProcess('users', ofRun)).errors), /"\$SAMSA_ADMIN_CONFIG"$/)
  const { errors } = await samsa(`schemas --command-config ${file}`, secured)
  const [, advice = ''] = /needs credentials; add (.*)$/.exec(String(errors)) ?? []
  const as = (password: string) =>
    `schemas show a ${advice.replace('USER:PASSWORD', `ann:${password}`)}`
  assert.equal(await printed(as('open%2Fsesame')), ['"int"'])
  await rejected(as('sesame'), /^the Schema Registry at http:..[\d.:]+ rejects the credentials$/m)
  await rejected(as('open/sesame'), /^--schema-registry: in a password, write [^a-z]+ as [^a-z]+$/)
})

test('the numbers of a JSON Schema record stay as they are written', async () => {
  await printed(`schemas register ids-value ${saved('ids.json', { type: 'object' })}`)
  await printed('produce ids -s ids-value {"id":9007199254740993}')
  assert.equal(await printed('consume ids'), ['{"id":9007199254740993}'])
})

test('Protobuf with a reference, in a context, goes through a pipe', async () => {
  const who = saved('who.proto', 'syntax = "proto3"; message Who { string name = 1; }')
  const bill = 'syntax = "proto3"; import "who.proto"; message A {} message Bill { Who who = 1; }'
  await printed(`schemas register :.eu:who ${who}`)
  await printed(`schemas register :.eu:bills-value ${saved('bill', bill)} -r who.proto=who:1`)
  const produce = ['produce', 'bills', '-s', ':.eu:bills-value', '--message', 'Bill', '--whole']
  const { errors } = await samsaOn(cluster.bootstrapServers)(produce, '{\n"who": {"name": "Ann"}}')
  assert.equal(errors, [])
  assert.equal(await printed('consume bills'), ['{"who":{"name":"Ann"}}'])
  assert.match(String(await printed('schemas')), /:\.eu:bills-value +PROTOBUF/)
})

test('a schema that lacks a reference gets advice, which works', async () => {
  const city = { type: 'record', name: 'shop.City', fields: [] }
  const file = saved('trip.avsc', order({ name: 'to', type: 'shop.City' }))
  await rejected(`schemas register trips ${file}`, /add --reference shop.City=SUBJECT$/)
  await printed(`schemas register city ${saved('city.avsc', city)}`)
  await printed(`schemas register trips ${file} --reference shop.City=city`)
  const { lines } = await samsa(`schemas check trips ${file}`)
  assert.is(lines.at(-1), 'the latest version has --reference shop.City=city:1')
  const proto = saved('trip.proto', 'syntax = "proto3"; import "a/b.proto"; message A { B b = 1; }')
  await rejected(`schemas register other ${proto}`, /add --reference a.b.proto=SUBJECT$/)
})

test('levels are set and removed, and versions are deleted softly or for good', async () => {
  const level = 'schemas compatibility orders-value'
  assert.equal(await printed(`${level} full`), ['orders-value: FULL'])
  assert.equal(await printed('schemas compatibility --global NONE'), ['the registry: NONE'])
  assert.equal(await printed(`${level} --delete`), ['orders-value: NONE, as the whole registry'])
  await rejected('schemas compatibility FULL', /--global FULL/)
  assert.equal(await printed('schemas delete orders-value latest --permanent'), [
    'deleted version 2 of orders-value permanently',
  ])
  assert.equal(await printed('schemas delete orders-value'), ['deleted version 1 of orders-value'])
  assert.equal(await printed('consume orders -n 1'), ['{"total":1}'])
  await printed('schemas delete orders-value --permanent')
})

test('consume stops before --to, and a group commits no further', async () => {
  const records = [0, 1, 2, 3].map((at) => ({ value: at, timestamp: Date.UTC(2100, 0, at + 1) }))
  const config = { 'message.timestamp.after.max.ms': Number.MAX_SAFE_INTEGER }
  await plain.createTopic('days', { records, config })
  assert.equal(await printed('consume days --from 1 --to 3', plain), ['1', '2'])
  assert.equal(await printed('consume days --to -3', plain), ['0'])
  assert.equal(await printed('consume days --to 2100-01-03', plain), ['0', '1'])
  await rejected('consume days --from 3 --to 1', /is before --from 3/, plain)
  const asMember = async (...more: string[]) =>
    (await samsaOn(plain.bootstrapServers)(['consume', 'days', '-g', 'billing', ...more])).lines
  assert.equal([await asMember('--to', '1'), await asMember()], [['0'], ['1', '2', '3']])
})

test('several topics come one after the other, or together with --follow', async () => {
  await plain.produce('a-1', [{ value: 'x' }])
  await plain.produce('a-2', [{ value: 'y' }])
  assert.equal(await printed('consume a-2 a-1 --format %t=%s\\n', plain), ['a-2=y', 'a-1=x'])
  await rejected('consume a-1 b-1', /topic b-1 does not exist/, plain)
  const following = samsaOn(plain.bootstrapServers)(['consume', 'a-*', '--follow', '-n', '3'])
  await plain.produce('a-2', [{ value: 'z' }])
  const { code, lines } = await following
  assert.equal([code, lines.sort()], [0, ['x', 'y', 'z']])
})

test.run()
