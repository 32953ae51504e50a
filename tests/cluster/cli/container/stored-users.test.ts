/** The users of Bitnami's variables, who have a PLAIN password and SCRAM credentials. */
import { suite } from 'uvu'
import * as assert from 'uvu/assert'
import { scramMechanisms } from '../../../../actors/security/scram-keys.ts'
import { deleteCredential, setCredential } from '../../../../runtime/client/users.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { untilIs } from '../../../support/hang.ts'
import { startSamsa } from '../../../support/launch/samsa.ts'
import { openClient } from '../../../support/patient/client.ts'
import { freePorts, loopback } from '../../../support/ports.ts'
import { endScenario } from '../../../support/processes.ts'

const test = suite("the users of Bitnami's variables")
test.after.each(endScenario)

for (const command of ['start --no-console', 'node']) {
  test(`with samsa ${command}, a changed password and a deleted user apply to PLAIN`, async () => {
    const [broker = '', controller] = (await freePorts(2)).map(loopback)
    const env = {
      KAFKA_CFG_NODE_ID: '1',
      KAFKA_CFG_PROCESS_ROLES: 'broker,controller',
      KAFKA_CFG_LISTENERS: `CLIENT://${broker},CONTROLLER://${controller}`,
      KAFKA_CFG_LISTENER_SECURITY_PROTOCOL_MAP: 'CLIENT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
      KAFKA_CFG_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_CFG_CONTROLLER_QUORUM_VOTERS: `1@${controller}`,
      KAFKA_CFG_INTER_BROKER_LISTENER_NAME: 'CLIENT',
      KAFKA_CFG_SASL_MECHANISM_INTER_BROKER_PROTOCOL: 'PLAIN',
      KAFKA_CFG_CONNECTION_FAILED_AUTHENTICATION_DELAY_MS: '0',
      KAFKA_CFG_LOG_DIRS: temporaryFolder(),
      KAFKA_INTER_BROKER_PASSWORD: 'of-nodes',
      KAFKA_CLIENT_USERS: 'bob,ann,admin',
      KAFKA_CLIENT_PASSWORDS: 'of-bob,of-ann,of-admin',
    }
    async function up(changed = {}) {
      const args = [...command.split(' '), '--from-env']
      const node = startSamsa(args, { env: { ...env, ...changed } })
      await node.line(/^ready/)
      return node
    }
    const clientOf = (username: string, password: string) =>
      openClient({
        bootstrapServers: broker,
        credentials: { mechanism: 'PLAIN', username, password },
      })
    async function admitted(): Promise<string> {
      const logins = ['bob:of-bob', 'bob:edited', 'ann:of-ann', 'ann:changed', 'eve:of-eve']
      const outcomes = logins.map((login) => {
        const [username = '', password = ''] = login.split(':')
        const client = clientOf(username, password)
        return client
          .metadata([])
          .then(
            () => login,
            () => [],
          )
          .finally(client.close)
      })
      return (await Promise.all(outcomes)).flat().join()
    }

    let node = await up()
    assert.is(await admitted(), 'bob:of-bob,ann:of-ann')
    const admin = clientOf('admin', 'of-admin')
    for (const scram of scramMechanisms) {
      const changed = { password: 'changed', random: admin.random }
      await deleteCredential(admin, { user: 'bob', scram, iterations: 4096 })
      await setCredential(admin, { user: 'ann', scram, iterations: 4096 }, changed)
    }
    admin.close()
    await untilIs('the logins', 'ann:changed', admitted)

    // A single node creates this topic, although its first user is gone.
    await node.stop()
    node = await up({ KAFKA_CREATE_TOPICS: 'orders:1:1' })
    assert.is(await admitted(), 'ann:changed')

    await node.stop()
    await up({
      KAFKA_CLIENT_USERS: 'bob,ann,eve',
      KAFKA_CLIENT_PASSWORDS: 'edited,of-ann,of-eve',
    })
    assert.is(await admitted(), 'bob:edited,ann:changed,eve:of-eve')
  })
}

test.run()
