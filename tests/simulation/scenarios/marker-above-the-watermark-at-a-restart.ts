import { startLateConsumer } from '../clients/late-consumer.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'T2, T3 (seed 1225190063): a leader has the marker of an aborted transaction above its high watermark, and restarts. ' +
    'As in Kafka, its producer snapshot knows only open transactions, so the last stable offset no longer waits for ' +
    'that marker. The decision is durable, and consumers with read_committed still skip the aborted record.',
  script: quietScript(63, { controllers: 1 }),
  async play(harness) {
    const { cluster } = harness
    const transactor = await startTransactor(harness, { id: 'teller', protocol: 'raising' })
    await harness.within(10_000, 'a record is written', transactor.write(0, 'aborted'))
    await harness.within(10_000, 'a plain record is written', harness.send(['plain']))
    const leader = harness.node('leader of first-0')
    const followers = cluster.nodes.filter((node) => node.isBroker && node !== leader)
    const hasMarker = () => harness.entries(leader).some(({ marker }) => marker !== undefined)
    let isReplicating = false
    harness.intercept(
      ({ what, to }) => !isReplicating && what === 'Fetch' && to === leader.id && hasMarker(),
    )
    await harness.within(10_000, 'the transaction ends', transactor.end(false))
    await harness.waitFor(10_000, 'the leader has the marker', hasMarker)
    for (const node of followers) cluster.kill(node)
    const isAlone = () => harness.partition().isr.join() === String(leader.id)
    await harness.waitFor(30_000, 'the followers leave the ISR', isAlone)
    // Until the restart, the last stable offset has to wait.
    await harness.pass(10_000)
    cluster.stop(leader)
    await harness.waitFor(60_000, 'the leader stops', () => leader.end === undefined)
    harness.start(leader)
    await harness.until('L2', 'the leader is back', 60_000, () => harness.isUnfenced(leader))

    const { read, stop } = startLateConsumer(harness)
    await harness.waitFor(30_000, 'the plain record is read', () => read.length > 0)
    stop()
    const { highWatermark } = harness.replica(leader)
    harness.require(highWatermark === 2, 'the marker is not committed', { highWatermark })
    harness.require(read.join() === 'plain', 'the aborted record is skipped', { read })
    await harness.pass(10_000)
    isReplicating = true
    for (const node of followers) harness.start(node)
  },
}
