/** When a disk counts as slow, so that its replicas leave their ISRs (L11). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { isDiskSlow } from '../../../../actors/replica/state/pending-syncs.ts'
import { createSyncQueue } from '../../../../runtime/storage/files/sync-queue.ts'
import { seededRandom } from '../../../support/random.ts'
import { logConfig, of, topicId } from '../../../support/storage.ts'
import { put } from './compacted.ts'
import { simulatedStorage } from './simulated-storage.ts'

const STEP_MS = 10

/** Each thread repeats syncs of its duration. @returns when the disk first counted as slow */
async function foundSlowAt(threads: { path: string; ms: number }[]) {
  let nowMs = 0
  const queue = createSyncQueue(threads.length, { monotonic: () => nowMs })
  const ends = new Map<object, () => void>()
  await queue.run({ path: '/a' }, async () => {})
  for (; nowMs < 3_000; nowMs += STEP_MS) {
    for (const thread of threads.filter(({ ms }) => nowMs % ms === 0)) {
      ends.get(thread)?.()
      void queue.run(thread, () => new Promise<void>((end) => ends.set(thread, end)))
    }
    await new Promise(setImmediate)
    const running = queue.longest()
    if (running !== undefined && isDiskSlow(running)) return nowMs
  }
  return undefined
}

const quick = { path: '/a', ms: 20 }
const slow = { path: '/a', ms: 700 }

test('a busy disk is not slow, although some of its syncs take long', async () => {
  assert.is(await foundSlowAt([slow, quick]), undefined)
})

test('a disk is slow after a second without a quick sync', async () => {
  assert.is(await foundSlowAt([slow]), 1_000)
})

test('the quick syncs of another disk do not hide a slow one', async () => {
  assert.is(await foundSlowAt([slow, { ...quick, path: '/b' }]), 1_000)
})

test('a sync that hangs makes its disk slow, although others are quick', async () => {
  assert.is(await foundSlowAt([{ path: '/a', ms: 60_000 }, quick]), 2_000)
})

test('a sync of the whole volume counts, too', async () => {
  const storage = simulatedStorage(seededRandom(1), logConfig)
  storage.disk.syncVolume = () => new Promise(() => {})
  const store = await storage.start()
  const logs = Array.from({ length: 70 }, (_, partition) =>
    store.create({ ...of, partition }, topicId, logConfig),
  )
  for (const log of logs) put(log, { key: 'value' })
  void store.checkpointDirs()
  await storage.pass(2_500)
  assert.is(logs[0]!.longestSync()?.directory, '/data')
})

test.run()
