/** New static voters that are a majority begin a cluster of their own. The old nodes keep out of it. */
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import * as assert from 'uvu/assert'
import { UpdateFeatures } from '../../../../transport/schemas/57-update-features.ts'
import { endOf, type Program } from '../../../real/support/processes.ts'
import { realSuite } from '../../../real/support/real-suite.ts'
import { eventually, HANG_MS, until } from '../../../support/hang.ts'
import { killAll, nodeFiles, ready, samsa } from './quorum-files.ts'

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

async function refusalOf(node: Program): Promise<string> {
  assert.is(await endOf(node), 1)
  return node.errors.at(-1) ?? ''
}

test('the only voter refuses two more, and gets them by the advice', async () => {
  const { files, old } = await oneVoter([1])
  await Promise.all(old.map((node) => node.stop()))
  const state = () => readFileSync(join(files.data(1), '__cluster_metadata-0', 'quorum-state'))
  const before = state()
  files.write([1, 2, 3], files.voters([1, 2, 3]))
  await files.format([2, 3])
  const added = [2, 3].map(files.start)
  await ready(added)
  const refusal = await refusalOf(files.start(1))
  assert.match(refusal, /voters names 1, 2, 3, but .* 1\. .*kraft\.version=1.*add-controller/)
  assert.equal(state(), before)

  await killAll(added)
  for (const id of [2, 3]) rmSync(files.data(id), { recursive: true })
  files.write([1], files.voters([1]))
  const again = files.start(1)
  await ready([again])
  using at = files.clientOf(1)
  const featureUpdates = [{ feature: 'kraft.version', maxVersionLevel: 1, upgradeType: 1 }]
  const upgrade = () => at.client.request(UpdateFeatures, { featureUpdates, timeoutMs: HANG_MS })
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

test('voters may be added one by one, and a broker that missed that is told how to follow', async () => {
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
  const [, folder = ''] = /move (\S+) away,/.exec(await refusalOf(files.start(4))) ?? []
  assert.match(folder, /data-4.__cluster_metadata-0$/)
  rmSync(folder, { recursive: true })
  await ready([files.start(4)])
  assert.equal(await files.orders(4), ['acknowledged'])
})

test.run()
