/** Follows docs/operate/own-nats.md with the real nsc, and servers in operator mode, without TLS. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { credsAuthenticator } from 'nats'
import * as assert from 'uvu/assert'
import { hasHosts } from '../../support/hosts.ts'
import { clientFolder, skipUnless } from '../../support/peers.ts'
import { realSuite } from '../../support/real-suite.ts'
import { INIT, natsHosts, startServers } from './servers.ts'
import { blocksOf, FIRST_RECORDS, isWhole, nameOf, openSite, type Site } from './site.ts'

const test = realSuite('a cluster on NATS in operator mode')
const [addAccount = ''] = blocksOf('own-nats', 'Servers in operator mode')

const init = INIT.replaceAll('tls:', 'nats:').replace(/--nats-ca .*/, '--nats-creds')

let site: Site

/** nsc runs on a test host, which reaches only the other hosts. */
const asAdministrator = (script: string) =>
  site.host(natsHosts[0]!).run(`cd ${site.desk}
    export HOME=$PWD XDG_CONFIG_HOME=$PWD XDG_DATA_HOME=$PWD NSC_NO_GITHUB_UPDATES=1
    export PATH=${clientFolder('nsc')}:$PATH\n${script}`)

test.before(async () => {
  site = openSite([...[1, 2, 3, 4].map(nameOf), ...natsHosts])
  // Debian's server cannot read the post-quantum keys that nsc gives a new operator.
  await asAdministrator(`nsc add operator --name site --sys --alg ed25519
    nsc edit operator --account-jwt-server-url nats://${natsHosts[0]}:4222`)
  const resolver = (await asAdministrator('nsc generate config --nats-resolver')).join('\n')
  await startServers(site, resolver.replace('./jwt', '/var/lib/jwt'), { hasTls: false })
})
test.after(() => site.remove())

test('the machines start once they have their credentials files', async () => {
  await site.atDesk(init)
  await site.refuses(1, '--new-cluster', /nats.creds is missing; get it from the administrator/)
  await asAdministrator(addAccount)
  await site.onAll([1, 2, 3], 'sh install.sh --new-cluster')
  await site.on(1, FIRST_RECORDS)
  await isWhole(site, [1, 2, 3], 100)
})

test("a second cluster does not get the first one's users", async () => {
  await site.atDesk(`${init} --out second`)
  assert.match(
    String(await asAdministrator('sh second/nats-account.sh').catch(String)),
    'belongs to another cluster',
  )
})

test('a fourth machine needs credentials of its own', async () => {
  await site.atDesk(`samsa init --add ${nameOf(4)} --renew`)
  await site.on(4, `cp ../${nameOf(1)}/nats.creds .`)
  await site.refuses(4, '--join', /node\.4/)
  await asAdministrator(addAccount)
  await site.onAll([1, 2, 3], 'sh install.sh')
  await site.onAll([4], 'sh install.sh --join')
  await site.on(4, 'samsa nodes add-controller 4')
  await isWhole(site, [1, 2, 3, 4], 100)
})

test('a removed machine can no longer log in', async () => {
  await site.on(4, 'samsa nodes remove-controller 4; systemctl stop samsa')
  const connect = () =>
    site.host(nameOf(4)).run('samsa node --validate --connect /etc/samsa/node.properties')
  await connect()
  await site.atDesk(`samsa init --remove ${nameOf(4)}`)
  await asAdministrator(addAccount)
  assert.match(String(await connect().catch(String)), /Authorization Violation/i)
  await isWhole(site, [1, 2, 3], 100)
})

test('an operator with post-quantum keys gets users whose keys a node can use', async () => {
  await site.atDesk(`${init} --out quantum`)
  await asAdministrator(`nsc add operator --name quantum --alg mldsa44
    sh quantum/nats-account.sh`)
  const creds = readFileSync(join(site.desk, 'quantum', nameOf(1), 'nats.creds'))
  assert.ok(credsAuthenticator(creds)('a challenge'))
})

if (skipUnless('nats-server', 'nsc') && hasHosts()) test.run()
