/**
 * Scenarios for `samsa acls`, `users`, `quotas` and `transactions`, on any cluster that has an
 * authorizer and does not verify the partitions of transactions.
 */
import { isDeepStrictEqual, stripVTControlCharacters } from 'node:util'
import type { Test } from 'uvu'
import * as assert from 'uvu/assert'
import type { Client } from '../../../../runtime/client/client.ts'
import { readClientFile } from '../../../../runtime/client/client-file.ts'
import { checkErrorCode } from '../../../../runtime/client/failures.ts'
import { sendToCoordinator } from '../../../../runtime/client/groups.ts'
import { leadersOf } from '../../../../runtime/client/leaders.ts'
import { Produce } from '../../../../transport/messages/00-produce.ts'
import { InitProducerId } from '../../../../transport/messages/22-init-producer-id.ts'
import { AddPartitionsToTxn } from '../../../../transport/messages/24-add-partitions-to-txn.ts'
import { producedBatch } from '../../../support/bytes.ts'
import { eventually, HANG_MS } from '../../../support/hang.ts'
import { openClient } from '../../../support/patient/client.ts'
import { refused, samsaOn, succeeded } from './admin-commands.ts'
import { inProcess } from './in-process.ts'

/** `file` has the client properties of a super user for `servers`. `saslServers` offers SCRAM. */
export type Addresses = { servers: string; file: string; saslServers: string }

/** Without the head of the table, and without its padding. */
const rowsOf = (lines: string[]): string[] =>
  lines.slice(1).map((line) => stripVTControlCharacters(line).trim().replace(/ +/g, ' '))

/** Writes one record in a transaction. It hangs if the coordinator does not learn of the partition. */
export async function openTransaction(
  client: Client,
  transactionalId: string,
  { topic, hangs }: { topic: string; hangs: boolean },
): Promise<void> {
  const init = { transactionalId, transactionTimeoutMs: 600_000 }
  const { producerId, producerEpoch } = await sendToCoordinator(
    client,
    transactionalId,
    InitProducerId,
    init,
    {
      isTransactional: true,
      upTo: 4,
      checked: ({ errorCode }) => checkErrorCode(errorCode, transactionalId),
    },
  )
  const body = {
    v3AndBelowTransactionalId: transactionalId,
    v3AndBelowProducerId: producerId,
    v3AndBelowProducerEpoch: producerEpoch,
    v3AndBelowTopics: [{ name: topic, partitions: [0] }],
  }
  const add = () =>
    sendToCoordinator(client, transactionalId, AddPartitionsToTxn, body, {
      isTransactional: true,
      upTo: 3,
      checked: ({ resultsByTopicV3AndBelow: [first] }) =>
        checkErrorCode(first?.resultsByPartition[0]?.partitionErrorCode ?? -1, topic),
    })
  if (!hangs) await client.retrying(add, { newTopic: true })
  const record = { key: null, value: Buffer.from('open'), headers: [], timestamp: Date.now() }
  const producer = { producerId, producerEpoch, baseSequence: 0, isTransactional: true }
  const records = producedBatch({ records: [record], ...producer })
  const topicData = [{ name: topic, partitionData: [{ index: 0, records }] }]
  await client.retrying(
    async () => {
      const to = { node: (await leadersOf(client, topic)).get(0), upTo: 11 }
      const request = { transactionalId, acks: -1, timeoutMs: HANG_MS, topicData }
      const { responses } = await client.request(Produce, request, to)
      checkErrorCode(responses[0]?.partitionResponses[0]?.errorCode ?? -1, topic)
    },
    { newTopic: true },
  )
}

function toolsOf(cluster: () => Addresses) {
  const samsa = (words: string, env = {}) =>
    inProcess(words, {
      KAFKA_BROKERS: cluster().servers,
      SAMSA_COMMAND_CONFIG: cluster().file,
      ...env,
    })
  const rows = async (words: string) => rowsOf(await succeeded(samsa(words)))
  return {
    samsa,
    rows,
    refusal: (words: string) => refused(samsa(words)),
    /** Brokers learn of a change a moment after the controller has made it. */
    shows: (words: string, expected: string[]) =>
      eventually(
        `${words} shows ${expected.join('; ')}`,
        async () => rowsOf((await samsa(words)).lines),
        (found) => isDeepStrictEqual(found, expected),
      ),
  }
}

