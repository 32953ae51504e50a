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
  async play(stage) {
    const { cluster } = stage
    const node = cluster.node(1)
    const [, second, third] = node.directories
    const holderOf = (partition: number) => {
      const { replicas, directories } = stage.partition('first', partition)
      return directories[replicas.indexOf(node.id)]
    }
    const restartWithout = (directory: number, forMs: number) => {
      cluster.kill(node)
      const fault = { operation: 'read', code: 'EIO', share: 0, forMs } as const
      stage.act({ do: 'diskError', node: node.id, directory, ...fault })
      stage.start(node)
    }
    const isInSync = () =>
      stage.isUnfenced(node) &&
      all.every((partition) => stage.partition('first', partition).isr.length === 2)
    await stage.until('scenario', 'all replicas are in the ISR', 20_000, isInSync)
    const first = all.filter((partition) => holderOf(partition) === second!.id)
    for (const partition of first)
      await stage.within(
        10_000,
        'the record is answered',
        stage.send([`old ${partition}`], partition),
      )

    restartWithout(1, 60_000)
    const moved = () => first.filter((partition) => holderOf(partition) === third!.id)
    const isElsewhere = () => moved().length > 0 && isInSync()
    await stage.until(
      'scenario',
      'the replicas are fetched into another directory',
      20_000,
      isElsewhere,
    )
    const [partition] = moved()

    cluster.kill(cluster.node(2))
    const isLast = () => stage.partition('first', partition).isr.join() === '1'
    await stage.until('scenario', 'the broker is the last member of the ISR', 20_000, isLast)
    // The answer is still on its way when the broker is killed. The client gets it while the broker
    // starts again.
    cluster.sockets.delayMs = 300
    const sent = stage.send(['new'], partition)
    const isWritten = () => stage.entries(node, `first-${partition}`).length === 2
    await stage.until('scenario', 'the record is written', 10_000, isWritten)
    await stage.pass(2)
    restartWithout(2, 20_000)
    const { acked } = await stage.within(10_000, 'the client gets the answer', sent)
    stage.require(acked, 'the record is acknowledged', {})
    cluster.sockets.delayMs = 0.2
    const isAway = () => stage.isUnfenced(node) && stage.partition('first', partition).leader < 0
    await stage.until(
      'scenario',
      'the partition has no leader while the directory is offline',
      15_000,
      isAway,
    )
    stage.require(
      stage.row(node, 'first', partition).log === undefined,
      'the old copy is not opened',
      {},
    )
    stage.start(cluster.node(2))
    await stage.until(
      'scenario',
      'all replicas are in the ISR when the directory is back',
      60_000,
      () => isInSync(),
    )
    const again = await stage.within(
      10_000,
      'the record is written',
      stage.send(['last'], partition),
    )
    stage.require(again.acked, 'the record is acknowledged', {})
  },
}
