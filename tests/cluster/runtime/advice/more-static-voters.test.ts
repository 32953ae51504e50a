/** New static voters that are a majority begin a cluster of their own. The old nodes keep out of it. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { UpdateFeatures } from '../../../../transport/messages/57-update-features.ts'
import { eventually, HANG_MS, until } from '../../../support/hang.ts'
import { ready } from '../../../support/launch/nodes.ts'
import { endOf, killAll, type Program } from '../../../support/processes.ts'
import { realSuite } from '../../../support/real-suite.ts'
import { nodeFiles, samsa } from './quorum-files.ts'

const test = realSuite('more static voters in the files')

/** Node 1 is the only voter, and has a record. */
async function oneVoter(ids: number[]) {
  const files = await nodeFiles()
  files.write(ids, files.voters([1]))
  await files.format(ids)
  const old = ids.map(files.start)
  await ready(old)
  await files.order(1)
  return { files, old }
}

async function rejectionOf(node: Program): Promise<string> {
  assert.is(await endOf(node), 1)
  return node.errors.at(-1) ?? ''
}

test('the only voter rejects two more, and gets them by the advice', async () => {
  const { files, old } = await oneVoter([1])
  await Promise.all(old.map((node) => node.stop()))
  const log = () =>
    readFileSync(join(files.data(1), '__cluster_metadata-0', `${'0'.repeat(20)}.log`))
  const before = log()
  files.write([1, 2, 3], files.voters([1, 2, 3]))
  await files.format([2, 3])
  const added = [2, 3].map(files.start)
  await ready(added)
  // A service manager starts the node again.
  for (const _ of ['first', 'second']) {
    const rejection = await rejectionOf(files.start(1))
    assert.match(rejection, /voters names 1, 2, 3, but .* 1\. .*kraft\.version=1.*add-controller/)
    assert.equal(log(), before)
  }

  await killAll(added)
  for (const id of [2, 3]) rmSync(files.data(id), { recursive: true })
  files.write([1], files.voters([1]))
  const again = files.start(1)
  await ready([again])
  using client = files.clientOf(1)
  const featureUpdates = [{ feature: 'kraft.version', maxVersionLevel: 1, upgradeType: 1 }]
  const upgrade = () => client.request(UpdateFeatures, { featureUpdates, timeoutMs: HANG_MS })
  await eventually('the voters are dynamic', upgrade, ({ errorCode }) => errorCode === 0)
  await again.stop()
  // The log names the voters now, so the list of the file only gives addresses.
  files.write([1], files.voters([1, 2, 3]))
  files.write([2, 3], files.servers([1, 2, 3]))
  await files.format([2, 3], '--no-initial-controllers')
  await ready([1, 2, 3].map(files.start))
  for (const id of ['2', '3']) await samsa('nodes', 'add-controller', id, '-b', files.broker(1))
  assert.equal(await files.orders(3), ['acknowledged'])
})

test('the only voter does not follow the new voters while it runs with its old file', async () => {
  const { files, old } = await oneVoter([1])
  // If it ran, the new nodes might find it before they elect a leader of their own.
  await Promise.all(old.map((node) => node.stop()))
  files.write([2, 3], files.voters([1, 2, 3]))
  await files.format([2, 3])
  await ready([2, 3].map(files.start))
  const again = files.start(1)
  await ready([again])
  const warning = /only voter.*controller\.quorum\.voters/
  await until(() => again.errors.some((line) => warning.test(line)))
  await files.order(1)
  assert.equal(await files.orders(1), ['acknowledged', 'acknowledged'])
})

test('voters may be added one by one, and a broker may miss that', async () => {
  const { files, old } = await oneVoter([1, 4])
  let running = old
  for (const ids of [
    [1, 2],
    [1, 2, 3],
  ]) {
    for (const node of running.toReversed()) await node.stop()
    files.write(ids, files.voters(ids))
    await files.format(ids.slice(-1))
    running = ids.map(files.start)
    await ready(running)
  }
  files.write([4], files.voters([1, 2, 3]))
  await ready([files.start(4)])
  assert.equal(await files.orders(4), ['acknowledged'])
})

test('the old voter ends if the added ones elect their leader while it runs', async () => {
  const { files, old } = await oneVoter([1])
  await old[0]!.stop()
  files.write([1, 2, 3], files.voters([1, 2, 3]))
  await files.format([2, 3])
  const again = files.start(1)
  await until(() => again.errors.some((line) => line.includes('quorum role changed')))
  again.child.kill('SIGSTOP')
  // After a restart, the empty cluster has a later epoch than the old node.
  for (const isLast of [false, true]) {
    const added = [2, 3].map(files.start)
    await ready(added)
    if (!isLast) await killAll(added)
  }
  again.child.kill('SIGCONT')
  assert.match(await rejectionOf(again), 'have begun an empty cluster')
  assert.match(await rejectionOf(files.start(1)), 'have begun an empty cluster')
  files.write([1], files.voters([1]))
  await ready([files.start(1)])
  assert.equal(await files.orders(1), ['acknowledged'])
})

test('two voters may be added at once if the first of them has heard of the old one', async () => {
  const { files, old } = await oneVoter([1])
  await old[0]!.stop()
  files.write([1, 2, 3], files.voters([1, 2, 3]))
  await files.format([2, 3])
  const [first, second] = [1, 2].map(files.start)
  // The second voter cannot tell this from the loss of its disk, so it waits for the third (R23).
  await until(() => second!.errors.some((line) => /"waitsFor":\[3\].*has a new disk/.test(line)))
  await ready([first!, second!, files.start(3)])
  // It now follows one of the added voters, which have its log.
  await first!.stop()
  await ready([files.start(1)])
  await files.order(3)
  assert.equal(await files.orders(1), ['acknowledged', 'acknowledged'])
})

test.run()
