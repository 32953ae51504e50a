/**
 * Runs what `samsa init` writes on hosts of their own, with the commands of docs/operate/setup.md. This
 * test stands in for systemd: it runs the commands of the units, as root.
 */
import { cpSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../support/folders.ts'
import { eventually, HANG_MS, untilAbove, untilIncludes } from '../support/hang.ts'
import {
  createHosts,
  type Host,
  type Hosts,
  hasHosts,
  PASSIVE_SYSTEMCTL,
  unitSetting,
} from '../support/hosts.ts'
import { samsaFile } from '../support/launch/samsa.ts'
import { skipUnless } from '../support/peers.ts'
import { type Program, root, run, start } from '../support/processes.ts'
import { realSuite } from '../support/real-suite.ts'
import { blocksOf } from './site/site.ts'
import { isEarly } from './support/fences.ts'

const test = realSuite('a cluster on several machines')

const manual = readFileSync(join(root, 'docs/operate/setup.md'), 'utf8')
const blocks = blocksOf('setup', 'Three machines')
// package.test.ts runs the third block, which needs an installed package.
const [create = '', addUser = '', , addMachine = '', rebalance = '', renew = ''] = blocks

const names = [1, 2, 3, 4].map((n) => `kafka${n}.example.org`)
const ADMIN = 'export SAMSA_COMMAND_CONFIG=/etc/samsa/admin.properties\n'
const dir = temporaryFolder()
const site = join(dir, 'samsa-cluster')
let machines: Hosts
const servers: Program[] = []
const nodes: Program[] = []
const hostAt = (at: number): Host => machines.hosts[at]!
const logOf = (programs: Program[]) => programs.flatMap(({ errors }) => errors)
const warnings = () => logOf(nodes).filter((line) => /"level":[456]0/.test(line))

const atDesk = (script: string) =>
  run('sh', ['-eu', '-c', script], {
    cwd: dir,
    env: { PATH: `${dir}:${process.env['PATH']}` },
  })

const commandOf = (at: number, unit: string, key = 'ExecStart') =>
  unitSetting(hostAt(at), unit, key)

async function install(at: number, option = ''): Promise<void> {
  const host = hostAt(at)
  await host.run(`sh ${site}/${names[at]}/install.sh ${option}`)
  const server = servers[at]
  if (server === undefined) servers[at] = host.start(commandOf(at, 'samsa-nats'))
  else await host.run(`MAINPID=${server.child.pid}; ${commandOf(at, 'samsa-nats', 'ExecReload')}`)
  if (option === '') return
  await host.run(commandOf(at, 'samsa', 'ExecStartPre'))
  nodes[at] = host.start(commandOf(at, 'samsa'))
}

let written = 0
/** The application of the manual writes, and finds all that it has ever written. */
async function assertServes(): Promise<void> {
  const settings = /^```properties\n([\s\S]*?)^```/m.exec(manual)![1]!
  writeFileSync(join(site, 'kcat.conf'), settings)
  const kcat = 'kcat -F kcat.conf -t orders'
  await hostAt(2).run(
    `cd ${site}; seq 1000 | ${kcat} -P -X message.timeout.ms=${HANG_MS} -X enable.idempotence=true`,
  )
  written += 1_000
  assert.is((await hostAt(2).run(`cd ${site}; ${kcat} -C -o beginning -e -q`)).length, written)
}

test.before(async () => {
  const script = (name: string, line: string) =>
    writeFileSync(join(dir, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 })
  script('samsa', `exec "${process.execPath}" "${samsaFile}" "$@"`)
  // Only root may be able to read this checkout. So skip the change of user and of PATH.
  script('setpriv', 'shift 9; exec "$@"')
  script('systemctl', PASSIVE_SYSTEMCTL)
  machines = createHosts(names, dir)
  assert.is(blocks.length, 6)
  await atDesk(create)
})
test.after(() => machines.remove())

test('the first machines start, after a wrong directory, a wrong option and a wrong setting', async () => {
  await install(0, '--new-cluster')
  const ofThird = (at: number) =>
    hostAt(at).run(`sh ${site}/${names[2]}/install.sh --new-cluster`).catch(String)
  assert.match(String(await ofThird(0)), 'has another node')
  assert.match(String(await ofThird(1)), `the machine is ${names[1]}`)
  assert.match(String(await install(1, '--join').catch(String)), 'needs --new-cluster')
  await Promise.all([1, 2].map((at) => install(at, '--new-cluster')))
  await Promise.all(nodes.map((node) => node.line(/^ready/)))

  const file = join(site, names[0]!, 'node.properties')
  const good = readFileSync(file, 'utf8')
  const registry = `sasl.mechanism.inter.broker.protocol=SCRAM-SHA-512
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="a" password="b";
schema.registry.listeners=https://0.0.0.0`
  for (const [line, why] of Object.entries({
    'log.retention.hours=5d': 'Invalid value 5d',
    'sasl.enabled.mechanisms=SCRAM-SHA512': 'is not offered',
    'nats.tls.ca.file=/etc/samsa/c.pem': 'nats.tls.ca.file: ENOENT',
    'console.listeners=https://0.0.0.0:9092': 'has port 9092',
    'nats.tls.key.file=/etc/samsa/ca.pem': 'must have the key',
    [`${registry}:9404`]: 'console.listeners has port 9404',
    [`${registry}:8081\nlistener.name.schema_registry.ssl.keystore.location=/no.pem`]: '/no.pem',
    'node.id=3': 'that of another machine',
  })) {
    writeFileSync(file, `${good}${line}\n`)
    assert.match(String(await install(0).catch(String)), why)
  }
  assert.is(readFileSync(join(hostAt(0).folder('/etc/samsa'), 'node.properties'), 'utf8'), good)
  writeFileSync(file, `${good}log.roll.huors=5\nsuper.users=User:a,User:b\n`)
  assert.match(
    (await hostAt(0).run(`samsa node --validate ${file} 2>&1`)).join(),
    /huors.*semicolon/,
  )
  writeFileSync(file, good)

  const fromWindows = `sed 's/$/\\r/' ${site}/${names[0]}/install.sh >/var/lib/install.sh; sh /var/lib/install.sh`
  assert.match(String(await hostAt(0).run(fromWindows).catch(String)), 'dos2unix')
})

test('an application logs in over TLS, and no node warns meanwhile', async () => {
  // The machines start one after the other, so the first ones may have warned of that.
  const before = warnings()
  await hostAt(0).run(addUser)
  await assertServes()
  const curl = `cd ${site}; curl -s --noproxy '*' --cacert ca.pem https://${names[1]}:9404`
  const statusOf = async (rest: string) =>
    (await hostAt(0).run(`${curl}${rest} -o /dev/null -w '%{http_code}\\n'`)).join()
  assert.is(await statusOf('/ready'), '200')
  assert.is(await statusOf('/metrics'), '401')
  assert.is(await statusOf('/metrics -u "prometheus:$(cat console-password)"'), '200')
  assert.equal(warnings(), before)
  const denials = logOf([...nodes, ...servers]).filter((line) => /permit|permission/i.test(line))
  assert.equal(denials, [])
})

test('systemd, Prometheus and a strict OpenSSL accept the files', async () => {
  const own = join(site, names[0]!)
  const units = join(hostAt(0).folder('/etc/samsa'), '../systemd/system')
  const verify = start('systemd-analyze', [
    'verify',
    `${units}/samsa.service`,
    `${units}/samsa-nats.service`,
  ])
  assert.equal([await verify.exited, verify.errors.filter((line) => /samsa/.test(line))], [0, []])
  await run('openssl', ['verify', '-x509_strict', '-CAfile', `${own}/ca.pem`, `${own}/node.pem`])
  const config = readFileSync(join(root, 'examples/prometheus/nodes.yml'), 'utf8')
  const ofInit = /^```yaml\n([\s\S]*?)^```/m.exec(manual)![1]!.replace(/^(?=.)/gm, '    ')
  writeFileSync(join(site, 'nodes.yml'), config.replace(/ {4}static_configs:\n( {6}.*\n)+/, ofInit))
  cpSync(join(root, 'examples/prometheus/alerts.yml'), join(site, 'alerts.yml'))
  await run('promtool', ['check', 'config', join(site, 'nodes.yml')])
})

test('renewed certificates are used without a restart', async () => {
  await atDesk(renew.replace('--renew', '--renew --days 10'))
  for (const at of [0, 1, 2]) await install(at)
  const serial = await run('openssl', [
    'x509',
    '-noout',
    '-serial',
    '-in',
    `${site}/${names[0]}/node.pem`,
  ])
  for (const port of [9092, 9093, 9404, 6222]) {
    const shown = `openssl s_client -connect ${names[0]}:${port} </dev/null 2>/dev/null | openssl x509 -noout -serial`
    await eventually(
      `port ${port}`,
      () => hostAt(1).run(shown),
      ([line]) => line === serial[0],
    )
  }
  await assertServes()
})

test('a mistyped key store is rejected, also for the console', async () => {
  const set = (listener: string, file: string) =>
    hostAt(0).run(
      `${ADMIN}samsa configs broker 2 listener.name.${listener}.ssl.keystore.location=${file}`,
    )
  for (const listener of ['sasl_ssl', 'console']) {
    assert.match(String(await set(listener, '/no.pem').catch(String)), 'cannot read /no.pem')
    assert.match(
      String(await set(listener, '/etc/samsa/ca.pem').catch(String)),
      'has no private key',
    )
    await set(listener, '/etc/samsa/node.pem')
  }
})

test('a node with a new disk can only join, and warns of a certificate that expires soon', async () => {
  await nodes[2]!.stop()
  rmSync(hostAt(2).folder('/var/lib/samsa'), { recursive: true })
  assert.match(String(await install(2, '--new-cluster').catch(String)), 'use --join')
  assert.match(String(await install(2).catch(String)), 'mount its disk')
  rmSync(hostAt(2).folder('/etc/samsa'), { recursive: true })
  assert.match(String(await install(2, '--new-cluster').catch(String)), 'knows this node')
  await install(2, '--join')
  await nodes[2]!.line(/^ready/)
  await untilIncludes('a warning of the lost vote', 'samsa nodes tells', () => warnings().join())
  await hostAt(2).run(`${ADMIN}samsa nodes remove-controller 3; samsa nodes add-controller 3`)
  const urls = names.slice(0, 3).map((name) => `https://${name}:9404/metrics`)
  const scrape = `cd ${site}; curl -s --noproxy '*' --cacert ca.pem -u ":$(cat console-password)" ${urls.join(' ')}`
  await eventually(
    'the metrics count it as a voter',
    () => hostAt(0).run(`${scrape} | grep ^samsa_quorum_replica`),
    (lines) => lines.join().includes('replica="3",voter="true"'),
  )
  await assertServes()
  for (const use of ['SASL_SSL', 'CONSOLE', 'nats'])
    assert.match(warnings().join('\n'), new RegExp(`"use":"${use}".*a certificate expires soon`))
})

test('the cluster survives a broken connection between two machines', async () => {
  const before = new Set(logOf(nodes))
  const logged = (text: string) =>
    logOf(nodes).filter((line) => !before.has(line) && line.includes(text))
  const mend = [hostAt(0).lose(hostAt(1)), hostAt(1).lose(hostAt(0))]
  const moves = () => logged('; moving to it')
  await untilAbove('a node goes elsewhere', 0, () => moves().length)
  await assertServes()
  assert.is(moves().length, 1, moves().join('\n'))
  assert.match(moves()[0]!, /kafka2\S* does not reach node 1, but \S*kafka3\S* does/)
  const early = logged('"fenced":1')
    .map((line) => JSON.parse(line))
    .filter(isEarly)
  assert.equal(early, [], 'a live broker was fenced')
  for (const each of mend) each()
})

test('a fourth machine joins, and gets its share of the replicas', async () => {
  await atDesk(addMachine)
  for (const at of [0, 1, 2]) await install(at)
  await install(3, '--join')
  await nodes[3]!.line(/^ready/)
  assert.match((await hostAt(3).run(ADMIN + rebalance)).join('\n'), /^ +4 +- +0 -> [1-9]/m)
  await assertServes()
})

test('it leaves again with the steps that its drain prints', async () => {
  const steps = await hostAt(0).run(`${ADMIN}samsa nodes drain 4`)
  await nodes[3]!.stop()
  const said = await hostAt(0).run(ADMIN + steps.find((step) => step.includes('unregister')))
  assert.match(said.join(), 'unregistered broker 4')
})

if (skipUnless('nats-server', 'openssl', 'kcat', 'prometheus', 'systemd-analyze') && hasHosts())
  test.run()
