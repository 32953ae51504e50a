import { quietScript, type Scenario } from '../world/harness.ts'

const script = quietScript(47, { controllers: 3 })

export const scenario: Scenario = {
  lesson:
    'The leader of three static voters is cut off, and the others elect a new one, which commits a ' +
    'record. The follower then gets a new disk, and reaches only the former leader. It has forgotten ' +
    'its vote, but its fetches must not let that leader commit anything.',
  script: { ...script, shape: { ...script.shape, areVotersStatic: true } },
  async play(harness) {
    const { cluster } = harness
    const deposed = harness.node('controller')
    const epoch = harness.ledEpoch()
    const others = [4, 5, 6].filter((id) => id !== deposed.id).map((id) => cluster.node(id))
    const leadership = ({ parts }: typeof deposed) => parts?.quorum.rpc.leadership()
    let reached: number | undefined
    harness.intercept(
      ({ from, to }) => [from, to].includes(deposed.id) && ![from, to].includes(reached ?? -1),
    )
    // A leader resigns after 3 s without fetches, so the others must begin their election at once.
    for (const { machine, parts } of others) {
      machine.touch()
      parts!.quorum.rpc.replica.send({ type: 'leaderGone', leaderId: deposed.id, epoch })
    }
    const hasCommitted = (node: typeof deposed) => (leadership(node)?.highWatermark() ?? -1) >= 0
    await harness.waitFor(1_000, 'the others elect a leader', () => others.some(hasCommitted))
    const leader = others.find(hasCommitted)!
    const wiped = others.find((node) => node !== leader)!
    const led = leadership(deposed)!
    const highWatermark = led.highWatermark()
    cluster.kill(leader)
    harness.checker.quorum.lost(wiped.id)
    cluster.wipe(wiped)
    harness.checker.lost(wiped.id)
    reached = wiped.id
    harness.scheduler.onStep(() => {
      const isSafe = led.highWatermark() === highWatermark
      harness.require(isSafe, 'R23: a new disk does not count for a deposed leader')
    })
    cluster.start(wiped)
    const follows = () => wiped.running !== undefined && wiped.parts!.quorum.endOffset() > 0
    await harness.waitFor(2_000, 'the new disk follows the deposed leader', follows)
    await harness.pass(10_000)
    harness.intercept(() => false)
    cluster.start(leader)
    await harness.waitFor(20_000, 'the quorum has a leader', () => cluster.nodes.some(hasCommitted))
  },
}
