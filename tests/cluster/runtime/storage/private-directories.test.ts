/** Other users of the machine cannot read a node's data. */

import { chmodSync, chownSync, mkdirSync, readdirSync, statSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { startCluster } from '../../../../packages/npm/index.ts'
import { temporaryFolder } from '../../../support/folders.ts'
import { writeNodeFile } from '../../../support/launch/nodes.ts'
import { runSamsa } from '../../../support/launch/samsa.ts'
import { unlessWindows } from '../../../support/platform.ts'

const modeOf = (path: string) => (statSync(path).mode & 0o7777).toString(8)

async function runIn(dataDir: string): Promise<void> {
  await using cluster = await startCluster({ brokers: 1, dataDir })
  await cluster.produce('payroll', [{ value: 'a salary' }])
}

if (unlessWindows('file modes')) {
  test('new directories and files belong to their user alone', async () => {
    const dataDir = join(temporaryFolder(), 'data')
    await runIn(dataDir)
    const names = ['', ...readdirSync(dataDir, { recursive: true, encoding: 'utf8' })]
    assert.ok(names.some((name) => name.includes('payroll-0')))
    assert.equal(
      names.filter((name) => !modeOf(join(dataDir, name)).endsWith('00')),
      [],
    )
  })

  test('an existing log directory is closed, except to those with whom it is shared on purpose', async () => {
    const dataDir = temporaryFolder()
    const logDir = join(dataDir, 'node-1')
    await runIn(dataDir)
    for (const [before, after] of Object.entries({
      755: '700',
      775: '770',
      750: '750',
      1777: '1777',
    })) {
      chmodSync(logDir, before)
      await runIn(dataDir)
      assert.is(modeOf(logDir), after)
    }
  })
}

if (process.geteuid?.() === 0) {
  test("if root formats the directory of the node's user, the files belong to that user", async () => {
    const [dir, user] = [temporaryFolder(), 4321]
    const logDir = join(dir, 'data')
    mkdirSync(logDir)
    chownSync(logDir, user, user)
    const listeners = { controller: '127.0.0.1:9093', broker: '127.0.0.1:9092' }
    const file = writeNodeFile(dir, 1, listeners, { 'log.dirs': logDir })
    await runSamsa(['format', '--config', file, '--standalone'])
    const names = readdirSync(logDir, { recursive: true, encoding: 'utf8' })
    assert.ok(names.includes('meta.properties'))
    assert.equal(
      names.filter((name) => statSync(join(logDir, name)).uid !== user),
      [],
    )
  })
}

test.run()
