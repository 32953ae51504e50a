import { cutMetadata, quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'S29: a node that was away fetches a metadata snapshot, which the leader deletes later. The ' +
    'leader must keep no descriptor of it. Every scenario ends with that check.',
  script: quietScript(84, { config: { ...cutMetadata, 'file.delete.delay.ms': '0' } }),
  async play(harness) {
    harness.act({ do: 'kill', node: 3, forMs: 130_000 })
    // The active controller writes a record twice a second.
    await harness.pass(300_000)
  },
}
