import { startLateReader } from '../clients/late-consumer.ts'
import { startTransactor } from '../clients/scripted-transactor.ts'
import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'T2, T3 (seed 1225190063): a leader has the marker of an aborted transaction above its high watermark, and restarts. ' +
    'As in Kafka, its producer snapshot knows only open transactions, so the last stable offset no longer waits for ' +
    'that marker. The decision is durable, and consumers with read_committed still skip the aborted record.',
  script: quietScript(63, { controllers: 1 }),
  async play(stage) {
    const { cluster } = stage
    const transactor = await startTransactor(stage, { id: 'teller', protocol: 'raising' })
    await stage.within(10_000, 'a record is written', transactor.write(0, 'aborted'))
    await stage.within(10_000, 'a plain record is written', stage.send(['plain']))
    const leader = stage.node('leader of first-0')
    const followers = cluster.nodes.filter((node) => node.isBroker && node !== leader)
    const hasMarker = () => stage.entries(leader).some(({ marker }) => marker !== undefined)
    let isReplicating = false
    stage.intercept(
      ({ what, to }) => !isReplicating && what === 'Fetch' && to === leader.id && hasMarker(),
    )
    await stage.within(10_000, 'the transaction ends', transactor.end(false))
    await stage.until('scenario', 'the leader has the marker', 10_000, hasMarker)
    for (const node of followers) cluster.kill(node)
    const isAlone = () => stage.partition().isr.join() === String(leader.id)
    await stage.until('scenario', 'the followers leave the ISR', 30_000, isAlone)
    // Until the restart, the last stable offset has to wait.
    await stage.pass(10_000)
    cluster.stop(leader)
    await stage.until('scenario', 'the leader stops', 60_000, () => leader.end === undefined)
    stage.start(leader)
    await stage.until('L2', 'the leader is back', 60_000, () => stage.isUnfenced(leader))

    const { read, stop } = startLateReader(stage)
    await stage.until('scenario', 'the plain record is read', 30_000, () => read.length > 0)
    stop()
    const { highWatermark } = stage.row(leader)
    stage.require(highWatermark === 2, 'the marker is not committed', { highWatermark })
    stage.require(read.join() === 'plain', 'the aborted record is skipped', { read })
    await stage.pass(10_000)
    isReplicating = true
    for (const node of followers) stage.start(node)
  },
}
