/** Client certificates on which Java and OpenSSL disagree. The outcomes are those of JDK 17. */

import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { connect as connectTcp } from 'node:net'
import { type ConnectionOptions, connect } from 'node:tls'
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { createAuthority } from '../../../../runtime/system/certificates.ts'
import { FindCoordinator } from '../../../../transport/messages/10-find-coordinator.ts'
import * as openssl from '../../../support/certificates.ts'
import { skipOneUnless } from '../../../support/peers.ts'
import { serve } from './support.ts'

const test = suite('trust in client certificates')
const authority = createAuthority()
const own = authority.issue('broker')

const authorities: openssl.Authority[] = []
function newAuthority(...given: Parameters<typeof openssl.createAuthority>) {
  const created = openssl.createAuthority(...given)
  authorities.push(created)
  return created
}
test.after(() => {
  for (const each of authorities) each.remove()
})

const joined = (files: string[]) => files.map((file) => readFileSync(file)).join('')
const trusting = (...files: string[]) =>
  ({ key: own.key, cert: own.certificate, ca: joined(files), clientAuth: 'required' }) as const
const certificateOf = ({ caFile }: openssl.Authority) => ({
  certFile: caFile,
  keyFile: caFile.replace(/pem$/, 'key'),
})
const issueWithoutConstraints = (root: openssl.Authority) =>
  root.issue('DNS:shop\nkeyUsage=digitalSignature,keyCertSign')

async function serveTrusting(...files: string[]) {
  const served = await serve({}, { tls: trusting(...files) })
  let session: Buffer | undefined
  async function getsIn(chain: openssl.Certificate[], more: ConnectionOptions = {}) {
    const cert = joined(chain.map(({ certFile }) => certFile))
    const shown = { key: readFileSync(chain[0]!.keyFile), cert, ...more }
    const client = await served.client(() =>
      connect({ port: served.port, ca: authority.certificate, ...shown }).on('session', (given) => {
        session = given
      }),
    )
    client.ask(FindCoordinator, 3, 7, { key: 'group', keyType: 0, coordinatorKeys: [] })
    return (await client.next()) !== 'closed'
  }
  return { ...served, getsIn, lastSession: () => (session ? { session } : {}) }
}

