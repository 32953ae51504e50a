import { survivors } from '../world/disk-tree.ts'
import { hangSyncs } from '../world/hanging-syncs-setup.ts'
import { cutMetadata, quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'R24: the only voter appends more than a segment of metadata while its sync hangs. A power cut ' +
    'keeps the newest segment, and no unsynced record of an older one. That must not look like a ' +
    'loss of synced records, or the voter would never lead again.',
  script: quietScript(1136, { controllers: 1, config: cutMetadata }),
  async play(harness) {
    const { cluster } = harness
    const voter = harness.node('controller')
    const { log } = voter.parts!.quorum.rpc.replica
    const hangEnds = hangSyncs(harness, [voter], 2_000)
    for (const id of [1, 2, 3])
      harness.act({ do: 'createTopic', topic: `unsynced-${id}`, partitions: 9 })
    const unsyncedBytes = () => log.bytesBetween(log.durableEndOffset(), log.endOffset())
    await harness.waitFor(1_000, 'the records fill two segments', () => unsyncedBytes() > 1_200)
    cluster.kill(voter)
    await hangEnds()
    const { disk } = voter
    const segments = [...disk.files()].filter((path) =>
      /__cluster_metadata-0\/\d+\.log$/.test(path),
    )
    disk.sync(disk.open(segments.sort().at(-1)!, 'write'))
    cluster.powerCut(voter, { ...survivors.lost(), chance: () => true })
    harness.checker.lost(voter.id)
    harness.start(voter)
    await harness.waitFor(10_000, 'R24: the voter leads again', () => harness.ledEpoch() >= 0)
  },
}
