/**
 * Follows the runbooks on one cluster with a past: Samsa 0.7 wrote its directory, a first voter was replaced,
 * and its secrets have changed. A restore gets only what the backup holds.
 */
import * as assert from 'uvu/assert'
import { hasHosts } from '../../support/hosts.ts'
import { skipUnless } from '../../support/peers.ts'
import { realSuite } from '../../support/real-suite.ts'
import { buildPreviousRelease } from '../support/builds.ts'
import {
  blocksOf,
  FIRST_RECORDS,
  follow,
  isWhole,
  nameOf,
  openSite,
  runbook,
  type Site,
} from './site.ts'

const test = realSuite('the runbooks on a cluster with a past')

let site: Site
let count = 100
/** Node 4 has replaced node 3, and plays the first part in the runbooks. */
const voters = [4, 2, 1]
const [backUp = '', restoreInPlace = ''] = runbook('Backup and restore')
const [unpack = '', ...recover] = runbook('Restoring on new machines')
const BACK_UP_DESK = 'tar -czf desk.tgz samsa-cluster'
/** The copy on a machine may still be the one with which the cluster was founded. */
const USE_FIRST_DIR = 'cp ../../first-machine.json machine.json'
const RESTORE_DESK = 'rm -r samsa-cluster; tar -xzf desk.tgz'

async function serves(): Promise<void> {
  await site.on(2, `seq ${count + 1} ${count + 10} | samsa produce orders`)
  count += 10
  await isWhole(site, voters, count)
}

test.before(() => {
  site = openSite([...[1, 2, 3, 4, 5].map(nameOf), 'new.example.org'])
})
test.after(() => site.remove())

test('a directory of 0.7 is installed, renewed, and extended after a lost machine', async () => {
  await site.atDesk(
    `${process.execPath} ${await buildPreviousRelease()} init ${[1, 2, 3].map(nameOf).join(' ')}`,
  )
  await site.onAll([1, 2, 3], 'sh install.sh --new-cluster')
  await site.on(1, FIRST_RECORDS)
  await site.lose(3)
  await site.atDesk(`samsa init --renew; samsa init --add ${nameOf(4)}`)
  await site.on(1, 'cp machine.json ../../first-machine.json')
  await site.onAll([1, 2], 'sh install.sh')
  await follow(site, runbook('A lost machine'))
  await site.atDesk(`samsa init --remove ${nameOf(3)}; samsa init --upgrade`)
  await site.onAll(voters, 'sh install.sh')
  await serves()
})

test('admin and the NATS user of a node get new passwords', async () => {
  await site.atDesk(
    'cp samsa-cluster/admin.properties old.properties; samsa init --new-admin-password',
  )
  await follow(site, runbook('Changing the password of admin'), voters)
  assert.match(
    await site.on(1, 'samsa topics --command-config ../../old.properties').catch(String),
    /authentication/i,
  )
  await site.on(2, "systemctl stop samsa; sed -i 's/^nats.password=.*/&-new/' node.properties")
  await site.atDesk('samsa init')
  await site.onAll([1, 4], 'sh install.sh')
  await site.onAll([2], 'sh install.sh')
  await serves()
})

test('root regains access after admin was deleted', async () => {
  assert.match(await site.on(1, 'samsa users delete admin 2>&1'), 'Regaining access')
  await site.atDesk('samsa init --new-admin-password')
  await follow(site, blocksOf('../reference/repairs', 'Regaining access'), voters)
  assert.is(await site.on(4, 'ss -Hltn sport = 9099'), '')
  await serves()
})

test('a first voter gets its old vote back neither by formatting nor from a backup', async () => {
  await follow(site, [backUp])
  await site.lose(1)
  await site.refuses(1, '--new-cluster', /one of those was removed/)
  await site.on(1, USE_FIRST_DIR)
  await site.on(1, 'mv admin.properties right; cp ../../old.properties admin.properties')
  await site.refuses(1, '--new-cluster', /cannot be asked.*Check the password/)
  await site.on(1, 'mv right admin.properties')
  const plugIn = site.host(nameOf(1)).unplug()
  await site.refuses(
    1,
    '--new-cluster',
    /cannot reach kafka2.*add --down kafka2.example.org,kafka3/,
  )
  plugIn()
  await site.refuses(1, '--new-cluster', /knows this node/)
  await site.on(1, 'mkdir "$DATA"; tar -xzf "$BACKUP" -C "$DATA"')
  await site.refuses(1, '--restore', /the cluster runs/)
  await site.refuses(1, '--join', /may be an old copy/)
  await site.on(2, 'samsa nodes remove-controller 1')
  await site.onAll([1], 'sh install.sh --join')
  await site.on(2, 'samsa nodes add-controller 1')
  await serves()
  await site.on(1, 'systemctl stop samsa')
  await site.refuses(1, '--join', /may be an old copy/)
  await site.on(1, 'rm -r "$DATA"')
  await follow(site, runbook('A lost disk'), voters)
  await serves()
})

test('after a lost majority, the first voters cannot found a second cluster beside the survivor', async () => {
  await site.lose(1, 4)
  await site.on(
    2,
    'kill -KILL $(cat /var/lib/services/samsa.pid); systemctl restart samsa; until ss -ltn | grep -q :9092; do sleep 0.2; done',
  )
  await site.refuses(1, '--new-cluster', /a majority of the voters/)
  await site.on(2, 'systemctl stop samsa')
  await site.refuses(1, '--new-cluster', /kafka2.example.org runs a NATS server, but no node/)
  await follow(site, runbook('A lost majority'), [2, 1, 4])
  await serves()
})

test('the backup of the added machine restores the cluster, also on a machine with another name', async () => {
  await follow(site, [backUp], voters)
  await site.atDesk(BACK_UP_DESK)
  await Promise.all(
    voters.map((id) =>
      site.on(
        id,
        'kill -KILL $(cat /var/lib/services/samsa.pid); systemctl stop samsa; find "$DATA" -mindepth 1 -delete',
      ),
    ),
  )
  await follow(site, [restoreInPlace, ...recover.slice(1)], voters)
  await isWhole(site, voters, count)

  await site.lose(...voters)
  await site.atDesk(`${RESTORE_DESK}; samsa init --rename ${nameOf(4)} new.example.org`)
  await site.refuses(4, '--restore', /first unpack its backup/)
  const plugIn = site.host(nameOf(1)).unplug()
  await follow(site, [unpack.replace('--restore', `--restore --down ${nameOf(1)}`)], voters)
  plugIn()
  await follow(site, recover, voters)
  await serves()
})

test('four machines return from the backups of all, and one of them is then removed', async () => {
  await site.atDesk(`samsa init --add ${nameOf(5)}; ${BACK_UP_DESK}`)
  await site.onAll(voters, 'sh install.sh')
  await site.onAll([5], 'sh install.sh --join')
  await site.on(5, 'samsa nodes rebalance')
  const all = [5, ...voters]
  await Promise.all(all.map((id) => site.on(id, backUp.replace('systemctl start samsa', ''))))
  await site.lose(...all)
  await site.atDesk(`${RESTORE_DESK}; samsa init --rename new.example.org ${nameOf(4)} --renew`)
  await Promise.all(all.map((id) => site.on(id, unpack)))
  await site.onAll(all, 'systemctl start samsa')
  await serves()
  await site.on(5, 'samsa nodes drain 5; systemctl stop samsa; samsa nodes unregister 5')
  await serves()
})

if (skipUnless('nats-server', 'git') && hasHosts()) test.run()
