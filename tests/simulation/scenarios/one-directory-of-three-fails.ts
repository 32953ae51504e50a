import type { SimNode } from '../world/cluster.ts'
import { type Harness, mustKeepRunning, quietScript, type Scenario } from '../world/harness.ts'

const partitions = 6
const all = Array.from({ length: partitions }, (_, partition) => partition)

const kinds = [
  { operation: 'write', code: 'ENOSPC', share: 0.6 },
  { operation: 'write', code: 'EROFS', share: 0 },
  { operation: 'sync', code: 'EIO', share: 0 },
] as const

/** The partitions that a node has in this directory, according to the controller. */
function placed(harness: Harness, node: SimNode, path: string): number[] {
  const { id } = node.directories.find((each) => each.path === path)!
  return all.filter((partition) => {
    const { replicas, directories } = harness.partition('first', partition)
    return directories[replicas.indexOf(node.id)] === id
  })
}

const registered = ({ cluster }: Harness, { id }: SimNode) =>
  cluster.newestImage()!.brokers().get(id)!.logDirs

function allInSync(harness: Harness): boolean {
  return all.every((partition) => harness.partition('first', partition).isr.length === 3)
}

/** To provoke a sync, the records are large enough that logs roll. */
function sendToAll(harness: Harness, label: string, operation: string): void {
  const bytes = 'x'.repeat(operation === 'sync' ? 300_000 : 300)
  for (const partition of all) {
    for (let batch = 0; batch < 4; batch++)
      void harness.send([`${label} ${partition}.${batch} ${bytes}`], partition)
  }
}

async function areTaken(harness: Harness, label: string): Promise<void> {
  for (const partition of all) {
    const sent = harness.send([`${label} ${partition}`], partition)
    const { acked } = await harness.within(20_000, 'each partition answers', sent)
    harness.require(acked, 'each partition acknowledges records', { partition })
  }
}

/**
 * Checks that other brokers lead the partitions of a failed directory, and that the other
 * directories still work.
 */
async function isWithout(harness: Harness, node: SimNode, path: string): Promise<void> {
  const { id } = node.directories.find((each) => each.path === path)!
  const lost = placed(harness, node, path)
  const kept = all.filter((partition) => !lost.includes(partition))
  harness.require(
    lost.length > 0 && kept.length > 0,
    'the directory has some of the partitions, but not all',
    { lost },
  )
  const hasMoved = () =>
    !registered(harness, node).includes(id) &&
    lost.every((partition) => {
      const { isr, leader } = harness.partition('first', partition)
      return !isr.includes(node.id) && leader >= 0
    })
  await harness.until(
    'S8',
    'other brokers lead the partitions of the failed directory',
    20_000,
    hasMoved,
  )
  const isIn = () =>
    harness.isUnfenced(node) &&
    kept.every((partition) => harness.partition('first', partition).isr.length === 3)
  await harness.until('S8', 'the other directories still work', 20_000, isIn)
}

export const scenario: Scenario = {
  lesson:
    'S8, KIP-112, KIP-858: one of three log directories of a broker is full, read-only, or fails ' +
    'to sync. Later one cannot be read at the start, and then one is replaced by an empty disk. ' +
    'The broker must continue with the other directories, other brokers must lead the lost ' +
    'partitions, and no acknowledged record may be lost.',
  script: {
    ...quietScript(83, { controllers: 1, partitions }),
    shape: {
      brokers: 3,
      controllers: 1,
      directories: [3, 3, 1],
      config: {
        'offsets.topic.num.partitions': '1',
        'min.insync.replicas': '2',
        'default.replication.factor': '3',
      },
    },
    workload: {
      topics: [{ name: 'first', partitions, configs: { 'segment.bytes': '1048576' } }],
      producers: [{ name: 'producer', acks: -1, inFlightMax: 5 }],
      groups: [],
    },
  },
  async play(harness) {
    const { cluster } = harness
    const node = cluster.node(1)
    const [, second, third] = node.directories.map(({ path }) => path)
    const isBack = () => harness.isUnfenced(node) && allInSync(harness)
    await harness.waitFor(20_000, 'all replicas are in the ISR', isBack)
    for (const [at, kind] of kinds.entries()) {
      const life = node.lives
      const path = at === 1 ? third! : second!
      const directory = at === 1 ? 2 : 1
      harness.act({ do: 'diskError', node: 1, directory, ...kind, forMs: 20_000 })
      sendToAll(harness, `${kind.operation} ${kind.code}`, kind.operation)
      await harness.waitFor(10_000, 'the directory fails', () => node.offline.has(path))
      await isWithout(harness, node, path)
      await areTaken(harness, `without ${path} ${at}`)
      harness.require(node.lives === life, 'the broker did not restart', {})
      await harness.waitFor(
        60_000,
        'all directories are back and all replicas are in the ISR',
        () => node.lives > life && isBack(),
      )
    }

    cluster.kill(node)
    harness.act({
      do: 'diskError',
      node: 1,
      directory: 1,
      operation: 'read',
      code: 'EIO',
      share: 0,
      forMs: 20_000,
    })
    mustKeepRunning(harness, node, 'S8: the broker runs on its other directories')
    harness.start(node)
    await harness.until('S8', 'the broker is unfenced', 20_000, () => harness.isUnfenced(node))
    await isWithout(harness, node, second!)
    await areTaken(harness, 'unreadable at the start')
    const hasAll = () => registered(harness, node).length === 3 && isBack()
    await harness.waitFor(
      60_000,
      'all directories are back and all replicas are in the ISR',
      hasAll,
    )

    const before = placed(harness, node, third!)
    harness.act({ do: 'replaceDirectory', node: 1, directory: 1, forMs: 1_000 })
    const isAnew = () => node.end !== undefined && isBack()
    await harness.waitFor(
      60_000,
      'all directories are back and all replicas are in the ISR',
      isAnew,
    )
    const held = before.map((partition) => harness.entries(node, `first-${partition}`).length)
    const areWhole = held.length > 0 && held.every((count) => count > 5)
    harness.require(areWhole, 'the broker has fetched all records again', { held })
  },
}
