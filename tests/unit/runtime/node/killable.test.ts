/** `kill -9` of a node that shares its process with others. */

import { setFlagsFromString } from 'node:v8'
import { runInNewContext } from 'node:vm'
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { invariant } from '../../../../actors/common/invariant.ts'
import { startObservedCluster } from '../../../../runtime/embedded/cluster/cluster.ts'
import { createKillSwitch, killableDisk } from '../../../../runtime/node/killable.ts'
import type { NodeParts } from '../../../../runtime/observe/common/parts.ts'
import type { Disk } from '../../../../runtime/system/disk/disk.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { sleep, until } from '../../../support/hang.ts'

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

test('a broken invariant in a timer ends only its node', async () => {
  const nodes: NodeParts[] = []
  const options = { brokers: 2, controllers: 1, log: silentLogger }
  const cluster = await startObservedCluster(options, (parts) => nodes.push(parts))
  const broken = nodes.find(({ node }) => node.nodeId === 2)!
  broken.clock.setTimeout(() => invariant(false, 'a claim'), 0)
  await until(broken.isOver)
  assert.is(nodes.filter((each) => each.isOver()).length, 1)
  await cluster.close().catch((why) => assert.match(why.message, 'a claim'))
})

test.run()
