/** A coordinator loads records that must come from the disk (S26). */
import { test } from 'uvu'
import * as assert from 'uvu/assert'
import { loadShard } from '../../../../actors/coordinators/base/load.ts'
import type {
  CoordinatorKind,
  CoordinatorShard,
} from '../../../../actors/coordinators/base/shard.ts'
import { silentLogger } from '../../../../runtime/system/logging.ts'
import { holdReads } from '../../../support/cold-log.ts'
import { logAt, produced } from '../replica/orders.ts'
import { batchOf, startBrokers } from '../replica/rig.ts'

test('a coordinator waits for the disk, and replays nothing if it was unloaded meanwhile', async () => {
  await using rig = await startBrokers([1])
  const { clock } = rig
  const { broker, halted } = rig.node(1)
  rig.createTopic('orders')
  await clock.advance(50)
  const record = { key: Buffer.from('key'), value: null, timestamp: clock.now() }
  await produced(rig, 1, batchOf([], { records: [record] }))
  const release = holdReads(logAt(rig, 1))
  const beginLoad = () => {
    const state = { isLoading: true, steps: [] as string[] }
    const actor = {
      getSnapshot: () => ({ hasTag: () => state.isLoading }),
      send: ({ type }: { type: string }) => state.steps.push(type),
    }
    const kind: CoordinatorKind<CoordinatorShard> = {
      topic: 'orders',
      open: (shard) => shard,
      replay: (_, key) => state.steps.push(String(key)),
      *resume() {},
      unload() {},
    }
    const halt = (why: unknown) => halted.push(why)
    const ports = { clock, halt, log: silentLogger, replicas: broker.host.replicas }
    loadShard(kind, { partition: 0, actor } as unknown as CoordinatorShard, ports, (step) => step())
    return state
  }
  const [kept, unloaded] = [beginLoad(), beginLoad()]
  await clock.advance(50)
  unloaded.isLoading = false
  release()
  await clock.advance(50)
  assert.equal([kept.steps, unloaded.steps], [['key', 'loaded'], []])
})

test.run()
