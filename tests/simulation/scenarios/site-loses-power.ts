import type { Scenario } from '../world/harness.ts'
import { syncedScript } from '../world/synced-commits-setup.ts'

export const scenario: Scenario = {
  lesson:
    'P29, S32: all nodes lose power while records arrive, and one disk syncs more slowly than the others. ' +
    'Whichever it is, each acknowledged record survives.',
  script: syncedScript(1135),
  async play(harness) {
    const { nodes } = harness.cluster
    const onlyInJournals = () =>
      nodes.flatMap((node) => harness.entries(node)).filter((entry) => entry.journaled).length
    let journaled = 0
    for (const slow of nodes) {
      await harness.write(30_000, [`before ${slow.id}`])
      await harness.waitFor(
        30_000,
        'all replicas are in sync',
        () => harness.partition().isr.length === 3,
      )
      harness.act({ do: 'slowSync', node: slow.id, syncMs: 150, forMs: 1_000 })
      const sent = []
      for (let count = 0; count < 20; count++) {
        sent.push(harness.send([`${slow.id}-${count}`]))
        await harness.pass(30)
      }
      for (const node of nodes) harness.cutPower(node, 'lost')
      journaled += onlyInJournals()
      for (const node of nodes) harness.start(node)
      await harness.waitFor(30_000, 'the logs are loaded', () =>
        nodes.every(({ parts }) => parts?.broker !== undefined),
      )
      harness.require(onlyInJournals() === 0, 'S32: a recovery restores the records of the journal')
      await harness.within(60_000, 'all records are answered', Promise.all(sent))
    }
    harness.require(journaled > 0, 'the power cuts have left records only in journals')
  },
}
