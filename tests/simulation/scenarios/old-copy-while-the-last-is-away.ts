import { quietScript, type Scenario } from '../world/harness.ts'

const partitions = 6
const all = Array.from({ length: partitions }, (_, partition) => partition)

export const scenario: Scenario = {
  lesson:
    'S11, P2, KIP-858: a log directory fails, and its replicas are created again in other ' +
    'directories. The broker becomes the last member of their ISR. Then it starts with the first ' +
    'directory restored and the second one offline. The copies in the first directory are old: ' +
    'they must not be served, and no acknowledged record may be lost.',
  script: {
    ...quietScript(84, { brokers: 2, controllers: 1, partitions }),
    shape: {
      brokers: 2,
      controllers: 1,
      directories: [3, 1, 1],
      config: {
        'offsets.topic.num.partitions': '1',
        'min.insync.replicas': '1',
        'default.replication.factor': '2',
      },
    },
  },
  async play(harness) {
    const { cluster } = harness
    const node = cluster.node(1)
    const [, second, third] = node.directories
    const holderOf = (partition: number) => {
      const { replicas, directories } = harness.partition('first', partition)
      return directories[replicas.indexOf(node.id)]
    }
    const restartWithout = (directory: number, forMs: number) => {
      cluster.kill(node)
      const fault = { operation: 'read', code: 'EIO', share: 0, forMs } as const
      harness.act({ do: 'diskError', node: node.id, directory, ...fault })
      harness.start(node)
    }
    const isInSync = () =>
      harness.isUnfenced(node) &&
      all.every((partition) => harness.partition('first', partition).isr.length === 2)
    await harness.until('scenario', 'all replicas are in the ISR', 20_000, isInSync)
    const first = all.filter((partition) => holderOf(partition) === second!.id)
    for (const partition of first)
      await harness.within(
        10_000,
        'the record is answered',
        harness.send([`old ${partition}`], partition),
      )

    restartWithout(1, 60_000)
    const moved = () => first.filter((partition) => holderOf(partition) === third!.id)
    const isElsewhere = () => moved().length > 0 && isInSync()
    await harness.until(
      'scenario',
      'the replicas are fetched into another directory',
      20_000,
      isElsewhere,
    )
    const [partition] = moved()

    cluster.kill(cluster.node(2))
    const isLast = () => harness.partition('first', partition).isr.join() === '1'
    await harness.until('scenario', 'the broker is the last member of the ISR', 20_000, isLast)
    // The answer is still on its way when the broker is killed. The client gets it while the broker
    // starts again.
    cluster.sockets.delayMs = 300
    const sent = harness.send(['new'], partition)
    const isWritten = () => harness.entries(node, `first-${partition}`).length === 2
    await harness.until('scenario', 'the record is written', 10_000, isWritten)
    await harness.pass(2)
    restartWithout(2, 20_000)
    const { acked } = await harness.within(10_000, 'the client gets the answer', sent)
    harness.require(acked, 'the record is acknowledged', {})
    cluster.sockets.delayMs = 0.2
    const isAway = () =>
      harness.isUnfenced(node) && harness.partition('first', partition).leader < 0
    await harness.until(
      'scenario',
      'the partition has no leader while the directory is offline',
      15_000,
      isAway,
    )
    harness.require(
      harness.row(node, 'first', partition).log === undefined,
      'the old copy is not opened',
      {},
    )
    harness.start(cluster.node(2))
    await harness.until(
      'scenario',
      'all replicas are in the ISR when the directory is back',
      60_000,
      () => isInSync(),
    )
    const again = await harness.within(
      10_000,
      'the record is written',
      harness.send(['last'], partition),
    )
    harness.require(again.acked, 'the record is acknowledged', {})
  },
}
