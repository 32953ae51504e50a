import { replicaScript, type Scenario } from '../world/harness.ts'

const script = replicaScript(53, [1, 2, 3], {
  'min.insync.replicas': '1',
  'log.flush.offset.checkpoint.interval.ms': '1000',
})

export const scenario: Scenario = {
  lesson:
    'X1: a former leader must truncate a closed log, and its directory fails while it opens that log. ' +
    'The replica goes offline, and the broker keeps running.',
  script: { ...script, shape: { ...script.shape, directories: [2, 1, 1] } },
  async play(harness) {
    await harness.write(5_000, ['before'])
    const former = harness.node(1)
    // A failure of the first directory would end the node.
    harness.act({ do: 'moveLog', node: 1, topic: 'first', partition: 0, directory: 1 })
    await harness.pass(2_000)
    harness.intercept(({ from, what }) => from === 1 && what === 'Fetch answer')
    const unknown = harness.send(['only on broker 1'])
    const hasTail = () => harness.entries(former).length === 2
    await harness.waitFor(5_000, 'the record is on the disk of the leader', hasTail)
    harness.cluster.kill(former)
    harness.intercept(({ from, what }) => from === 1 && what === 'Fetch')
    await harness.within(28_000, 'the producer sends the record again', unknown)
    harness.start(former)
    await harness.waitFor(12_000, 'the broker is unfenced', () => harness.isUnfenced(former))
    const replica = harness.replica(former)
    await harness.waitFor(5_000, 'the log is closed', () => replica.log?.isOpen() === false)

    const failure = { operation: 'read', code: 'EIO', share: 0 } as const
    harness.act({ do: 'diskError', node: 1, directory: 1, ...failure, forMs: 10_000 })
    harness.intercept(() => false)
    await harness.waitFor(9_000, 'the replica is offline', () => replica.role === 'offline')
    await harness.pass(500)
    harness.require(harness.isUnfenced(former), 'the broker still runs')
  },
}
