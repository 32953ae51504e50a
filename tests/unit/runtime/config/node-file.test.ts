/**
 * Property files as people save them: in any encoding, and with quotes and comments where Java's
 * format has none. They are read as they were meant, or rejected with file, line, name and cause.
 */
import { writeFileSync } from 'node:fs'
import { join, resolve } from 'node:path'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { nodeConfigOf } from '../../../../runtime/config/node-file.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { refusalOf } from '../../../support/rejects.ts'

const test = suite('property files')

const dir = temporaryFolder()
const file = join(dir, 'server.properties')

const node = `process.roles=broker
node.id=4
listeners=PLAINTEXT://127.0.0.1:9092
log.dirs=/data/kafka
broker.rack=Zürich
`
const read = (content: string | Buffer, overrides = {}) => {
  writeFileSync(file, content)
  return nodeConfigOf(file, overrides)
}
/** The error message without the directory, or 'accepted' if there is no error. */
const rejected = (content: string) =>
  refusalOf(() => read(content), Error).replaceAll(join(dir, '/'), '')
const warnings = (content: string | Buffer): string[] =>
  read(content).warnings.map((line) => line.replaceAll(join(dir, '/'), ''))

const utf16be = (text: string) => Buffer.from(text, 'utf16le').swap16()
const encodings: [string, Buffer][] = [
  ['UTF-8', Buffer.from(node)],
  ['UTF-8 with a byte-order mark', Buffer.from(`\ufeff${node}`)],
  ['UTF-16 of Windows', Buffer.from(`\ufeff${node}`, 'utf16le')],
  ['UTF-16, big-endian', utf16be(`\ufeff${node}`)],
  ['CRLF', Buffer.from(node.replaceAll('\n', '\r\n'))],
  ['CR', Buffer.from(node.replaceAll('\n', '\r'))],
  [
    'tabs and blanks around names and values',
    Buffer.from(node.replaceAll('=', '\t = ').replaceAll('\n', ' \t\n')),
  ],
]
for (const [name, content] of encodings) {
  test(`the file is read correctly: ${name}`, () => {
    const { nodeId, logDirs, config, warnings } = read(content)
    assert.is(nodeId, 4)
    assert.equal(logDirs, [resolve('/data/kafka')])
    assert.is(config.text('broker.rack'), 'Zürich')
    assert.equal(warnings, [])
  })
}

test('Latin-1 is accepted only in a comment, and UTF-16 only with its byte-order mark', () => {
  assert.throws(() => read(Buffer.from(node, 'latin1')), /server.properties:5: it is not UTF-8/)
  const continued = Buffer.from(node.replace('Zürich', 'a\\\r\n  #ü'), 'latin1')
  assert.throws(() => read(continued), /server.properties:6: it is not UTF-8/)
  assert.throws(() => read(Buffer.from(node, 'utf16le')), /server.properties:1: it is not UTF-8/)
  const escaped = Buffer.from(node.replace('ü', '\\u00fc'))
  assert.is(read(escaped).config.text('broker.rack'), 'Zürich')
  assert.equal(warnings(Buffer.from(`# Zürich\n${node.replace('ü', 'u')}`, 'latin1')), [])
})

const mistakes: [string, string, string][] = [
  ['a number with a comment', 'num.partitions=3 # three', 'a comment needs a line of its own'],
  ['a number in quotes', 'num.partitions="3"', 'the quotes are part of the value'],
  ['a listener with a comment', 'listeners=PLAINTEXT://:9092 # all', 'a comment needs a line'],
  ['a folder with a comment', 'log.dirs=/data # the big disk', 'a comment needs a line'],
  ['a folder in quotes', 'log.dirs="/data"', 'the quotes are part of the value'],
  ['a Windows folder', 'log.dirs=C:\\data\\new', 'a single backslash is lost'],
  ['an invalid escape', 'log.dirs=C:\\users', '\\u needs four hexadecimal digits'],
  ['an empty list of folders', 'log.dirs=', 'it must not be empty'],
  ['an empty number', 'num.partitions=', 'Not a number of type INT'],
  ['zero retention', 'log.retention.hours=0', '0 keeps nothing'],
]
for (const [name, line, cause] of mistakes) {
  test(`the error names the file and the line: ${name}`, () => {
    const message = rejected(`${node}\n# a comment\n${line}\n`)
    const [key] = line.split('=')
    assert.ok(message.startsWith('server.properties:8: '), message)
    assert.match(message, key!)
    assert.match(message, cause)
    assert.not.match(message, '\n')
  })
}

