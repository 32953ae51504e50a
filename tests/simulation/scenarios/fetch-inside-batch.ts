import { fetchFrom } from '../clients/single-requests.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'A consumer fetches from the second record of a batch. The leader and the followers must ' +
    'return the whole batch and all that follows. The client skips the records before its offset.',
  script: quietScript(51),
  async play(harness) {
    const { cluster } = harness
    for (const label of ['a', 'b', 'c']) {
      const values = [0, 1, 2].map((index) => `${label}-${index}`)
      await harness.within(5_000, 'the record is answered', harness.send(values))
    }
    await harness.pass(2_000)
    const caller = harness.client('caller')
    for (const { address } of cluster.nodes) {
      for (let offset = 0; offset < 9; offset++) {
        const asked = fetchFrom(caller, { address, topic: 'first' }, offset)
        const { records } = await harness.within(5_000, 'the fetch is answered', asked)
        const offsets = records.map((record) => record.offset)
        const base = offset - (offset % 3)
        const wanted = Array.from({ length: 9 - base }, (_, index) => base + index)
        harness.require(
          offsets.join() === wanted.join(),
          'the answer has whole batches, beginning with the one of the offset',
          { address, offset, offsets },
        )
      }
    }
  },
}
