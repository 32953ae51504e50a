/** The whole way from ZooKeeper to KRaft, and the way back from dual writes. */
import * as assert from 'uvu/assert'
import { addGuest, checkBackoff, checkDecrypted, checkGuest, setBackoff } from './broker-configs.ts'
import { type Migrating, samsa } from './cluster.ts'
import { addTenant, checkTenants, type Tenant } from './metadata.ts'
import { BROKERS, CONTROLLERS } from './properties.ts'

const BEFORE_MS = 15_001
const DURING_MS = 15_002

/** Kafka's controller does not tell the old brokers of a new token, so only Samsa's must. */
async function addTenantToBoth(cluster: Migrating, name: string): Promise<Tenant> {
  const { logins } = await addTenant(cluster, name)
  return {
    name,
    logins: logins.filter(({ isToken }) => !isToken || cluster.controllers === 'samsa'),
  }
}

async function toDualWrites(cluster: Migrating): Promise<Tenant[]> {
  const before = await addTenant(cluster, 'before')
  await checkTenants(cluster, [before])
  for (const id of BROKERS) {
    await addGuest(cluster, id)
    await setBackoff(cluster, id, BEFORE_MS)
  }
  // The check has no file of the other brokers, so it must ask them for their release.
  const checked = await samsa('migrate', 'check', cluster.fileOf(1, 'zookeeper'))
  assert.ok(checked.includes('inter.broker.protocol.version=3.9'), checked.join('\n'))
  await cluster.startControllers()
  for (const id of BROKERS) await cluster.restart(id, 'migrating', 'kafka')
  await cluster.reach('dual-write')

  // The old brokers read all of this from ZooKeeper, except the partitions.
  await setBackoff(cluster, 3, DURING_MS)
  await checkBrokers(cluster)
  await checkDecrypted(cluster, CONTROLLERS[0]!)
  const tenants = [before, await addTenantToBoth(cluster, 'during')]
  await checkTenants(cluster, tenants)
  assert.match((await cluster.shell('get', '/brokers/topics/during')).join(), /"topic_id"/)
  return tenants
}

async function checkBrokers(cluster: Migrating): Promise<void> {
  for (const id of BROKERS) await checkBackoff(cluster, id, id === 3 ? DURING_MS : BEFORE_MS)
}

export async function wholeWay(cluster: Migrating): Promise<void> {
  const tenants = await toDualWrites(cluster)
  await cluster.restart(await cluster.active(), 'migrating', cluster.controllers, 'SIGKILL')
  await cluster.reach('dual-write')

  await cluster.restart(1, 'kraft', 'samsa')
  tenants.push(await addTenantToBoth(cluster, 'mixed'))
  await checkTenants(cluster, tenants)
  await cluster.restart(2, 'kraft', 'kafka')
  await cluster.restart(3, 'kraft', 'samsa')
  await cluster.reach('ready-to-finalize')

  for (const id of CONTROLLERS) await cluster.restart(id, 'kraft', cluster.controllers)
  await cluster.reach('finalized')
  await cluster.server.stop()
  tenants.push(await addTenant(cluster, 'after'))
  await checkTenants(cluster, tenants)
  await checkBrokers(cluster)
  await cluster.settle('stop ZooKeeper')
}

export async function wayBack(cluster: Migrating): Promise<void> {
  const tenants = await toDualWrites(cluster)
  await cluster.restart(1, 'kraft', 'samsa')
  tenants.push(await addTenantToBoth(cluster, 'mixed'))
  await cluster.restart(1, 'migrating', 'kafka')
  await checkTenants(cluster, tenants)

  await cluster.removeControllers()
  await cluster.shell('delete', '/controller')
  await cluster.shell('delete', '/migration')
  // A broker that stops before it knows the new controller waits five minutes for the quorum.
  await cluster.wait('a broker is the controller', async () =>
    BROKERS.includes(await cluster.active()),
  )
  for (const id of BROKERS) await cluster.restart(id, 'zookeeper', 'kafka')
  tenants.push(await addTenant(cluster, 'after'))
  await checkTenants(cluster, tenants)
  await checkBrokers(cluster)
  for (const id of BROKERS) await checkGuest(cluster, id)
}
