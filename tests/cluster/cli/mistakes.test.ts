/** Each option of a command has its effect or is rejected, and users' text cannot steer a terminal. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { samsaFile } from '../../support/launch/samsa.ts'
import { start } from '../../support/processes.ts'
import { realSuite } from '../../support/real-suite.ts'
import { writeTransactions } from '../testkit/support.ts'
import { refused, samsaOn, succeeded } from './support/admin-commands.ts'

const test = realSuite('mistakes on the command line')

const dir = temporaryFolder()
let cluster: Cluster
const samsa = (args: string[], input?: string | Buffer) =>
  samsaOn(cluster.bootstrapServers)(args, input)

test.before(async () => {
  const records = [{ value: 'one' }, { value: 'two' }]
  cluster = await startCluster({ brokers: 1, topics: { two: { records }, empty: {} } })
})
test.after(() => cluster.close())

const mistakes: [command: string, words: string][] = [
  ['produce empty -k a --key b x', '--key a and --key b exclude each other'],
  ['produce empty --key --tombstone', '--key needs a value'],
  ['produce empty --partition= x', 'Give a whole number'],
  ['produce empty -k a -K : b:x', 'cannot be used with'],
  ['produce empty --whole --from-json', 'cannot be used with'],
  ['produce empty -k a --tombstone x', '--tombstone and values as arguments'],
  ['produce empty --keep-partitions x', 'needs --from-json'],
  ['produce empty J\ufffdrgen', 'is not UTF-8'],
  ['consume two --key-separator=', '--key-separator is empty'],
  ['consume two --json --format %s', 'cannot be used with'],
  ['consume two --from end --from-beginning', 'cannot be used with'],
  ['consume two --from 3', 'two ends at offset 2, before 3'],
  ['consume two --from 1798234800000', 'for a time, write 2026-12-25T21:40:00.000Z'],
  ['groups reset g --topic two --to 2999-01-01', 'is in the future'],
  ['groups delete ', "the argument 'names' is empty"],
  ['topics --internal delete two', '--internal has no effect on delete'],
  ['topics create t --config retention.ms=1 --config retention.ms=2', 'given twice'],
  ['configs topic two retention.ms=1 --delete retention.ms', 'not both'],
  ['configs broker log.retention.mz=1000', 'did you mean log.retention.ms?'],
  ['configs topic two --delete retention.mz', 'did you mean retention.ms?'],
  ['configs broker --all', 'needs the id of a broker'],
  [`run --data ${dir} --ephemeral -- true`, 'cannot be used with'],
  ['run --racks a --config broker.rack=b -- true', 'exclude each other'],
  ['run --control npm test', 'put -- before the command: samsa run --control -- npm'],
  ['run --control true', 'put -- before the command'],
  ['run --schema-registry python3 test.py', 'samsa run --schema-registry -- python3'],
  ['run --schema-registry ftp://localhost:1 -- true', 'is not an address'],
  ['format -c none -I 1@a:1:b -N', 'exclude each other'],
]
for (const [command, words] of mistakes) {
  test(`samsa ${command.replace(dir, 'DIR')} is refused`, async () => {
    const { code, lines, errors } = await samsa(command.split(' '))
    assert.equal([code, lines], [1, []])
    assert.match(errors[0] ?? '', words)
    assert.equal(await cluster.records('empty'), [])
  })
}

test("a later option of run replaces a script's own, and a warning says so", async () => {
  const twice = ['run', '--brokers', '2', '--brokers', '1']
  const { code, lines, errors } = await samsa([...twice, '--', 'printenv', 'KAFKA_BROKERS'])
  assert.equal([code, errors[0]], [0, 'warning: --brokers 1 replaces --brokers 2'])
  assert.match(lines.join(), /^[\d.:]+$/)
})

test('a throttle is a configuration, although brokers list it only when it is set', async () => {
  const { code, errors } = await samsa([
    'configs',
    'broker',
    '1',
    'leader.replication.throttled.rate=9000000',
  ])
  assert.equal([code, errors], [0, []])
})

test('headers keep their order through the commands and the test kit', async () => {
  const headers = ['b=1', '2=2', 'a=3', 'b=4', '1=5']
  await succeeded(samsa(['produce', 'ordered', 'x', ...headers.flatMap((each) => ['-H', each])]))
  await cluster.produce('ordered', await cluster.records('ordered'))
  const lines = await succeeded(samsa(['consume', 'ordered', '--json']))
  await succeeded(samsa(['produce', 'ordered-copy', '--from-json', '-H', '0=6'], lines.join('\n')))
  const printed = await succeeded(samsa(['consume', 'ordered-copy', '--format', '%h\\n']))
  assert.equal(printed, [`${headers},0=6`, `${headers},0=6`])
})

test('a tab separates keys, and a header may occur twice', async () => {
  const produce = ['produce', 'tabs', '-K', '\\t', '-H', 'via=a', '-H', 'via=b']
  await succeeded(samsa(produce, '\ufeffk\tx\\ty\r\n\r\n'))
  const [record, other] = await cluster.records('tabs')
  assert.equal([record?.key?.toString(), record?.text(), other], ['k', 'x\\ty', undefined])
  assert.equal(record?.headers, { via: [Buffer.from('a'), Buffer.from('b')] })
  assert.equal(await succeeded(samsa(['consume', 'tabs', '-K', '\\t'])), ['k\tx\\ty'])
})

test('a wrong line is named with its file, and with the number of records before it', async () => {
  const [good, bad] = [join(dir, 'good.json'), join(dir, 'bad.json')]
  writeFileSync(good, '\ufeff{"key":"a","payload":"Jürgen"}\r\n\r\n', 'utf16le')
  writeFileSync(bad, '\n{"key":"a","Value":"x"}\n')
  assert.match(
    await refused(samsa(['produce', 'files', '--from-json', '-f', good, '-f', bad])),
    `stopped after writing 1 record: ${bad}: line 2: Value`,
  )
  const texts = (await cluster.records('files')).map((record) => record.text())
  assert.equal(texts, ['Jürgen'])
})

test('a group that ignores --from says so, with a command that moves it', async () => {
  const consume = ['consume', 'two', '--group', 'again', '--from', '1']
  assert.equal(await samsa(consume), { code: 0, lines: ['two'], errors: [] })
  const { lines, errors } = await samsa(consume)
  assert.equal(lines, [])
  const [, advice = ''] = /; samsa (.*) moves it$/.exec(errors[0] ?? '') ?? []
  await succeeded(samsa(advice.split(' ')))
  assert.equal(await succeeded(samsa(consume)), ['two'])
})

test('lines that end in CR alone do not silently become one record', async () => {
  const keyed = ['produce', 'returns', '-K', ':']
  assert.match(await refused(samsa(keyed, 'a:1\rb:2\r')), "tr '\\r' '\\n'")
  await succeeded(samsa(keyed, 'a:MSH\rPID\n'))
  assert.match((await samsa(['produce', 'returns'], '1\r2')).errors.join(), 'counts as one line')
  const texts = (await cluster.records('returns')).map((record) => record.text())
  assert.equal(texts, ['MSH\rPID', '1\r2'])
})

test('consume obeys the isolation.level of a file, and says that it ignores its group', async () => {
  await writeTransactions(cluster, 'payments')
  const file = join(dir, 'consumer.properties')
  writeFileSync(file, 'isolation.level=read_committed\ngroup.id=billing\n')
  const { lines, errors } = await samsa(['consume', 'payments', '--command-config', file])
  assert.equal(lines, ['committed'])
  assert.match(errors.join(), 'add --group billing')
})

const hostile = 'a\x1b[2J\nb\u009b'
const escaped = 'a\\u001b[2J\\nb\\u009b'

test('tables and messages escape control characters, and JSON keeps them', async () => {
  await succeeded(samsa(['groups', 'reset', hostile, '--topic', 'two', '--to', 'end']))
  const [title, , row] = await succeeded(samsa(['groups', 'a*b\u009b']))
  assert.is(title, `${escaped}: classic group, Empty, 0 members`)
  assert.ok(row?.startsWith(`${escaped}  two`), row)
  const [json = ''] = await succeeded(samsa(['lag', hostile, '--json']))
  assert.is(JSON.parse(json)[0].group, hostile)
  const fromBroker = await refused(samsa(['configs', 'topic', 'two', `retention.ms=${hostile}`]))
  assert.match(fromBroker, 'a\\u001b[2J\\nb')
  assert.equal(await succeeded(samsa(['groups', 'delete', hostile])), [`deleted ${escaped}`])
})

test('a terminal gets records escaped, and a pipe gets their bytes', async () => {
  await cluster.produce('hostile', [{ key: hostile, value: hostile }])
  const args = ['consume', 'hostile', '-b', cluster.bootstrapServers, '--format', '%k\\t%s\\n']
  const piped = await succeeded(samsa(args))
  assert.is(piped.join('\n'), `${hostile}\t${hostile}`)
  const terminal = join(dir, 'terminal.cjs')
  writeFileSync(terminal, 'process.stdout.isTTY = true')
  const shown = start(process.execPath, ['--require', terminal, samsaFile, ...args])
  assert.is(await shown.exited, 0)
  assert.equal(shown.lines, [`${escaped}\t${escaped}`])
})

test('a pattern does not delete the offsets of groups', async () => {
  const described = await succeeded(samsa(['topics', '*', '--internal', '--json']))
  assert.match(described.join(), '__consumer_offsets')
  const deleted = await succeeded(samsa(['topics', 'delete', '*']))
  assert.ok(deleted.includes('deleted two'))
  assert.not.match(deleted.join(), '__consumer_offsets')
})

test('produce writes nothing behind a record that the partition has rejected', async () => {
  await succeeded(samsa('topics create gapless -p 1 --config max.message.bytes=2000'.split(' ')))
  const input = ['x'.repeat(3_000), ...Array(20_000).fill('y'.repeat(100))].join('\n')
  assert.match(await refused(samsa(['produce', 'gapless'], input)), 'MESSAGE_TOO_LARGE')
  assert.equal(await succeeded(samsa(['consume', 'gapless'])), [])
})

test('a pattern does not delete the schemas', async () => {
  for (const topic of ['_schemas', 'last']) await succeeded(samsa(['topics', 'create', topic]))
  assert.not.match((await succeeded(samsa(['topics', 'delete', '*']))).join(), '_schemas')
  assert.equal(await succeeded(samsa(['topics', 'delete', '_schemas', '--yes'])), [
    'deleted _schemas',
  ])
})

test.run()
