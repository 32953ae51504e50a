import { moveLog } from '../clients/log-moves.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

const partitions = 6
const all = Array.from({ length: partitions }, (_, partition) => partition)

export const scenario: Scenario = {
  lesson:
    'S11, P2, KIP-858: a replica moves to another log directory, and its broker becomes the last ' +
    'member of the ISR. Then it starts with a backup of the first directory, while the second one is ' +
    'offline. The copy in the first directory is old: it must not be served, and no acknowledged ' +
    'record may be lost.',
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
    const isInSync = () =>
      harness.isUnfenced(node) &&
      all.every((partition) => harness.partition('first', partition).isr.length === 2)
    await harness.until('scenario', 'all replicas are in the ISR', 20_000, isInSync)
    const partition = all.find((each) => holderOf(each) === second!.id)!
    await harness.within(10_000, 'the record is answered', harness.send(['old'], partition))
    const backup = node.disk.copy(`${second!.path}/first-${partition}`)
    const move = { node: node.id, topic: 'first', partition, directory: 2 }
    await harness.within(10_000, 'the move begins', moveLog(harness.client('mover'), cluster, move))
    const hasMoved = () => harness.row(node, 'first', partition).log?.directoryId === third!.id
    await harness.until('scenario', 'the replica has moved', 20_000, hasMoved)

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
    cluster.kill(node)
    node.disk.putBack(backup)
    harness.checker.logs.forget(node.id)
    const unreadable = { operation: 'read', code: 'EIO', share: 0, forMs: 20_000 } as const
    harness.act({ do: 'diskError', node: node.id, directory: 2, ...unreadable })
    harness.start(node)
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
