import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'M6, N7: NATS restarts quickly, a leader is paused for 4 s, and the active controller is killed. ' +
    'No broker may be fenced, no leader may move, and writes must not wait for a session.',
  script: quietScript(66, { controllers: 3, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const sending = harness.keepSending(100)
    const { leader, leaderEpoch } = harness.partition()
    const epoch = harness.ledEpoch()
    for (let round = 0; round < 3; round++) {
      harness.act({ do: 'serverRestart', forMs: 100 })
      await harness.pass(1_500)
    }
    harness.require(harness.ledEpoch() === epoch, 'the controller stays')

    harness.act({ do: 'pause', node: leader, forMs: 4_000 })
    await harness.pass(6_000)

    harness.act({ do: 'kill', node: harness.node('controller').id, forMs: 2_000 })
    for (let second = 0; second < 12; second++) {
      const before = sending.acked()
      await harness.pass(1_000)
      harness.require(sending.acked() > before, 'writes go on in each second', { second })
    }
    sending.stop()
    harness.require(harness.ledEpoch() > epoch, 'another controller leads')
    harness.require(harness.partition().leaderEpoch === leaderEpoch, 'the leader stays')
    const fenced = harness.fencings()
    harness.require(fenced.length === 0, 'no broker is fenced', { fenced })
  },
}
