/** The console of nodes with a process each, whose listeners have TLS and logins. */

import { once } from 'node:events'
import { appendFileSync, readFileSync } from 'node:fs'
import { request } from 'node:https'
import * as assert from 'uvu/assert'
import { createAuthority } from '../../support/certificates.ts'
import { startProcesses } from '../../support/launch/clusters.ts'
import { skipUnless } from '../../support/peers.ts'
import { realSuite } from '../../support/real-suite.ts'

const test = realSuite('the console of secured nodes')

const PLAIN = 'org.apache.kafka.common.security.plain.PlainLoginModule required'

test('a controller serves its console over TLS, and lets the broker check its users', async () => {
  const authority = createAuthority()
  const { keyFile, certFile } = authority.issue('IP:127.0.0.1')
  appendFileSync(keyFile, readFileSync(certFile))
  const cluster = await startProcesses(
    [
      { id: 1, roles: 'controller' },
      { id: 2, roles: 'broker' },
    ],
    {
      'listener.security.protocol.map': 'PLAINTEXT:SASL_SSL,CONTROLLER:PLAINTEXT',
      'sasl.enabled.mechanisms': 'PLAIN',
      'nats.allow.anonymous': 'true',
      'listener.name.plaintext.plain.sasl.jaas.config': `${PLAIN} user_alice="alice-secret";`,
      'ssl.keystore.type': 'PEM',
      'ssl.keystore.location': keyFile,
      'ssl.truststore.type': 'PEM',
      'ssl.truststore.location': authority.caFile,
      'console.listeners': 'https://127.0.0.1:0',
      'console.password': 'for-prometheus',
    },
  )
  try {
    const lines = await Promise.all(cluster.nodes.map(({ program }) => program!.line(/^ready/)))
    const urls = lines.map((line) => /console=(https:\S+)/.exec(line)![1]!)
    async function ask(address: string, auth?: string, body?: object) {
      const options = { ca: readFileSync(authority.caFile), auth, method: body ? 'POST' : 'GET' }
      const sent = request(address, { ...options, headers: { 'content-type': 'application/json' } })
      const [response] = await once(sent.end(body && JSON.stringify(body)), 'response')
      let text = ''
      for await (const chunk of response) text += chunk
      return { status: response.statusCode, text }
    }

    for (const url of urls) {
      assert.is((await ask(`${url}/ready`)).status, 200)
      assert.is((await ask(`${url}/metrics`)).status, 401)
      assert.is((await ask(`${url}/metrics`, 'alice:guessed')).status, 401)
      assert.match(
        (await ask(`${url}/metrics`, 'any:for-prometheus')).text,
        /raftmetrics_current_leader 1/,
      )
      // The controller does not know which claim of a token would name the user.
      assert.equal(JSON.parse((await ask(`${url}/session`)).text).logins, ['user', 'password'])
      const list = await ask(`${url}/api/topicList`, 'alice:alice-secret', {})
      assert.is(list.status, 200, list.text)
      const byPassword = await ask(`${url}/api/topicList`, 'any:for-prometheus', {})
      assert.match(byPassword.text, /log in as a user of the cluster/)
    }
  } finally {
    await cluster.close()
    authority.remove()
  }
})

if (skipUnless('nats-server', 'openssl')) test.run()
