import { keyedWriter, topic, valuesOn, withCompacted } from '../world/compacted-setup.ts'
import type { Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

export const scenario: Scenario = {
  lesson:
    'S19, S9: the directory of a future log fails, so the move ends and compaction goes on. It ' +
    'removes a deleted key and its tombstone. After a restart, the future log is back and still ' +
    'has the value. The move must not bring the key back.',
  script: withCompacted(movingScript(402, [1]), [1], {
    'segment.ms': '300',
    'delete.retention.ms': '1000',
  }),
  async play(harness) {
    const { node, ...replica } = mover(harness, topic)
    const { put, roll } = keyedWriter(harness)
    const values = () => valuesOn(node, 'deleted')
    await put('deleted', 'value')
    const source = replica.place()
    const target = source === 1 ? 2 : 1

    await replica.moveUntilAssigned(target)
    replica.fail(target)
    await put('deleted', null)
    replica.deliverAll()
    await replica.settled(source)
    await roll(6_000)
    harness.require(values().length === 0, 'the key and its tombstone are gone', values())

    await replica.repair()
    await replica.settled(target)
    harness.require(values().length === 0, 'S19: the key stays deleted', values())
  },
}
