/** The client's messages in a SCRAM login, to a broker that this test plays. */
import { createHash, createHmac, pbkdf2Sync } from 'node:crypto'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { dialogue } from '../../../../runtime/client/sasl.ts'

const test = suite('logins of the client')

const hmac = (key: Buffer, text: string) => createHmac('sha256', key).update(text).digest()
const salt = Buffer.from('salt')

/** Logs in to a broker that has the password as `kafka-configs` stores it: hashed as plain UTF-8. */
function login(password: string, iterations: number): void {
  const salted = pbkdf2Sync(Buffer.from(password), salt, iterations, 32, 'sha256')
  const talk = dialogue({ mechanism: 'SCRAM-SHA-256', username: 'ann', password }, 'abc')
  const first = String(talk.next().value).slice('n,,'.length)
  const offered = `r=abcdef,s=${salt.toString('base64')},i=${iterations}`
  const last = String(talk.next(Buffer.from(offered)).value)
  const [withoutProof = '', proof = ''] = last.split(',p=')
  const whole = `${first},${offered},${withoutProof}`
  const clientKey = hmac(salted, 'Client Key')
  const signature = hmac(createHash('sha256').update(clientKey).digest(), whole)
  const expected = Buffer.from(clientKey.map((byte, at) => byte ^ (signature[at] ?? 0)))
  assert.is(proof, expected.toString('base64'))
  const verifier = hmac(hmac(salted, 'Server Key'), whole).toString('base64')
  assert.ok(talk.next(Buffer.from(`v=${verifier}`)).done)
}

test('a password is hashed as it is written, as Kafka does', () => {
  for (const password of ['pencil', '½', 'ﬁ', 'e\u0301']) login(password, 4_096)
})

test('a broker that asks for fewer rounds than Kafka allows learns nothing', () => {
  assert.throws(() => login('pencil', 4_095), /asks for 4095 rounds/)
})

test.run()