export function addAclScenarios(test: Test, cluster: () => Addresses): void {
  const { samsa, rows, refusal, shows } = toolsOf(cluster)
  const shop = [
    'User:shop * allow Write,Create,Describe Topic orders-*',
    'User:shop * allow Write,Describe TransactionalId tx',
  ]
  const billing = [
    'User:billing * allow Read,Describe Topic orders-eu',
    'User:billing * allow Read Group billing',
  ]
  const denied = 'User:* 10.0.0.0/8 deny All Topic *'

  test('ACLs are added, and a list shows those that apply to a name', async () => {
    const producer = 'acls allow -u shop --producer -t orders-* --transactional-id tx'
    assert.equal(await rows(producer), [...shop, 'added 5 ACLs'])
    await rows('acls allow -u billing --consumer -t orders-eu -g billing')
    await rows('acls deny -u * --host 10.0.0.0/8 -o all -t *')
    await shows('acls', [denied, ...billing, ...shop])
    await shows('acls list -t orders-us', [denied, ...shop.slice(0, 1)])
    await shows('acls -u billing --permission allow', billing)
    await shows('acls --host 10.1.2.3 -o Delete', [denied])
    await shows('acls --host 11.1.2.3 -o DESCRIBE_CONFIGS', [])
  })

  test('an ACL that is incomplete or could never apply is rejected', async () => {
    const mistakes = {
      '-o Read -t orders': 'name a --user',
      '-u app-* -o Read -t orders': 'users have no prefixes',
      '-u a -o Read': 'name a --topic',
      '-u a -t orders': '--topic needs an --operation',
      '-u a -o Reed -t orders': 'Give All, Read',
      '-u a -o Read --cluster': 'Read is no operation for --cluster',
      '-u a -o Read -t *-eu': 'only at the end',
      '-u a -o Read -t orders --host laptop': 'write an IP address',
      '-u a --consumer -t orders': '--consumer needs a --group',
      '-u a --producer -t orders -g billing': '--group needs an --operation',
    }
    for (const [words, advice] of Object.entries(mistakes)) {
      assert.match(await refusal(`acls allow ${words}`), advice)
    }
  })

  test('a delete takes exact names, shows the ACLs, and needs --all for everything', async () => {
    assert.match(await refusal('acls delete'), 'add --all')
    assert.match(await refusal('acls delete --permission allow'), 'add --all')
    assert.match(await refusal('acls delete --user='), '--user is empty')
    assert.match(await refusal('acls -u shop delete -u billing'), 'write --user shop after delete')
    assert.match(await refusal('acls delete -t orders-us'), 'no ACL has exactly these names')
    assert.equal(await rows('acls delete -t * --dry-run'), [denied, 'would delete 1 ACL'])
    assert.equal(await rows('acls delete -u shop --producer'), [...shop, 'deleted 5 ACLs'])
    await shows('acls', [denied, ...billing])
    const [json = ''] = await succeeded(samsa('acls delete --all --json'))
    assert.is(JSON.parse(json).length, 4)
    await shows('acls', [])
  })
}

export function addUserScenarios(test: Test, cluster: () => Addresses): void {
  const { samsa, refusal, shows } = toolsOf(cluster)

  async function logsIn(mechanism: string, password: string): Promise<boolean> {
    const credentials = { mechanism, username: 'alice', password }
    const client = openClient({ bootstrapServers: cluster().saslServers, credentials })
    const asked = client.metadata([]).finally(client.close)
    return asked.then(Boolean, () => false)
  }

  test('a user logs in with a piped password, and only with the new one after a change', async () => {
    const add = ['users', 'add', 'alice', '--command-config', cluster().file]
    const piped = samsaOn(cluster().servers)(add, '\ufeff first ü\r\n')
    assert.not.match((await succeeded(piped)).join(), 'first')
    await shows('users', ['alice SCRAM-SHA-256 4096', 'alice SCRAM-SHA-512 4096'])
    await eventually('alice logs in', () => logsIn('SCRAM-SHA-512', ' first ü'), Boolean)
    assert.match(await refusal('users add alice'), 'samsa users set changes the password')
    assert.not.match(await refusal('users set alice --password-env hunter2'), 'hunter2')

    await succeeded(samsa('users set alice --password-env P --iterations 8192', { P: 'second' }))
    await eventually('the change applies', () => logsIn('SCRAM-SHA-512', 'second'), Boolean)
    assert.is(await logsIn('SCRAM-SHA-256', ' first ü'), false)
    const one = await samsa('users set alice --password-env P -m SCRAM-SHA-256', { P: 'third' })
    assert.match(one.errors.join(), 'still works with SCRAM-SHA-512')

    await succeeded(samsa('users delete alice -m SCRAM-SHA-512'))
    await shows('users ali*', ['alice SCRAM-SHA-256 8192'])
    assert.match(await refusal('users delete alise'), 'did you mean alice?')
    await succeeded(samsa('users delete alice'))
    await shows('users', [])
  })
}

