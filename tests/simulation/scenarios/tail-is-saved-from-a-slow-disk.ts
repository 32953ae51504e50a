import { HIGH_WATERMARKS } from '../../../runtime/storage/files/checkpoints.ts'
import { replicaScript, type Scenario } from '../world/harness.ts'
import { restarts } from '../world/restart-setup.ts'
import { onSlowDisks, slowDiskOf } from '../world/slow-disk-setup.ts'

const config = { 'min.insync.replicas': '1', 'log.flush.offset.checkpoint.interval.ms': '1000' }

/** Only records of Kafka's oldest formats have no epoch, and no simulated client writes these. */
function withoutEpoch(fetch: Buffer): Buffer {
  // The current leader epoch is 1, and the fetch offset is 12. The last fetched epoch follows them.
  const position = Buffer.from('00000001000000000000000c', 'hex')
  const altered = Buffer.from(fetch)
  const at = altered.indexOf(position)
  if (at >= 0) altered.writeInt32BE(-1, at + position.length)
  return altered
}

export const scenario: Scenario = {
  lesson:
    'S26: a former leader fetches without an epoch, beyond the end of the new leader. Its ' +
    'checkpoint calls its last records committed, so it sets them aside. Then it truncates, and ' +
    'rebuilds its producers from over 2 MiB. It reads both from a slow disk in the background.',
  script: onSlowDisks(replicaScript(80, [1, 2], config), 500),
  async play(harness) {
    const { write, until, untilLeads, untilWhole, start } = restarts(harness)
    const former = harness.node(1)
    const logOf = () => harness.replica(former).log!
    for (const value of 'abcdefghij') await write(value.repeat(220_000))
    await write('a batch with an index entry')
    harness.intercept(({ what, from }) => what === 'Fetch answer' && from === 1)
    // The producer must not repeat its write at the new leader yet.
    harness.cluster.sockets.unreachable.add(2)
    const sent = harness.send(['k'.repeat(400_000)])
    await until('broker 1 has the record', () => logOf().endOffset() === 12)
    harness.cluster.kill(former)
    await untilLeads(2)

    former.disk.writeFile(
      `${former.directory}/${HIGH_WATERMARKS}`,
      Buffer.from('0\n1\nfirst 0 12\n'),
    )
    harness.intercept(({ from, what }) => from === 1 && what === 'Fetch')
    start(1)
    await until('the broker is unfenced', () => harness.isUnfenced(former))
    await until('the log is closed', () => !logOf().isOpen())
    const disk = slowDiskOf(harness, former, 'first')
    disk.evict()
    harness.intercept(({ from, what, bytes, alter }) => {
      if (from === 1 && what === 'Fetch') alter(withoutEpoch(bytes))
      return false
    })
    await disk.untilReading()
    harness.intercept(() => false)
    await until('broker 1 truncates its log', () => logOf().endOffset() === 11)
    harness.cluster.sockets.unreachable.clear()
    await harness.within(20_000, 'the write ends', sent)
    await untilWhole()
  },
}