test('quotes and comments in a text value are kept, with a warning', () => {
  const odd = `${node}ssl.protocol='a'\nnats.user=me # not you\nnats.password=secret \n`
  assert.is(read(odd).config.text('ssl.protocol'), "'a'")
  const shown = warnings(odd).join('\n')
  assert.match(shown, 'server.properties:6: ssl.protocol: the quotes are part of the value')
  assert.match(shown, 'server.properties:7: nats.user: a comment needs a line of its own')
  assert.match(shown, 'server.properties:8: nats.password: the value ends in a blank')
  assert.not.match(shown, 'secret')
})

test('if a name is set twice, the last line counts, and a warning names the other one', () => {
  const twice = `${node}num.partitions=3\nnum.partitions=4\n`
  assert.is(read(twice).config.int('num.partitions'), 4)
  assert.equal(warnings(twice), [
    'server.properties:7: num.partitions: this line counts, not line 6',
  ])
  assert.equal(warnings(`${node}num.partitions=4\nnum.partitions=4\n`), [])
})

test('a command-line option overrides the file, even if the file has an invalid value', () => {
  const { config, warnings } = read(`${node}num.partitions=x\n`, { 'num.partitions': '5' })
  assert.is(config.int('num.partitions'), 5)
  assert.equal(warnings, [])
})

test('a line that was appended in another encoding is rejected with its number', () => {
  const utf16 = (text: string) => Buffer.from(text, 'utf16le')
  for (const line of ['num.partitions=5\n', 'num.partitions=50\n']) {
    for (const parts of [
      [utf16(`\ufeff${node}`), Buffer.from(line)],
      [Buffer.from(node), utf16(line)],
    ])
      assert.throws(() => read(Buffer.concat(parts)), /server.properties:6: .*UTF-8/)
  }
})

test('a line of box-drawing characters is only a stray line in a file of UTF-8', () => {
  const { warnings } = read(`${node}────\n`)
  assert.match(warnings.join(), 'server.properties:6: this line has no value')
})

test('joined files may each begin with a byte-order mark', () => {
  const { config, warnings } = read(`\ufeff${node}\ufeff# more\n\ufeffnum.partitions=5\n`)
  assert.equal([config.int('num.partitions'), warnings], [5, []])
})

test('a binary file is rejected', () => {
  assert.match(rejected('\0\0\x01\x02\0\0abc'), 'server.properties:1: it is not UTF-8')
  assert.match(rejected(''), 'node.id')
})

const key = [
  '-----BEGIN PRIVATE KEY-----',
  'c2VjcmV0MQ',
  'c2VjcmV0Mg==',
  '-----END PRIVATE KEY-----',
]
for (const [what, text, place] of [
  ['without backslashes', `ssl.keystore.key=${key.join('\n')}`, ':6: ssl.keystore.key: '],
  ['below its name', `ssl.keystore.key=\n${key.join('\n')}`, ':6: ssl.keystore.key: '],
  [
    'with blanks after the backslashes',
    `ssl.keystore.key=${key.join(' \\ \n')}`,
    ':6: ssl.keystore.key: ',
  ],
  ['whose first line is a comment', `#ssl.keystore.key=${key.join('\\\n')}`, ':7: '],
] as const) {
  test(`a key ${what} causes one error, which shows nothing of it`, () => {
    const message = rejected(`${node}${text}\n`)
    assert.match(message, `server.properties${place}a PEM text is cut`)
    assert.match(message, 'with a backslash')
    assert.not.match(message, 'c2Vj')
  })
}

test('a key with backslashes is read, but not in place of the name of a file', () => {
  assert.equal(warnings(`${node}ssl.keystore.key=${key.join(' \\\n')}\n`), [])
  for (const name of ['ssl.keystore.location', 'nats.tls.key.file']) {
    assert.is(
      rejected(`${node}${name}=${key.join(' \\\n')}\n`),
      `server.properties:6: ${name}: the value is a private key; save it in a file, and name that file here`,
    )
  }
})

test('a line of hyphens is not taken for a PEM text', () => {
  assert.match(warnings(`${node}--------\n`).join(), 'server.properties:6: this line has no value')
})

test('a warning does not show a password that stands in a line of its own', () => {
  const [warning = '', ...others] = warnings(`${node}ssl.key.password=\nhunter2\n`)
  assert.match(warning, 'server.properties:7: this line has no value')
  assert.not.match(warning, 'hunter2')
  assert.equal(others, [])
})

test.run()
