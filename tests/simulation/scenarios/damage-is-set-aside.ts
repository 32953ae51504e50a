import { METADATA } from '../checkers/quorum.ts'
import { must } from '../checkers/violation.ts'
import type { SimNode } from '../world/cluster.ts'
import { quietScript, type Scenario, type Stage } from '../world/harness.ts'

/** Gives a batch in the middle of a log the magic 3. @returns all bytes from that batch on */
function damage(stage: Stage, node: SimNode, log: string): Buffer {
  const { disk } = node
  const entries = stage.entries(node, log)
  const { file, position } = entries[Math.floor(entries.length / 2)]!
  disk.flip(file, position + 16, 0)
  const rest = entries.filter((entry) => entry.file >= file).map((entry) => entry.file)
  const contents = [...new Set(rest)].map((path) => disk.file(path)!.data)
  return Buffer.concat(contents).subarray(position)
}

function setAside({ disk, directory }: SimNode, log: string): Buffer {
  const folder = `${directory}/${log}`
  const names = disk.names(folder).filter((name) => name.startsWith('set-aside-'))
  return Buffer.concat(names.sort().map((name) => disk.file(`${folder}/${name}`)!.data))
}

export const scenario: Scenario = {
  lesson:
    'S16: a batch in the middle of a partition, and one in the metadata log, have a format that the node does not know. ' +
    'It cuts both logs there and fetches the rest again. The bytes that it cut off must stay on its disk, also through a power cut.',
  script: quietScript(132),
  async play(stage) {
    const { cluster } = stage
    for (let index = 0; index < 10; index++) {
      await stage.within(5_000, 'the record is answered', stage.send([`kept-${index}`]))
    }
    const node = cluster.node(stage.partition().isr[1]!)
    cluster.kill(node)
    const logs = ['first-0', METADATA]
    const rests = logs.map((log) => damage(stage, node, log))
    node.disk.syncAll()
    stage.checker.lost(node.id)
    stage.start(node)
    await stage.until('L2', 'the broker is back', 30_000, () => stage.isUnfenced(node))
    stage.cutPower(node, 'lost')
    for (const [at, log] of logs.entries()) {
      const found = setAside(node, log)
      const details = () => ({ log, found: found.length, cut: rests[at]!.length })
      must(found.equals(rests[at]!), 'S16', 'bytes that leave a log are set aside', details)
    }
    stage.start(node)
    const isWhole = () => stage.entries(node).length === 10 && stage.partition().isr.length === 3
    await stage.until('L2', 'the replica has all records again', 30_000, isWhole)
  },
}
