/** A command repeats no secret of its arguments, in its result or in an error. */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../packages/npm/index.ts'
import { startSamsa } from '../../support/launch/samsa.ts'
import { endOf } from '../../support/processes.ts'
import { saved } from './support/saved-files.ts'

const SECRET = 'hunter2'

test('results and errors show the name of a secret, but not its value', async () => {
  await using cluster = await startCluster({ brokers: 1 })
  const at = `-b ${cluster.brokers[0]}`
  const key = 'listener.name.ssl.ssl.keystore.password'
  const file = saved(
    'secret-url.properties',
    `node.id=1\nnats.servers=nats://ann:${SECRET}@127.0.0.1:1,`,
  )
  for (const [line, shown] of [
    [`configs broker 1 ${key}=${SECRET} ${at}`, `set ${key}=[hidden]`],
    [`configs broker 1 ${key}=${SECRET} ${at} --json`, '[hidden]'],
    [`configs broker 1 ${key}:${SECRET} ${at}`, `${key}:***: there is no such`],
    [`users add ann --password=${SECRET} ${at}`, "unknown option '--password=***'"],
    [`start --ephemeral --port 0 --console http://ann:${SECRET}@127.0.0.1:0`, 'ann:***@127.0.0.1'],
    [`node ${file} --validate`, 'ann:***@127.0.0.1'],
  ] as const) {
    const program = startSamsa(line.split(' '))
    await endOf(program)
    const output = [...program.lines, ...program.errors].join('\n')
    assert.match(output, shown)
    assert.not.match(output, SECRET)
  }
})

test.run()
