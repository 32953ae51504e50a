/** `samsa acls`, `users`, `quotas` and `transactions` on a cluster of Samsa. */
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { readClientFile } from '../../../runtime/client/client-file.ts'
import { type ClientFiles, writeClientFiles } from '../../../testkit/environment/client-files.ts'
import { privateFiles } from '../../../testkit/security/private-files.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { eventually } from '../../support/hang.ts'
import { openClient } from '../../support/patient/client.ts'
import { realSuite } from '../../support/real-suite.ts'
import {
  addAclScenarios,
  addQuotaScenarios,
  addTransactionScenarios,
  addUserScenarios,
  openTransaction,
} from './support/admin.ts'
import { refused, succeeded } from './support/admin-commands.ts'
import { inProcess } from './support/in-process.ts'

const test = realSuite('commands for administrators')

let cluster: Cluster
let files: ClientFiles
test.before(async () => {
  cluster = await startCluster({
    brokers: 2,
    security: 'SASL_PLAINTEXT',
    acls: [],
    config: {
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256,SCRAM-SHA-512',
      'transaction.partition.verification.enable': false,
    },
  })
  files = writeClientFiles(cluster, privateFiles(temporaryFolder()))
})
test.after(async () => {
  await cluster.close()
})

function addresses() {
  // All lists come from one broker, because the other may learn of a change later.
  const [servers = ''] = cluster.bootstrapServers.split(',')
  return { servers, saslServers: servers, file: files.admin }
}

addAclScenarios(test, addresses)
addUserScenarios(test, addresses)
addQuotaScenarios(test, addresses)
addTransactionScenarios(test, addresses)

test('a user without rights gets a rejection, not an empty list', async () => {
  for (const command of ['acls', 'users', 'quotas']) {
    const ending = inProcess(`${command} --command-config ${files.java}`)
    assert.match(await refused(ending), 'CLUSTER_AUTHORIZATION_FAILED')
  }
})

test('a transaction that the user may not see is not reported as hanging', async () => {
  const asAdmin = (words: string) =>
    succeeded(inProcess(`${words} --command-config ${files.admin}`))
  await asAdmin('topics create unseen -p 1')
  await asAdmin('acls allow --user client --operation Read --topic unseen')
  const client = openClient({
    bootstrapServers: cluster.bootstrapServers,
    ...readClientFile(files.admin).security,
  })
  await openTransaction(client, 'unseen', { topic: 'unseen', hangs: false }).finally(client.close)
  const looking = () =>
    refused(inProcess(`transactions find-hanging unseen --command-config ${files.java}`))
  await eventually('the advice', looking, (text) =>
    text.includes('Describe on all transactional ids'),
  )
})

test.run()
