/** The shell completes commands, options and the names of a cluster. */
import { once } from 'node:events'
import { readdirSync, writeFileSync } from 'node:fs'
import { type AddressInfo, createServer } from 'node:net'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { type Cluster, startCluster } from '../../../packages/npm/index.ts'
import { temporaryFolder } from '../../support/folders.ts'
import { HANG_MS } from '../../support/hang.ts'
import { samsaFile } from '../../support/launch/samsa.ts'
import { start } from '../../support/processes.ts'
import { realSuite } from '../../support/real-suite.ts'
import { succeeded } from './support/admin-commands.ts'
import { inProcess } from './support/in-process.ts'

const test = realSuite('completion')

const ODD = `odd $(touch made) \`x\` *!'"`
const home = temporaryFolder()

let cluster: Cluster
const variables = () => ({
  XDG_CONFIG_HOME: home,
  SAMSA_COMPLETION_TIMEOUT_MS: String(HANG_MS),
  KAFKA_BOOTSTRAP_SERVERS: cluster.bootstrapServers,
})

test.before(async () => {
  cluster = await startCluster({ brokers: 1, topics: { orders: {}, offers: {} } })
  for (const group of ['app:billing', ODD, 'two\nlines']) {
    const reset = ['groups', 'reset', group, '--topic', 'orders', '--to', 'end']
    await succeeded(inProcess(reset, variables()))
  }
  await succeeded(inProcess(`profiles add staging -b ${cluster.bootstrapServers}`, variables()))
})
test.after(() => cluster.close())

const candidates = async (line: string, env = variables()) =>
  (await succeeded(inProcess(['__complete', '--', `samsa ${line}`], env))).slice(1)

test('the declarations of the commands tell what may follow', async () => {
  const expected = {
    top: ['topics'],
    'topics ': ['create', 'alter', 'empty', 'delete', 'offers', 'orders'],
    'topics create ': [],
    'topics delete orders __': ['__consumer_offsets'],
    'consume --fro': ['--from'],
    'consume -f or': ['orders'],
    'produce orders ': [],
    'produce orders -z l': ['lz4'],
    'lag ': ['app:billing', ODD],
    'configs ': ['topic', 'broker', 'group'],
    'configs group a': ['app:billing'],
    'acls allow --operation=Re': ['--operation=Read'],
    'profiles remove ': ['staging'],
    'quotas delete -u a p': ['producer_byte_rate'],
  }
  for (const [line, words] of Object.entries(expected))
    assert.equal(await candidates(line), words, line)
})

test('names come from the cluster of the line, and a silent one gives none', async () => {
  const silent = createServer((socket) => socket.unref().on('error', () => {})).listen(
    0,
    '127.0.0.1',
  )
  await once(silent, 'listening')
  const { port } = silent.address() as AddressInfo
  const env = { ...variables(), KAFKA_BOOTSTRAP_SERVERS: `127.0.0.1:${port}` }
  assert.equal(await candidates('consume --profile staging or', env), ['orders'])
  const impatient = { ...env, SAMSA_COMPLETION_TIMEOUT_MS: '50' }
  assert.equal(await candidates('topics ', impatient), ['create', 'alter', 'empty', 'delete'])
  silent.close()
})

test('bash completes at the Tab key, and names stay text', async () => {
  writeFileSync(join(home, 'records.txt'), '')
  const typed = {
    'cons\tor\t--prof\ts\t': ['consume', 'orders', '--profile', 'staging'],
    'lag app:b\t': ['lag', 'app:billing'],
    'consume --group=od\t': ['consume', `--group=${ODD}`],
    'lag "od\t \'od\t': ['lag', ODD, ODD],
    'produce --file rec\trec\t': ['produce', '--file', 'records.txt', 'rec'],
  }
  // Only the completion calls the real command. A finished line prints its words.
  const setUp = `samsa() { case $1 in *complet*) "$NODE" "$FILE" "$@";; *) printf '<%s>' "$@"; echo;; esac; }`
  const lines = [
    setUp,
    'eval "$(samsa completion bash)"',
    ...Object.keys(typed).map((keys) => `samsa ${keys}`),
  ]
  const env = {
    ...variables(),
    NODE: process.execPath,
    FILE: samsaFile,
    HISTFILE: '',
    INPUTRC: '/dev/null',
    TERM: 'dumb',
  }
  // In a session of its own, bash leaves the terminal of the tests alone.
  const bash = start('setsid', ['-w', 'bash', '--norc', '-i'], {
    cwd: home,
    env,
    input: `${lines.join('\n')}\n`,
  })
  await bash.exited
  const printed = Object.values(typed).map((words) => words.map((word) => `<${word}>`).join(''))
  assert.equal(bash.lines, printed)
  assert.equal(readdirSync(home).sort(), ['records.txt', 'samsa'])
})

test.run()
