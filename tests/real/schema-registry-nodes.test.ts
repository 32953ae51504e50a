/** The Schema Registry on nodes with a process each. */

import { appendFileSync, readFileSync } from 'node:fs'
import * as assert from 'uvu/assert'
import { RESERVED_IDS_PREFIX } from '../../actors/config/reserved-ids.ts'
import { createAcls } from '../../runtime/client/acls.ts'
import { openClient } from '../../runtime/client/client.ts'
import { alterConfigs, describeConfigs } from '../../runtime/client/configs.ts'
import { securityOf } from '../../runtime/client/security.ts'
import { aclsOf } from '../../testkit/security/acl-rules.ts'
import { createAuthority } from '../support/certificates.ts'
import { callConsole } from '../support/console.ts'
import { eventually } from '../support/hang.ts'
import { combined, type NodeProcess, startProcesses } from '../support/launch/clusters.ts'
import { skipUnless } from '../support/peers.ts'
import { realSuite } from '../support/real-suite.ts'

const test = realSuite('the Schema Registry on nodes')

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'
const asAdmin = { authorization: `Basic ${btoa('admin:admin-secret')}` }

type Reply = { id?: number; schema?: string; error_code?: number; message?: string }

async function urlOf({ program }: NodeProcess): Promise<string> {
  return /schema\.registry\.url=(\S+)/.exec(await program!.line(/^ready/))![1]!
}

async function ask(url: string, body?: object): Promise<Reply> {
  const headers = { ...asAdmin, 'content-type': 'application/json' }
  const sent = body ? { method: 'POST', body: JSON.stringify(body) } : {}
  return (await fetch(url, { headers, ...sent })).json() as Promise<Reply>
}

const schemaOf = (name: string) => JSON.stringify({ type: 'fixed', name, size: 1 })
const register = (url: string, name: string) =>
  ask(`${url}/subjects/${name}/versions`, { schema: schemaOf(name) })

/** Registers at all registries at once, and calls `amid` while they are busy. @returns the names by id */
async function registerAmid(urls: string[], amid: () => Promise<void>) {
  const names = new Map<number, string>()
  let happened: Promise<void> | undefined
  async function registerMany(first: number): Promise<void> {
    for (let count = 0, at = first; count < 15; count++) {
      const name = `s${first}_${count}`
      // A client turns to the next registry when one fails.
      const attempt = () => register(urls[at % urls.length]!, name).finally(() => at++)
      const { id = 0 } = await eventually(name, attempt, (one) => 'id' in one)
      assert.is(names.get(id), undefined, `the id of ${name} is new`)
      if (names.set(id, name).size === 10) happened = amid()
    }
  }
  await Promise.all(urls.map((_, first) => registerMany(first)))
  await happened
  return names
}

test('with TLS, logins and ACLs, no id is given twice while the leader of _schemas is killed', async () => {
  const authority = createAuthority()
  const { keyFile, certFile } = authority.issue('IP:127.0.0.1')
  appendFileSync(keyFile, readFileSync(certFile))
  const users = 'user_admin="admin-secret" user_registry="registry-secret"'
  const cluster = await startProcesses(combined(3), {
    'listener.security.protocol.map': 'PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT',
    'sasl.enabled.mechanisms': 'PLAIN',
    'sasl.mechanism.inter.broker.protocol': 'PLAIN',
    'listener.name.plaintext.plain.sasl.jaas.config': `${PLAIN} username="registry" password="registry-secret" ${users};`,
    'ssl.keystore.type': 'PEM',
    'ssl.keystore.location': keyFile,
    'ssl.truststore.type': 'PEM',
    'ssl.truststore.location': authority.caFile,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
    'nats.allow.anonymous': 'true',
    'schema.registry.listeners': 'http://127.0.0.1:0',
    'console.listeners': 'http://127.0.0.1:0',
  })
  const properties = {
    'security.protocol': 'SASL_SSL',
    'ssl.truststore.location': authority.caFile,
    'sasl.mechanism': 'PLAIN',
    'sasl.username': 'admin',
    'sasl.password': 'admin-secret',
  }
  const security = securityOf(new Map(Object.entries(properties)))
  const admin = openClient({ bootstrapServers: cluster.bootstrap, ...security })
  try {
    const urls = await Promise.all(cluster.nodes.map(urlOf))
    assert.is((await fetch(`${urls[0]}/subjects`)).status, 401)
    const rejected = await register(urls[0]!, 'early')
    assert.is(rejected.error_code, 50001)
    assert.match(
      `${rejected.message}`,
      /Create, Read, Write and DescribeConfigs on the topic _schemas/,
    )
    const allow = ['Create', 'Read', 'Write', 'DescribeConfigs'] as const
    await createAcls(admin, aclsOf([{ user: 'registry', allow: [...allow], topic: '_schemas' }]))

    let killed = cluster.node(1)
    const names = await registerAmid(urls, async () => {
      const { leaderId, replicaNodes } = (await admin.metadata(['_schemas'])).topics[0]!
        .partitions[0]!
      assert.is(replicaNodes.length, 3)
      killed = cluster.node(leaderId)
      await killed.kill()
    })
    assert.is(Math.max(...names.keys()), 45)

    killed.start()
    for (const url of await Promise.all(cluster.nodes.map(urlOf))) {
      for (const [id, name] of names) {
        const { schema } = await ask(`${url}/schemas/ids/${id}`)
        assert.is(JSON.parse(`${schema}`).name, name)
      }
    }

    const [, consoleUrl] = /console=(\S+)/.exec(await killed.program!.line(/^ready/))!
    const listed = () => callConsole(consoleUrl, 'subjectList', { contains: '' }, asAdmin)
    await eventually('the console', listed, ({ list }) => list.subjects.length === 45)

    assert.is(await killed.stop(), 0)
    const taken = urls[killed.id % 3]!
    appendFileSync(killed.file, `schema.registry.listeners=${taken}\n`)
    killed.start()
    assert.is(await killed.program!.exited, 1)
    assert.match(
      killed.program!.errors.join('\n'),
      /is taken; give the Schema Registry another one/,
    )
  } finally {
    admin.close()
    await cluster.close()
    authority.remove()
  }
})

test('a node reserves the stored ids at its start, without a request', async () => {
  const cluster = await startProcesses(combined(1), {
    'schema.registry.listeners': 'http://127.0.0.1:0',
    'offsets.topic.replication.factor': '1',
  })
  const admin = openClient({ bootstrapServers: cluster.bootstrap })
  const defaults = { type: 'broker', name: '' } as const
  const reservations = async () =>
    (await describeConfigs(admin, defaults))
      .map(({ name }) => name)
      .filter((name) => name.startsWith(RESERVED_IDS_PREFIX))
  try {
    const node = cluster.node(1)
    assert.is((await register(await urlOf(node), 'old')).id, 1)
    const [key = ''] = await reservations()
    await alterConfigs(admin, defaults, new Map([[key, null]]))
    assert.is(await node.stop(), 0)
    node.start()
    await eventually('the reservation', reservations, (keys) => keys.includes(key))
  } finally {
    admin.close()
    await cluster.close()
  }
})

if (skipUnless('nats-server', 'openssl')) test.run()
