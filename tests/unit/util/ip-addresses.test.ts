/** ACLs depend on these functions, so a text must never stand for more addresses than in Kafka. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { addressBits, ipAddressOf, isLoopback, rangeBits } from '../../../util/ip-addresses.ts'

const covers = (host: string, client: string) => addressBits(client).startsWith(rangeBits(host)!)

test('the short, hexadecimal and broken forms are no addresses', () => {
  const texts = ['10.1', '10.0.1', '1', '0x7f.0.0.1', '256.0.0.1', '1:::2', '1:2:3', '12345::', '']
  for (const text of texts)
    assert.equal([ipAddressOf(text), rangeBits(`${text}/8`)], [undefined, undefined], text)
})

test('a leading zero does not make a number octal', () => {
  assert.is(ipAddressOf('010.0.0.09'), '10.0.0.9')
  assert.not.ok(covers('010.0.0.0/8', '/8.0.0.1'))
})

test('an IPv6 address with a dotted end is no IPv4 address', () => {
  assert.is(ipAddressOf('::1.2.3.4'), '::102:304')
  assert.ok(covers('::1.2.3.4', '/0:0:0:0:0:0:102:304'))
  for (const client of ['/1.2.3.4', '/0.2.3.4']) assert.not.ok(covers('::1.2.3.4', client), client)
})

test('a range covers only its own family', () => {
  assert.ok(covers('10.0.0.0/8', '/::ffff:10.1.2.3'))
  assert.ok(covers('fe80::/10', '/fe80:0:0:0:0:0:a:1%br-0.1'))
  assert.not.ok(covers('::/0', '/10.1.2.3'))
  assert.not.ok(covers('::ffff:a00:0/104', '/10.1.2.3'))
  assert.not.ok(covers('0.0.0.0/0', '/0:0:0:0:0:0:0:1'))
})

test('the loopback address of IPv6 is known in the form that Java prints, too', () => {
  for (const host of ['::1', '[::1]', '0:0:0:0:0:0:0:1', '[0:0:0:0:0:0:0:1]'])
    assert.ok(isLoopback(host), host)
  for (const host of ['1:0:0:0:0:0:0:1', '0:0:0:0:0:0:0:11', '[::1', '::1]'])
    assert.not.ok(isLoopback(host), host)
})

test.run()
