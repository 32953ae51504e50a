/** Keys, passwords and the small files of a data directory, after an editor has saved them. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { rootCertificates } from 'node:tls'
import { credsAuthenticator, nkeys } from 'nats'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { secretIn } from '../../../../cli/container/variables.ts'
import { readOffsetsCsv as readCsv } from '../../../../cli/kafka-scripts/offsets-csv.ts'
import { textIfExists } from '../../../../cli/nats-config/command.ts'
import { ConfigError } from '../../../../runtime/config/config-error.ts'
import { readText, trimmedLines } from '../../../../runtime/config/file-text.ts'
import {
  jaasQuoted,
  loginModuleOf,
  loginSectionsOf,
  withoutJaasComments,
} from '../../../../runtime/config/jaas.ts'
import { trustedIn } from '../../../../runtime/config/key-store.ts'
import { readProperties } from '../../../../runtime/config/properties.ts'
import { resolveReferences } from '../../../../runtime/config/providers.ts'
import { readOffsetCheckpoint } from '../../../../runtime/storage/files/checkpoints.ts'
import {
  addDirectoryId,
  readMetaProperties,
} from '../../../../runtime/storage/files/meta-properties.ts'
import { readTopicId } from '../../../../runtime/storage/files/partition-metadata.ts'
import { nodeDisk } from '../../../../runtime/system/disk/node-disk.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { refusalOf } from '../../../support/rejects.ts'

const test = suite('files after an editor has saved them')

const dir = temporaryFolder()

/** Saves the text in one way after the other. */
function* savings(name: string, text: string, { withBlanks = true } = {}) {
  const windows = `\ufeff${text.replaceAll('\n', '\r\n')}`
  const all = [
    ...[text.trimEnd(), `${text}\n  \n`, text.replaceAll('\n', '\r')],
    ...[windows, Buffer.from(windows, 'utf16le')],
    ...(withBlanks ? [text.replaceAll('\n', ' \t\n')] : []),
  ]
  for (const content of all) {
    writeFileSync(join(dir, name), content)
    yield join(dir, name)
  }
}

const ID = 'MkU3OEVBNTcwNTJENDM2Qg'

test('meta.properties keeps its first line and its ids', () => {
  const expected = { clusterId: 'c', nodeId: 1, directoryId: ID }
  const rest = 'version=1\ncluster.id=c\nnode.id=1\n'
  for (const _ of savings('meta.properties', `directory.id=${ID}\n${rest}`)) {
    assert.equal(readMetaProperties(nodeDisk, dir), expected)
  }
  for (const _ of savings('meta.properties', rest)) {
    addDirectoryId(nodeDisk, dir, ID)
    assert.equal(readMetaProperties(nodeDisk, dir), expected)
  }
})

test('checkpoints and topic ids are read as Kafka on Windows writes them', () => {
  for (const _ of savings('offsets', '0\n2\na 0 5\nb\t1  7\n')) {
    assert.equal(
      [...(readOffsetCheckpoint(nodeDisk, dir, 'offsets') ?? [])].join(' '),
      'a-0,5 b-1,7',
    )
  }
  for (const _ of savings('partition.metadata', `version: 0\ntopic_id: ${ID}\n`)) {
    assert.is(readTopicId(nodeDisk, dir), ID)
  }
})

test('a password is its line, with its blanks', () => {
  for (const file of savings('secret', ' geheim ä \n', { withBlanks: false })) {
    const isTrimmed = readFileSync(file, 'utf8').endsWith('ä')
    assert.is(secretIn('A', file), isTrimmed ? ' geheim ä' : ' geheim ä ')
  }
})

