import { METADATA } from '../checkers/quorum.ts'
import type { SimNode } from '../world/cluster.ts'
import { cutMetadata, type Harness, quietScript, type Scenario } from '../world/harness.ts'

const snapshotsOf = ({ disk, directory }: SimNode) =>
  disk
    .names(`${directory}/${METADATA}`)
    .filter((name) => /[1-9]\d*-\d{10}\.checkpoint$/.test(name))
    .map((name) => `${directory}/${METADATA}/${name}`)

/**
 * Flips one bit of a record in each snapshot, while the node is down.
 *
 * @returns the original contents
 */
function damage({ checker }: Harness, node: SimNode, paths: readonly string[]): Buffer[] {
  const before = paths.map((path) => Buffer.from(node.disk.file(path)!.data))
  for (const [at, path] of paths.entries()) {
    node.disk.flip(path, Math.floor(before[at]!.length / 2), 2)
  }
  checker.lost(node.id)
  return before
}

export const scenario: Scenario = {
  lesson:
    'R16: one bit flips in each metadata snapshot of a voter, and then of a broker, so the ' +
    'metadata before the start of the log is lost. The node must refuse to start and name the ' +
    'damaged file. When the file is restored, the node starts.',
  script: quietScript(84, { controllers: 3, config: cutMetadata }),
  async play(harness) {
    const { cluster } = harness
    for (let index = 0; index < 20; index++) {
      const created = harness.createTopic(`kept-${index}`, 3)
      harness.require(
        await harness.within(9_000, 'the creation is answered', created),
        'the topic is created',
        { index },
      )
    }
    await harness.pass(1_000)
    const leader = harness.node('controller')
    const voter = [4, 5, 6].map(cluster.node).find((node) => node !== leader)!
    for (const node of [voter, cluster.node(1)]) {
      cluster.kill(node)
      const paths = snapshotsOf(node)
      harness.require(paths.length > 0, 'the node has snapshots', { node: node.id })
      const before = damage(harness, node, paths)
      let why: unknown
      node.refused = (error) => {
        why = error
      }
      harness.start(node)
      await harness.until('R16', 'the node refuses to start', 5_000, () => why !== undefined)
      const isNamed = paths.some((path) => String(why).includes(path))
      harness.require(isNamed, 'R16: the error names the damaged file', { why: String(why), paths })
      for (const [at, path] of paths.entries()) node.disk.overwrite(path, 0, before[at]!)
      harness.start(node)
      const isWhole = () => node.parts?.loader.image().topicByName('kept-19') !== undefined
      await harness.waitFor(20_000, 'the node has all metadata again', isWhole)
    }
  },
}
