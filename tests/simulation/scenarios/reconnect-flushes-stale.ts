import { quietScript, type Scenario } from '../world/harness.ts'

export const scenario: Scenario = {
  lesson:
    'N3: the NATS server is down for 8 s, and then for 60 s, while a leader is elected. Vote ' +
    'requests that were published before the clients noticed are sent when they reconnect. They ' +
    'are too old and must be dropped, and all nodes must come back.',
  script: quietScript(51, { controllers: 3, nats: { maxPayload: 1024 * 1024 } }),
  async play(harness) {
    const { cluster } = harness
    const { network, nodes } = cluster
    const { reconnectMs } = network
    const dropped = () => nodes.reduce((sum, { id }) => sum + network.dropped(id).stale, 0)
    for (const awayMs of [8_000, 60_000]) {
      const former = harness.node('controller')
      const epoch = harness.ledEpoch()
      let isAway = false
      harness.intercept(({ what, from }) => {
        if (what !== 'Vote' || isAway) return false
        isAway = true
        network.serverDown()
        // The sender reconnects later than the others, since messages to nodes that are not
        // connected yet would be lost.
        network.reconnectMs = (id) => reconnectMs(id) + (id === from ? 300 : 0)
        return false
      })
      harness.act({ do: 'kill', node: former.id, forMs: awayMs + 8_000 })
      await harness.waitFor(10_000, 'a vote is requested', () => isAway)
      await harness.pass(awayMs)
      const isVacant = !nodes.some(
        ({ parts }) => (parts?.quorum.rpc.leadership()?.epoch ?? -1) > epoch,
      )
      harness.require(isVacant, 'no leader is elected meanwhile', { awayMs })
      const before = dropped()
      network.serverUp()
      await harness.until('N3', 'stale votes are dropped', 1_000, () => dropped() > before)
      await harness.until('L1', 'the quorum has a leader', 15_000, () => harness.ledEpoch() > epoch)
      const areBack = () => nodes.every((node) => !node.isBroker || harness.isUnfenced(node))
      network.reconnectMs = reconnectMs
      await harness.until('N3', 'all nodes come back', 20_000, areBack)
      await harness.write(20_000, [`${awayMs}`])
      await harness.pass(12_000)
    }
  },
}