test('certificates may be indented or joined, but one in a comment is not trusted', () => {
  const [one = '', two = ''] = rootCertificates
  const names = { type: 'type', location: 'location', password: 'password' }
  const trusted = (bytes: Buffer) =>
    trustedIn({ names, type: 'PEM', path: 'ca.pem', bytes, password: undefined })
      .match(/^-----BEGIN CERTIFICATE-----\n[\w+/=\n]+\n-----END CERTIFICATE-----$/gm)
      ?.map((each) => each.replaceAll('\n', ''))
  const expected = [one, two].map((each) => each.replaceAll('\n', ''))
  const both = `${one}\n${two}\n`
  for (const text of [both, one + two, both.replace(/^/gm, '  '), both.replaceAll('\n', ' ')]) {
    for (const file of savings('ca.pem', text)) assert.equal(trusted(readFileSync(file)), expected)
  }
  for (const hidden of [two.replace(/^/gm, '# '), `# ${two}`]) {
    assert.equal(trusted(Buffer.from(`${one}\n${hidden}\n`)), expected.slice(0, 1))
  }
})

test('the credentials of NATS are found, although its library expects bare LF', () => {
  const seed = Buffer.from(nkeys.createUser().getSeed()).toString()
  const block = (name: string, text: string) =>
    `-----BEGIN ${name}-----\n${text}\n------END ${name}------\n`
  const text = block('NATS USER JWT', 'a.b.c') + block('USER NKEY SEED', seed)
  for (const file of savings('user.creds', text)) {
    const login = credsAuthenticator(Buffer.from(trimmedLines(readText(file))))('nonce')
    assert.match(JSON.stringify(login), '"jwt":"a.b.c"')
  }
})

test('a mistake in a JAAS file is told with its line', () => {
  const text = 'A {\r\n  a required;\r\n};\r\nB {\r\n  b required;\r\n  c required d;\r\n};'
  assert.throws(() => loginSectionsOf('jaas.conf', text), /^jaas.conf:6: /)
  assert.throws(() => loginSectionsOf('jaas.conf', '// a\nA {\n'), /^jaas.conf:2: /)
})

const rejectionOf = (name: string, value: string) =>
  refusalOf(() => resolveReferences(new Map([[name, value]])), ConfigError)

test('a variable that would stay in a password causes an error that does not show it', () => {
  for (const value of ['{SECRET}', '{env:SECRET}'].map((rest) => `$${rest}`)) {
    assert.match(rejectionOf('ssl.key.password', value), /^ssl.key.password: .*config.providers/)
    assert.not.match(rejectionOf('ssl.key.password', value), 'SECRET')
  }
})

test('a variable of a shell causes an error in any value, but a group of a rule does not', () => {
  for (const value of [`\${DATA}`, `/a,\${DATA:-/b}`, `\${env:DATA}`, '$DATA/a', '%AppData%/a'])
    assert.match(rejectionOf('log.dirs', value), /^log.dirs: .* is not replaced/)
  assert.match(rejectionOf('broker.rack', `\${ZONE}`), 'is not replaced')
  const literal = new Map([
    ['log.dirs', '//server/d$/kafka'],
    ['ssl.key.password', 'a$BC'],
    ['ssl.principal.mapping.rules', `RULE:CN=(?<name>.*)/\${name}/`],
    ['sasl.jaas.config', `Module required password=${jaasQuoted(`a\${b}`)};`],
  ])
  assert.equal(resolveReferences(literal).properties, literal)
  const { options } = loginModuleOf('', literal.get('sasl.jaas.config')!)
  assert.is(options.get('password'), `a\${b}`)
})

