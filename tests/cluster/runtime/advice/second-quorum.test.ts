/** A new disk that is formatted with --standalone begins a quorum of its own, with the cluster's id. */
import { cpSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { temporaryFolder } from '../../../support/folders.ts'
import { until } from '../../../support/hang.ts'
import { ready } from '../../../support/launch/nodes.ts'
import { endOf, killAll, type Program } from '../../../support/processes.ts'
import { realSuite } from '../../../support/real-suite.ts'
import { nodeFiles, samsa } from './quorum-files.ts'

const test = realSuite('a second quorum')

/** Node 3 is stopped, and has a disk that was formatted with --standalone. */
async function withStandaloneDisk() {
  const files = await nodeFiles()
  files.write([1, 2, 3], files.servers([1, 2, 3]))
  await files.format([1, 2, 3])
  const [first, second, third] = [1, 2, 3].map(files.start)
  await ready([first!, second!, third!])
  await third!.stop()
  await files.order(1)
  rmSync(files.data(3), { recursive: true })
  await files.format([3], '--standalone')
  return { files, others: [first!, second!] }
}

async function endsWithAdvice(node: Program): Promise<void> {
  assert.is(await endOf(node), 1)
  const errors = node.errors.join('\n')
  assert.match(errors, /formatted with --standalone.*runbook "Two clusters with one id"/)
  assert.not.match(errors, 'bug')
}

test('the node ends when the real leader reaches it, starts no more, and joins by the advice', async () => {
  const { files } = await withStandaloneDisk()
  const first = files.start(3)
  await endsWithAdvice(first)
  assert.not.match(first.errors.join('\n'), /\bat .+:\d+:\d+/, 'a stack trace looks like a bug')
  const again = files.start(3)
  await endsWithAdvice(again)
  assert.not.match(again.errors.join('\n'), 'this node leads')

  rmSync(files.data(3), { recursive: true })
  await files.format([3], '--no-initial-controllers')
  await ready([files.start(3)])
  assert.equal(await files.orders(3), ['acknowledged'])
})

test('nodes that start after it has reached a newer epoch keep their topics', async () => {
  const { files, others } = await withStandaloneDisk()
  await killAll(others)
  for (let starts = 0; starts < 4; starts++) {
    const earlier = files.start(3)
    await ready([earlier])
    await earlier.stop()
  }
  const alone = files.start(3)
  await ready([alone])

  await ready([1, 2].map(files.start))
  await endsWithAdvice(alone)
  assert.equal(await files.orders(1), ['acknowledged'])
})

test('a broker keeps the metadata of the only controller, and the runbook brings it back', async () => {
  const files = await nodeFiles()
  files.write([1, 4], files.servers([1]))
  await files.format([1], '--standalone')
  await files.format([4], '--no-initial-controllers')
  const [lost, broker] = [files.start(1), files.start(4)]
  await ready([lost, broker])
  await samsa(
    'topics',
    'create',
    'orders',
    '--partitions=1',
    '--replication-factor=2',
    '-b',
    files.broker(4),
  )
  await files.order(4)
  await lost.kill()

  rmSync(files.data(1), { recursive: true })
  await files.format([1], '--standalone')
  const empty = files.start(1)
  await until(() => broker.errors.some((line) => line.includes('Two clusters with one id')))
  await killAll([empty, broker])

  rmSync(files.data(1), { recursive: true })
  await files.format([1], '--no-initial-controllers')
  const copy = temporaryFolder()
  for (const name of ['meta.properties', '__cluster_metadata-0'])
    cpSync(join(files.data(4), name), join(copy, name), { recursive: true })
  await samsa('recover-quorum', '-c', files.file(1), '--from', copy, '--lost', '1', '--execute')
  await ready([1, 4].map(files.start))
  assert.equal(await files.orders(4), ['acknowledged'])
})

test.run()
