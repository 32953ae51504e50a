/** `kill -9` of a node that shares its process with others. */
import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { createKillSwitch, killableDisk } from '../../../../runtime/node/killable.ts'
import type { Disk } from '../../../../runtime/system/disk/disk.ts'
import { sleep } from '../../../support/hang.ts'

test('the memory of a killed node is freed, even if the node was waiting for its disk', async () => {
  const life = createKillSwitch()
  let synced = (): void => {}
  const disk = killableDisk(
    {
      datasync: () =>
        new Promise<void>((resolve) => {
          synced = resolve
        }),
    } as Partial<Disk> as Disk,
    life,
  )
  const flush = async (held: object) => {
    await disk.datasync(1)
    return held
  }
  const held = new WeakRef({})
  void flush(held.deref()!)
  life.end()
  synced()
  setFlagsFromString('--expose-gc')
  const collectGarbage = runInNewContext('gc') as () => void
  await sleep(10)
  collectGarbage()
  assert.is(held.deref(), undefined)
})

test.run()
