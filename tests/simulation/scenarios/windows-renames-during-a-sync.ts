import { make, remove, write } from '../clients/topic-operations.ts'
import { mustKeepRunning, type Scenario } from '../world/harness.ts'
import { mover, movingScript } from '../world/log-move-setup.ts'

const topic = 'con.events'
const script = movingScript(523, [1], { 'log.roll.ms': '1', 'log.segment.delete.delay.ms': '0' })

export const scenario: Scenario = {
  lesson:
    'S23, S24: Windows cannot rename a folder while the sync of a rolled segment has a file open, ' +
    'so the deletion of a topic ended the node, as in Kafka. A topic whose name ' +
    'begins with that of a device moves, is deleted and is created again, each time during slow ' +
    'syncs and beside a virus scanner. No log directory may fail.',
  script: { ...script, shape: { ...script.shape, platform: 'windows' } },
  prepare(world) {
    for (const node of world.cluster.nodes)
      mustKeepRunning(world, node, 'S24: no log directory fails')
  },
  async play(harness) {
    const { node, place, move } = mover(harness, topic)
    node.disk.faults.syncMs = 50
    for (let round = 0; round < 4; round++) {
      await make(harness, topic, [1])
      const roll = async (step: string) => {
        for (const value of ['a', 'b', 'c']) {
          await write(harness, topic, [`${step} ${round} ${value}`])
          await harness.pass(20)
        }
      }
      await roll('before')
      await move((place() + 1) % 3)
      await roll('after')
      await remove(harness, topic)
    }
    await harness.pass(3_000)
    const directories = node.parts!.broker!.host.replicas.directories()
    const left = node.directories.flatMap(({ path }) => node.disk.names(path))
    harness.require(
      directories.every(({ online }) => online) && !left.some((name) => name.startsWith('con')),
      'all directories work, and the folders of the topic are gone',
      { directories, left },
    )
  },
}
