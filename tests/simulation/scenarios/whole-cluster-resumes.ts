import { SLICE_PARTITIONS } from '../../../actors/controller/cluster.ts'
import type { SimNode } from '../world/cluster.ts'
import { type Harness, quietScript, type Scenario } from '../world/harness.ts'

/** Stops as a large embedded cluster does. One node may lose its power instead. */
async function stopAll(harness: Harness, crashing?: SimNode): Promise<void> {
  const { cluster } = harness
  for (const { running } of cluster.nodes) running!.stopController()
  for (const node of cluster.nodes) {
    if (node === crashing) harness.cutPower(node, 'lost')
    else cluster.stop(node, 0)
  }
  const isOff = () => cluster.nodes.every(({ end }) => end === undefined)
  await harness.waitFor(20_000, 'all nodes have stopped', isOff)
}

async function startAll(harness: Harness): Promise<void> {
  const { nodes } = harness.cluster
  for (const node of nodes) harness.start(node)
  const serves = (node: SimNode) =>
    harness.isUnfenced(node) && node.parts!.broker!.state() === 'running'
  await harness.waitFor(20_000, 'all brokers serve', () => nodes.every(serves))
}

/** Writes records, and waits until all replicas have them. */
async function write(harness: Harness, label: string): Promise<void> {
  for (let index = 0; index < 5; index++) {
    await harness.within(20_000, 'the record is answered', harness.send([`${label}-${index}`]))
  }
  const isWhole = () => harness.partition().isr.length === 3
  await harness.waitFor(20_000, 'all replicas are in the ISR', isWhole)
}

function changesSoFar({ cluster }: Harness): number {
  let changes = 0
  for (const topic of cluster.newestImage()!.topics()) {
    for (let at = 0; at < topic.partitionCount(); at++)
      changes += topic.partition(at)!.partitionEpoch
  }
  return changes
}

export const scenario: Scenario = {
  lesson:
    'A large cluster stops as a whole, without a hand-over. Its brokers resume their leaderships ' +
    'and ISRs, and no partition changes. A leader that lost its power instead, or whose log was ' +
    'deleted or damaged while it was off, must not go on in its epoch.',
  script: quietScript(133, { config: { 'replica.unused.loaded.max': '10' } }),
  async play(harness) {
    const replicas = Array.from({ length: SLICE_PARTITIONS + 50 }, (_, at) => [1 + (at % 3)])
    await harness.within(8_000, 'the topic is answered', harness.createTopic('wide', -1, replicas))
    await write(harness, 'before')
    const before = changesSoFar(harness)
    await stopAll(harness)
    await startAll(harness)
    await write(harness, 'resumed')
    harness.require(changesSoFar(harness) === before, 'no partition has changed')

    const crashing = harness.node('leader of first-0')
    await stopAll(harness, crashing)
    await startAll(harness)
    harness.require(
      harness.partition().leader !== crashing.id,
      'S21: the crashed broker does not lead',
    )
    await write(harness, 'crashed')

    const emptied = harness.node('leader of first-0')
    await stopAll(harness)
    emptied.disk.wipe(`${emptied.directory}/first-0`)
    harness.checker.lost(emptied.id)
    await startAll(harness)
    await write(harness, 'emptied')
    harness.require(harness.partition().leader !== emptied.id, 'the empty replica does not lead')

    // A log is read at its first use. The broker finds the damage then, and ends.
    const damaged = harness.node('leader of first-0')
    await stopAll(harness)
    const { file, position } = harness.entries(damaged).at(-2)!
    damaged.disk.flip(file, position + 16, 0)
    damaged.disk.syncAll()
    harness.checker.lost(damaged.id)
    await startAll(harness)
    damaged.isStricken = true
    harness.send(['finds the damage']).catch(harness.fail)
    await harness.waitFor(5_000, 'the broker ends', () => damaged.end === undefined)
    // Its recovery cuts the damaged records off.
    harness.checker.lost(damaged.id)
    harness.start(damaged)
    await write(harness, 'damaged')
    harness.require(harness.partition().leader !== damaged.id, 'the damaged replica does not lead')
  },
}
