/** The files, warnings and errors of `samsa nats-config`. */
import { readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { natsConfig } from '../../../cli/nats-config/command.ts'
import { nodeConfigOf } from '../../../runtime/config/node-file.ts'
import { formatNodes } from '../../../runtime/storage/format/format.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { clusterId, type Properties, writeNatsConfig } from '../../support/nats-config.ts'
import { unlessWindows } from '../../support/platform.ts'

let out = ''
test.before.each(() => {
  out = temporaryFolder()
})

const two = { 'nats.servers': 'a.example.org,b.example.org' }
const textOf = (file = '') => readFileSync(file, 'utf8')

test('each server gets a private file, and a second run writes the same', () => {
  const tls = { certFile: '/etc/nats.pem', keyFile: '/etc/nats.key' }
  const { files, warnings } = writeNatsConfig(out, [two, two], tls)
  assert.equal(
    files.map((file) => basename(file)),
    ['a.example.org-4222.conf', 'b.example.org-4222.conf'],
  )
  assert.equal(warnings, [])
  if (unlessWindows('file modes')) {
    for (const file of files) assert.is(statSync(file).mode & 0o077, 0)
  }
  const first = textOf(files[0])
  assert.match(first, '@b.example.org:6222"')
  assert.match(first, 'cert_file: "/etc/nats.pem"')
  writeNatsConfig(out, [two, two], tls)
  assert.is(textOf(files[0]), first)
})

test('wide permissions and missing TLS cause warnings', () => {
  const { files, warnings } = writeNatsConfig(out, [
    two,
    { ...two, 'nats.sender.in.subject': 'false' },
  ])
  assert.match(warnings.join(), /^warning: node 2 can speak for other nodes.*in the clear/)
  assert.match(textOf(files[0]), `publish: "samsa.${clusterId}.node.*.>"`)
})

test('formatted nodes need no cluster id', () => {
  const { config, files } = writeNatsConfig(out, [{}])
  const withoutId = () => natsConfig({ config, out }, { log() {}, error() {} })
  assert.throws(withoutId, /--cluster-id is missing/)
  const formatted = formatNodes(
    config.map((file) => nodeConfigOf(file)),
    {},
    0,
  )
  withoutId()
  assert.match(textOf(files[0]), formatted.clusterId)
})

test('a mistake is explained, and no file is written', () => {
  const mistakes: [Properties, RegExp][] = [
    [{ 'nats.password': '' }, /node 2 needs a NATS user of its own/],
    [{ 'nats.user': 'node1' }, /nodes 1 and 2 have the same NATS user/],
    [{ 'node.id': '1' }, /the same node.id/],
    [{ 'nats.password': '$2a$11$x' }, /bcrypt/],
    [{ 'nats.servers': 'tls://127.0.0.1' }, /needs a certificate/],
    [{ 'nats.servers': '127.0.0.1:6222' }, /--route-port/],
    [{ 'nats.servers': '..\\a"' }, /invalid host/],
    [two, /local and remote addresses/],
  ]
  for (const [own, why] of mistakes) assert.throws(() => writeNatsConfig(out, [{}, own]), why)
  assert.throws(() => writeNatsConfig(out, [{}], { clusterId: ' ' }), /--cluster-id/)
  assert.throws(() => writeNatsConfig(out, [{}], { routePort: [7000] }), /has no routes/)
  assert.throws(() => writeNatsConfig(out, [{}], { caFile: 'ca.pem' }), /use no TLS/)
  assert.equal(readdirSync(out).sort(), ['1.properties', '2.properties'])
})

test('a wildcard in the cluster id does not widen the permissions', () => {
  writeNatsConfig(out, [{}], { clusterId: '>' })
  const text = readFileSync(join(out, '127.0.0.1-4222.conf'), 'utf8')
  assert.match(text, 'samsa.=3e.node.1.>')
  assert.not.match(text, 'samsa.>')
})

test("the user's own route password and drafts stay as they are", () => {
  const own = { 'route-password': ' secret', 'a.example.org-4222.conf.draft': 'notes' }
  for (const [name, text] of Object.entries(own)) writeFileSync(join(out, name), text)
  writeNatsConfig(out, [two])
  for (const [name, text] of Object.entries(own)) assert.is(textOf(join(out, name)), text)
})

test('a file of the user is not replaced', () => {
  writeFileSync(join(out, '127.0.0.1-4222.conf'), 'port: 4222')
  assert.throws(() => writeNatsConfig(out, [{}]), /was not written by this command/)
})

test.run()