if (skipOneUnless('trust in client certificates', ['openssl'])) {
  test('the key usage of a client must allow signatures, unless it is trusted itself', async () => {
    const [root, selfSigned] = [newAuthority(), newAuthority(undefined, 'keyUsage=keyAgreement')]
    const { getsIn, lines, close } = await serveTrusting(root.caFile, selfSigned.caFile)
    const issue = (usage: string) => root.issue(`DNS:shop\nkeyUsage=${usage}`)
    assert.ok(await getsIn([issue('critical,digitalSignature,keyAgreement')]))
    assert.ok(await getsIn([certificateOf(selfSigned)]))
    assert.not(await getsIn([issue('keyAgreement')]))
    assert.match(JSON.stringify(lines), 'its key usage lacks digitalSignature')
    await close()
  })

  test('the extended key usage of a trusted certificate does not count', async () => {
    const root = newAuthority()
    const issue = (more = '') => root.issue(`DNS:shop\nextendedKeyUsage=serverAuth${more}`)
    const [server, between] = [issue(), issue('\nbasicConstraints=CA:TRUE')]
    const { getsIn, close } = await serveTrusting(server.certFile, between.certFile)
    const intermediate = newAuthority(between)
    assert.ok(await getsIn([server]))
    assert.ok(await getsIn([intermediate.issue('DNS:shop')]))
    assert.not(await getsIn([intermediate.issue('DNS:shop\nextendedKeyUsage=serverAuth')]))
    assert.not(await getsIn([newAuthority(server).issue('DNS:admin')]))
    await close()
  })

  test('a trusted certificate without basic constraints gets in, but issues nothing', async () => {
    const trusted = issueWithoutConstraints(newAuthority())
    const issuer = newAuthority(trusted)
    const between = issuer.issueAuthority()
    const { getsIn, lastSession, lines, close } = await serveTrusting(trusted.certFile)
    const below = newAuthority(between).issue('DNS:admin')
    assert.not(await getsIn([below, between]))
    assert.not(await getsIn([below, between], lastSession()), 'nor with that session')
    assert.not(await getsIn([issuer.issue('DNS:admin')], lastSession()))
    assert.match(JSON.stringify(lines), 'its basic constraints lack CA:TRUE')
    assert.ok(await getsIn([trusted], lastSession()))
    await close()
  })

  test('what such a certificate has issued counts if it is in the trust store, too', async () => {
    const trusted = issueWithoutConstraints(newAuthority())
    const issuer = newAuthority(trusted)
    const [client, between] = [issuer.issue('DNS:shop'), issuer.issueAuthority()]
    const files = [trusted, client, between].map(({ certFile }) => certFile)
    const { getsIn, close } = await serveTrusting(...files)
    assert.ok(await getsIn([client]))
    assert.ok(await getsIn([newAuthority(between).issue('DNS:shop'), between]))
    assert.not(await getsIn([issuer.issue('DNS:admin'), between]))
    await close()
  })

  test('only extensions that Java checks may be critical', async () => {
    const root = newAuthority()
    const { getsIn, lastSession, lines, close } = await serveTrusting(root.caFile)
    const list = 'URI:http://127.0.0.1:1/ca.crl'
    const between = root.issue(
      `DNS:ca\nbasicConstraints=CA:TRUE\ncrlDistributionPoints=critical,${list}`,
    )
    const below = newAuthority(between).issue('DNS:shop')
    assert.ok(await getsIn([root.issue(`DNS:shop\ncrlDistributionPoints=${list}`), between]))
    assert.not(await getsIn([root.issue(`DNS:shop\ncrlDistributionPoints=critical,${list}`)]))
    assert.not(await getsIn([below, between]))
    assert.not(await getsIn([below, between], lastSession()), 'nor with that session')
    assert.match(JSON.stringify(lines), 'a critical extension that Kafka does not check')
    await close()
  })

  test('a client needs the policy that an intermediate authority requires', async () => {
    const root = newAuthority()
    const { getsIn, close } = await serveTrusting(root.caFile)
    const strict = 'DNS:ca\nbasicConstraints=CA:TRUE\npolicyConstraints=requireExplicitPolicy'
    const named = 'certificatePolicies=1.2.3'
    for (const [ofIssuer, ofClient, isAccepted] of [
      [`0\n${named}`, named, true],
      [`0\n${named}`, 'certificatePolicies=1.2.4', false],
      [`0\n${named}`, '', false],
      [`1\n${named}`, '', false],
      [`2\n${named}`, '', true],
      ['0\ncertificatePolicies=2.5.29.32.0', named, true],
      [`0\n${named}`, 'certificatePolicies=2.5.29.32.0', true],
      [`0\n${named}\ninhibitAnyPolicy=critical,0`, 'certificatePolicies=2.5.29.32.0', false],
      [`0\n${named}\npolicyMappings=1.2.3:1.2.4`, 'certificatePolicies=1.2.4', true],
      [`0\n${named}\npolicyMappings=1.2.3:1.2.4`, named, false],
    ] as const) {
      const between = root.issue(`${strict}:${ofIssuer}`)
      const client = newAuthority(between).issue(`DNS:shop\n${ofClient}`)
      assert.is(await getsIn([client, between]), isAccepted, `${ofIssuer} and ${ofClient}`)
    }
    await close()
  })

  test('an authority needs a curve that Java has', async () => {
    const root = newAuthority()
    const { getsIn, close } = await serveTrusting(root.caFile)
    for (const curve of ['secp384r1', 'secp256k1', 'prime192v1']) {
      const between = root.issueAuthority(curve)
      const client = newAuthority(between).issue('DNS:shop')
      // By default, Node's client refuses to show the weakest of these.
      const lenient = { ciphers: 'DEFAULT@SECLEVEL=0' }
      assert.is(await getsIn([client, between], lenient), curve === 'secp384r1', curve)
    }
    await close()
  })

  test('a certificate without basic constraints issues nothing for a connection from before its removal', async () => {
    const root = newAuthority()
    const trusted = issueWithoutConstraints(newAuthority())
    const { getsIn, handshakes, port, close } = await serveTrusting(root.caFile, trusted.certFile)
    const socket = connectTcp(port, '127.0.0.1')
    await once(socket, 'connect')
    // The listener accepts in order, so it has the first connection once it has served the second.
    assert.ok(await getsIn([root.issue('DNS:shop')]))
    handshakes?.renew(trusting(root.caFile))
    assert.not(await getsIn([newAuthority(trusted).issue('DNS:admin')], { socket }))
    await close()
  })
}

test.run()
