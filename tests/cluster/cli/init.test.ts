/** `samsa init` keeps secrets and edits. `tests/real/machines.test.ts` runs the cluster that it writes. */
import { X509Certificate } from 'node:crypto'
import {
  appendFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs'
import { basename, join } from 'node:path'
import * as assert from 'uvu/assert'
import { readProperties } from '../../../runtime/config/properties.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { realSuite } from '../../support/real-suite.ts'
import { refused, samsaOn, succeeded } from './support/admin-commands.ts'

const test = realSuite('samsa init')

let out = ''
test.before.each(() => {
  out = join(temporaryFolder(), 'my cluster')
})

const HOSTS = 'a.example B.example 192.0.2.3'
const init = (words: string) => samsaOn('')(['init', '--out', out, ...words.split(' ')])
const read = (name: string) => readFileSync(join(out, name), 'utf8')

async function writtenBy(words: string): Promise<string[]> {
  const [json = ''] = await succeeded(init(`${words} --json`))
  return JSON.parse(json).written
}

test("the operator's own certificate and NATS configuration are not replaced", async () => {
  await succeeded(init(HOSTS))
  for (const [name, own] of [
    ['a.example/node.pem', read('b.example/node.pem')],
    ['a.example/nats.conf', 'port: 4222'],
  ] as const) {
    writeFileSync(join(out, name), own)
    assert.match(await refused(init('--renew')), 'was not written by samsa init')
    assert.is(read(name), own)
    rmSync(join(out, name))
  }
  await succeeded(init('--renew'))
})

test('a renewal replaces only the certificates, and a lost file comes back as it was', async () => {
  await succeeded(init(`${HOSTS} --days 2`))
  const [pem, properties] = [read('b.example/node.pem'), read('b.example/node.properties')]
  assert.equal(await writtenBy(HOSTS), [])

  const renewed = (await writtenBy('--renew')).map((path) => basename(path))
  assert.equal(renewed, Array(3).fill('node.pem'))
  const [old, now] = [new X509Certificate(pem), new X509Certificate(read('b.example/node.pem'))]
  assert.is(Math.round((Date.parse(now.validTo) - Date.parse(old.validTo)) / 86_400_000), 363)
  assert.ok(now.publicKey.equals(old.publicKey))
  assert.ok(now.verify(new X509Certificate(read('ca.pem')).publicKey))
  assert.ok(new X509Certificate(read('192.0.2.3/node.pem')).checkIP('192.0.2.3'))

  rmSync(join(out, 'b.example/node.properties'))
  await succeeded(init(HOSTS))
  assert.is(read('b.example/node.properties'), properties)
})

test('a new machine becomes known to all NATS servers, and edits stay', async () => {
  await succeeded(init(HOSTS))
  appendFileSync(join(out, 'a.example/node.properties'), 'broker.rack=east\n')
  const said = await succeeded(init('--add d.example'))
  assert.match(said.join('\n'), /a\.example\/install\.sh\n[\s\S]*d\.example\/install\.sh --join/)
  assert.match(read('a.example/node.properties'), 'broker.rack=east')
  assert.match(read('a.example/nats.conf'), /node4[\s\S]*d\.example:6222/)
  assert.not.match(read('d.example/machine.json'), 'voters')
  const { authority } = JSON.parse(read('cluster.json'))
  for (const name of readdirSync(join(out, 'd.example')))
    assert.not.match(read(`d.example/${name}`), authority.key)
  if (process.platform === 'win32') return
  for (const name of readdirSync(out, { recursive: true, encoding: 'utf8' }))
    assert.is(statSync(join(out, name)).mode & 0o077, 0, name)
})

test('a new machine gets the edits that all others share, and the rest are named', async () => {
  await succeeded(init(HOSTS))
  for (const host of HOSTS.toLowerCase().split(' ')) {
    const edited = read(`${host}/node.properties`)
      .replace('=User:admin', '=User:admin;\\\n  User:ops')
      .replace(/^min.insync.*/m, '')
    const text = `${edited}log.retention.ms = -1${host === 'b.example' ? ' ' : ''}\nbroker.rack=${host}\n`
    writeFileSync(join(out, host, 'node.properties'), text.replaceAll('\n', '\r\n'))
  }
  assert.match(
    String((await init('--add d.example')).errors),
    /log.retention.ms.*differ in broker.rack\./s,
  )
  const values = readProperties(join(out, 'd.example/node.properties'))
  assert.equal(
    ['node.id', 'log.retention.ms', 'super.users', 'min.insync.replicas', 'broker.rack'].map(
      (name) => values.get(name),
    ),
    ['4', '-1', 'User:admin;User:ops', undefined, undefined],
  )
})

test('a removed machine loses its NATS user, and its id is not used again', async () => {
  await succeeded(init(`${HOSTS} d.example`))
  assert.match((await succeeded(init('--remove d.example'))).join(), /drain 4.*systemctl disable/)
  assert.not.match(
    read('a.example/nats.conf') +
      read('targets.json') +
      read('a.example/node.properties') +
      read('admin.properties'),
    /node4|d\.example/,
  )
  assert.match(await refused(init('--remove a.example')), 'three machines must remain')
  assert.match(await refused(init('--add d.example')), 'delete it first')
  assert.match((await succeeded(init('--add e.example'))).join(), 'node 5 on e.example')
})

const edit = (name: string, from: RegExp, to: string) =>
  writeFileSync(join(out, name), read(name).replace(from, to))

const serversOf = (host: string) =>
  readProperties(join(out, host, 'node.properties'))
    .get('nats.servers')
    ?.replace(/tls:..|:4222/g, '')
const SITE_NATS = '--nats tls://n1:4222,tls://n2:4222,tls://n3:4222'

test("the nodes prefer different servers of the site, and a new one takes a removed one's place", async () => {
  await succeeded(init(`a b c d ${SITE_NATS}`))
  assert.equal([...'abcd'].map(serversOf), ['n1,n2,n3', 'n2,n3,n1', 'n3,n1,n2', 'n1,n2,n3'])
  await succeeded(init('--remove c'))
  await succeeded(init('--add e f'))
  assert.equal([...'ef'].map(serversOf), ['n3,n1,n2', 'n3,n1,n2'])
})

test('a node prefers the server on its own machine, and the others avoid that one', async () => {
  await succeeded(init(`a b n1 ${SITE_NATS}`))
  assert.equal(['a', 'b', 'n1'].map(serversOf), ['n2,n3,n1', 'n3,n1,n2', 'n1,n2,n3'])
})

test('nodes with a common first server keep it, and new nodes prefer the others', async () => {
  await succeeded(init(`a b c ${SITE_NATS}`))
  for (const host of 'bc')
    edit(`${host}/node.properties`, /(?<=^nats.servers=).*/m, SITE_NATS.replace('--nats ', ''))
  assert.equal(await writtenBy(SITE_NATS), [])
  await succeeded(init('--add d e'))
  assert.equal(
    [...'abcde'].map((host) => serversOf(host)?.slice(0, 2)),
    ['n1', 'n1', 'n1', 'n2', 'n3'],
  )
})

test('a directory that was pointed at other NATS servers by hand can be extended and renewed', async () => {
  await succeeded(init(HOSTS))
  const servers = 'nats.servers=tls://n1.example:4222,tls://n2.example:4222'
  for (const host of HOSTS.toLowerCase().split(' '))
    edit(`${host}/node.properties`, /^nats.servers=.*/m, servers)
  edit('admin.properties', /password=".*"/, 'password="changed"')
  assert.match((await succeeded(init('--add d.example'))).join(), 'administrator of NATS')
  assert.is(serversOf('d.example'), 'n2.example,n1.example')
  assert.match(read('d.example/admin.properties'), 'password="changed"')
  assert.not.ok(existsSync(join(out, 'd.example/samsa-nats.service')))
  assert.is(JSON.parse(read('cluster.json')).nats, undefined)
  assert.match(read('nats-account.conf'), /"node1".*"samsa-node4"/s)
  assert.equal(
    (await writtenBy('--renew')).map((path) => basename(path)),
    Array(4).fill('node.pem'),
  )
})

test('a command that fails changes nothing', async () => {
  await succeeded(init(HOSTS))
  const all = () =>
    readdirSync(out, { recursive: true, encoding: 'utf8' })
      .sort()
      .map((name) => (statSync(join(out, name)).isFile() ? read(name) : name))
  async function changesNothing(why: string) {
    const before = all()
    for (const words of ['--add d.example --renew', '--rename a.example e.example']) {
      assert.match(await refused(init(words)), why)
      assert.equal(all(), before)
    }
  }
  // The last file cannot be written.
  mkdirSync(join(out, '192.0.2.3/nats.conf.draft'))
  await changesNothing('nats.conf.draft')
  edit('b.example/node.properties', /^nats.servers=.*/m, 'nats.servers=tls://n1.example')
  await changesNothing('let all nodes use the same NATS')
})

test('a new name replaces only the whole name, and an upgrade keeps the log directories', async () => {
  await succeeded(init('192.0.2.1 192.0.2.11 192.0.2.3'))
  edit('192.0.2.1/samsa.service', /^RequiresMountsFor=.*/m, '$& /disk2\nWants=backup.timer')
  await succeeded(init('--rename 192.0.2.1 a.example --upgrade'))
  assert.not.ok(existsSync(join(out, '192.0.2.1')))
  assert.match(read('admin.properties'), '=a.example:9092,192.0.2.11:9092,')
  assert.match(read('a.example/samsa.service'), '/var/lib/samsa /disk2\n')
  assert.match(read('a.example/samsa.service~'), 'backup.timer')
  assert.ok(new X509Certificate(read('a.example/node.pem')).checkHost('a.example'))
})

test('mistakes are rejected before a file is written', async () => {
  for (const [words, why] of [
    ['a b', 'at least three'],
    ['a,b,c', 'separate hosts by blanks'],
    ['a b ../c', 'no host name'],
    ['a b A', 'name each machine once'],
    ['a b localhost', 'cannot reach localhost'],
    ['--renew', 'has no cluster.json'],
    ['a b c --nats tls://n1 tls://n2', 'separated by commas'],
    ['a b c --nats-creds', 'need --nats URLS'],
    ['a b c --nats nats://me:secret@n1', 'leave the credentials out'],
    ['a b c --nats http://n1:8222', 'is no address of NATS'],
    ['a b c --nats n1 --nats-account $SYS', 'begin with a letter'],
    ['a b c --nats n1 --nats-ca package.json', 'package.json'],
  ] as const) {
    assert.match(await refused(init(words)), why)
    assert.not.ok(existsSync(out))
  }
  await succeeded(init(HOSTS))
  assert.match(await refused(init('x y z')), 'with --add')
  assert.match(await refused(init('--renew a.example')), 'name none')
  writeFileSync(join(out, 'cluster.json'), read('cluster.json').slice(0, 300))
  assert.match(await refused(init('--renew')), 'is damaged')
  rmSync(join(out, 'cluster.json'))
  assert.match(await refused(init(HOSTS)), 'is not empty')
})

test.run()