export function addQuotaScenarios(test: Test, cluster: () => Addresses): void {
  const { samsa, rows, refusal, shows } = toolsOf(cluster)

  test('quotas are set for users, client ids, defaults and addresses, and deleted', async () => {
    await rows('quotas set --user bob producer_byte_rate=10MB request_percentage=12.5')
    await rows('quotas set --user bob --client-defaults consumer_byte_rate=512KiB')
    await rows('quotas set --ip 127.0.0.9 connection_creation_rate=50')
    const ofIp = '- - 127.0.0.9 connection_creation_rate 50'
    const ofClients = 'bob <default> - consumer_byte_rate 512KiB/s'
    const ofBob = ['bob - - producer_byte_rate 10MB/s', 'bob - - request_percentage 12.5']
    await shows('quotas', [ofIp, ...ofBob, ofClients])
    await shows('quotas --user bob', [...ofBob, ofClients])
    const [json = ''] = await succeeded(samsa('quotas list --client-defaults --json'))
    assert.equal(JSON.parse(json), [
      { entity: { user: 'bob', 'client-id': null }, name: 'consumer_byte_rate', value: 524_288 },
    ])
    assert.equal(await rows('quotas delete --user bob'), [...ofBob, 'deleted 2 quotas'])
    await rows('quotas delete --ip 127.0.0.9 connection_creation_rate')
    await shows('quotas', [ofClients])
  })

  test('a quota that would have no effect is rejected', async () => {
    const mistakes = {
      'set producer_byte_rate=1MB': 'name a --user',
      'set -u * producer_byte_rate=1MB': '--user-defaults',
      'set -u a --user-defaults producer_byte_rate=1MB': 'exclude each other',
      'set -u a producer_bytes_rate=1MB': 'did you mean producer_byte_rate?',
      'set -u a producer_byte_rate=10Mbit': 'such as 10MB',
      'set -u a connection_creation_rate=5': 'a quota for an --ip',
      'delete -u nobody': 'no quota is set',
      delete: 'name a --user',
    }
    for (const [words, advice] of Object.entries(mistakes)) {
      assert.match(await refusal(`quotas ${words}`), advice)
    }
  })
}

export function addTransactionScenarios(test: Test, cluster: () => Addresses): void {
  const { samsa, rows, refusal } = toolsOf(cluster)
  const json = async (words: string) =>
    JSON.parse((await succeeded(samsa(`${words} --json`))).join())
  const starts = async (words: string) =>
    (await json(`transactions ${words}`)).map((one: { startOffset: number }) => one.startOffset)

  test('an ongoing transaction is terminated, and only a hanging one is aborted', async () => {
    await rows('topics create payments -p 2')
    const { servers, file } = cluster()
    const client = openClient({ bootstrapServers: servers, ...readClientFile(file).security })
    await openTransaction(client, 'ongoing$1', { topic: 'payments', hangs: false })
    await openTransaction(client, 'lost', { topic: 'payments', hangs: true })
    client.close()
    assert.is((await rows('transactions')).length, 2)
    assert.match((await rows('transactions --state Ongoing')).join(), /^ongoing\$1 Ongoing \d+ \d$/)
    assert.match((await rows('transactions ongo*')).join(), /Z 600000 payments 0$/)
    assert.equal((await starts('producers payments')).sort(), [0, 1])
    assert.equal(await starts('producers payments -p 1'), [])
    assert.equal(await starts('find-hanging'), [1])

    const abort = 'transactions abort payments -p 0 --start-offset'
    assert.match(await refusal(`${abort} 0`), "samsa transactions terminate 'ongoing$1'")
    assert.match(await refusal(`${abort} 7`), 'no open transaction starts at offset 7')
    assert.match(await refusal('transactions producers payments -p 2'), 'has no partition 2')
    assert.match(await refusal('transactions terminate ongoin'), 'did you mean ongoing$1?')
    await rows(`${abort} 1`)
    assert.equal(await starts('find-hanging payments'), [])
    await rows('transactions terminate ongoing$1')
    assert.equal(await starts('producers payments'), [null, null])
  })
}
