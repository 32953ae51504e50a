/** A node serves only key stores that work, and its metrics show the certificates that it serves. */
import { generateKeyPairSync } from 'node:crypto'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { connect } from 'node:tls'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../../packages/npm/index.ts'
import { alterConfigs } from '../../../../runtime/client/configs.ts'
import {
  machineCertificate,
  newKey,
  siteAuthority,
} from '../../../../runtime/system/certificates.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { openClient } from '../../../support/patient/client.ts'
import { freePort } from '../../../support/ports.ts'

const authority = siteAuthority('test', Date.now())
const trust = { ca: authority.certificate, servername: 'localhost' }
const { privateKey } = generateKeyPairSync('ed25519')
const wrongKeys = ['', newKey(), String(privateKey.export({ type: 'pkcs8', format: 'pem' }))]
const daysUntil = (ms: number) => Math.round((ms - Date.now()) / 86_400_000)

function storeText(days: number, wrongKey?: string): string {
  const own = { host: 'localhost', key: newKey(), days, nowMs: Date.now() }
  return (wrongKey ?? own.key) + machineCertificate(authority, own)
}

function storeFile(days: number, wrongKey?: string): string {
  const file = join(temporaryFolder(), 'node.pem')
  writeFileSync(file, storeText(days, wrongKey))
  return file
}

const start = (store: string, config = {}) =>
  startCluster({
    brokers: 1,
    console: 'https://127.0.0.1:0',
    schemaRegistry: 'https://127.0.0.1:0',
    config: {
      listeners: 'PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:0',
      'listener.security.protocol.map': 'PLAINTEXT:PLAINTEXT,SSL:SSL,CONTROLLER:PLAINTEXT',
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': store,
      ...config,
    },
  })

async function daysLeft({ consoleUrl }: Cluster) {
  const [response] = await once(
    get(`${consoleUrl}/metrics`, { ...trust, agent: false }),
    'response',
  )
  const series = (await text(response)).matchAll(/^samsa_certificate.*use="(\w+)".* (\d+)$/gm)
  return Object.fromEntries(
    [...series].map(([, use, end]) => [use, daysUntil(Number(end) * 1_000)]),
  )
}

function setStore({ brokers }: Cluster, listeners: string[], file: string) {
  const client = openClient({ bootstrapServers: brokers })
  const change = new Map(
    listeners.map((name) => [`listener.name.${name}.ssl.keystore.location`, file]),
  )
  return alterConfigs(client, { type: 'broker', name: '1' }, change).finally(client.close)
}

test('the old certificate stays, also in the metrics, until the file has the right key', async () => {
  const store = storeFile(5)
  await using cluster = await start(store)
  for (const key of wrongKeys) {
    writeFileSync(store, storeText(365, key))
    assert.equal(await daysLeft(cluster), { SSL: 5, CONSOLE: 5, SCHEMA_REGISTRY: 5 })
  }
  writeFileSync(store, storeText(365))
  assert.equal(await daysLeft(cluster), { SSL: 365, CONSOLE: 365, SCHEMA_REGISTRY: 365 })
})

test('a dynamic store with a wrong key is rejected', async () => {
  await using cluster = await start(storeFile(5))
  for (const listener of ['ssl', 'console', 'schema_registry']) {
    for (const key of wrongKeys) {
      const outcome = await setStore(cluster, [listener], storeFile(365, key)).catch(String)
      assert.match(String(outcome), /no private key|cannot be used|does not belong/)
    }
  }
})

test('a static store with a wrong key stops the start', async () => {
  for (const listener of ['ssl', 'console', 'schema_registry']) {
    for (const key of wrongKeys) {
      const own = { [`listener.name.${listener}.ssl.keystore.location`]: storeFile(5, key) }
      const outcome = await start(storeFile(5), own).then((cluster) => cluster.close(), String)
      assert.match(String(outcome), /no private key|cannot be used|does not belong/)
    }
  }
})

test('one request replaces a lost file for all servers, and a restarted node still reports them', async () => {
  const store = storeFile(5)
  await using cluster = await start(store)
  rmSync(store)
  await setStore(cluster, ['ssl', 'console', 'schema_registry'], storeFile(365))
  writeFileSync(store, storeText(5))
  await cluster.node(1).stop()
  await cluster.node(1).start()
  assert.equal(await daysLeft(cluster), { SSL: 365, CONSOLE: 365, SCHEMA_REGISTRY: 365 })
})

test('a client that connects during a restart gets the dynamic store', async () => {
  const port = await freePort()
  const listeners = `PLAINTEXT://127.0.0.1:0,SSL://127.0.0.1:${port}`
  await using cluster = await start(storeFile(5), { listeners })
  await setStore(cluster, ['ssl'], storeFile(365))
  await cluster.node(1).stop()
  async function daysOfCertificate() {
    const socket = connect({ ...trust, host: '127.0.0.1', port })
    await once(socket, 'secureConnect')
    const { valid_to } = socket.getPeerCertificate()
    socket.destroy()
    return daysUntil(Date.parse(valid_to))
  }
  const early = (): Promise<number> =>
    daysOfCertificate().catch((why) =>
      why.code === 'ECONNREFUSED' ? early() : Promise.reject(why),
    )
  const [days] = await Promise.all([early(), cluster.node(1).start()])
  assert.is(days, 365)
})

test.run()
