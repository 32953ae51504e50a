/** Follows docs/operate/upgrade.md from 0.7 to today's build and back. */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import manifest from '../../../package.json' with { type: 'json' }
import { hasHosts } from '../../support/hosts.ts'
import { samsaFile } from '../../support/launch/samsa.ts'
import { skipUnless } from '../../support/peers.ts'
import { realSuite } from '../../support/real-suite.ts'
import { buildPreviousRelease } from '../support/builds.ts'
import { blocksOf, FIRST_RECORDS, isWhole, nameOf, openSite, runbook, type Site } from './site.ts'

const test = realSuite('upgrade and rollback')

const ids = [1, 2, 3]
const [upgrade] = blocksOf('upgrade', 'Upgrade')
const [rollBack] = blocksOf('upgrade', 'Rollback')
let site: Site
let variables: string
let count = 100

/** Each host has its own /etc, so `npm install --global` can note there which build `samsa` runs. */
function fakeGlobalInstalls(first: string): void {
  const script = (name: string, line: string) =>
    writeFileSync(join(site.desk, name), `#!/bin/sh\n${line}\n`, { mode: 0o755 })
  script('npm', '[ "$1 $2" = "install --global" ] && echo "$3" >/etc/samsa-build')
  script(
    'samsa',
    `exec "${process.execPath}" "$(cat /etc/samsa-build 2>/dev/null || echo ${first})" "$@"`,
  )
}

async function versionsAt(id: number): Promise<string[]> {
  const { nodes } = JSON.parse(await site.on(id, 'samsa nodes --json'))
  return nodes.map(({ version }: { version: string }) => version)
}

async function writeAt(id: number): Promise<void> {
  await site.on(id, `seq ${count + 1} ${count + 10} | samsa produce orders`)
  count += 10
}

test.before(async () => {
  const [old = ''] = await buildPreviousRelease()
  variables = `OLD=${old} NEW=${samsaFile}`
  site = openSite(ids.map(nameOf))
  fakeGlobalInstalls(old)
  await site.atDesk(`samsa init ${ids.map(nameOf).join(' ')}`)
  await site.onAll(ids, 'sh install.sh --new-cluster')
  await site.on(1, FIRST_RECORDS)
  await isWhole(site, ids, count)
})
test.after(() => site.remove())

test('if the installation fails, the old version does not start and pass the wait', async () => {
  const failing = `${variables}\nnpm() { false; }\n${upgrade}`
  assert.not.match(await site.on(3, failing).catch(String), 'may be stopped')
  await site.on(3, 'if systemctl is-active samsa; then exit 1; fi; systemctl start samsa')
  await site.ready(3)
  await isWhole(site, ids, count)
})

test('each machine is upgraded, and samsa nodes shows how far that has come', async () => {
  for (const id of ids) {
    assert.match(
      await site.on(id, `${variables}\n${upgrade}`),
      /^the next node may be stopped\ncluster .*\n.*VERSION$/m,
    )
    assert.match(await site.on(id, 'samsa topics --internal'), /^orders .* 0$/m)
    const expected = ids.map((each) => (each <= id ? manifest.version : '0.7.0'))
    assert.equal(await versionsAt(id), expected)
    await writeAt(id)
  }
  await isWhole(site, ids, count)
})

test('each machine is restarted, right after the one before it', async () => {
  for (const id of ids) await site.on(id, runbook('Rolling restart').join())
  await site.on(1, 'samsa nodes wait')
  await isWhole(site, ids, count)
})

test('each machine is rolled back, right after the one before it', async () => {
  for (const id of ids) {
    await site.on(id, `${variables}\n${rollBack}`)
    assert.is(await site.on(id, 'samsa --version'), '0.7.0')
    await writeAt(id)
  }
  await site.ready(3)
  await isWhole(site, ids, count)
})

if (skipUnless('nats-server', 'git') && hasHosts()) test.run()