test('a secret in a directory is decoded, and the line break of Windows is named', () => {
  const properties = Object.entries({
    'config.providers': 'dir',
    'config.providers.dir.class': 'org.apache.kafka.common.config.provider.DirectoryConfigProvider',
    'nats.password': `\${dir:${dir}:password}`,
    'sasl.jaas.config': `Module required password="\${dir:${dir}:password}";`,
  })
  writeFileSync(join(dir, 'unused.jks'), Buffer.from('feedfeed0000', 'hex'))
  const utf16 = (text: string) => Buffer.from(text, 'utf16le')
  for (const end of ['', '\r\n', ' \r\n', '\r\n\r\n', '\r']) {
    const [text, marked] = [`gehüm${end}`, `\ufeffgehüm${end}`]
    for (const content of [text, marked, utf16(marked), utf16(marked).swap16()]) {
      writeFileSync(join(dir, 'password'), content)
      const resolved = resolveReferences(new Map(properties))
      assert.is(resolved.properties.get('nats.password'), text)
      assert.is(resolved.warnings.length, end === '' ? 0 : 2)
      for (const each of resolved.warnings) assert.match(each, 'ends in a line break')
    }
  }
  for (const content of [Buffer.from('gehüm', 'latin1'), utf16('gehum')]) {
    writeFileSync(join(dir, 'password'), content)
    const refusal = refusalOf(() => resolveReferences(new Map(properties)), ConfigError)
    assert.match(refusal, /password:1: it is not UTF-8/)
    assert.not.match(refusal, 'geh')
  }
})

test('a backslash continues only a value, so the comment after it may have Latin-1', () => {
  const file = join(dir, 'comments.properties')
  const read = (text: string) => {
    writeFileSync(file, text, 'latin1')
    return Object.fromEntries(readProperties(file))
  }
  for (const end of ['\n', '\r\n', '\r']) {
    assert.equal(read(`#a=X required \\${end}#  name="jürgen";${end}b=1`), { b: '1' })
    assert.equal(read(`b=C:\\\\${end}# für`), { b: 'C:\\' })
    assert.throws(() => read(`b=1\\${end}# für`), /comments.properties:2: it is not UTF-8/)
  }
})

test('a JAAS file may have Latin-1 only in its comments', () => {
  const file = join(dir, 'jaas.conf')
  const read = (password: string) => {
    writeFileSync(file, `/* ä\r\n */ A { // ö\r\n a required b="${password}";\r\n};`, 'latin1')
    return loginSectionsOf(file, readText(file, withoutJaasComments)).get('A')?.[0]?.options
  }
  assert.is(read('x')?.get('b'), 'x')
  assert.throws(() => read('//ü'), /jaas.conf:3: it is not UTF-8/)
})

test('the configuration of NATS may have Latin-1 in both kinds of comment lines', () => {
  const file = join(dir, 'nats.conf')
  writeFileSync(file, '# für\r\n  // größe\r\nport: 4222\r\n', 'latin1')
  assert.match(textIfExists(file)!, 'port: 4222')
  writeFileSync(file, '// größe\nroutes: [nats://jürgen@a]\n', 'latin1')
  assert.throws(() => textIfExists(file), /nats.conf:2: it is not UTF-8/)
})

test('a valid text keeps its replacement characters', () => {
  for (const file of savings('text', 'a\ufffdb\n')) assert.is(readText(file).trim(), 'a\ufffdb')
})

test('exported offsets are the same after a spreadsheet has saved them', () => {
  const expected = [
    { group: 'a;ü', topic: 'orders', partition: 0, offset: 5 },
    { group: 'b,c,d', topic: 'orders', partition: 1, offset: 7 },
  ]
  for (const text of [
    'a;ü,orders,0,5\n"b,c,d",orders,1,7\n',
    'sep=;\n"a;ü";orders;0;5;;\n;;;;;\nb,c,d;orders;1;7;;\n',
    'Group\tTopic\tPartition\tOffset\na;ü\torders\t0\t5\nb,c,d\torders\t1\t7\n',
    '"a;ü", "orders", "0", "5"\n"b,c,d", orders, 1, 7\n',
  ]) {
    for (const file of savings('offsets.csv', text)) assert.equal(readCsv(file, []), expected)
  }
})

test('an offset that a spreadsheet has rounded, grouped or lost is rejected with its line', () => {
  for (const line of [
    'a,0,1.23E+11',
    'a;0;1,23E+11',
    'a,0,"1,234"',
    'a;0;1.234',
    'a;0;1,234,567',
    'g,a,0,',
  ]) {
    for (const file of savings('offsets.csv', `a,1,1\n${line}\n`))
      assert.throws(() => readCsv(file, ['g']), /line 2: /, line)
  }
})

test.run()
