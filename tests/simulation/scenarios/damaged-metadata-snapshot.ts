import { METADATA } from '../checkers/quorum.ts'
import type { SimNode } from '../world/cluster.ts'
import { cutMetadata, quietScript, type Scenario, type Stage } from '../world/harness.ts'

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
function damage({ checker }: Stage, node: SimNode, paths: readonly string[]): Buffer[] {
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
  async play(stage) {
    const { cluster } = stage
    for (let index = 0; index < 20; index++) {
      const created = stage.createTopic(`kept-${index}`, 3)
      stage.require(
        await stage.within(9_000, 'the creation is answered', created),
        'the topic is created',
        { index },
      )
    }
    await stage.pass(1_000)
    const leader = stage.node('controller')
    const voter = [4, 5, 6].map(cluster.node).find((node) => node !== leader)!
    for (const node of [voter, cluster.node(1)]) {
      cluster.kill(node)
      const paths = snapshotsOf(node)
      stage.require(paths.length > 0, 'the node has snapshots', { node: node.id })
      const before = damage(stage, node, paths)
      let why: unknown
      node.refused = (error) => {
        why = error
      }
      stage.start(node)
      await stage.until('R16', 'the node refuses to start', 5_000, () => why !== undefined)
      const isNamed = paths.some((path) => String(why).includes(path))
      stage.require(isNamed, 'the error names the damaged file', { why: String(why), paths })
      for (const [at, path] of paths.entries()) node.disk.overwrite(path, 0, before[at]!)
      stage.start(node)
      const isWhole = () => node.parts?.loader.image().topicByName('kept-19') !== undefined
      await stage.until('scenario', 'the node has all metadata again', 20_000, isWhole)
    }
  },
}
