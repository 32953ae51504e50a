/** A flush makes the names of a log's files durable, whichever step has changed them (S2, S22). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import type { LogManager } from '../../../../actors/ports/log-store.ts'
import type { Log } from '../../../../actors/ports/partition-log.ts'
import { snapshotName } from '../../../../runtime/storage/producers/snapshot-file.ts'
import { seededRandom } from '../../../support/random.ts'
import { logConfig, of, topicId } from '../../../support/storage.ts'
import { put } from './compacted.ts'
import { type SimulatedStorage, simulatedStorage } from './simulated-storage.ts'

const POWER_CUTS = 12

type Step = (log: Log, storage: SimulatedStorage, store: LogManager) => unknown

/** Each begins with a flushed log whose segments begin at the offsets 0, 1 and 2. */
const steps: Record<string, Step> = {
  'a roll': (log) => log.roll(),
  'a roll at the log start, whose snapshot is synced at once': async (log, storage) => {
    log.advanceStartOffset(3)
    await storage.pass(100)
    await storage.until(log.flush())
    log.roll()
  },
  'a deletion of the oldest segments': (log) => log.advanceStartOffset(2),
  'a truncation': (log) => log.truncateTo(1),
  'a start that writes a lost producer snapshot again': async (_, storage, store) => {
    await storage.until(store.closeCleanly(1, []))
    await storage.kill()
    for (const offset of [2, 3]) storage.disk.unlink(`/data/orders-0/${snapshotName(offset)}`)
    storage.disk.syncAll()
    return (await storage.start()).get(of)
  },
}

for (const [name, step] of Object.entries(steps)) {
  test(`${name}: after the next flush, a power cut changes no names`, async () => {
    for (let seed = 1; seed <= POWER_CUTS; seed++) {
      const storage = simulatedStorage(seededRandom(seed), logConfig)
      const names = () => storage.disk.readdir('/data/orders-0').filter(mustBeDurable)
      const store = await storage.start()
      const log = store.create(of, topicId, logConfig)
      for (const key of 'abc') {
        if (key !== 'a') log.roll()
        put(log, { key })
      }
      await storage.until(log.flush())
      const current = ((await step(log, storage, store)) as Log | undefined) ?? log
      await storage.pass(100)
      await storage.until(current.flush())
      const flushed = names()
      await storage.cutPower()
      assert.equal(names(), flushed, `seed ${seed}`)
    }
  })
}

/** Indexes are rebuilt. The marker of a truncation would keep a closed log from matching its summary. */
const mustBeDurable = (name: string) => /\.(log|snapshot|unsynced)$/.test(name)

test.run()
