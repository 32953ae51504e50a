import { keyedWriter, valuesOn, withCompacted } from '../world/compacted-setup.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const key = 'k'
const retentionMs = 10_000

export const scenario: Scenario = {
  lesson:
    'S15, KIP-534: a key is deleted in a compacted topic. The cleaner removes its value, but must ' +
    'keep the tombstone for delete.retention.ms, so that a consumer that was away learns of the ' +
    'deletion.',
  script: withCompacted(quietScript(59, { controllers: 3 }), [1, 2, 3], {
    'segment.ms': '300',
    'delete.retention.ms': String(retentionMs),
  }),
  async play(harness) {
    const { put, roll } = keyedWriter(harness)
    const stored = () => [1, 2, 3].map((id) => valuesOn(harness.node(id), key))
    const haveOnly = (values: (string | null)[]) =>
      stored().every((found) => JSON.stringify(found) === JSON.stringify(values))
    await put(key, 'value')
    await put(key, null)
    await roll(3_000)
    harness.require(
      haveOnly([null]),
      'S15: the value is removed, but the tombstone is kept',
      stored(),
    )
    await roll(retentionMs - 5_000)
    harness.require(haveOnly([null]), 'the tombstone is kept for delete.retention.ms', stored())
    await roll(12_000)
    harness.require(haveOnly([]), 'the tombstone is removed afterwards', stored())
  },
}
