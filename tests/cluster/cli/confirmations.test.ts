/** Commands that destroy more than their arguments spell out ask a terminal, and spare internal topics. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { eventually } from '../../support/hang.ts'
import { refused, succeeded } from './support/admin-commands.ts'
import { inProcess } from './support/in-process.ts'
import { script } from './support/scripts.ts'
import { typing } from './support/terminal.ts'

let cluster: Cluster
const at = (words: string) => `${words} --bootstrap-server ${cluster.bootstrapServers}`
const samsa = (words: string) => inProcess(at(words))
const printed = async (words: string) => (await succeeded(samsa(words))).join('\n')

test.before(async () => {
  cluster = await startCluster({
    brokers: 1,
    topics: { orders: { records: [{ value: 'a' }, { value: 'b' }] } },
    schemas: { 'orders-value': 'string' },
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'super.users': 'User:ANONYMOUS',
    },
  })
  await printed('groups reset billing --topic orders --to end')
})
test.after(() => cluster.close())

/** The command changes nothing after a no, so it shows the same plan again and acts after a yes. */
async function asks(words: string, plan: RegExp): Promise<void> {
  const declined = await typing('n\n', at(words))
  assert.match(declined, /^1 .*\[y\/N\].*nothing was changed/)
  assert.match(declined, plan)
  const agreed = await typing('y\n', at(words))
  assert.match(agreed, /^0 /)
  assert.match(agreed, plan)
}

test('a pattern of topics shows them and asks, and exact names do not', async () => {
  await printed('topics create a1 a2 b1 b2 c1 c2 d1 d2')
  await asks('topics alter a* --partitions 5', /a1 +a2 Add partitions to 2 topics\?/)
  await asks('topics delete a*', /a1 +a2 Delete 2 topics\?/)
  await asks('script kafka-topics --delete --topic b.*', /b1 +b2 Delete 2 topics\?/)
  assert.is(await typing('', at('topics delete c1 c2')), '0 deleted c1 deleted c2')
  assert.is(await typing('', at('topics delete d* --yes')), '0 deleted d1 deleted d2')
  assert.not.match(await printed('topics'), /^[a-d][12]/m)
})

test('a command also asks if one of its outputs goes to a pipe', async () => {
  await printed('topics create piped')
  for (const shown of ['stdout', 'stderr'])
    assert.match(
      await typing('n\n', at('topics delete pi*'), ['stdin', shown]),
      /^1 .*Delete 1 topic/,
    )
})

test('a reset shows the offsets and asks, and a dry run does not', async () => {
  const reset = 'groups reset billing --to beginning'
  assert.not.match(await typing('', at(`${reset} --dry-run`)), 'y/N')
  await asks(reset, /orders +0 +2 +0 Reset the group billing\?/)
  assert.match(await printed('lag billing --json'), '"lag":2')
})

test('patterns of groups, users and ACLs ask', async () => {
  for (const name of ['g1', 'g2', 'h1']) await printed(`groups reset ${name} -t orders --to end`)
  await asks('groups delete g*', /g1 +g2 Delete 2 groups\?/)
  await asks('script kafka-consumer-groups --delete --all-groups', /billing +h1 Delete 2 groups\?/)
  assert.is(await printed('groups --json'), '[]')
  await printed('acls allow --user shop --operation Read,Write --topic orders')
  await eventually(
    'the ACLs',
    () => printed('acls'),
    (text) => text.includes('Write'),
  )
  await asks('acls delete --user shop', /Read,Write.*Delete 2 ACLs\?/)
  await succeeded(inProcess(at('users add app-1 -m SCRAM-SHA-256 --password-env P'), { P: 'x' }))
  await eventually(
    'the user',
    () => printed('users'),
    (text) => text.includes('app-1'),
  )
  await asks('users delete app-*', /app-1 \(SCRAM-SHA-256\) Delete 1 password\?/)
})

test('a misspelt group or subject is not created, unless a flag says that it is new', async () => {
  const reset = (group: string) => `groups reset ${group} -t orders --to end`
  for (const group of ['shipping', 'shipping2']) await printed(reset(group))
  assert.match(await refused(samsa(reset('shiping'))), /did you mean shipping\?.*--new/)
  await printed(`${reset('shiping')} --new`)
  const level = 'schemas compatibility order-value FULL'
  assert.match(await refused(samsa(level)), /did you mean orders-value\?.*--new/)
  assert.match(await printed(`${level} --new`), 'FULL')
})

test('retention in an internal topic needs a confirmation', async () => {
  for (const change of ['cleanup.policy=compact,delete', '--delete cleanup.policy'])
    assert.match(
      await refused(samsa(`configs topic _schemas ${change}`)),
      /loses all schemas.*--yes/,
    )
  await printed('configs topic _schemas cleanup.policy=compact')
  await printed('configs topic orders cleanup.policy=delete')
})

test('a permanent deletion of schemas asks', async () => {
  await asks('schemas delete orders-value --permanent', /all versions of orders-value permanently/)
})

test('no pattern matches an internal topic', async () => {
  await printed('topics create _scratch _notes')
  assert.is(await printed('topics delete _s*'), 'deleted _scratch')
  assert.match(await refused(samsa('topics delete __*')), 'no topic matches')
  assert.match(await refused(samsa('topics alter _sch* --partitions 2')), 'no topic matches')
  assert.is((await script(at('kafka-topics --delete --topic _.*'))).code, 0)
  const left = await printed('topics --internal')
  assert.not.match(left, '_notes')
  for (const name of ['_schemas', '__consumer_offsets']) assert.match(left, name)
})

test('the exact name of an internal topic needs a confirmation, also in a script', async () => {
  for (const words of ['delete orders _schemas', 'alter __consumer_offsets --partitions 99'])
    assert.match(await refused(samsa(`topics ${words}`)), /is an internal topic.*--yes/)
  const { code, errors } = await script(at('kafka-topics --delete --topic orders,_schemas'))
  assert.is(code, 1)
  assert.match(errors, '_schemas is an internal topic')
  assert.match(await printed('topics'), 'orders')
  await asks('topics delete _schemas', /loses all schemas/)
  assert.is(await printed('topics delete __consumer_offsets --yes'), 'deleted __consumer_offsets')
})

test.run()
